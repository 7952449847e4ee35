/** How many actors start at once. The scenario `reached-limits` tests which ones make room. */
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
