/** Records the trace of a failure. */
import { isUndecided } from '../../reports/cross-check.js';
import type { Run } from '../../src/core/run.js';
import type { CaseOutcome } from './run-case.js';
import { differenceOf } from '../../src/core/printed-output.js';

/**
 * Repeats a failing run with recording, so that passing runs need not record. Both runs must have the same events. If they differ, that is
 * reported instead.
 */
export async function withTrace(first: CaseOutcome, again: () => Promise<CaseOutcome>): Promise<CaseOutcome> {
  if (first.run.verdict === 'pass' || !first.completed || first.trace.length > 0) return first;
  return compared(first, await again());
}

/**
 * The recorded one of two runs of a case, or nondeterminism if they differ.
 * @param first has failed
 */
export function compared(first: CaseOutcome, second: CaseOutcome): CaseOutcome {
  if (!first.completed) return first;
  if (!second.completed && second.run.verdict === 'hang' && first.trace.length === 0) return unrecorded(first, second);
  const recorded = first.trace.length > 0 ? first : second;
  const isEqual = second.completed && differenceOf(first.run, second.run) === undefined;
  // A run that differed in another process is still nondeterministic when it repeats here.
  if (isEqual && first.run.verdict === 'nondeterminism') return { ...recorded, run: first.run };
  // TLC may have been killed only once.
  if (isEqual && (isUndecided(first.run) || isUndecided(second.run)))
    return { ...recorded, run: (isUndecided(first.run) ? second : first).run };
  // A check that reads state outside the simulation can judge equal events in two ways.
  if (isEqual && second.run.verdict !== 'pass') return recorded;
  return { ...first, run: nondeterministic(first, second), trace: recorded.trace };
}

/** Recording is slow, so it is no difference if the watchdog stops only that run. Its reason may name a call that repeats. */
function unrecorded(first: CaseOutcome, stopped: CaseOutcome): CaseOutcome {
  const reason = stopped.run.reason?.replaceAll(/\n\s*/g, '; ');
  const text = `This report has no story, because the slower run that records it was stopped. 'kelpie-dst run --hang-timeout' allows more time. That run: ${reason}`;
  return { ...first, run: { ...first.run, caveats: [...(first.run.caveats ?? []), { id: 'not-recorded', text }] } };
}

function nondeterministic(first: CaseOutcome, second: CaseOutcome): Run {
  const isOnlyOutput = first.run.traceHash === second.run.traceHash && first.run.outputHash !== second.run.outputHash;
  const printed = isOnlyOutput ? ' with other printed output' : '';
  const summary = ({ run }: CaseOutcome): string =>
    `${run.traceHash === '' ? 'no trace hash' : `trace hash ${run.traceHash}`} and verdict ${run.verdict}`;
  return {
    ...first.run,
    verdict: 'nondeterminism',
    reason: `the same case ran twice and differed: first ${summary(first)}, then ${summary(second)}${printed}; the program uses time, randomness or an order from outside the simulation`,
  };
}
