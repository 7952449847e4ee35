/** What dropped connections and slow replies share as kinds of trial. */
import { isConflict } from '../../judge/statuses.js';
import { afterRecovery } from '../interrupted/follow-up.js';
import type { FollowUp, TrialResult } from '../planned-trial.js';
import type { TrialKind } from '../trial-kind.js';
import { assessDisturbance, diagnoseDisturbance, undisturbed } from './assess.js';
import { type Disturbed, DISTURBED, playDisturbed } from './play.js';

/** A longer wait would age the running service too much. */
const WARM_WAIT_MS_MAX = 250_000;

export const DISTURBANCE = {
  schema: DISTURBED,
  isRace: false,
  needsOwnStart: ({ recoveryMs = 0, isPatient }) => recoveryMs > WARM_WAIT_MS_MAX || isPatient === true,
  play: playDisturbed,
  baselines: undisturbed,
  assess: assessDisturbance,
  diagnose: diagnoseDisturbance,
} satisfies Partial<TrialKind<Disturbed>>;

/** Gives a wrong state time: for the service to resume the work, and for a claim to expire that rejects the retry. */
export async function afterWaiting(result: TrialResult<Disturbed>, search: FollowUp): Promise<TrialResult<Disturbed>> {
  // An objection without an expected state comes from a client that was patient already.
  if (result.objection === undefined || result.objection.expected.length === 0) return result;
  const recovered = await afterRecovery(result, search);
  const { planned, objection, observation } = recovered;
  if (objection === undefined || observation?.retry?.results.some(isConflict) !== true) return recovered;
  return search.assess({ ...planned, trial: { ...planned.trial, isPatient: true } });
}
