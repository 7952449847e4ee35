/**
 * A failing dependency must not turn a success into a status that blames the client. An app that answers 401 while its session store is down signs
 * its users out, and one that answers 404 or 400 makes a provider drop its webhook.
 */
import { isSuccess } from '../../judge/statuses.js';
import type { Outcome, Result } from '../../observation.js';
import type { Call } from '../../stores/calls/calls.js';
import type { KnownProblem } from '../known-problem.js';
import type { Objection } from '../planned-trial.js';

/** These ask the client to try again, or name the dependency: timeout, conflict, locked, failed dependency, too early, too many, cancelled. */
const OF_PASSING_TROUBLE: readonly number[] = [408, 409, 423, 424, 425, 429, 499];

const isOfClient = (status: number): boolean => status >= 400 && status < 500;

export const blamesClient = ({ status }: Pick<Result, 'status'>): boolean => isOfClient(status) && !OF_PASSING_TROUBLE.includes(status);

/** Whether the app may pass on a provider's own rejection: any of the disturbed one, or that of another with the same status. */
export const passesOnRejection = ({ status }: Pick<Result, 'status'>, peer: string, calls: readonly Call[]): boolean =>
  calls.some((call) => isOfClient(call.status ?? 0) && (call.peer === peer || call.status === status));

/** Undefined if the status is acceptable. @param undisturbed the runs of that request alone */
export function objectionToStatus(result: Result, peer: string, undisturbed: readonly Outcome[]): Objection | undefined {
  if (!blamesClient(result) || !undisturbed.every(({ results }) => results.every(isSuccess))) return undefined;
  const problem: KnownProblem = {
    level: 'error',
    kind: 'client blamed for a failure',
    id: 'client-blamed',
    says: `got ${result.status}, which blames the client, although it succeeds while ${peer} works`,
    label: 'disturbed',
    scope: 'dependency',
    subject: `${result.status} without ${peer}`,
    remedy:
      'Tell "the answer is no" from "there is no answer". Respond 503 or 502 if a dependency fails, so that clients try again, and do not sign out or drop their data.',
  };
  return { problem, outcome: { results: [result], state: [] }, expected: [] };
}
