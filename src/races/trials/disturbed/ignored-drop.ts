/** Recognizes a request that responds with a success although a store never got one of its statements, such as its commit. */
import { isAccepted } from '../../judge/statuses.js';
import type { Result } from '../../observation.js';
import { isNamed } from '../../trial.js';
import { type Advice, type Objection, type PlannedTrial, quoted } from '../planned-trial.js';
import { FOR_IGNORED_COMMIT, ignoredFailure } from '../remedies.js';
import type { Disturbed } from './play.js';

const FOR_IGNORED_ERROR = 'Await this statement. If it fails, respond with an error or repeat the work.';

export function adviceOnIgnoredDrop({ trial, profiles: [profile] }: PlannedTrial<Disturbed>, { outcome }: Objection): Advice | undefined {
  const { kind, at, losesReply } = trial;
  const [result] = outcome.results;
  const dropped = profile?.result.messages.find((message) => isNamed(message, at));
  // The outcome of the retry has no `hits`.
  const hasFailed = kind === 'drop' && losesReply !== true && at.isToStore && !at.isBackground && 'hits' in outcome;
  if (!hasFailed || profile === undefined || dropped === undefined || result === undefined || !isAccepted(result)) return undefined;

  const isCommit = dropped.transaction === 'end' && dropped.commits;
  // A COMMIT that is sent again without its transaction commits nothing.
  const attemptsIn = ({ messages }: Result): number =>
    messages.filter(({ signature, commits }) => signature === at.signature && (commits || !isCommit)).length;
  if (attemptsIn(result) > attemptsIn(profile.result)) return undefined;
  return {
    reason: ignoredFailure(`${isCommit ? 'The commit' : quoted(at.text)} failed`, result.name, result.status),
    remedy: isCommit ? FOR_IGNORED_COMMIT : FOR_IGNORED_ERROR,
  };
}
