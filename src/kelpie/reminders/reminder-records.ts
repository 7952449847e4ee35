/**
 * What reminders store. The record of a reminder is among the keys of its actor. Its entry in the index by time lets a node find due
 * reminders without reading the others. Both are written in one transaction.
 *
 *     kelpie/actor/{actor}/reminders/{name}         StoredReminder
 *     kelpie/reminders/due/{time}/{actor}/{name}    DueReminder
 *     kelpie/reminders/clock                        ClockRecord
 */
import type { Bytes, KeyValue, Micros, ReadTransaction } from '../../core/ports.js';
import type { DueReminder } from '../calls/call.js';
import { KelpieError } from '../values/errors.js';
import { type ActorKey, type ActorRef, parseActorKey, type RequestId, requestId } from '../values/ids.js';
import { fromUtf8, utf8 } from '../values/json.js';
import { join, type KeySpan, reminderIndexKeys } from '../storage/keys.js';
import { REMINDERS_PER_ACTOR_MAX } from '../settings/limits.js';
import { decodeRecord, encodeRecord } from '../storage/sealed.js';
import { readRange } from '../storage/store.js';
import type { ClockRecord } from './reminder-clock.js';
import type { HeldClaim } from '../ownership/held-claim.js';

export interface StoredReminder {
  /** JSON text. */
  readonly payload: string;
  /** When it is due, on the clock of reminders. */
  readonly dueMicros: Micros;
  /** 0 for a reminder that fires once. */
  readonly everyMicros: Micros;
  /** Number of the actor's commit that planned this due time. */
  readonly plannedBy: number;
  /** Failed attempts to serve this due time, and the last error. */
  readonly failures: number;
  readonly error: string;
  /** When the next attempt may start: `dueMicros`, or later after a failure. */
  readonly attemptMicros: Micros;
  /** What `onActivate` has set while this due time waited. */
  readonly next?: NextReminder;
}

export interface NextReminder extends Pick<StoredReminder, 'payload' | 'dueMicros' | 'everyMicros'> {
  /** `plannedBy` of the due time that it follows. A node that does not know this field copies it to later ones. */
  readonly follows: number;
}

/** A due time that the commit of this invocation plans. */
export const planned = ({ payload, everyMicros, dueMicros }: Omit<NextReminder, 'follows'>): StoredReminder => ({
  payload,
  everyMicros,
  failures: 0,
  error: '',
  dueMicros,
  attemptMicros: dueMicros,
  plannedBy: 0,
});

export const nextOf = ({ next, plannedBy }: StoredReminder): StoredReminder | undefined =>
  next?.follows === plannedBy ? planned(next) : undefined;

const STORED = {
  payload: 'string',
  dueMicros: 'number',
  everyMicros: 'number',
  plannedBy: 'number',
  failures: 'number',
  error: 'string',
  attemptMicros: 'number',
} as const;
const DUE = { name: 'string', plannedBy: 'number', failures: 'number' } as const;
const CLOCK = {
  node: 'string',
  life: 'number',
  version: 'number',
  micros: 'number',
  storedMicros: 'number',
  leaseMicros: 'number',
} as const;

const INDEX = reminderIndexKeys.duePrefix;
/** Digits of the largest safe integer, so that times are in the order of their texts. */
const DIGITS = 16;

const timeText = (micros: Micros): string => String(micros).padStart(DIGITS, '0');

export const reminderKeys = {
  clock: reminderIndexKeys.clock,
  /** Reminders of an actor. */
  of: ({ keys }: HeldClaim): KeySpan => keys.reminders,
  record: ({ keys }: Pick<HeldClaim, 'keys'>, name: string): Bytes => join(keys.reminders.begin, utf8(name)),
  due: (attemptMicros: Micros, actor: ActorKey, name: string): Bytes => utf8(`${INDEX}${timeText(attemptMicros)}/${actor}/${name}`),
  /** Before every entry of this time or later. */
  dueFrom: (micros: Micros): Bytes => utf8(INDEX + timeText(micros)),
} as const;

/** Names a due time in all its attempts. */
export const reminderRequest = ({ name, plannedBy }: DueReminder): RequestId => requestId(`reminder/${name}/${plannedBy}`);

export const encodeReminder = (reminder: StoredReminder): Bytes => encodeRecord(reminder);

/** Errors: `corrupted`. */
export const decodeReminder = (stored: Bytes, name: string, actor: ActorKey): StoredReminder =>
  decodeRecord<StoredReminder>(stored, `reminder ${name} of ${actor}`, STORED);

/** The stored reminders of an actor. Each is decoded when it is used, so that a damaged one does not affect the others. */
export class ReminderRecords {
  readonly #actor: ActorKey;
  readonly #records: ReadonlyMap<string, Bytes>;

  constructor(actor: ActorKey, records: ReadonlyMap<string, Bytes>) {
    this.#actor = actor;
    this.#records = records;
  }

  get names(): Iterable<string> {
    return this.#records.keys();
  }

  /** Errors: `corrupted`. */
  get(name: string): StoredReminder | undefined {
    const stored = this.#records.get(name);
    return stored === undefined ? undefined : decodeReminder(stored, name, this.#actor);
  }
}

export async function readReminders(transaction: ReadTransaction, held: HeldClaim): Promise<ReminderRecords> {
  const { begin, end } = reminderKeys.of(held);
  const items = await readRange(transaction, begin, end, REMINDERS_PER_ACTOR_MAX);
  return new ReminderRecords(held.actor.key, new Map(items.map(({ key, value }) => [fromUtf8(key.subarray(begin.length)), value])));
}

export const clockRecord = {
  encode: (record: ClockRecord): Bytes => encodeRecord(record),
  decode: (stored: Bytes | undefined): ClockRecord | undefined =>
    stored === undefined ? undefined : decodeRecord<ClockRecord>(stored, 'clock of reminders', CLOCK),
} as const;

export const encodeDue = ({ plannedBy, failures }: StoredReminder, name: string): Bytes => encodeRecord({ name, plannedBy, failures });

/** An entry of the index. */
export interface DueEntry {
  readonly actor: ActorRef;
  readonly due: DueReminder;
}

/** Undefined for a damaged entry, which must not hold up the others. */
export function decodeDue({ key, value }: KeyValue): DueEntry | undefined {
  try {
    const text = fromUtf8(key);
    const [, actor] = text.slice(INDEX.length).split('/');
    return { actor: parseActorKey(actor), due: decodeRecord<DueReminder>(value, text, DUE) };
  } catch (error) {
    if (error instanceof KelpieError) return undefined;
    throw error;
  }
}
