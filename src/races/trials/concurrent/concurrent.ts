/** Two or three requests overlap. */
import type { Judge } from '../../judge/judge.js';
import { isConflict, statusOf } from '../../judge/statuses.js';
import { type Observation, usualStepsOf } from '../../observation.js';
import type { Sent, Trial } from '../../trial.js';
import { mayWait, waitingTrial } from '../participants/caused.js';
import { withJobsWaiting } from '../participants/job-trial.js';
import { type Assessment, type FollowUp, levelOf, type PlannedTrial, shownMessage, type TrialResult } from '../planned-trial.js';
import type { TrialKind } from '../trial-kind.js';
import { assessRace, RACE_PROBLEMS, serialOrders } from './assess.js';
import { diagnoseRace } from './diagnose.js';
import { isOnlyEndedTwice } from './harmless.js';
import type { Race } from './pairs.js';
import { type Concurrent, CONCURRENT, isOverlapping, playConcurrent } from './play.js';
import { RACE_ROUNDS } from './rounds.js';

function isRejectedDuringHold({ planned: { trial }, observation }: TrialResult): boolean {
  if (observation === undefined || observation.isBlockedInApp === true || trial.sent[0]?.holdAt === undefined) return false;
  const [held, other] = observation.results.map(isConflict);
  return held === false && other === true;
}

/**
 * A second instance sends the same messages, unless the first has kept a request from sending them: by a lock in memory, a shared connection,
 * or a rejection. One request twice at the same moment is always tried on two.
 */
function needsSecondInstance({ planned: { trial, profiles, isCold }, observation }: TrialResult<Concurrent>): boolean {
  const [first, second, third] = trial.sent;
  if (trial.phaseMicros !== undefined) return false;
  if (trial.instances === 2 || third !== undefined || second?.holdAt !== undefined) return false;
  if (first?.holdAt === undefined) return isCold !== true && first?.name === second?.name && second?.afterMs === undefined;

  const alone = profiles[1]?.result;
  const duringHold = observation?.results[1];
  const usualSteps = usualStepsOf(alone);
  // A filled cache spares its first steps.
  const firstSteps = profiles[1]?.differsWhenWarm === true ? usualSteps : usualSteps.slice(0, 1);
  const beginsOtherwise = firstSteps.length > 0 && !firstSteps.includes(usualStepsOf(duringHold)[0] ?? '');
  return observation?.isBlockedInApp === true || beginsOtherwise || statusOf(duringHold) !== statusOf(alone);
}

/** The same, with the second request on a second instance. */
export function onTwoInstances<T extends Trial>({ trial, ...rest }: PlannedTrial<T>): PlannedTrial<T> {
  const sent = trial.sent.map((one, at): Sent => (at === 1 ? { ...one, isSecond: true } : one));
  return { ...rest, trial: { ...trial, instances: 2, sent } };
}

/** What a request leaves to a worker or does after its response is a job. The other request may rightly come between the two. */
async function withWaitingJobs(result: TrialResult<Concurrent>, search: FollowUp): Promise<TrialResult<Concurrent>> {
  const { planned, objection } = result;
  const { trial, profiles } = planned;
  if (objection === undefined) return result;
  const orders = profiles.flatMap((cause, at) => profiles.toSpliced(at, 1).map((other) => [cause, other]));
  const areAllowed = await Promise.all(orders.map((order) => mayWait({ trial, profiles: order }, search)));
  const allowed = orders.filter((_order, at) => areAllowed[at]);
  if (allowed.length === 0) return result;
  if (profiles.length > 2) {
    const excuse = {
      what: `three requests with ${allowed[0]?.[0]?.name}`,
      why: 'its job may run at too many places among them to compare',
    };
    return { ...result, objection: undefined, excuses: [excuse] };
  }
  const waiting = allowed.map((order) => withJobsWaiting(waitingTrial(order, search.comparer.rules, trial.before)));
  return search.assess({ ...planned, trial: { ...trial, waiting } });
}

/** An error becomes a warning if the data and the answers are right all the same. */
function assessHarm(trial: Concurrent, observation: Observation, judge: Judge): Assessment {
  const { deleting } = trial;
  const { objection, excuses } = assessRace(observation, judge, deleting);
  if (objection?.problem === RACE_PROBLEMS.status && deleting !== undefined && isOnlyEndedTwice(observation, deleting, judge))
    return { objection: { ...objection, problem: RACE_PROBLEMS.deletedTwice }, excuses };
  return { objection, excuses };
}

function overlapText(race: Race): string {
  const [first, ...others] = race.trial.sent;
  const names = others.map(({ name }) => (name === first?.name ? `another ${name}` : name)).join(' and ');
  if (first?.holdAt === undefined) return `${first?.name} ran together with ${names}`;
  const message = shownMessage(race, first.holdAt);
  if (isOverlapping(race.trial.sent)) {
    const lagMs = others[0]?.lagMs;
    return `${first.name} ran ${message} ${lagMs === undefined ? 'at the same time as' : `${lagMs} ms ahead of`} a statement of ${names}`;
  }
  if (first.holdsStatement !== undefined)
    return `${first.name} was held before statement ${first.holdsStatement + 1} of ${message} while ${names} ran`;
  return `${first.name} was held before ${first.holdsReply === true ? 'the reply to ' : ''}${message} while ${names} ran`;
}

export const concurrentKind: TrialKind<Concurrent> = {
  names: ['concurrent'],
  schema: CONCURRENT,
  isRace: true,
  rounds: RACE_ROUNDS,
  countsAs: ({ sent, instances }) => [sent.length > 2 ? 'triples' : 'interleavings', ...(instances === 2 ? ['onTwoInstances'] : [])],
  play: playConcurrent,

  baselines(trial, habits) {
    const { usual, others } = serialOrders(trial, habits);
    return { usual: [...usual, ...(trial.waiting ?? [])], others };
  },

  participantsOf: ({ trial }) => [...new Set(trial.sent.map(({ name }) => name))].map((name) => [name, 'against a request']),

  assess(trial, observation, judge) {
    const { objection, excuses } = assessHarm(trial, observation, judge);
    if (trial.isRare !== true) return { objection, excuses };
    return objection?.problem.level === 'error'
      ? { objection: { ...objection, problem: RACE_PROBLEMS.dividedPipeline }, excuses }
      : { excuses };
  },

  async followUp(played, search) {
    const result = await withWaitingJobs(played, search);
    const { planned } = result;
    if (levelOf(result) === 'error') return [result];
    if (planned.trial.before.length === 0 && isRejectedDuringHold(result)) search.lead(planned);
    if (!needsSecondInstance(result) || !(await search.hasSecondInstance())) return [result];

    const onTwo = await search.run(onTwoInstances(planned));
    // A second warning would say nothing new.
    return [
      result,
      ...onTwo.filter((one) => levelOf(result) === undefined || levelOf(one) === 'error' || one.objection?.isRaised === true),
    ];
  },

  diagnose: diagnoseRace,
  describe: (race) => `${overlapText(race)}${race.trial.instances === 2 ? ' on a second instance' : ''}`,
};
