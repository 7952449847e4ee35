import { expect, test } from 'vitest';
import { simulation } from '../../src/node/simulation.js';
import { checkSeeds, seedsOf } from './check-seeds.js';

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

test.each(['42\r', '42 ', '\t42\n'])('white space around %j does not count', (text) => {
  for (const variable of ['KELPIE_SEED', 'DST_SEED', 'KELPIE_FROM']) expect(seedsOf({ seeds: 1 }, { [variable]: text })).toEqual([42]);
  expect(seedsOf({ seeds: 1 }, { KELPIE_SEED: ' ', KELPIE_SEEDS: '\r', KELPIE_FROM: ' ' })).toEqual([0]);
});

test('KELPIE_SEEDS with a separator of thousands is not read as a fraction', () => {
  expect(() => seedsOf({}, { KELPIE_SEEDS: '1.000' })).toThrow('as in 1000');
  expect(seedsOf({}, { KELPIE_SEEDS: '1e3' })).toHaveLength(1_000);
});

test('KELPIE_FROM sets the first seed', () => {
  expect(seedsOf({ seeds: 2, keep: [7] }, { KELPIE_FROM: '500' })).toEqual([7, 500, 501]);
  expect(seedsOf({}, { KELPIE_FROM: '500', KELPIE_SEED: '3' })).toEqual([3]);
  expect(() => seedsOf({}, { KELPIE_FROM: 'head' })).toThrow("KELPIE_FROM takes 'git' or a seed");
});
