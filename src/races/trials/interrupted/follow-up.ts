/** An interrupted request that looks wrong gets further chances: no GET before its retry, and a patient client. */
import { isAccepted, isConflict } from '../../judge/statuses.js';
import { isRead } from '../../sources.js';
import { type FollowUp, levelOf, type PlannedTrial, type TrialResult } from '../planned-trial.js';
import { INTERRUPTION_PROBLEMS, OF_MISSING_WORK } from './assess.js';
import type { Retried } from './play.js';

function variantOf<T extends Retried>({ planned }: TrialResult<T>, change: Partial<Retried>): PlannedTrial<T> {
  return { ...planned, trial: { ...planned.trial, ...change } };
}

/** The GETs that read the state before the retry may have filled a cache. So a wrong retry is played again without them. */
export async function withoutReading<T extends Retried>(result: TrialResult<T>, search: FollowUp): Promise<TrialResult<T>> {
  const { observation, objection } = result;
  if (observation?.state.some(([source]) => isRead(source)) !== true) return result;
  const isAboutRetry = objection?.problem === INTERRUPTION_PROBLEMS.retry || objection?.problem === INTERRUPTION_PROBLEMS.recordedFailure;
  const mayBeRepaired = objection?.problem === INTERRUPTION_PROBLEMS.halfDone && !observation.results.some(isAccepted);
  if (!isAboutRetry && !mayBeRepaired) return result;
  const unobserved = await search.assess(variantOf(result, { isUnobserved: true }));
  return isAboutRetry || levelOf(unobserved) === 'warning' ? unobserved : result;
}

/** An interrupted request may have left a claim that expires. Its retry is then rejected as "in progress", and a later one succeeds. */
export async function afterLease<T extends Retried>(result: TrialResult<T>, search: FollowUp): Promise<TrialResult<T>> {
  if (levelOf(result) !== 'error' || result.observation?.retry?.results.some(isConflict) !== true) return result;
  // No retry makes up for work that was acknowledged.
  const isAboutFirst = [INTERRUPTION_PROBLEMS.halfDone, ...OF_MISSING_WORK].some((one) => one === result.objection?.problem);
  if (isAboutFirst && result.observation.results.some(isAccepted)) return result;
  const patient = await search.assess(variantOf(result, { isPatient: true }));
  // Only the patient client shows whether a lock stays.
  const addsNothing = levelOf(patient) === 'error' && result.objection?.problem !== INTERRUPTION_PROBLEMS.retryBlocked;
  return addsNothing ? result : patient;
}
