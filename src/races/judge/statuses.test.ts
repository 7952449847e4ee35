import { expect, test } from 'vitest';
import { failsByProtocol, matchesBody, statusOf } from './statuses.js';

test.each([
  { data: null, errors: [{ message: 'no' }] },
  { jsonrpc: '2.0', id: 1, error: {} },
])('%j is a rejection', (body) => expect([200, 409].map((status) => statusOf({ status, body }))).toEqual(['200 (error)', '409']));

test.each([
  null,
  'error',
  { ok: false },
  { data: { add: { userErrors: [] } } },
  { data: { job: { id: 1, errorCode: 'TIMEOUT' } } },
  { data: 1, errors: [] },
  { data: 1, error: null },
  { job: 7, error: 'timeout' },
])('%j is none', (body) => expect(statusOf({ status: 200, body })).toBe('200'));

test.each([
  [{ data: null, errors: [{ message: 'no' }] }, true],
  [{ jsonrpc: '2.0', id: 1, error: {} }, true],
  [{ data: 1, errors: [] }, false],
  [{ imported: 7, errors: [{ message: 'row 3' }] }, false],
  [{ data: { add: { __typename: 'CartBusyError' } } }, false],
  [{ success: false }, false],
  [{ error: 'no' }, false],
])('a protocol calls %j a rejection: %s', (body, fails) => expect(failsByProtocol(body)).toBe(fails));

test.each([
  [{ gültig: false }, { gültig: false, id: 1 }, { gültig: true }],
  [{ data: { '*': { problems: '*' } } }, { data: { add: { problems: ['busy'] } } }, { data: { add: { problems: [] } } }],
  ['BUSY', 'BUSY', null],
])('the pattern %j matches %j, and not %j', (pattern, ...bodies) => {
  expect(bodies.map((body) => matchesBody(body, pattern))).toEqual([true, false]);
});
