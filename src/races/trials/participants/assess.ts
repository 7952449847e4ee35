/** A job must leave what it leaves before or after the request, on one instance, and without a kill. */
import type { Excuse, Fact } from '../../facts.js';
import type { Habits } from '../../habits.js';
import type { Judge } from '../../judge/judge.js';
import type { Observation } from '../../observation.js';
import { isCall, kindOf } from '../../sources.js';
import { SMTP } from '../../stores/calls/protocol.js';
import { assessRace, isOfBodies, serialOrders } from '../concurrent/assess.js';
import type { Assessment, Problem } from '../planned-trial.js';
import type { Baselines } from '../trial-kind.js';
import { inOrder, isDueOnce, type Job, type JobObservation, modeOf, withJobsWaiting } from './job-trial.js';

const onTwo = { id: 'more-on-two', says: 'did more than on one instance', label: 'two instances', isOfOne: true } as const;
const killed = { label: 'killed', isOfOne: true } as const;

export const JOB_PROBLEMS = {
  twice: { ...onTwo, level: 'error' },
  twiceAsOften: { ...onTwo, level: 'warning' },
  halfDone: { ...killed, level: 'error', id: 'half-done', says: 'left a state that its next run did not repair' },
  unreadEntry: {
    ...killed,
    level: 'warning',
    id: 'unread-entry',
    says: 'left one entry too many or too few, in data that nothing reads',
    isDeclarable: true,
  },
  repeatedCall: { ...killed, level: 'error', id: 'repeated-call', says: 'repeated a call in its next run' },
  repeatedMail: { ...killed, level: 'warning', id: 'repeated-mail', says: 'repeated a mail in its next run' },
  lostCall: { ...killed, level: 'warning', id: 'lost-call', says: 'never made its call' },
} as const satisfies Record<string, Problem>;

const OWN_FILES: Excuse = { what: 'files beside a job on two instances', why: 'each instance has a disk of its own' };

export function baselinesOfJob(trial: Job, habits: Habits): Baselines {
  const { cause, order, rival } = modeOf(trial);
  const requestsFirst = withJobsWaiting(trial);
  if (cause.kind === 'request') {
    // Without a pause, `cancel` would race with the job of `order` in the baseline too.
    const { usual, others } = serialOrders({ ...trial, instances: 1, sent: requestsFirst.sent }, { ...habits, allowsPrompt: false });
    return { usual: trial.mayWait === true ? [...usual, withJobsWaiting({ ...trial, worker: undefined })] : usual, others };
  }
  // A job that is killed halfway must end like one that is killed after its last step, or before its first.
  if (order.kind === 'kill')
    return { usual: [undefined, cause.tick.first].map((at) => inOrder(requestsFirst, { kind: 'kill', at })), others: [] };
  if (rival !== undefined)
    return { usual: [requestsFirst, inOrder(requestsFirst, { kind: 'job-first' })], others: [{ ...requestsFirst, sent: [] }] };
  // If two instances send a digest twice even in turn, the trial without a hold reports that.
  return { usual: [requestsFirst], others: order.kind === 'hold' ? [{ ...requestsFirst, instances: 2 }] : [] };
}

function assessOnTwo(trial: Job, outcome: Observation, judge: Judge): Assessment {
  const { cause, order } = modeOf(trial);
  const { unread = [] } = trial;
  const { results, state } = outcome;
  const match = judge.findMatch(results, state);
  if (match !== undefined) return match;
  const isFile = (source: string): boolean => kindOf(source) === 'file';
  const withoutFiles = judge.findMatch(results, state, { isLeftOut: isFile });
  if (withoutFiles !== undefined) return { excuses: [...withoutFiles.excuses, OWN_FILES] };
  const isOnlyLogged = judge.findMatch(results, state, { isLeftOut: (source) => isFile(source) || unread.includes(source) }) !== undefined;
  const isInterval = cause.kind === 'date' && !isDueOnce(cause.tick) && order.kind !== 'hold';
  const problem = isOnlyLogged || isInterval ? JOB_PROBLEMS.twiceAsOften : JOB_PROBLEMS.twice;
  return { objection: { problem, outcome, expected: judge.baselinesOf(results) }, excuses: [] };
}

/**
 * Suppose a job charges a card and then marks the invoice. After a kill between the two it charges again, which an idempotency key would prevent.
 * Mail servers know no such key, and a job that marks first loses its call, so those two are only warnings.
 */
function problemOfCalls({ state }: Observation, judge: Judge): Problem | undefined {
  const callsIn = (facts: readonly Fact[]): readonly Fact[] => facts.filter(([source]) => isCall(source));
  const serials = judge.outcomesOf([]).map((serial) => callsIn(serial.state));
  const extras = serials.map((calls) => judge.comparer.minus(callsIn(state), calls));
  if (extras.every((extra) => extra.length > 0))
    return extras.flat().every(([source]) => source.includes(SMTP)) ? JOB_PROBLEMS.repeatedMail : JOB_PROBLEMS.repeatedCall;
  return serials.every((calls) => judge.comparer.minus(calls, callsIn(state)).length > 0) ? JOB_PROBLEMS.lostCall : undefined;
}

function assessKilled({ unread = [] }: Job, outcome: Observation, judge: Judge): Assessment {
  const matchWithout = (sources: readonly string[]): Assessment | undefined =>
    judge.findMatch([], outcome.state, {
      hasAttempts: true,
      isJobKilled: true,
      isLeftOut: (source) => isCall(source) || sources.includes(source),
    });
  const match = matchWithout([]);
  const ofCalls = problemOfCalls(outcome, judge);
  const ofData = matchWithout(unread) === undefined ? JOB_PROBLEMS.halfDone : JOB_PROBLEMS.unreadEntry;
  const problem = match !== undefined || ofCalls === JOB_PROBLEMS.repeatedCall ? ofCalls : ofData;
  return { objection: problem && { problem, outcome, expected: judge.baselinesOf([]) }, excuses: match?.excuses ?? [] };
}

export function assessJob(trial: Job, outcome: JobObservation, judge: Judge): Assessment {
  const { cause, order, rival } = modeOf(trial);
  if (outcome.hasTimedOut === true || outcome.hasNoNextRun === true) return { excuses: [] };
  if (order.kind === 'kill') return assessKilled(trial, outcome, judge);
  if (rival === undefined) return assessOnTwo(trial, outcome, judge);
  const { objection, excuses } = assessRace(outcome, judge);
  // The response to `cancel` may rightly show an order as `queued`, where serial runs show it as `shipped`.
  return cause.kind === 'request' && isOfBodies(objection) ? { excuses } : { objection, excuses };
}
