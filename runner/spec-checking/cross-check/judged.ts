/** Compares what TLC says about the steps of one spec with what the simulator said during the run. */
import type { SpecCrossCheck } from '../../../reports/cross-check.js';
import type { FollowedByTlc, Run } from '../../../src/core/run.js';
import type { TraceVerdict } from '../traces/trace.js';

const RESULTS = { accepted: 'confirmed', rejected: 'rejected', undecided: 'undecided' } as const;

/** For a spec through which TLC has followed the run itself. */
export const withValues = (module: string, { result, actions, reason }: FollowedByTlc): SpecCrossCheck => ({
  module,
  result: RESULTS[result],
  steps: actions,
  hasValues: true,
  ...(reason !== undefined && { reason }),
});

export function judged(
  module: string,
  run: Pick<Run, 'verdict' | 'spec'>,
  { rows, rejections, disagreements }: TraceVerdict,
): SpecCrossCheck {
  const { steps = 0, conditions = 0, divergences = 0 } = run.spec[module] ?? {};
  const objects = run.verdict === 'pass' ? 'disagrees' : 'rejected';
  if (disagreements.length > 0) {
    const isStricter = rows.some(({ verdict }) => verdict === 'rejected') && divergences === 0;
    const reason = isStricter ? 'TLC rejects steps that the simulator has accepted' : 'TLC and the simulator reject different steps';
    return { module, result: 'disagrees', steps, reason: `${reason} (${disagreements[0]})` };
  }
  const violation = rows.find((row) => row.violation !== undefined)?.violation;
  if (violation !== undefined) {
    const { invariant, instance, observation, event } = violation;
    const reason = `TLC finds the invariant ${invariant} violated at ${observation}, in the instance ${instance}`;
    return { module, result: objects, steps, reason, event };
  }
  if (rows.some(({ verdict }) => verdict === 'undecided'))
    return { module, result: 'undecided', steps, reason: 'TLC reached a bound while it searched for an execution' };
  const [rejection] = rejections;
  if (rejection !== undefined) {
    const { observation, event } = rejection.stop.seen;
    const reason = `TLC finds no execution with ${observation.key}, in the instance ${rejection.instance}`;
    return { module, result: objects, steps, reason, event: event.index };
  }
  const checked = rows.reduce((sum, { observations }) => sum + observations, 0);
  if (checked === steps + conditions && checked > 0 && divergences === 0) return { module, result: 'confirmed', steps };
  const reason = `the mapping made ${steps + conditions} steps during the run, and ${checked} or other ones from its trace; it must depend only on the events`;
  return { module, result: 'undecided', steps, reason };
}
