import { expect, test } from 'vitest';
import { finalError, isTransient } from './call.js';

test.each([
  [{ code: 'timeout' }, 'final', true],
  [{ code: 'timeout', stored: true }, undefined, true],
  [{ code: 'timeout', stored: true }, 'final', false],
  [{ code: 'timeout', unserved: true }, undefined, false],
  [{ code: 'not-found' }, undefined, false],
])('the error %j of a run whose remains are %s is transient: %s', (error, remains, expected) => {
  expect(isTransient({ ok: false, error, remains })).toBe(expected);
});

test('only a timeout after another error gets that error in its message', () => {
  const timeout = { code: 'timeout', message: 'late', unsure: true } as const;
  const full = { code: 'store-unavailable', message: 'full' } as const;
  expect(finalError(timeout, full)).toEqual({ ...timeout, message: 'late; an earlier attempt failed: full' });
  expect(finalError(timeout, undefined)).toEqual(timeout);
  expect(finalError(full, full)).toEqual(full);
});
