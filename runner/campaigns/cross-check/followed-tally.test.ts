import { expect, test } from 'vitest';
import { stormCrossCheckLines } from '../../../reports/cross-check.js';
import { FollowedTally } from './followed-tally.js';

const sampled = [{ module: 'Lease', result: 'confirmed', steps: 5 }];
const RESULTS = [
  { position: 0, seed: 0, followed: { Log: 10 }, sampled, left: { 'it is damaged': 1 } },
  { position: 1, seed: 1, followed: { Log: 0 }, sampled },
  { position: 20, seed: 20, followed: { Log: 7 }, left: { 'it is damaged': 2 } },
  { position: 21, seed: 21, followed: { Log: 0 } },
];

function checkOf(results) {
  const tally = new FollowedTally();
  for (const result of results) tally.add(result);
  return { version: '2.19', followed: tally.figures(), runs: tally.sample(), unchecked: [] };
}

test('a storm has one count of the runs and steps that TLC has judged, in any order of its results', () => {
  expect(stormCrossCheckLines(checkOf(RESULTS))).toEqual([
    'TLC 2.19 has judged 3 runs and 27 steps: Log with real values, and 1 small model in 2 of these runs',
    '3 instances judged only in part, because it is damaged',
  ]);
  expect(checkOf(RESULTS.toReversed())).toEqual(checkOf(RESULTS));
});
