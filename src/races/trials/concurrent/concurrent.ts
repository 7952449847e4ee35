/** Two or three requests overlap. */
import { isConflict, statusOf } from '../../judge/statuses.js';
import type { Result } from '../../observation.js';
import type { Sent, Trial } from '../../trial.js';
import { levelOf, type PlannedTrial, shownMessage, type TrialResult } from '../planned-trial.js';
import type { TrialKind } from '../trial-kind.js';
import { assessRace, isOnlyDeletedTwice, RACE_PROBLEMS, serialOrders } from './assess.js';
import { diagnoseRace } from './diagnose.js';
import type { Race } from './pairs.js';
import { type Concurrent, CONCURRENT, isOverlapping, playConcurrent } from './play.js';
import { RACE_ROUNDS } from './rounds.js';

function isRejectedDuringHold({ planned: { trial }, observation }: TrialResult): boolean {
  if (observation === undefined || observation.isBlockedInApp === true || trial.sent[0]?.holdAt === undefined) return false;
  const [held, other] = observation.results.map(isConflict);
  return held === false && other === true;
}

const firstStepOf = (result: Result | undefined): string | undefined => result?.messages.find(({ isStep }) => isStep)?.signature;

/**
 * A second instance sends the same messages, unless the first has kept a request from sending them: by a lock in memory, a shared connection,
 * or a rejection. One request twice at the same moment is always tried on two.
 */
function needsSecondInstance({ planned: { trial, profiles, isCold }, observation }: TrialResult): boolean {
  const [first, second, third] = trial.sent;
  if (trial.instances === 2 || third !== undefined || second?.holdAt !== undefined) return false;
  if (first?.holdAt === undefined) return isCold !== true && first?.name === second?.name && second?.afterMs === undefined;

  const alone = profiles[1]?.result;
  const duringHold = observation?.results[1];
  const usualSteps = alone?.messages.filter(({ isStep }) => isStep).map(({ signature }) => signature) ?? [];
  // A filled cache spares its first steps.
  const firstSteps = profiles[1]?.differsWhenWarm === true ? usualSteps : usualSteps.slice(0, 1);
  const beginsOtherwise = firstSteps.length > 0 && !firstSteps.includes(firstStepOf(duringHold) ?? '');
  return observation?.isBlockedInApp === true || beginsOtherwise || statusOf(duringHold) !== statusOf(alone);
}

/** The same, with the second request on a second instance. */
export function onTwoInstances<T extends Trial>({ trial, ...rest }: PlannedTrial<T>): PlannedTrial<T> {
  const sent = trial.sent.map((one, at): Sent => (at === 1 ? { ...one, isSecond: true } : one));
  return { ...rest, trial: { ...trial, instances: 2, sent } };
}

function overlapText(race: Race): string {
  const [first, ...others] = race.trial.sent;
  const names = others.map(({ name }) => (name === first?.name ? `another ${name}` : name)).join(' and ');
  if (first?.holdAt === undefined) return `${first?.name} ran together with ${names}`;
  const message = shownMessage(race, first.holdAt);
  if (isOverlapping(race.trial.sent)) return `${first.name} ran ${message} at the same time as a statement of ${names}`;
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
  baselines: serialOrders,

  assess({ isRare, deleting }, observation, judge) {
    const { objection, excuses } = assessRace(observation, judge);
    if (objection?.problem === RACE_PROBLEMS.status && deleting !== undefined && isOnlyDeletedTwice(observation, deleting, judge))
      return { objection: { ...objection, problem: RACE_PROBLEMS.deletedTwice }, excuses };
    if (isRare !== true) return { objection, excuses };
    return objection?.problem.level === 'error'
      ? { objection: { ...objection, problem: RACE_PROBLEMS.dividedPipeline }, excuses }
      : { excuses };
  },

  async followUp(result, search) {
    const { planned } = result;
    if (levelOf(result) === 'error') return [result];
    if (planned.trial.before.length === 0 && isRejectedDuringHold(result)) search.lead(planned);
    if (!needsSecondInstance(result) || !(await search.hasSecondInstance())) return [result];

    const onTwo = await search.run(onTwoInstances(planned));
    // A second warning would say nothing new.
    return [result, ...onTwo.filter((one) => levelOf(result) === undefined || levelOf(one) === 'error')];
  },

  diagnose: diagnoseRace,
  describe: (race) => `${overlapText(race)}${race.trial.instances === 2 ? ' on a second instance' : ''}`,
};
