import { expect, test } from 'vitest';
import { isTransient } from './call.js';

test.each([
  [{ code: 'timeout' }, 'final', true],
  [{ code: 'timeout', stored: true }, undefined, true],
  [{ code: 'timeout', stored: true }, 'final', false],
  [{ code: 'timeout', unserved: true }, undefined, false],
  [{ code: 'not-found' }, undefined, false],
])('the error %j of a run whose remains are %s is transient: %s', (error, remains, expected) => {
  expect(isTransient({ ok: false, error, remains })).toBe(expected);
});
