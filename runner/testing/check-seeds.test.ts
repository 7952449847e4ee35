import { expect, test } from 'vitest';
import { simulation } from '../../src/node/simulation.js';
import { checkSeeds } from './check-seeds.js';

test('no seed begins after the test runner has given up', async () => {
  const controller = new AbortController();
  let runs = 0;
  const onRun = (): void => {
    if (++runs === 2) controller.abort(new Error('timed out'));
  };
  const scenario = simulation('passes', () => undefined);
  await expect(checkSeeds(scenario, { seeds: 5 }, {}, { signal: controller.signal, onRun })).rejects.toThrow('timed out');
  expect(runs).toBe(2);
});
