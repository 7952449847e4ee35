/** An interrupted request that looks wrong gets further chances: time to recover, no GET before its retry, and a patient client. */
import { jobStateOf } from '../../facts.js';
import { isAccepted, isConflict } from '../../judge/statuses.js';
import { isRead } from '../../sources.js';
import { type FollowUp, levelOf, type PlannedTrial, type TrialResult } from '../planned-trial.js';
import { INTERRUPTION_PROBLEMS } from './assess.js';
import type { Retried } from './play.js';

/** By default, BullMQ runs the job of a dead worker again within 90 s, and pg-boss within 17 min. */
const RECOVERIES_MS: readonly number[] = [125_000, 1_200_000];

function variantOf<T extends Retried>({ planned }: TrialResult<T>, change: Partial<Retried>): PlannedTrial<T> {
  return { ...planned, trial: { ...planned.trial, ...change } };
}

/** A queue or an outbox resumes interrupted work when its lease ends. If the service does so, the trial is judged after that. */
export async function afterRecovery<T extends Retried>(result: TrialResult<T>, search: FollowUp): Promise<TrialResult<T>> {
  const { observation, objection } = result;
  if (observation === undefined || objection === undefined) return result;
  const serials = objection.expected.flatMap(({ outcomes }) => outcomes);
  const { rewritten = [] } = result.planned.trial;
  const differing = serials.flatMap(({ state }) => search.comparer.differing(observation.state, state));
  const open = differing.filter((source) => !isRead(source) && !rewritten.includes(source));
  for (const recoveryMs of RECOVERIES_MS) {
    const waiting = variantOf(result, { recoveryMs });
    const { state: recovered = [] } = (await search.observe(waiting)) ?? {};
    if (recovered.some((fact) => jobStateOf(fact) === 'active')) continue;
    const work = search.comparer.workBetween(observation.state, recovered);
    const hasResumed = work.some((source) => open.includes(source));
    return hasResumed ? search.assess(waiting) : result;
  }
  return result;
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
  const isAboutFirst = [INTERRUPTION_PROBLEMS.halfDone, INTERRUPTION_PROBLEMS.lostAfterResponse].some(
    (one) => one === result.objection?.problem,
  );
  if (isAboutFirst && result.observation.results.some(isAccepted)) return result;
  const patient = await search.assess(variantOf(result, { isPatient: true }));
  // Only the patient client shows whether a lock stays.
  const addsNothing = levelOf(patient) === 'error' && result.objection?.problem !== INTERRUPTION_PROBLEMS.retryBlocked;
  return addsNothing ? result : patient;
}
