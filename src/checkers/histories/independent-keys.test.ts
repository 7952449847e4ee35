import { expect, test } from 'vitest';
import { hasIndependentKeys } from './independent-keys.js';

const invoked = (...calls: (readonly [f: string, value: unknown])[]) =>
  calls.map(([f, value]) => ({ call: { f, value, fields: {} } })) as never;

test('a drain shows independent keys, and pairs in one queue do not', () => {
  expect(hasIndependentKeys(invoked(['enqueue', ['a', 1]], ['drain', ['a', null]]))).toBe(true);
  expect(hasIndependentKeys(invoked(['enqueue', ['a', 1]], ['drain', null]))).toBe(false);
});
