import { expect, test } from 'vitest';
import type { Case, Run } from '../../src/core/run.js';
import type { CaseOutcome } from './run-case.js';
import { withTrace } from './with-trace.js';

const run = { verdict: 'violation', traceHash: 'aaaa', case: {} as Case } as Run; // the fields that the function reads
const failed: CaseOutcome = { run, trace: [], wallMs: 1, completed: true };
const event = { index: 0, at: 0, node: '', incarnation: 0, cause: -1, body: { type: 'phase' } };
const never = (): Promise<CaseOutcome> => {
  throw new Error('must not run again');
};

test('a failure runs again, and the second run provides the trace', async () => {
  const recorded = { ...failed, trace: [event] };
  expect(await withTrace(failed, () => Promise.resolve(recorded))).toBe(recorded);
});

test('a run that passed, was recorded, or did not complete does not run again', async () => {
  for (const first of [
    { ...failed, run: { ...run, verdict: 'pass' as const } },
    { ...failed, trace: [event] },
    { ...failed, completed: false },
  ]) {
    expect(await withTrace(first, never)).toBe(first);
  }
});

test('two runs that differ are nondeterminism, and the reason names both', async () => {
  const other = { ...failed, run: { ...run, traceHash: 'bbbb', verdict: 'pass' as const }, trace: [event] };
  const outcome = await withTrace(failed, () => Promise.resolve(other));
  expect(outcome.run.verdict).toBe('nondeterminism');
  expect(outcome.run.reason).toContain('first trace hash aaaa and verdict violation, then trace hash bbbb and verdict pass');
  expect(outcome.trace).toEqual([event]);

  const died = { ...failed, run: { ...run, traceHash: '', verdict: 'crash' as const }, completed: false };
  expect((await withTrace(failed, () => Promise.resolve(died))).run.reason).toContain('then no trace hash and verdict crash');
});

test('a failure stays what it is if the watchdog stops its recording, and has the reason for that', async () => {
  const stopped = {
    ...failed,
    run: { ...run, traceHash: '', verdict: 'hang' as const, reason: 'stuck\n  it keeps sending' },
    completed: false,
  };
  expect((await withTrace(failed, () => Promise.resolve(stopped))).run).toEqual({
    ...run,
    caveats: [{ id: 'not-recorded', text: expect.stringMatching(/--hang-timeout.*stuck; it keeps sending$/) }],
  });
});

test('a failure is no pass if its second run passes after the same events', async () => {
  const { run: result } = await withTrace(failed, () => Promise.resolve({ ...failed, run: { ...run, verdict: 'pass' }, trace: [event] }));
  expect(result).toMatchObject({ verdict: 'nondeterminism', reason: expect.stringContaining('then trace hash aaaa and verdict pass;') });
});

test('a run that differed in another process stays nondeterministic when it repeats here', async () => {
  const differed = { ...failed, run: { ...run, verdict: 'nondeterminism' as const } };
  const outcome = await withTrace(differed, () => Promise.resolve({ ...failed, run: { ...run, verdict: 'pass' }, trace: [event] }));
  expect(outcome).toEqual({ ...differed, trace: [event] });
});
