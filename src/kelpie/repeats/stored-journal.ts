/** The calls of an operation that has not succeeded yet, in memory and in the database. The commit of its success deletes them. */
import type { Bytes, Micros, Transaction } from '../../core/ports.js';
import type { Call } from '../calls/call.js';
import type { HeldClaim } from '../ownership/claims.js';
import type { Runtime } from '../runtime.js';
import { type KeySpan, nextKey } from '../storage/keys.js';
import { RESERVE_SHARE } from '../storage/reserve.js';
import { decodeRecord, encodeRecord } from '../storage/sealed.js';
import { inTransaction } from '../storage/store.js';
import { KelpieError } from '../values/errors.js';
import { hasEffect, isLong, type JournalEntry, readEntries, shortened, wholeEntry, writeEntry } from './journal-entries.js';
import { Records } from './records.js';
import { dueTimeOf, repeatKeys } from './repeat-keys.js';
import { fromStored, toStored } from './undone-calls.js';
import { upgradedJournal } from '../storage/upgrade.js';

export interface JournalHeader {
  readonly entries: number;
  /** From `stamp` on the clock of the cluster. The journals of a reminder are kept as long as its due time instead. */
  readonly keptMicros: Micros;
  /** Absent if the node had not read that clock yet. */
  readonly stamp?: Micros | undefined;
}

const HEADER = { entries: 'number', keptMicros: 'number' } as const;

/** Errors: `corrupted`. */
export const decodeHeader = (stored: Bytes, name: string): JournalHeader => decodeRecord<JournalHeader>(stored, name, HEADER);

/** `fence` is that of commits. */
export type JournalRuntime = Runtime<{
  readonly fence: (transaction: Transaction, held: HeldClaim) => Promise<number | undefined>;
  readonly withoutCredentials: (text: string) => string;
}>;

export class StoredJournal {
  readonly #runtime: JournalRuntime;
  readonly #held: HeldClaim;
  readonly #call: Call | null;
  #entries: JournalEntry[] = [];
  /** What this object has written. A write of an earlier run may land after the load, so the first save writes all entries. */
  #written: readonly JournalEntry[] = [];
  /** The sizes of the long entries, by their numbers. */
  #longBytes: Map<number, number> | undefined;
  #saving: Promise<unknown> | undefined;
  #mayBeStored = false;
  #records: Records | undefined;
  /** Its request is over, so the late result of a record must not bring it back. */
  isDeleted = false;

  /** @param call null for a hook, whose ids no later activation repeats. Its journal stays in memory. */
  constructor(runtime: JournalRuntime, held: HeldClaim, call: Call | null) {
    this.#runtime = runtime;
    this.#held = held;
    this.#call = call;
  }

  /** By the numbers of the calls. */
  get entries(): readonly JournalEntry[] {
    return this.#entries;
  }

  get records(): Records {
    return (this.#records ??= new Records(this.#runtime, this));
  }

  get recordsEnded(): Promise<unknown> | undefined {
    return this.isDeleted ? undefined : this.#records?.ended;
  }

  get entriesMax(): number {
    return this.#runtime.capacities.journaledCalls;
  }

  /** Of the long entries together. */
  get bytesMax(): number {
    return this.#runtime.capacities.journalBytes;
  }

  /** Whether a call of any run may have changed something. Those beyond `entriesMax` are unknown. */
  get hasEffect(): boolean {
    return this.#entries.length >= this.entriesMax || this.#entries.some(hasEffect);
  }

  /** Whether the task is `onReminder` itself. */
  get isOfDelivery(): boolean {
    return this.#call?.reminder !== undefined;
  }

  /** Whether a reminder has begun the work. The called actors then keep the results of their effects as long as this journal. */
  get isOfReminder(): boolean {
    return this.#call !== null && dueTimeOf(this.#call) !== undefined;
  }

  /** Undefined if nothing is stored. */
  get keys(): KeySpan | undefined {
    return this.#mayBeStored && this.#call !== null ? repeatKeys.journal(this.#call) : undefined;
  }

  /** Whether it is that of `ctx.record`. No actor can call itself. */
  isRecord({ target }: JournalEntry): boolean {
    return target === this.#held.actor.key;
  }

  /** Shortens an entry for which there is no room. */
  set(number: number, entry: JournalEntry): void {
    this.#runtime.emitter.assert(number >= 0 && number < this.entriesMax, 'a journal has a bounded number of calls', this.#held.actor.key);
    this.#runtime.emitter.assert(
      (entry.undone ?? 0) >= (this.#entries[number]?.undone ?? 0),
      'a call never returns to an earlier id',
      this.#held.actor.key,
    );
    this.#runtime.emitter.assert(
      entry.result === undefined || (entry.error === undefined && entry.mayHaveEffect),
      'a call with a result has not failed',
      this.#held.actor.key,
    );
    this.#entries[number] = this.#fits(number, entry) ? entry : shortened(entry);
  }

  /** Counts the entry if it does. */
  #fits(number: number, entry: JournalEntry): boolean {
    this.#longBytes?.delete(number);
    if (!isLong(entry)) return true;
    const sizes = (this.#longBytes ??= new Map<number, number>());
    const bytes = wholeEntry(entry).length;
    const fits = [...sizes.values()].reduce((sum, size) => sum + size, bytes) <= this.bytesMax;
    if (fits) sizes.set(number, bytes);
    return fits;
  }

  /** Does nothing to a journal that an earlier task has handed over. Errors: `corrupted`, and those of the database. */
  async load(transaction: Transaction): Promise<void> {
    if (this.#call === null || this.#mayBeStored) return;
    const { begin } = repeatKeys.journal(this.#call);
    const stored = await transaction.get(begin);
    if (stored === undefined) return;
    const name = nameOf(this.#call);
    const count = decodeHeader(stored, name).entries;
    const entries = upgradedJournal(await readEntries(transaction, begin, count, name)).map(fromStored);
    this.#runtime.emitter.assert(entries.length === count, 'a stored journal has all its entries', this.#held.actor.key);
    this.#entries = entries.map((entry, number) => (this.#fits(number, entry) ? entry : shortened(entry)));
    this.#mayBeStored = true;
  }

  /** Saves run one at a time, so calls that begin together share a transaction. One after `isDeleted` deletes. Errors: `store-unavailable`, `lease-lost`. */
  save(keptMicros: Micros): Promise<void> {
    const call = this.#call;
    if (call === null) return Promise.resolve();
    this.#mayBeStored = true;
    const saved = Promise.resolve(this.#saving).then(() => this.#write(call, keptMicros));
    this.#saving = saved.catch(() => undefined);
    return saved;
  }

  async #write(call: Call, keptMicros: Micros): Promise<void> {
    const { parts, clusterClock, capacities } = this.#runtime;
    const entries = [...this.#entries];
    const changed = [...entries.entries()].filter(([number, entry]) => entry !== this.#written[number]);
    if (changed.length === 0 && !this.isDeleted) return;
    this.#runtime.emitter.assert(
      keptMicros >= this.#runtime.config.outcomeKeptMicros,
      'a journal is kept at least as long as the results of its calls',
      this.#held.actor.key,
    );
    this.#runtime.emitter.assert(
      entries.every((entry) => typeof entry === 'object'),
      'a journal has no gap',
      this.#held.actor.key,
    );
    const { begin, end } = repeatKeys.journal(call);
    await inTransaction(this.#runtime, nameOf(call), async (transaction) => {
      if ((await parts.fence(transaction, this.#held)) !== undefined) {
        throw new KelpieError('lease-lost', `${nameOf(call)}: this node no longer has the actor`);
      }
      // A save that was given up must not land after a later one, or after the deletion.
      transaction.addReadConflictRange(begin, nextKey(begin));
      if (this.isDeleted) return transaction.clearRange(begin, end);
      transaction.useReserve?.(RESERVE_SHARE.reads);
      transaction.set(begin, encodeRecord({ entries: entries.length, keptMicros, stamp: clusterClock.stamp() } satisfies JournalHeader));
      for (const [number, entry] of changed) writeEntry(transaction, begin, number, toStored(entry), capacities.chunkBytes);
    });
    this.#written = entries;
  }
}

const nameOf = ({ request, actor }: Call): string => `journal of the calls of request ${request} of ${actor.key}`;
