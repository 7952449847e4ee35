import { expect, test } from 'vitest';
import { KnownReads } from './known-reads.js';

const callOf = (nth) => ({ target: { namespace: 'book' }, operation: `read ${nth}` });

test('beyond 10,000 operations, the oldest are forgotten', () => {
  const reads = new KnownReads();
  for (let nth = 0; nth <= 10_000; nth++) reads.note(callOf(nth), true);
  expect([0, 9_999, 10_000].map((nth) => reads.has(callOf(nth)))).toEqual([false, true, true]);
});
