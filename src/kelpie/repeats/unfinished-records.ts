/**
 * The records of operations that have begun to have effects and have not ended. Each is written and deleted together with its journal.
 *
 *     kelpie/unfinished/{actor}/{request}    UnfinishedRecord: its actor runs it before anything else
 *     kelpie/stalled/{actor}/{request}       StalledRecord: it is also listed for an operator
 */
import type { Bytes, KeyValue, Micros, ReadTransaction } from '../../core/ports.js';
import type { Reminder } from '../actor/actor.js';
import type { Call } from '../calls/call.js';
import { type KeySpan, span, unfinishedPrefixes } from '../storage/keys.js';
import { decodeRecord } from '../storage/sealed.js';
import { readRange } from '../storage/store.js';
import type { KelpieErrorCode } from '../values/errors.js';
import { type ActorKey, type ActorRef, parseActorKey, type RequestId, requestId } from '../values/ids.js';
import { fromUtf8, type Json, utf8 } from '../values/json.js';

/** A reminder with its payload as stored text. */
export type Firing = Omit<Reminder, 'payload'> & { readonly payload: string };

/** The longest error text that a reminder keeps. */
export const ERROR_LENGTH_MAX = 200;

export const errorText = ({ code, message }: Stall['error']): string => `${code}: ${message}`.slice(0, ERROR_LENGTH_MAX);

/** The call without its argument, which is in the journal. */
export interface UnfinishedRecord
  extends Pick<Call, 'request' | 'operation' | 'chain' | 'keyed' | 'chosenId' | 'reminder' | 'callerRequest'> {
  /** What `onReminder` gets. */
  readonly firing?: Firing | undefined;
  /** The reminder no longer has this due time: see `storage/upgrade.ts`. */
  readonly isDetached?: true | undefined;
  /** Another operation has cancelled or replaced the reminder, so its actor no longer lists it. */
  readonly isCancelled?: true | undefined;
  readonly restarts?: Restarts | undefined;
}

/** The runs that have begun after the loss of a node, since the journal has had `calls`. */
export interface Restarts {
  readonly count: number;
  readonly calls: number;
  /** The process and the wall clock of the last one. */
  readonly process: string;
  readonly atMicros: Micros;
}

/** A call or a record of a stalled operation. */
export interface Effect {
  /** The called actor, or the actor itself for `ctx.record`. */
  readonly actor: string;
  readonly operation: string;
  /** Its argument or input, without credentials. One of over 300 characters is a string with the beginning of its JSON. */
  readonly argument?: Json;
  /** The idempotency key that the function of a record has got. */
  readonly key?: string;
  /** False if no run has got its result, so that it may or may not have taken effect. */
  readonly isCertain: boolean;
}

export interface Stall {
  /** That of the operation, or the name and payload of the reminder. It is shown like that of an effect, up to 2,000 characters. */
  readonly argument?: Json;
  readonly error: { readonly code: KelpieErrorCode; readonly message: string };
  /** The first 50 effects, in their order. */
  readonly effects: readonly Effect[];
  readonly effectCount: number;
  /** Unix time, by the wall clock of the node that last found this error. */
  readonly stalledMicros: Micros;
  /** Its error may pass by itself, as in an outage, and has lasted for half a minute but not yet for `finishMicros`. */
  readonly isRetried?: true;
}

export type StalledRecord = UnfinishedRecord & Stall;

/** An operation that has had effects and keeps failing. Kelpie still retries it, and its actor serves only reads. */
export interface StalledOperation extends Stall {
  readonly actor: string;
  readonly request: string;
  readonly operation: string;
}

const { UNFINISHED, STALLED } = unfinishedPrefixes;
const FIELDS = { request: 'string', operation: 'string', chain: 'object' } as const;
/** An actor has several unfinished operations only after cycles of calls. */
const OF_ONE_ACTOR_MAX = 1_000;

export const unfinishedKeys = {
  all: span(utf8(UNFINISHED)),
  allStalled: span(utf8(STALLED)),
  unfinished: (actor: ActorKey, request: RequestId): Bytes => utf8(`${UNFINISHED}${actor}/${request}`),
  stalled: (actor: ActorKey, request: RequestId): Bytes => utf8(`${STALLED}${actor}/${request}`),
  /** The ids of due times begin like this: see `reminderRequest`. */
  stalledReminders: (actor: ActorKey): KeySpan => span(utf8(`${STALLED}${actor}/reminder/`)),
} as const;

/** Errors: `invalid-argument` for a damaged key. */
export const actorIn = (key: Bytes): ActorRef => parseActorKey(fromUtf8(key).split('/')[2]);

/** Errors: `invalid-argument` for a damaged key. */
export const requestIn = (key: Bytes): RequestId => requestId(fromUtf8(key).split('/').slice(3).join('/'));

/** Errors: `corrupted`. */
export const decodeUnfinished = <T extends UnfinishedRecord>({ key, value }: KeyValue): T =>
  decodeRecord<UnfinishedRecord>(value, fromUtf8(key), FIELDS) as T;

export const stallIn = ({ argument, error, effects, effectCount, stalledMicros, isRetried }: StalledRecord): Stall => ({
  ...(argument !== undefined && { argument }),
  error,
  effects,
  effectCount,
  stalledMicros,
  ...(isRetried && { isRetried }),
});

/** Errors: `corrupted`, and those of the database. */
export async function readRecords<T extends UnfinishedRecord>(transaction: ReadTransaction, { begin, end }: KeySpan): Promise<T[]> {
  return (await readRange(transaction, begin, end, OF_ONE_ACTOR_MAX)).map(decodeUnfinished<T>);
}

/** Errors: `corrupted`, and those of the database. */
export const readUnfinished = (transaction: ReadTransaction, actor: ActorKey): Promise<UnfinishedRecord[]> =>
  readRecords(transaction, span(utf8(`${UNFINISHED}${actor}/`)));

/** Any caller may join the operation once its own is gone. */
export const recordOf = ({ request, operation, chain, keyed, chosenId, reminder, callerRequest }: UnfinishedRecord): UnfinishedRecord => ({
  request,
  operation,
  chain,
  ...(keyed && { keyed: { ...keyed, caller: '' } }),
  ...(chosenId && { chosenId }),
  ...(reminder && { reminder }),
  ...(callerRequest !== undefined && { callerRequest }),
});

/** The call with which an actor continues the operation. */
export const continuingCall = (actor: ActorRef, record: UnfinishedRecord, payload: Call['payload'], deadlineMicros: Micros): Call => ({
  ...recordOf(record),
  actor,
  payload,
  deadlineMicros,
  hops: 0,
  place: false,
  mayRepeat: true,
  isRetry: true,
});
