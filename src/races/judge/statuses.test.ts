import { expect, test } from 'vitest';
import { statusOf } from './statuses.js';

test.each([
  { data: null, errors: [{ message: 'no' }] },
  { data: { add: { __typename: 'CartBusyError' } } },
  { data: { add: { errorCode: 'BUSY', message: 'no' } } },
  { data: { add: { cart: null, userErrors: [{ message: 'no' }] } } },
  { ok: false },
  { success: false, id: 1 },
  { error: 'no' },
  { jsonrpc: '2.0', id: 1, error: {} },
])('%j is a rejection', (body) => expect([200, 409].map((status) => statusOf({ status, body }))).toEqual(['200 (error)', '409']));

test.each([
  null,
  'error',
  { data: { add: { userErrors: [] } } },
  { data: { job: { id: 1, errorCode: 'TIMEOUT' } } },
  { data: 1, errors: [] },
  { data: 1, error: null },
  { job: 7, error: 'timeout' },
])('%j is none', (body) => expect(statusOf({ status: 200, body })).toBe('200'));
