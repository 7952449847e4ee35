/**
 * The oracle is the undisturbed run. Disturbed work may fail cleanly. Afterwards the service must work as before, and must have done nothing twice.
 * What no app can prevent is at most a warning.
 */
import { type Fact, jobStateOf, sourcesOf } from '../../facts.js';
import { Judge } from '../../judge/judge.js';
import { isAccepted } from '../../judge/statuses.js';
import { type Outcome, type Result, withoutSources } from '../../observation.js';
import type { Profile } from '../../profile.js';
import { isCall, isKept } from '../../sources.js';
import { isToStore } from '../../stores/lookup.js';
import { assessInterruption, INTERRUPTION_PROBLEMS, neverOnceAndTwice, OF_MISSING_WORK } from '../interrupted/assess.js';
import { diagnoseInterruption } from '../interrupted/diagnose.js';
import { type KnownProblem, NO_BASELINES } from '../known-problem.js';
import type { Assessment, Diagnosis, Objection, PlannedTrial, Problem } from '../planned-trial.js';
import { FOR_REPEATED_CALL, remedyFor } from '../remedies.js';
import type { Baselines } from '../trial-kind.js';
import { objectionToStatus } from './blame.js';
import { adviceOnIgnoredDrop } from './ignored-drop.js';
import { type Disturbance, type Disturbed, hasFailed } from './play.js';
import { doneTwiceIn } from './twice.js';

const label = 'disturbed';

export const EXIT = {
  level: 'warning',
  kind: 'exit on a lost connection',
  id: 'exit',
  says: 'ended the process',
  label,
  scope: 'service',
  remedy:
    "Listen for 'error' on every pool, client and queue, including a client that you take from a pool. Catch the errors of handlers, loops and timers. Without that, each lost connection also ends all other work of the process.",
} as const satisfies KnownProblem;

/** The same end by an error that nothing has caught. An exit that the program has chosen may well be its way to recover. */
export const crashOf = (mayCrash: boolean): KnownProblem => (mayCrash ? EXIT : { ...EXIT, level: 'error' });

export const STOPPED = {
  level: 'error',
  kind: 'no recovery from a lost connection',
  id: 'stopped',
  says: 'did not work again, although the dependency had recovered',
  label: 'afterwards',
  remedy:
    'Connect again after an error, and then repeat every LISTEN and subscription. Do not keep a broken client or a rejected promise. Catch errors inside the loop of a consumer, and reset its flags in a finally block.',
} as const satisfies KnownProblem;

export const PROBLEMS = {
  leak: {
    ...STOPPED,
    kind: 'slot lost with each failure',
    remedy:
      'Give back the connection, permit or counter in a finally block, which also runs if ROLLBACK fails. Take it directly before the try block.',
  },
  stoppedByDelay: {
    ...STOPPED,
    kind: 'no recovery from a slow reply',
    remedy:
      'After a timeout, give back what the work holds and reset its flags, in a finally block. Discard the connection that timed out.',
  },
  twice: {
    level: 'error',
    kind: 'repeated after a lost connection',
    id: 'twice',
    says: 'had its effect twice',
    label,
    remedy:
      'Work whose reply was lost may be done. Record its id under a unique index in the same transaction, so that a second attempt changes nothing.',
  },
  twiceByDelay: {
    level: 'error',
    kind: 'repeated while still in progress',
    id: 'twice-by-delay',
    says: 'was begun again meanwhile, and had its effect twice',
    label: 'slow',
    remedy:
      'Renew the lease while the work runs, or give the work a deadline that is shorter than its lease or period. Make its last write conditional, so that only one attempt completes.',
  },
  overtaken: {
    level: 'error',
    kind: 'late reply applied',
    id: 'overtaken',
    says: 'then left a state that no undisturbed run leaves',
    label: 'slow',
    remedy:
      'A timeout or a job has acted while this work waited. Make the write that follows the reply conditional on the state that the work has left, and handle the case that it changes nothing.',
  },
  unfinished: {
    level: 'warning',
    kind: 'unfinished after a failure',
    id: 'unfinished',
    says: 'stayed half done',
    label,
    remedy:
      'Retry the failed step, or undo the earlier ones. Do not acknowledge a request or a job whose work has failed. This is harmless if the data shows the failure, and somebody acts on it.',
  },
} as const satisfies Record<string, KnownProblem>;

/** A kill shows the same, under the same name. */
const AS_AFTER_A_KILL: readonly Problem[] = [INTERRUPTION_PROBLEMS.retryBlocked, INTERRUPTION_PROBLEMS.lostTtl, ...OF_MISSING_WORK];

/** Most outcomes equal that of a run that does not wait. The others wait as long as the trial, so that the same jobs run. */
export function undisturbed(trial: Disturbed): Baselines {
  const { delayMs, recoveryMs = 0, times } = trial;
  if (times !== undefined) return NO_BASELINES;
  const { usual, others } = neverOnceAndTwice(trial);
  const waiting = delayMs === undefined ? [] : neverOnceAndTwice({ ...trial, recoveryMs: recoveryMs + delayMs }).usual;
  return { usual, others: [...others, ...waiting] };
}

/** Items that expire during a delay are written before it in one run, and after it in another. */
export function withoutExpiring(judge: Judge, waitedMs: number): { judge: Judge; without: <T extends Outcome>(outcome: T) => T } {
  const serials = judge.baselines.flatMap(({ outcomes }) => outcomes);
  const expires = ([, , traits]: Fact): boolean => (traits?.ttlMs ?? Number.POSITIVE_INFINITY) <= waitedMs;
  const sources = sourcesOf(serials.flatMap(({ state }) => state.filter(expires)));
  const without = <T extends Outcome>(outcome: T): T => withoutSources(outcome, sources);
  const baselines = judge.baselines.map(({ serial, outcomes }) => ({ serial, outcomes: outcomes.map(without) }));
  return { judge: new Judge(judge.comparer, baselines), without };
}

const failsInStore = (result: Result): boolean => hasFailed(result) && result.messages.some((one) => one.isStep && isToStore(one));

/** A record of the failure settles the work, unless the late reply has still been acted on. */
function withoutOutdatedRecord(outcome: Disturbance, { comparer }: Judge): Disturbance {
  const { interrupted: _interrupted, ...without } = outcome;
  const late = comparer.minus(outcome.state, outcome.beforeReply ?? outcome.state);
  const isActedOn = late.some((fact) => (isKept(fact[0]) || isCall(fact[0])) && jobStateOf(fact) === undefined);
  return isActedOn ? without : outcome;
}

/** What remains of an objection to an interruption. Those that are only warnings there describe clean failures. */
function problemOfState(trial: Disturbed, { wait, results }: Disturbance, { problem }: Objection): Problem | undefined {
  if (problem === INTERRUPTION_PROBLEMS.leftByFailure) return PROBLEMS.unfinished;
  if (problem.level === 'warning') return undefined;
  if (AS_AFTER_A_KILL.includes(problem)) return problem;
  // The failure was clean. What its retry then does, kills and lost responses report under a better name.
  if (problem === INTERRUPTION_PROBLEMS.retry && !results.some(isAccepted)) return undefined;
  // Every round of a poller piles up behind a slow store, and each may count as an attempt.
  if (trial.kind === 'slow' && trial.at.isToStore) return undefined;
  const hasGotReply = trial.kind === 'slow' && wait?.gaveUpMs === undefined && results.every(isAccepted);
  return hasGotReply && wait?.reactedMs !== undefined ? PROBLEMS.overtaken : PROBLEMS.unfinished;
}

/** The result whose status the failure alone has caused, if there is one. */
function resultOfFailure({ at, delayMs, losesReply, times }: Disturbed, { results, hits, passesOn }: Disturbance): Result | undefined {
  const [result] = results;
  if (result === undefined || at.isBackground || hits === 0 || times !== undefined || passesOn === true) return undefined;
  // A token or an offer may rightly expire until a late reply comes.
  if (delayMs !== undefined && result.durationMs >= delayMs) return undefined;
  // A DELETE that the app repeats after a lost reply finds nothing.
  const isRepeated = result.messages.some(({ signature, occurrence }) => signature === at.signature && occurrence > at.occurrence);
  return losesReply === true && isRepeated ? undefined : result;
}

export function assessDisturbance(trial: Disturbed, observation: Disturbance, judge: Judge): Assessment {
  const assessment = assessRecovery(trial, observation, judge);
  const result = assessment.objection?.problem.level === 'error' ? undefined : resultOfFailure(trial, observation);
  const objection = result && objectionToStatus(result, trial.at.peer, judge.outcomesOf(trial.sent));
  return objection === undefined ? assessment : { ...assessment, objection };
}

function assessRecovery(trial: Disturbed, observation: Disturbance, whole: Judge): Assessment {
  const { hasExited, hasStopped, hits, retry = observation } = observation;
  const plainly = (problem: Problem): Assessment => ({
    objection: { problem, outcome: { ...retry, state: [] }, expected: [] },
    excuses: [],
  });
  if (hasExited) return plainly(EXIT);
  // A token that works only once is gone with the reply that replaces it. Kills report that.
  if (hasStopped && retry.spent?.some((source) => retry.logins?.includes(source)) === true) return { excuses: [] };
  if (trial.times !== undefined) return hasStopped && hits > 1 ? plainly(PROBLEMS.leak) : { excuses: [] };

  const { judge, without } = withoutExpiring(whole, trial.delayMs === undefined ? 0 : trial.delayMs + (trial.recoveryMs ?? 0));
  const outcome = withoutOutdatedRecord(without(observation), judge);
  const { objection, excuses } = assessInterruption(trial, { ...outcome, retry: without(retry) }, judge);
  const failsOnHalfDoneData = objection?.problem === INTERRUPTION_PROBLEMS.halfDone && retry.results.some(failsInStore);
  if (hasStopped && !failsOnHalfDoneData) return plainly(trial.kind === 'slow' ? PROBLEMS.stoppedByDelay : STOPPED);

  const [never] = judge.outcomesOf([]);
  const sources = never === undefined ? [] : doneTwiceIn(outcome, never.state, judge);
  if (sources.length > 0) {
    const problem = trial.kind === 'slow' ? PROBLEMS.twiceByDelay : PROBLEMS.twice;
    return { objection: { problem, outcome, expected: judge.baselinesOf(outcome.results), sources }, excuses };
  }
  const problem = objection && problemOfState(trial, observation, objection);
  return { objection: objection && problem && { ...objection, problem }, excuses };
}

export function diagnoseDisturbance(planned: PlannedTrial<Disturbed>, objection: Objection, sources: readonly string[]): Diagnosis {
  const { problem } = objection;
  const ignored = [...OF_MISSING_WORK, PROBLEMS.unfinished].includes(problem) ? adviceOnIgnoredDrop(planned, objection) : undefined;
  if (AS_AFTER_A_KILL.includes(problem)) return { ...diagnoseInterruption(planned, objection, sources), ...ignored };
  const { kind, remedy, scope, subject } = problem as KnownProblem;
  const culprit = planned.profiles[0] as Profile;
  if (objection.expected.length === 0) return { kind, remedy, culprit, subject, scope: scope ?? 'route' };
  // Without a scope, the finding of a kill about the same data explains it.
  const isOnlyCalls = problem === PROBLEMS.twice && sources.every(isCall);
  const usual = isOnlyCalls ? FOR_REPEATED_CALL : remedyFor(kind, culprit, remedy);
  return { kind, culprit, remedy: usual, ...ignored };
}
