/** What dropped connections and slow replies share as kinds of trial. */
import { isConflict } from '../../judge/statuses.js';
import type { FollowUp, TrialResult } from '../planned-trial.js';
import type { TrialKind } from '../trial-kind.js';
import { assessDisturbance, diagnoseDisturbance, undisturbed } from './assess.js';
import { type Disturbed, DISTURBED, playDisturbed } from './play.js';

export const DISTURBANCE = {
  schema: DISTURBED,
  isRace: false,
  needsOwnStart: ({ isPatient }) => isPatient === true,
  play: playDisturbed,
  baselines: undisturbed,
  assess: assessDisturbance,
  diagnose: diagnoseDisturbance,
} satisfies Partial<TrialKind<Disturbed>>;

/** Gives a claim that rejects the retry time to expire. */
export async function afterWaiting(result: TrialResult<Disturbed>, search: FollowUp): Promise<TrialResult<Disturbed>> {
  // An objection without an expected state comes from a client that was patient already.
  if (result.objection === undefined || result.objection.expected.length === 0) return result;
  const { planned, observation } = result;
  if (observation?.retry?.results.some(isConflict) !== true) return result;
  return search.assess({ ...planned, trial: { ...planned.trial, isPatient: true } });
}
