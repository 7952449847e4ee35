/** How many actors start at once, and when others make room. The scenario `reached-limits` tests that on a node. */
import { expect, test } from 'vitest';
import { ActorBytes } from './actor-bytes.js';

test.each([
  { max: 1, held: 0, starts: [1, 2, 3, 4, 5] },
  { max: 50_000_000, held: 0, starts: [3, 5] },
  { max: 50_000_000, held: 20_000_000, starts: [2, 4, 5] },
  { max: Number.POSITIVE_INFINITY, held: 0, starts: [5] },
])('with $held of $max bytes held, the turns of the event loop start $starts actors', async ({ max, held, starts }) => {
  const timers = [];
  const bytes = new ActorBytes(max, { after: (_, callback) => timers.push(callback) });
  bytes.note({ stateBytes: held, evict: () => false });
  let started = 0;
  for (let nth = 0; nth < 5; nth++) void Promise.resolve(bytes.turnToStart()).then(() => started++);
  for (const expected of starts) {
    await new Promise((resolve) => setImmediate(resolve));
    expect(started).toBe(expected);
    timers.shift()?.();
  }
  expect(timers).toEqual([]);
});

test('an actor that has come to rest makes room for another, but not for itself', () => {
  const bytes = new ActorBytes(100_000, {});
  const evicted = [];
  const large = { stateBytes: 200_000, evict: () => evicted.push('large') > 0 };
  bytes.note(large);
  expect([bytes.admits(large), evicted]).toEqual([true, []]);
  expect([bytes.admits({}), evicted]).toEqual([false, ['large']]);
  // It may still serve a call while it leaves.
  bytes.note(large);
  expect([bytes.admits({}), evicted]).toEqual([false, ['large']]);
  bytes.remove(large);
  expect([bytes.admits({}), bytes.size]).toEqual([true, 0]);
});
