import { expect, test } from 'vitest';
import { checkHistory } from './history-models.js';
import { hasIndependentKeys } from './independent-keys.js';

const invoked = (...calls: (readonly [f: string, value: unknown])[]) =>
  calls.map(([f, value]) => ({ call: { f, value, fields: {} } })) as never;

test('a drain shows independent keys, and pairs in one queue do not', () => {
  expect(hasIndependentKeys(invoked(['enqueue', ['a', 1]], ['drain', ['a', null]]))).toBe(true);
  expect(hasIndependentKeys(invoked(['enqueue', ['a', 1]], ['drain', null]))).toBe(false);
});

test('a response must have the key of its call', () => {
  const entry = (type: string, line: number, value: unknown) => ({ type, line, process: '0', f: 'read', value, fields: {} });
  const read = (key: number) =>
    checkHistory(
      'register',
      'h.edn',
      [{ call: entry('invoke', 1, [1, null]), answer: entry('ok', 2, [key, null]), callAt: 0, answerAt: 1 }] as never,
      100,
    );
  expect(read(1).result.verdict).toBe('yes');
  expect(() => read(2)).toThrow(
    'h.edn, line 2: field value of read is [2,null]; it must be a pair that begins with the key of its call, 1',
  );
});
