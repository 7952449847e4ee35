/** The calls of an operation that has not succeeded yet, in memory and in the database. The commit of its success deletes them. */
import type { Bytes, Micros, Transaction } from '../../core/ports.js';
import type { Call } from '../calls/call.js';
import type { HeldClaim } from '../ownership/claims.js';
import type { Runtime } from '../runtime.js';
import { type KeySpan, nextKey } from '../storage/keys.js';
import { RESERVE_SHARE } from '../storage/reserve.js';
import { chunkKey, decodeRecord, encodeRecord } from '../storage/sealed.js';
import { inTransaction, readRange } from '../storage/store.js';
import { KelpieError, type KelpieErrorData } from '../values/errors.js';
import type { ActorKey } from '../values/ids.js';
import { dueTimeOf, repeatKeys } from './repeat-keys.js';

/** `digest`, `inputs`, `result` and `error` are written only with `strictCalls`, and `isRead` and `undone` only without. */
export interface JournalEntry {
  readonly target: ActorKey;
  readonly operation: string;
  /** In any run so far. */
  readonly mayHaveEffect: boolean;
  /** The called actor has stored a result, but has changed nothing. A repeat of the call does not say so. */
  readonly isRead?: true;
  /** How often a call with this number was undone, or undid another. It then gets a new id, so that it takes effect again. */
  readonly undone?: number;
  readonly digest?: string;
  /** What the run has taken from `ctx` since the call before: see `recorded-inputs.ts`. */
  readonly inputs?: string | undefined;
  /** JSON text, if it is short. */
  readonly result?: string;
  /** A failure after which the code has made another call. */
  readonly error?: KelpieErrorData;
}

export interface JournalHeader {
  readonly entries: number;
  /** From `stamp` on the clock of the cluster. The journals of a reminder are kept as long as its due time instead. */
  readonly keptMicros: Micros;
  /** Absent if the node had not read that clock yet. */
  readonly stamp?: Micros | undefined;
}

const HEADER = { entries: 'number', keptMicros: 'number' } as const;
const ENTRY = { target: 'string', operation: 'string', mayHaveEffect: 'boolean' } as const;

/** Errors: `corrupted`. */
export const decodeHeader = (stored: Bytes, name: string): JournalHeader => decodeRecord<JournalHeader>(stored, name, HEADER);

/** `fence` is that of commits. */
export type JournalRuntime = Runtime<{ readonly fence: (transaction: Transaction, held: HeldClaim) => Promise<number | undefined> }>;

export class StoredJournal {
  readonly #runtime: JournalRuntime;
  readonly #held: HeldClaim;
  readonly #call: Call | null;
  #entries: JournalEntry[] = [];
  /** What this object has written. A write of an earlier run may land after the load, so the first save writes all entries. */
  #written: readonly JournalEntry[] = [];
  #saving: Promise<unknown> | undefined;
  #mayBeStored = false;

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

  get entriesMax(): number {
    return this.#runtime.capacities.journaledCalls;
  }

  /** Whether a reminder has begun the work. The called actors then keep the results of their effects as long as this journal. */
  get isOfReminder(): boolean {
    return this.#call !== null && dueTimeOf(this.#call) !== undefined;
  }

  /** Undefined if nothing is stored. */
  get keys(): KeySpan | undefined {
    return this.#mayBeStored && this.#call !== null ? repeatKeys.journal(this.#call) : undefined;
  }

  set(number: number, entry: JournalEntry): void {
    this.#runtime.emitter.assert(number >= 0 && number < this.entriesMax, 'a journal has a bounded number of calls', this.#held.actor.key);
    this.#runtime.emitter.assert(
      (entry.undone ?? 0) >= (this.#entries[number]?.undone ?? 0),
      'a call that was undone keeps its new id',
      this.#held.actor.key,
    );
    this.#runtime.emitter.assert(
      entry.result === undefined || (entry.error === undefined && entry.mayHaveEffect),
      'a call with a result has not failed',
      this.#held.actor.key,
    );
    this.#entries[number] = entry;
  }

  /** Errors: `corrupted`, and those of the database. */
  async load(transaction: Transaction): Promise<void> {
    if (this.#call === null) return;
    const { begin, end } = repeatKeys.journal(this.#call);
    const stored = await transaction.get(begin);
    if (stored === undefined) return;
    const name = nameOf(this.#call);
    const items = await readRange(transaction, nextKey(begin), end, decodeHeader(stored, name).entries);
    this.#entries = items.map(({ value }) => decodeRecord<JournalEntry>(value, name, ENTRY));
    this.#runtime.emitter.assert(
      items.length === decodeHeader(stored, name).entries,
      'a stored journal has all its entries',
      this.#held.actor.key,
    );
    this.#mayBeStored = true;
  }

  /** Saves run one at a time, so calls that begin together share a transaction. Errors: `store-unavailable`, `lease-lost`. */
  save(keptMicros: Micros): Promise<void> {
    const call = this.#call;
    if (call === null) return Promise.resolve();
    this.#mayBeStored = true;
    const saved = Promise.resolve(this.#saving).then(() => this.#write(call, keptMicros));
    this.#saving = saved.catch(() => undefined);
    return saved;
  }

  async #write(call: Call, keptMicros: Micros): Promise<void> {
    const { parts, clusterClock } = this.#runtime;
    const entries = [...this.#entries];
    const changed = [...entries.entries()].filter(([number, entry]) => entry !== this.#written[number]);
    if (changed.length === 0) return;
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
    const { begin } = repeatKeys.journal(call);
    await inTransaction(this.#runtime, nameOf(call), async (transaction) => {
      if ((await parts.fence(transaction, this.#held)) !== undefined) {
        throw new KelpieError('lease-lost', `${nameOf(call)}: this node no longer has the actor`);
      }
      transaction.useReserve?.(RESERVE_SHARE.reads);
      // A save that was given up must not land after a later one, or after the deletion.
      transaction.addReadConflictRange(begin, nextKey(begin));
      transaction.set(begin, encodeRecord({ entries: entries.length, keptMicros, stamp: clusterClock.stamp() } satisfies JournalHeader));
      for (const [number, entry] of changed) transaction.set(chunkKey(nextKey(begin), number), encodeRecord(entry));
    });
    this.#written = entries;
  }
}

const nameOf = ({ request, actor }: Call): string => `journal of the calls of request ${request} of ${actor.key}`;
