/** Where hosts send each other nothing and none is killed, the order is decided by timers, aborts and file calls. So the story has the latest of these. */
import type { TraceEvent } from '../../src/core/trace.js';
import type { Note } from '../../src/core/observed.js';

const STEPS_MAX = 18;
/** Of one step, as of a timer that repeats. */
const REPETITIONS_MAX = 4;

export const isOfOneProcess = (trace: readonly TraceEvent[]): boolean =>
  !trace.some(({ body: { type } }) => type === 'send' || type === 'request' || type === 'kill');

/** The latest first. @param steps in the order of the run */
export function latestSteps<Step extends { readonly note?: Note }>(steps: readonly Step[]): readonly Step[] {
  const counts = new Map<string, number>();
  const latest: Step[] = [];
  for (const one of steps.toReversed()) {
    const key = `${one.note?.node} ${one.note?.source} ${one.note?.kind === 'turn' ? '' : one.note?.words}`;
    counts.set(key, (counts.get(key) ?? 0) + 1);
    if ((counts.get(key) ?? 0) <= REPETITIONS_MAX && latest.push(one) === STEPS_MAX) break;
  }
  return latest;
}
