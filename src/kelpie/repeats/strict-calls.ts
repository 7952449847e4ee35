/**
 * The rule of `strictCalls`: a repeat gets every result and error that an earlier run has acted on, and fails if it then calls something else,
 * as a replay that leaves its history does in Temporal and Restate. Each call is stored before it is sent, with what the code has learned until then.
 */
import type { Clock, Micros } from '../../core/ports.js';
import type { OutgoingCall, Remains } from '../calls/call.js';
import { MISMATCH_REMEDY, mismatchText } from '../events/repeat-events.js';
import { KelpieError } from '../values/errors.js';
import type { Json } from '../values/json.js';
import { CallOrder } from './call-order.js';
import { type CallRule, KEPT_FACTOR, type ReportMismatch, reportOmission, type Send, type Throw } from './call-rule.js';
import { binds, entryOf, hasEffect, isSame, type JournalEntry, withNextId } from './journal-entries.js';
import type { RunInputs } from './recorded-inputs.js';
import { type Attempt, sendAttempt } from './revocation.js';
import { repeatedError, storedError } from './stored-errors.js';
import type { StoredJournal } from './stored-journal.js';

export interface StrictOptions {
  readonly report: ReportMismatch;
  readonly outcomeKeptMicros: Micros;
  readonly clock: Clock;
  readonly inputs: RunInputs;
  readonly withoutCredentials: (text: string) => string;
  /** Reads the journal, if the task has begun without it. Errors: any `KelpieError`. */
  readonly lookUp: () => Promise<void> | undefined;
}

export class StrictCalls implements CallRule {
  readonly keptMicros: Micros;
  readonly #journal: StoredJournal;
  readonly #options: StrictOptions;
  readonly #order: CallOrder;
  /** The calls that have ended since the last new one, as they are stored if another follows. */
  readonly #provisional = new Map<number, JournalEntry>();
  /** The calls that have succeeded, or whose actors can only fail again. */
  readonly #settled = new Map<number, 'result' | 'error'>();
  #calls = 0;
  #bound: number | undefined;
  /** The calls that were sent for the first time, and have left nothing in the called actor, not even their results. */
  #traceless = 0;
  /** Of earlier runs. */
  readonly #recordsEnded: Promise<unknown> | undefined;
  /** Fails all further calls and the run, so that the code cannot compensate for it. */
  #fatal: KelpieError | undefined;
  #isRejected = false;

  constructor(journal: StoredJournal, options: StrictOptions) {
    this.#journal = journal;
    this.#options = options;
    this.#order = new CallOrder(options.clock);
    this.#recordsEnded = journal.recordsEnded;
    this.keptMicros = KEPT_FACTOR * options.outcomeKeptMicros;
  }

  get inputs(): RunInputs {
    return this.#options.inputs;
  }

  get leavesNothing(): boolean {
    return this.#traceless === this.#journal.entries.length;
  }

  async make(call: OutgoingCall, send: Send): Promise<Json> {
    const number = this.#calls++;
    const after = this.#order.begin();
    this.inputs.calls = this.#calls;
    try {
      const lookingUp = this.#options.lookUp();
      if (lookingUp !== undefined) await this.#orFatal(lookingUp);
      if (this.#recordsEnded !== undefined) {
        await this.#recordsEnded;
        if (!call.isAwaited()) throw new KelpieError('actor-deactivated', 'the operation has ended while it waited for an earlier record');
      }
      return await this.#respond(number, after, call, send);
    } finally {
      if (this.#fatal !== undefined) this.#order.abandon();
      await this.#order.end(number);
    }
  }

  end(hasReturned: boolean): KelpieError | undefined {
    this.#order.abandon();
    if (this.#fatal !== undefined) return this.#fatal;
    // That is how a reminder gives up, whatever its reason.
    if (hasReturned && this.#calls === 0 && this.#journal.isOfDelivery) return undefined;
    const { entries } = this.#journal;
    const again = entries.slice(this.#calls).some(hasEffect) ? this.inputs.withEarlier(this.#boundNow()) : undefined;
    return again ?? (hasReturned ? reportOmission(entries, this.#calls, (...mismatch) => this.#rejection(...mismatch)) : undefined);
  }

  remains({ thrown, hasReadOwnData }: Throw): Remains | undefined {
    const bound = this.#boundNow();
    if (bound === 0) return undefined;
    if (this.#isRejected) return 'final';
    const outcomes = this.#journal.entries.slice(0, this.#calls).map(({ result, error }, number) => {
      if (error !== undefined) return number < bound ? 'error' : undefined;
      return result === undefined ? this.#settled.get(number) : 'result';
    });
    const repeatsError = this.#calls >= bound && !outcomes.includes(undefined) && outcomes.includes('error');
    const mayWait = !(thrown instanceof KelpieError) && (hasReadOwnData || this.#calls > bound);
    return repeatsError && !mayWait ? 'final' : 'effects';
  }

  /** A reminder that reads and then throws waits for a change, which it would never see if those reads were repeated. */
  #boundNow(): number {
    return 1 + this.#journal.entries.findLastIndex(this.#journal.isOfReminder ? hasEffect : binds);
  }

  /** How many calls of earlier runs this one must repeat. */
  #boundAtStart(): number {
    if (this.#bound === undefined) {
      this.#bound = this.#boundNow();
      this.#order.follow(this.#journal.entries.slice(0, this.#bound));
    }
    return this.#bound;
  }

  #respond(number: number, after: readonly number[], call: OutgoingCall, send: Send): Promise<Json> | Json {
    const found = this.#journal.entries[number];
    const earlier = number < this.#boundAtStart() && found !== undefined && binds(found) ? found : undefined;
    const same = entryOf(call, found?.undone);
    this.#fatal ??= this.#refusal(number, same, earlier);
    if (this.#fatal !== undefined) throw this.#fatal;
    if (earlier !== undefined && (earlier.error ?? earlier.result) !== undefined) return outcomeOf(earlier);
    // The called actor may still have the result of a read under this id.
    const isReplacing = found !== undefined && this.#journal.isOfReminder && !isSame(found, same);
    const entry: JournalEntry = {
      ...(isReplacing ? withNextId(same, call) : same),
      ...(earlier?.hasRemains && { hasRemains: true }),
      inputs: earlier === undefined ? this.inputs.before(number) : earlier.inputs,
      after,
    };
    const repeated = { ...call, mayRepeat: call.mayRepeat || found !== undefined };
    return this.#attempt(number, { call: repeated, send, entry, isOpen: earlier?.mayHaveEffect === true });
  }

  async #attempt(number: number, attempt: Attempt): Promise<Json> {
    const journal = this.#journal;
    const { call, entry, send } = attempt;
    const isRecord = journal.isRecord(entry);
    try {
      if (!attempt.isOpen) await this.#storeAhead(number, entry);
      if (!isRecord) return await this.#call(number, attempt);
      const unsaved = await journal.records.run(number, entry, () => send(call), this.keptMicros);
      if (unsaved !== undefined) this.#fatal ??= unsaved;
    } catch (thrown) {
      const { remains } = attempt;
      const error = KelpieError.from(thrown);
      // Code may wait for something outside by a record that throws, and may stop waiting.
      const failed = {
        ...attempt.entry,
        mayHaveEffect: error.unsure && !isRecord,
        ...(remains !== undefined && { hasRemains: true as const }),
      };
      if (call.isAwaited()) journal.set(number, failed);
      if (!call.mayRepeat && !error.unsure && remains === undefined) this.#traceless += 1;
      this.#provisional.set(number, { ...failed, ...storedError(error, this.#options.withoutCredentials) });
      if (remains === 'final') this.#settled.set(number, 'error');
      throw error;
    }
    if (this.#fatal !== undefined) throw this.#fatal;
    return outcomeOf(journal.entries[number] ?? entry);
  }

  async #call(number: number, attempt: Attempt): Promise<Json> {
    const { result, isRead, durable } = await sendAttempt(attempt, () => this.#storeAhead(number, attempt.entry));
    if (!attempt.call.isAwaited()) return result;
    if (isRead && !durable && !attempt.call.mayRepeat) this.#traceless += 1;
    this.#settled.set(number, 'result');
    const entry = { ...attempt.entry, ...(isRead && { isRead }) };
    const ended = { ...entry, result: JSON.stringify(result) };
    // For a reminder, the called actor repeats the result of an effect, and says again whether it was a read.
    this.#journal.set(number, this.#journal.isOfReminder ? entry : ended);
    if (this.#journal.isOfReminder) this.#provisional.set(number, ended);
    return result;
  }

  #rejection(...mismatch: Parameters<ReportMismatch>): KelpieError {
    const again = this.inputs.withEarlier(this.#boundAtStart());
    this.#isRejected = again === undefined;
    if (again !== undefined) return again;
    return new KelpieError('idempotency-mismatch', `${mismatchText(this.#options.report(...mismatch))}; ${MISMATCH_REMEDY}`, {
      unsure: true,
    });
  }

  #refusal(number: number, entry: JournalEntry, earlier: JournalEntry | undefined): KelpieError | undefined {
    const journal = this.#journal;
    if (number >= journal.entriesMax) {
      const message = `with strictCalls, an operation may make ${journal.entriesMax} calls; continue its work in a reminder`;
      return new KelpieError('too-large', message, { unsure: true });
    }
    if (earlier !== undefined && earlier.target !== entry.target) return this.#rejection(number, earlier, 'replaced');
    if (earlier !== undefined && !isSame(earlier, entry)) return this.#rejection(number, entry, 'changed');
    // What a recorded function does with the inputs cannot be compared. One that has thrown must get the same idempotency key too.
    const found = journal.entries[number];
    if (found === undefined || !journal.isRecord(entry) || !isSame(found, entry)) return undefined;
    return this.inputs.withEarlier(earlier === undefined ? number + 1 : this.#boundAtStart());
  }

  #storeAhead(number: number, entry: JournalEntry): Promise<void> {
    const journal = this.#journal;
    for (const [at, ended] of this.#provisional) journal.set(at, ended);
    this.#provisional.clear();
    if (number >= this.#boundAtStart()) this.inputs.store(number);
    journal.set(number, entry);
    return this.#orFatal(journal.save(this.keptMicros));
  }

  async #orFatal(work: Promise<void>): Promise<void> {
    try {
      await work;
    } catch (error) {
      this.#fatal ??= KelpieError.from(error).asUnsure();
      throw error;
    }
  }
}

function outcomeOf(entry: JournalEntry): Json {
  const error = repeatedError(entry);
  if (error !== undefined) throw error;
  return JSON.parse(entry.result ?? 'null') as Json;
}
