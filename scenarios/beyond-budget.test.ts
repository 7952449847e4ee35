/** Beyond the fault budget, a server that refuses its damaged files makes no progress, and that fails no run. */
// @module-tag slow
import { expect, test } from 'vitest';
import { faults } from '../faults/index.js';
import { draw } from '../runner/cases/draw.js';
import type { Run } from '../src/core/run.js';
import type { Scenario } from '../src/core/scenario.js';
import { SECOND } from '../src/core/time.js';
import { simulate } from '../src/sim/simulate.js';
import { tornCheckpoints } from './wal/torn-checkpoints.js';
import { walModel } from './wal/wal-model.js';

async function runsOf(scenario: Scenario, only: readonly string[], seeds: number): Promise<readonly Run[]> {
  const runs: Run[] = [];
  for (let seed = 0; seed < seeds; seed++) {
    const drawn = draw(seed, scenario, { faults, only, profile: 'beyond-budget', chaosMicros: 10 * SECOND });
    runs.push((await simulate(drawn, { scenario, faults })).run);
  }
  return runs;
}

const isUnfinished = ({ verdict, caveats = [] }: Run): boolean => verdict === 'pass' && caveats.some(({ id }) => id === 'unfinished');

test('a log that refuses its damaged files leaves the run unfinished', async () => {
  const runs = await runsOf(walModel, ['disk/bit-rot', 'crash/kill'], 6);
  expect(runs.filter(({ verdict }) => verdict === 'crash').map(({ reason }) => reason)).toEqual([]);
  expect(runs.some(isUnfinished)).toBe(true);
});

test('a server without a log refuses the checkpoints of another', async () => {
  const runs = await runsOf(tornCheckpoints, ['disk/swapped'], 8);
  expect(runs.some(isUnfinished)).toBe(true);
});
