import { expect, test } from 'vitest';
import { callFacts } from './call-facts.js';

test('fetching an access token does not count as a call, and other calls with that word do', () => {
  const counts = (path: string) => callFacts([{ peer: 'bank', method: 'POST', path, headers: new Map(), body: '' }]).length === 1;
  expect(['/oauth2/token', '/v2/token?scope=a', '/oauth/access_token', '/oauth/'].filter(counts)).toEqual([]);
  expect(['/token/transfer', '/tokens', '/oauth/clients', '/pay', '/mail?next=/oauth'].every(counts)).toBe(true);
});

test('calls with one idempotency key count once, unless it is empty', () => {
  const twice = (key: string) => {
    const call = { peer: 'bank', method: 'POST', path: '/pay', headers: new Map([['idempotency-key', key]]), body: '' };
    return callFacts([call, call]).length;
  };
  expect([twice('k1'), twice('')]).toEqual([1, 2]);
});

test('a GraphQL query does not count as a call, and a mutation does', () => {
  const counts = (query: string) =>
    callFacts([{ peer: 'api', method: 'POST', path: '/', headers: new Map(), body: JSON.stringify({ query }) }]).length;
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
  expect(callFacts([call, call])).toHaveLength(count);
});
