import { expect, test } from 'vitest';
import { resultOf } from '../node/fixtures/result-of.js';

test('a loop of sleep(0) lets a timer fire', async () => {
  const isQuick = await resultOf(async (sim) => {
    const state = { isDone: false, turns: 0 };
    setTimeout(() => (state.isDone = true), 2);
    while (!state.isDone && ++state.turns < 20_000) await sim.sleep(0);
    return state.isDone;
  });
  expect(isQuick).toBe(true);
});
