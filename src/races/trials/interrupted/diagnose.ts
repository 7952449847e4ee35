/** Names the kind of bug behind an interruption. */
import { factsIn, jobStateOf, sourcesOf } from '../../facts.js';
import type { Profile } from '../../profile.js';
import { isCall } from '../../sources.js';
import type { Diagnosis, Objection, PlannedTrial, Problem } from '../planned-trial.js';
import { FOR_REPEATED_CALL, remedyInStore, storesOf } from '../remedies.js';
import { INTERRUPTION_PROBLEMS, OF_MISSING_WORK } from './assess.js';
import type { Retried } from './play.js';

const REMEDIES = {
  'repeated call': FOR_REPEATED_CALL,
  'missing call': 'Record the call in the same transaction as the data, and send it from there until it succeeds (an outbox).',
  'partial write': 'Put all writes of the request into one transaction. Take an idempotency key in that same transaction.',
  'unsafe recovery':
    'A job that is interrupted runs again from its start. Record its id under a unique index, in the same transaction as its work.',
  'failed job': 'Let the queue retry the job (attempts in BullMQ, retryLimit in pg-boss), and make it safe to repeat.',
  'lock left behind':
    'Release the lock on every path, including an error and a client that disconnects. A lock outside the process needs a TTL of seconds or minutes, set by the command that takes it.',
  'work lost after the response':
    'Store the work, or a job for it, before the response is sent. Remove a job only after its work, or in the same transaction.',
  'data missing after the response': 'Store the data before the response is sent, or a job that stores it.',
  'work left to the next request': 'Take up waiting work at the start and at intervals, and not only when a request comes.',
  'half done until retried': 'This is harmless if every client retries. Otherwise use one transaction, or a job that completes the work.',
  'write after a failure': "This is harmless if the data only records the failure, as a table of errors does. Then add it to 'ignore'.",
  'left by failed work': 'This is harmless if nothing acts on it. Otherwise undo it, or look up its result, when the failure is recorded.',
  'entry outside the transaction':
    'This is harmless if the entry is only a log. If people or other systems rely on it, write it in one transaction with the work.',
  'lost token':
    'No app can prevent this. Store the replacement at once, and let the user authorize again when the provider rejects a token.',
  'failing retry': 'Recognize work that is done already, and respond as to any repeated request. This client takes it for failed.',
  'key that never expires':
    'Write the key and set its TTL in one MULTI or one Lua script. A rate limit that never resets locks its client out.',
} as const;

const WITH_CALL =
  'A call to another service cannot join a transaction. Store all data and a record of the call in one step, and send the call from there with an idempotency key until it succeeds (an outbox). Or let a start or a sweep mark interrupted work as failed.';

/** For a service that has an outbox or a queue already. */
const WITH_JOB =
  'This request stores work for a job. Store that in one transaction with its other data. Let the job mark its work as done only at the end, and take up again what it has begun and not finished.';
const LOST = 'work lost after the response';
const NEED_A_JOB: readonly string[] = [REMEDIES['missing call'], REMEDIES[LOST], REMEDIES['data missing after the response'], WITH_CALL];

type Kind = keyof typeof REMEDIES;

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

function kindOfState({ recoveryMs, settlesMs }: Retried, objection: Objection, sources: readonly string[]): Kind {
  if (objection.problem === INTERRUPTION_PROBLEMS.retry) return kindAfterRetry(objection, sources);
  const failedJobs = objection.outcome.state.filter((fact) => jobStateOf(fact) === 'failed');
  if (sourcesOf(failedJobs).some((source) => sources.includes(source))) return 'failed job';
  return (recoveryMs ?? settlesMs) === undefined ? 'partial write' : 'unsafe recovery';
}

function remedyOfPartialWrite({ touches }: Profile): string {
  const writes = touches.filter(({ isWrite }) => isWrite);
  if (writes.some(({ protocol }) => protocol === 'call')) return WITH_CALL;
  const stores = storesOf(writes).map(({ name }) => name);
  if (stores.length < 2) return remedyInStore('partial write', writes) ?? REMEDIES['partial write'];
  return `${stores.join(' and ')} share no transaction. Keep what decides in one of them, and use the other as a cache or write it from a job that retries.`;
}

export function diagnoseInterruption(
  { trial, profiles }: PlannedTrial<Retried>,
  objection: Objection,
  sources: readonly string[],
): Diagnosis {
  const culprit = profiles[0] as Profile;
  const kind = KINDS.get(objection.problem) ?? kindOfState(trial, objection, sources);
  const remedy = kind === 'partial write' ? remedyOfPartialWrite(culprit) : remedyInStore(kind, culprit.touches);
  const usual = remedy ?? REMEDIES[kind];
  const hasJob = culprit.feedsJob === true || culprit.workerMessages.length > 0;
  // Accepted ids of 0.5.0 have this kind for a state that it read too early, or whose record of a failure it did not know.
  const wasPartialWrite = trial.settlesMs !== undefined || objection.problem === INTERRUPTION_PROBLEMS.leftByFailure;
  const former = wasPartialWrite && kind !== 'partial write' ? { asError: 'partial write' } : {};
  const renamed = OF_MISSING_WORK.includes(objection.problem) && kind !== LOST ? { formerKind: LOST, released: { kind: LOST } } : {};
  return { kind, culprit, ...former, ...renamed, remedy: hasJob && NEED_A_JOB.includes(usual) ? WITH_JOB : usual };
}
