// @module-tag slow
import { describe, expect, test } from 'vitest';
import { kelpieCluster } from '../../scenarios/cluster/kelpie-cluster.js';
import { fullUnless } from '../../src/fixtures/effort.js';
import { BUGGIFY_POINTS } from '../../src/kelpie/buggify.js';
import type { Case, Run } from '../../src/core/run.js';
import { simulate } from '../../src/sim/simulate.js';
import type { TraceEvent, TraceListener, WorldEvent } from '../../src/core/trace.js';
import { draw } from './draw.js';

const SEEDS_MAX = 150;
const ONE_IN = 2;

const runOf = async (seed: number, choices: Case['choices']): Promise<Run> => {
  const drawn = draw(seed, kelpieCluster, { faults: [], profile: 'none' });
  const { run } = await simulate({ ...drawn, ...(choices === undefined ? {} : { choices }) }, { scenario: kelpieCluster, faults: [] });
  return run;
};

describe.each(Object.keys(BUGGIFY_POINTS))('%s', (point) => {
  test('is reached, changes the run, and breaks no invariant', { tags: fullUnless(point === 'claim/wait') }, async () => {
    // Calls go on trial only after an owner was lost.
    const others: Case['choices'] = point === 'trial/long' ? { 'lease/give-up': ONE_IN } : {};
    for (let seed = 1; seed <= SEEDS_MAX; seed++) {
      const run = await runOf(seed, { ...others, [point]: ONE_IN });
      expect(`${run.verdict} ${run.reason ?? run.violations[0]?.seen ?? ''}`.trim()).toBe('pass');
      if (run.counts[`choice.${point}`] === undefined) continue;
      expect(run.traceHash).not.toBe((await runOf(seed, others)).traceHash);
      return;
    }
    expect.fail(`no seed up to ${SEEDS_MAX} reaches it`);
  });
});

test('all buggify points together break no invariant', { tags: 'full' }, async () => {
  const all = Object.fromEntries(Object.keys(BUGGIFY_POINTS).map((point) => [point, 4]));
  for (let seed = 1; seed <= 10; seed++) expect((await runOf(seed, all)).violations).toEqual([]);
});

test('none is active while the cluster is set up, heals or is read back', { tags: 'full' }, async () => {
  const all = Object.fromEntries(Object.keys(BUGGIFY_POINTS).map((point) => [point, 1]));
  let phase = '';
  const phases = new Set<string>();
  const listener = ({ body }: TraceEvent<WorldEvent>): void => {
    if (body.type === 'phase') phase = body.phase;
    if (body.type === 'choice') phases.add(phase);
  };
  const drawn = draw(1, kelpieCluster, { faults: [], profile: 'none' });
  await simulate({ ...drawn, choices: all }, { scenario: kelpieCluster, faults: [], listeners: [listener as TraceListener] });
  expect([...phases]).toEqual(['chaos']);
});

test('a case without the field runs like one without active points', { tags: 'full' }, async () => {
  const { choices, ...drawn } = draw(1, kelpieCluster, { faults: [], profile: 'none' });
  expect(choices).toEqual({});
  const { run } = await simulate(drawn, { scenario: kelpieCluster, faults: [] });
  expect(run.traceHash).toBe((await runOf(1, {})).traceHash);
});
