/** Records the trace of a failure. */
import type { Run } from '../../src/core/run.js';
import type { CaseOutcome } from './run-case.js';
import { differenceOf } from '../../src/core/printed-output.js';

/**
 * Repeats a failing run with recording, so that passing runs need not record. Both runs must have the same events. If they differ, that is
 * reported instead.
 */
export async function withTrace(first: CaseOutcome, again: () => Promise<CaseOutcome>): Promise<CaseOutcome> {
  if (first.run.verdict === 'pass' || !first.completed || first.trace.length > 0) return first;
  const second = await again();
  // A run that differed in another process is still nondeterministic when it repeats here.
  if (second.completed && differenceOf(first.run, second.run) === undefined)
    return first.run.verdict === 'nondeterminism' ? { ...second, run: first.run } : second;
  return { ...first, run: nondeterministic(first, second), trace: second.trace };
}

/** The result of a case whose two runs differ. */
export function nondeterministic(first: CaseOutcome, second: CaseOutcome): Run {
  const printed = first.run.traceHash === second.run.traceHash ? ' with other printed output' : '';
  const summary = ({ run }: CaseOutcome): string =>
    `${run.traceHash === '' ? 'no trace hash' : `trace hash ${run.traceHash}`} and verdict ${run.verdict}`;
  return {
    ...first.run,
    verdict: 'nondeterminism',
    reason: `the same case ran twice and differed: first ${summary(first)}, then ${summary(second)}${printed}; the program uses time, randomness or an order from outside the simulation`,
  };
}
