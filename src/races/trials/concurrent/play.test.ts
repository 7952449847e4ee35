import { afterEach, expect, test, vi } from 'vitest';
import { playConcurrent } from './play.js';

afterEach(() => vi.useRealTimers());

test.each([
  [100, false],
  [1_200, false],
  [2_500, true],
])('a hold waits for a message that polling sends, but only as long as for other late work: %i ms', async (sentAfterMs, hasMissed) => {
  vi.useFakeTimers();
  const tap = { isHit: false, habits: { settleMs: 1_500 }, nowMs: () => 0, release: () => undefined };
  const stage = {
    tap,
    service: { stores: [] },
    hasMissed: false,
    open: async () => undefined,
    emit: () => undefined,
    outcomeOf: async () => ({}),
    start(_sent, aim) {
      tap.isHit = false;
      if (aim !== undefined) setTimeout(() => (tap.isHit = true), sentAfterMs);
      return { result: Promise.resolve({}), isDone: () => true };
    },
  };
  const sent = [{ name: 'a', holdAt: { signature: 'set n', occurrence: 1 } }, { name: 'b' }];
  const played = playConcurrent({ kind: 'concurrent', before: [], sent, instances: 1, holdMs: 400 }, stage as never);
  await vi.runAllTimersAsync();
  await played;
  expect(stage.hasMissed).toBe(hasMissed);
});
