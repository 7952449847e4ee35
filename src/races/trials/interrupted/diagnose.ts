/** Names the kind of bug behind an interruption. */
import { joined } from '../../access.js';
import { factsIn, jobStateOf, sourcesOf } from '../../facts.js';
import type { Message } from '../../observation.js';
import type { Profile } from '../../profile.js';
import { isCall } from '../../sources.js';
import { isOutgoing, isToStore } from '../../stores/lookup.js';
import { canJoin } from '../../transactions.js';
import type { Diagnosis, Objection, PlannedTrial, Problem } from '../planned-trial.js';
import { FOR_REPEATED_CALL, hasJob, lacksTransaction, remedyFor, remedyInStore, storesOf } from '../remedies.js';
import { INTERRUPTION_PROBLEMS, OF_MISSING_WORK } from './assess.js';
import type { Retried } from './play.js';

const REMEDIES = {
  'repeated call': FOR_REPEATED_CALL,
  'missing call': 'Record the call in the same transaction as the data, and send it from there until it succeeds (an outbox).',
  'unsafe recovery':
    'A job that is interrupted runs again from its start. Record its id under a unique index, in the same transaction as its work.',
  'failed job': 'Let the queue retry the job (attempts in BullMQ, retryLimit in pg-boss), and make it safe to repeat.',
  'lock left behind':
    'Release the lock on every path, including an error and a client that disconnects. A lock outside the process needs a TTL of seconds or minutes, set by the command that takes it.',
  'work lost after the response': 'Store the work, or a job for it, before the response is sent.',
  'data missing after the response': 'Store the data before the response is sent, or a job that stores it.',
  'work left to the next request': 'Take up waiting work at the start and at intervals, and not only when a request comes.',
  'half done until retried': 'This is harmless if every client retries. Otherwise let a job complete the work.',
  'write after a failure': "This is harmless if the data only records the failure, as a table of errors does. Then add it to 'ignore'.",
  'left by failed work': 'This is harmless if nothing acts on it. Otherwise undo it, or look up its result, when the failure is recorded.',
  'entry outside the transaction': 'This is harmless if the entry is only a log.',
  'lost token':
    'No app can prevent this. Store the replacement at once, and let the user authorize again when the provider rejects a token.',
  'failing retry': 'Recognize work that is done already, and respond as to any repeated request. This client takes it for failed.',
  'key that never expires':
    'Write the key and set its TTL in one MULTI or one Lua script. A rate limit that never resets locks its client out.',
} as const;

const IN_ONE_TRANSACTION = 'Put all writes of the request into one transaction. Take an idempotency key in that same transaction.';
const WITH_CALL =
  'A call to another service cannot join a transaction. Store all data and a record of the call in one step, and send the call from there with an idempotency key until it succeeds (an outbox). Or let a start or a sweep mark interrupted work as failed.';

/** For a service that has an outbox or a queue already. */
const FOR_INTERRUPTED_JOB = 'Let the job mark its work as done only at the end, and take up again what it has begun and not finished.';
const FOR_SEPARATE_JOB = 'This request stores work for a job. Store that in one transaction with its other data.';
const FOR_REMOVED_JOB = 'Remove a job only after its work, or in the same transaction.';
const LOST = 'work lost after the response';

type Kind = keyof typeof REMEDIES | 'partial write';

/** Where one transaction could hold writes that now commit separately. */
const WITH_TRANSACTION: Partial<Record<Kind, string>> = {
  'half done until retried': 'This is harmless if every client retries. Otherwise use one transaction, or a job that completes the work.',
  'entry outside the transaction': `${REMEDIES['entry outside the transaction']} If people or other systems rely on it, write it in one transaction with the work.`,
};

const KINDS = new Map<Problem, Kind>([
  [INTERRUPTION_PROBLEMS.lostAfterResponse, LOST],
  [INTERRUPTION_PROBLEMS.unstoredAfterCalls, 'data missing after the response'],
  [INTERRUPTION_PROBLEMS.leftToNextRequest, 'work left to the next request'],
  [INTERRUPTION_PROBLEMS.retryBlocked, 'lock left behind'],
  [INTERRUPTION_PROBLEMS.retryFails, 'failing retry'],
  [INTERRUPTION_PROBLEMS.repairedByRetry, 'half done until retried'],
  [INTERRUPTION_PROBLEMS.recordedFailure, 'write after a failure'],
  [INTERRUPTION_PROBLEMS.leftByFailure, 'left by failed work'],
  [INTERRUPTION_PROBLEMS.unreadEntry, 'entry outside the transaction'],
  [INTERRUPTION_PROBLEMS.lostToken, 'lost token'],
  [INTERRUPTION_PROBLEMS.lostTtl, 'key that never expires'],
]);

function kindAfterRetry({ outcome, expected }: Objection, sources: readonly string[]): Kind {
  const calls = sources.filter(isCall);
  if (calls.length === 0) return 'partial write';
  const once = expected[0]?.outcomes[0]?.state ?? [];
  const hasMore = (source: string): boolean => factsIn(outcome.state, source).length > factsIn(once, source).length;
  return calls.some(hasMore) ? 'repeated call' : 'missing call';
}

function kindOfState({ recoveryMs, settlesMs, worker }: Retried, culprit: Profile, objection: Objection, sources: readonly string[]): Kind {
  if (objection.problem === INTERRUPTION_PROBLEMS.retry) return kindAfterRetry(objection, sources);
  const failedJobs = objection.outcome.state.filter((fact) => jobStateOf(fact) === 'failed');
  if (sourcesOf(failedJobs).some((source) => sources.includes(source))) return 'failed job';
  // A message may come again within the usual wait.
  const consumes = culprit.workerMessages.some(({ verb, writes }) => verb === 'delete' && [...writes].some(isOutgoing));
  if (worker !== undefined && consumes) return 'unsafe recovery';
  return (recoveryMs ?? settlesMs) === undefined ? 'partial write' : 'unsafe recovery';
}

function remedyOfPartialWrite({ worker }: Retried, culprit: Profile, sources: readonly string[]): string {
  if (worker !== undefined) return canJoin(culprit.workerMessages) ? 'Put all writes of the job into one transaction.' : '';
  const writes = culprit.touches.filter(({ isWrite }) => isWrite);
  if (writes.some(({ protocol }) => protocol === 'call')) return WITH_CALL;
  const stores = storesOf(writes).map(({ name }) => name);
  if (stores.length < 2) return lacksTransaction(culprit, sources) ? remedyInStore('partial write', writes, IN_ONE_TRANSACTION) : '';
  return `${stores.join(' and ')} share no transaction. Keep what decides in one of them, and use the other as a cache or write it from a job that retries.`;
}

/** By the order of its steps. The duration of a request includes the response's way to the client, so times cannot tell. */
function writesAroundResponse({ steps, touches }: Profile): Readonly<Record<'early' | 'late', readonly Message[]>> {
  const responseAt = steps.findIndex(({ kind }) => kind === 'response');
  const before = steps.slice(0, responseAt === -1 ? undefined : responseAt);
  const isLate = ({ isStep, signature, occurrence }: Message): boolean =>
    isStep && before.filter(({ object }) => object === signature).length < occurrence;
  const lateAt = touches.findIndex(isLate);
  const commitsIn = (some: readonly Message[]): readonly Message[] => some.filter((one) => one.commits && isToStore(one));
  return {
    early: commitsIn(lateAt === -1 ? touches : touches.slice(0, lateAt)),
    late: lateAt === -1 ? [] : commitsIn(touches.slice(lateAt)),
  };
}

function remedyOf(kind: Kind, trial: Retried, culprit: Profile, sources: readonly string[]): string {
  const { early, late } = writesAroundResponse(culprit);
  const isSplit = lacksTransaction(culprit, sources);
  // A kill of the app leaves the job of a worker alone.
  const sparesJob = trial.kind === 'kill' && trial.worker === undefined && culprit.workerMessages.length > 0;
  const withJob = [isSplit ? FOR_SEPARATE_JOB : [], sparesJob ? [] : FOR_INTERRUPTED_JOB].flat().join(' ');

  // Without a job, it is a partial write that the trial has only waited longer for.
  if (kind === 'partial write' || (kind === 'unsafe recovery' && late.length === 0 && !hasJob(culprit))) {
    const usual = remedyOfPartialWrite(trial, culprit, sources);
    return usual === WITH_CALL && hasJob(culprit) ? withJob : usual;
  }
  if (kind === 'missing call' && hasJob(culprit)) return withJob;
  if ((kind === LOST || kind === 'data missing after the response') && early.length > 0) {
    if (hasJob(culprit)) return withJob;
    if (late.length === 0) return '';
    if ([...joined(early).writes].some((source) => joined(late).writes.has(source))) return FOR_REMOVED_JOB;
  }
  return remedyFor(kind, culprit, (isSplit ? WITH_TRANSACTION[kind] : undefined) ?? REMEDIES[kind]);
}

export function diagnoseInterruption(
  { trial, profiles }: PlannedTrial<Retried>,
  objection: Objection,
  sources: readonly string[],
): Diagnosis {
  const culprit = profiles[0] as Profile;
  const kind = KINDS.get(objection.problem) ?? kindOfState(trial, culprit, objection, sources);
  const isLostWork = OF_MISSING_WORK.includes(objection.problem) && kind !== LOST;
  return { kind, culprit, ...(isLostWork && { group: LOST, refines: LOST }), remedy: remedyOf(kind, trial, culprit, sources) };
}
