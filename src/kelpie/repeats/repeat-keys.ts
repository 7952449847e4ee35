/**
 * Keys of what is kept for operations that run again.
 *
 *     kelpie/expiry/calls/{actor}/{request}       journal of calls; its entries follow this key and a zero byte
 *     kelpie/expiry/reminders/{owner}/{name}/{plannedBy}/{actor}/calls/{request}     the same, for work that a reminder has begun
 *     kelpie/expiry/reminders/{owner}/{name}/{plannedBy}/{actor}/done/{request}      copy of an outcome, with chunks and digest
 */
import type { Bytes } from '../../core/ports.js';
import type { Call } from '../calls/call.js';
import { join, type KeySpan, repeatPrefixes, span } from '../storage/keys.js';
import { type ActorKey, parseActorKey, type RequestId } from '../values/ids.js';
import { fromUtf8, utf8 } from '../values/json.js';

/** One due time of a reminder, over all its attempts. */
export interface DueTime {
  readonly owner: ActorKey;
  readonly name: string;
  readonly plannedBy: number;
}

const { JOURNALS, DUE_TIMES } = repeatPrefixes;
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

/** A journal with its entries. */
export const journalAt = (key: Bytes): KeySpan => ({ begin: key, end: join(key, Uint8Array.of(1)) });

export const repeatKeys = {
  journals: span(utf8(JOURNALS)),
  dueTimes: span(utf8(DUE_TIMES)),
  of: (dueTime: DueTime): KeySpan => span(utf8(prefixOf(dueTime))),
  outcome: (dueTime: DueTime, actor: ActorKey, request: RequestId): Bytes => utf8(`${prefixOf(dueTime)}${actor}/done/${request}`),
  journal(call: Call): KeySpan {
    const { actor, request } = call;
    const dueTime = dueTimeOf(call);
    return journalAt(
      utf8(dueTime === undefined ? `${JOURNALS}${actor.key}/${request}` : `${prefixOf(dueTime)}${actor.key}/calls/${request}`),
    );
  },
} as const;
