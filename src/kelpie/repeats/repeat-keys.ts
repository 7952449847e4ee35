/**
 * Keys of what is kept for operations that run again.
 *
 *     kelpie/expiry/calls/{actor}/{request}       journal of calls; its entries, its argument and its receipts follow this key and a zero byte
 *     kelpie/expiry/reminders/{owner}/{name}/{plannedBy}/{actor}/calls/{request}     the same, for work that a reminder has begun
 *     kelpie/expiry/reminders/{owner}/{name}/{plannedBy}/{actor}/done/{request}      receipt, with chunks and digest
 *     kelpie/expiry/reminders/{owner}/{name}/{plannedBy}/{byte 1}{actor}/{request}   pin: this journal is unfinished or stalled
 *
 * A receipt is a copy of the outcome of a call with an effect. It lasts as long as the caller's journal, however late the caller asks again.
 */
import type { Bytes } from '../../core/ports.js';
import type { Call } from '../calls/call.js';
import { join, type KeySpan, nextKey, repeatPrefixes, span } from '../storage/keys.js';
import { type ActorKey, parseActorKey, type RequestId } from '../values/ids.js';
import { fromUtf8, utf8 } from '../values/json.js';

/** One due time of a reminder, over all its attempts. */
export interface DueTime {
  readonly owner: ActorKey;
  readonly name: string;
  readonly plannedBy: number;
}

const { JOURNALS, DUE_TIMES } = repeatPrefixes;
const PIN = '\u0001';
/** No number of a call begins with this byte. */
const RECEIPT = Uint8Array.of(254);
/** See `reminderRequest` and `callPrefixOf`. */
const OF_A_REMINDER = /^reminder\/([\w.-]+)\/(\d{1,15})\//;

/** The due time that the call delivers, or for which it is made at any depth. */
export function dueTimeOf({ actor, request, reminder, chain: [owner] }: Call): DueTime | undefined {
  if (reminder !== undefined) return { owner: actor.key, name: reminder.name, plannedBy: reminder.plannedBy };
  if (owner === undefined) return undefined;
  const [, name, plannedBy] = OF_A_REMINDER.exec(request) ?? [];
  return name === undefined ? undefined : { owner, name, plannedBy: Number(plannedBy) };
}

const prefixOf = ({ owner, name, plannedBy }: DueTime): string => `${DUE_TIMES}${owner}/${name}/${plannedBy}/`;

/** The key without the suffix of a chunk, a digest or an entry. Names hold neither of the bytes with which those begin. */
export function withoutSuffix(key: Bytes): Bytes {
  const at = key.findIndex((byte) => byte <= 1);
  return at < 0 ? key : key.subarray(0, at);
}

/** Errors: `invalid-argument` for a damaged key. */
export function dueTimeIn(key: Bytes): DueTime {
  const [owner, name = '', plannedBy] = fromUtf8(withoutSuffix(key)).slice(DUE_TIMES.length).split('/');
  return { owner: parseActorKey(owner).key, name, plannedBy: Number(plannedBy) };
}

export const isReceipt = (key: Bytes, journal: Bytes): boolean => key[journal.length + 1] === RECEIPT[0];

/** A journal with its entries. */
export const journalAt = (key: Bytes): KeySpan => ({ begin: key, end: join(key, Uint8Array.of(1)) });

export const repeatKeys = {
  journals: span(utf8(JOURNALS)),
  dueTimes: span(utf8(DUE_TIMES)),
  of: (dueTime: DueTime): KeySpan => span(utf8(prefixOf(dueTime))),
  pins: (dueTime: DueTime): KeySpan => span(utf8(`${prefixOf(dueTime)}${PIN}`)),
  pin: (dueTime: DueTime, actor: ActorKey, request: RequestId): Bytes => utf8(`${prefixOf(dueTime)}${PIN}${actor}/${request}`),
  /** Undefined for a call whose sender has no stored journal. */
  receipt(call: Call): Bytes | undefined {
    const { actor, request, chain, callerRequest } = call;
    const dueTime = dueTimeOf(call);
    if (dueTime !== undefined) return utf8(`${prefixOf(dueTime)}${actor.key}/done/${request}`);
    if (callerRequest === undefined) return undefined;
    return join(nextKey(utf8(`${JOURNALS}${chain.at(-1)}/${callerRequest}`)), RECEIPT, utf8(`${actor.key}/${request}`));
  },
  journal(call: Call): KeySpan {
    const { actor, request } = call;
    const dueTime = dueTimeOf(call);
    return journalAt(
      utf8(dueTime === undefined ? `${JOURNALS}${actor.key}/${request}` : `${prefixOf(dueTime)}${actor.key}/calls/${request}`),
    );
  },
} as const;
