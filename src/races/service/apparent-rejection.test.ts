import { expect, test } from 'vitest';
import { looksLikeRejection } from './apparent-rejection.js';

test.each([
  [{ data: { add: { __typename: 'CartBusyError' } } }, true],
  [{ data: { add: { errorCode: 'BUSY', message: 'no' } } }, true],
  [{ data: { add: { cart: null, userErrors: [{ message: 'no' }] } } }, true],
  [{ ok: false }, true],
  [{ error: 'no' }, true],
  [{ data: { add: { userErrors: [] } } }, false],
  [{ data: { job: { id: 1, errorCode: 'TIMEOUT' } } }, false],
  [{ job: 7, error: 'timeout' }, false],
])('%j looks like a rejection: %s', (body, expected) => expect(looksLikeRejection(body)).toBe(expected));
