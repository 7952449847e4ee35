import { expect, test } from 'vitest';
import type { Run } from '../../../src/core/run.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { CaseVerdict } from '../../runs/case-verdict.js';
import type { Rerunner } from '../../runs/reruns.js';
import { WorkBudget } from '../../runs/work.js';
import { CONTINUATIONS, likelihoodOf, shareOf } from './likelihood.js';
import type { Redraw } from '../../../src/sim/simulate-options.js';

const EVENTS = 1_000;
const trace = Array.from({ length: EVENTS }, (_, index): TraceEvent => {
  const body = { type: index === 700 ? 'kill' : 'log', reason: 'crash/kill' };
  return { index, at: 10 * index, node: 'n1', incarnation: 1, life: 1, cause: index - 1, body };
});
const run = { case: {}, violations: [{ event: EVENTS - 1 }] } as unknown as Run;
const failed: CaseVerdict = {
  verdict: 'violation',
  invariant: 'durability',
  signature: '',
  traceHash: '',
  events: 0,
  effects: '',
  work: 1,
};
const passed: CaseVerdict = { ...failed, verdict: 'pass', invariant: null };

/** A pool in which a continuation fails when this function says so. */
const poolOf = (fails: (redraw: Redraw) => boolean) => {
  const tried = new Set<number>();
  const rerun: Rerunner = ({ redraw }) => {
    if (redraw === undefined) throw new Error('only continuations are judged here');
    tried.add(redraw.afterMicros);
    return Promise.resolve({ verdict: fails(redraw) ? failed : passed, trace: [] });
  };
  return Object.assign(rerun, { tried });
};
const bounds = { work: new WorkBudget(Infinity) };

test('finds the event at which a failure became certain', async () => {
  const pool = poolOf(({ afterMicros, nth }) => afterMicros >= 7_000 || nth % 5 === 0);
  const likelihood = await likelihoodOf(run, trace, failed, pool, bounds);
  expect(likelihood?.turningPoint).toMatchObject({ event: 700, before: { atMicros: 6_990 }, after: { atMicros: 7_000 } });
  expect(likelihood?.points.map(({ atMicros }) => atMicros)).toEqual(
    [...(likelihood?.points ?? [])].map(({ atMicros }) => atMicros).sort((a, b) => a - b),
  );
  expect(likelihood?.points.at(-1)).toEqual({ atMicros: 9_990, failing: CONTINUATIONS, runs: CONTINUATIONS });
  expect(pool.tried.size).toBeLessThanOrEqual(30);
});

test('prefers an event of the story to another one of the same moment', async () => {
  const together = trace.map((event) => (event.index === 701 ? { ...event, at: 7_000 } : event));
  const pool = poolOf(({ afterMicros }) => afterMicros >= 7_000);
  expect((await likelihoodOf(run, together, failed, pool, bounds, [3, 701]))?.turningPoint?.event).toBe(701);
});

test('names no event where the run fails from the start anyway', async () => {
  const likelihood = await likelihoodOf(
    run,
    trace,
    failed,
    poolOf(({ nth }) => nth % 10 !== 0),
    bounds,
  );
  expect(likelihood?.turningPoint).toBeUndefined();
  expect(Math.min(...(likelihood?.points ?? []).map(shareOf))).toBe(0.9);
});

test('counts only failures of the same kind, and stops at its bound', async () => {
  const other = () => Promise.resolve({ verdict: { ...failed, invariant: 'another one' }, trace: [] });
  expect((await likelihoodOf(run, trace, failed, other, bounds))?.points[0]?.failing).toBe(0);
  expect(await likelihoodOf(run, trace, failed, other, { work: new WorkBudget(0) })).toBeUndefined();
  // Two moments, and the failure itself.
  expect((await likelihoodOf(run, trace, failed, other, { work: new WorkBudget(60) }))?.points).toHaveLength(3);
});
