import { expect, test } from 'vitest';
import { callFacts } from './call-facts.js';

test.each([
  [{ body: 'grant_type=client_credentials' }, {}, false],
  [{ reply: '{"pass":"p1"}' }, { authorization: 'Bearer p1' }, false],
  [{ reply: '{"pass":"p1"}' }, { 'idempotency-token': 'p1' }, true],
  [{ reply: '{"id":"p1"}' }, {}, true],
])('a call with %j, before one with %j, counts: %s', (fields, headers, counts) => {
  const call = { peer: 'bank', method: 'POST', path: '/token', headers: new Map(), body: '' };
  const { facts, excuses } = callFacts([
    { ...call, ...fields },
    { ...call, method: 'GET', headers: new Map(Object.entries(headers)) },
  ]);
  expect([facts.length, excuses.length]).toEqual(counts ? [1, 0] : [0, 1]);
});

test('calls with one idempotency key count once, unless it is empty', () => {
  const twice = (key: string) => {
    const call = { peer: 'bank', method: 'POST', path: '/pay', headers: new Map([['idempotency-key', key]]), body: '' };
    return callFacts([call, call]).facts.length;
  };
  expect([twice('k1'), twice('')]).toEqual([1, 2]);
});

test('a GraphQL query does not count as a call, and a mutation does', () => {
  const counts = (query: string) =>
    callFacts([{ peer: 'api', method: 'POST', path: '/', headers: new Map(), body: JSON.stringify({ query }) }]).facts.length;
  expect(['{ rate }', 'query Rate($a: ID) { rate }', 'mutation { pay }', 'query { a } mutation { b }', 'query me'].map(counts)).toEqual([
    0, 0, 1, 1, 1,
  ]);
});

test.each([
  [{ 'paypal-request-id': 'k' }, {}, 1],
  [{}, { idempotency_key: 'k' }, 1],
  [{}, { idempotencyKey: null }, 2],
  [{ 'x-request-id': 'k' }, {}, 2],
])('two calls with the headers %j and the body %j count as %i', (headers, body, count) => {
  const call = { peer: 'bank', method: 'POST', path: '/pay', headers: new Map(Object.entries(headers)), body: JSON.stringify(body) };
  expect(callFacts([call, call]).facts).toHaveLength(count);
});

test('the id of a request in JSON-RPC is not compared', () => {
  const call = (id: number) => ({
    peer: 'api',
    method: 'POST',
    path: '/',
    operation: 'pay',
    headers: new Map(),
    body: JSON.stringify({ jsonrpc: '2.0', method: 'pay', id }),
  });
  expect(callFacts([call(1)]).facts).toHaveLength(1);
  expect(callFacts([call(1)]).facts).toEqual(callFacts([call(2)]).facts);
});
