import { expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { catalogue } from '../../../scenarios/kelpie-catalogue.js';
import { find } from '../../cases/catalogue.js';
import { draw } from '../../cases/draw.js';
import { roundAt } from '../../../src/core/rounds.js';
import { nearbyCases } from './nearby-cases.js';
import { searchNearby } from './nearby-search.js';

const scenario = find('scenario', catalogue.scenarios, 'wal-recovery');
const drawn = draw(500, scenario, { faults, only: ['crash/kill'], bug: 'wal-no-fsync' });
const shrunk = { ...drawn, workload: { ...drawn.workload, operations: [] } };
const violated = (invariant) => ({ verdict: 'violation', invariant, signature: invariant });

/** Only a case with operations fails. */
async function search(failure, saved = shrunk) {
  const tried = [];
  const rerun = (run) => {
    tried.push(run);
    const verdict = run.workload.operations.length > 0 ? failure : { verdict: 'pass' };
    return Promise.resolve({ hasFired: true, verdict: { ...verdict, work: 100 } });
  };
  const found = await searchNearby({ case: saved, expected: violated('durability') }, { scenario, faults, rerun });
  return { found, fresh: tried.filter(({ workload }) => workload.operations.length > 0) };
}

test('new seeds with the same bug and faults find what no nearby schedule shows', async () => {
  const { failing } = (await search(violated('durability'))).found;
  expect(failing.bug).toBe('wal-no-fsync');
  expect(new Set(failing.faults.map(({ id }) => id))).toEqual(new Set(['crash/kill']));
});

test('another failure of a new seed says nothing about the case', async () => {
  const { found, fresh } = await search(violated('monotonicity'), { ...shrunk, faults: [] });
  expect(found).toEqual({ tried: expect.stringContaining('30 new seeds'), runs: 200, otherFailures: [] });
  expect(fresh.flatMap((run) => run.faults)).toEqual([]);
});

test('nearby cases keep each operation and fault in its round', () => {
  const saved = draw(3, find('scenario', catalogue.scenarios, 'composed'), { faults, profile: 'all' });
  const roundsOf = (run) => [
    run.workload.operations.map(({ atMicros }) => roundAt(run, atMicros)),
    run.faults.map(({ params }) => roundAt(run, params.startMicros)),
  ];
  const nearby = nearbyCases(saved, new Map());
  const cases = Array.from({ length: 30 }, () => nearby.next().value);
  expect(cases.some(({ chaosMicros }) => chaosMicros > saved.chaosMicros)).toBe(true);
  for (const run of cases) expect(roundsOf(run)).toEqual(roundsOf(saved));
});

test.each([
  [3, true],
  [20, false],
])('a search whose time runs out after %i runs is too short to show a fix: %s', async (runs, isTooShort) => {
  let left = runs;
  const rerun = async () => ({ hasFired: true, verdict: { verdict: 'pass', work: 100 }, limited: left-- > 0 ? undefined : 'time' });
  const found = await searchNearby({ case: drawn, expected: violated('durability') }, { scenario, faults, rerun });
  expect(found).toMatchObject({ runs, isTooShort, tried: expect.stringContaining('the time ran out') });
});
