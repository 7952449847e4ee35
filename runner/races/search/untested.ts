/** A trial tests nothing if its request is turned away first, as with an expired token, or if its hold outlasts a timeout of the app. */
import { isRejected, statusOf } from '../../../src/races/judge/statuses.js';
import { type Result, withRetries } from '../../../src/races/observation.js';
import type { Played } from '../../../src/races/service/playing.js';
import type { PlannedTrial } from '../../../src/races/trials/planned-trial.js';

const hasWorked = ({ messages, durationMs }: Result): boolean => messages.some(({ isStep, atMs }) => isStep && atMs < durationMs);

/** Completes "some trials of REQUEST, because". Undefined if the trial has tested what it was planned for. */
export function whyUntested(
  { trial, profiles }: PlannedTrial,
  { observation, hasMissed }: Pick<Played, 'observation' | 'hasMissed'>,
): string | undefined {
  if (observation?.hasTimedOut === true) return 'a timeout of the app ended a request during its hold';
  if (trial.kind === 'job' && hasMissed) return 'the job or the request did not come to the step at which it was to be held';
  const results = withRetries(observation);
  const [first] = results;
  const [alone] = profiles.map(({ result }) => result);
  if (first === undefined || !isRejected(first) || alone === undefined || isRejected(alone)) return undefined;
  const areAllTurnedAway = results.every((result) => isRejected(result) && !hasWorked(result));
  return hasMissed || areAllTurnedAway ? `it got ${statusOf(first)} before it reached its hold` : undefined;
}
