/**
 * The rule of `strictCalls`: a repeat gets every result and error that an earlier run has acted on, and fails if it then calls something else,
 * as a replay that leaves its history does in Temporal and Restate. Each call is stored before it is sent, with what the code has learned until then.
 */
import type { Micros } from '../../core/ports.js';
import type { CallResponse, OutgoingCall, Remains } from '../calls/call.js';
import { type CallMismatch, MISMATCH_REMEDY, mismatchText } from '../events/repeat-events.js';
import { KelpieError } from '../values/errors.js';
import type { Json } from '../values/json.js';
import { type CallRule, KEPT_FACTOR, renamed, type ReportMismatch, reportOmission, type Send } from './call-rule.js';
import { hasEffect, type JournalEntry } from './journal-entries.js';
import { callDigest } from './nested-call.js';
import { type Input, RecordedInputs } from './recorded-inputs.js';
import type { StoredJournal } from './stored-journal.js';

const rejectionOf = (mismatch: CallMismatch): KelpieError =>
  new KelpieError('idempotency-mismatch', `${mismatchText(mismatch)}; ${MISMATCH_REMEDY}`, { unsure: true });

/** A call that has had neither an effect nor a reaction binds no later run. */
const binds = ({ mayHaveEffect, hasRemains, error }: JournalEntry): boolean => mayHaveEffect || hasRemains === true || error !== undefined;

/** A node of 0.8.0 would send the call under its first id. The digest makes it reject the run instead. */
const entryOf = (call: OutgoingCall, undone: number | undefined): JournalEntry => ({
  target: call.target.key,
  operation: call.operation,
  digest: undone === undefined ? callDigest(call) : `${callDigest(call)}.${undone}`,
  mayHaveEffect: true,
  undone,
});

const isSame = ({ target, operation, digest }: JournalEntry, entry: JournalEntry): boolean =>
  target === entry.target && operation === entry.operation && (digest ?? entry.digest) === entry.digest;

export interface StrictOptions {
  readonly report: ReportMismatch;
  readonly outcomeKeptMicros: Micros;
  /** A run with new inputs has left the journal. */
  readonly repeatsInputs: boolean;
  /** Reads the journal, if the task has begun without it. Errors: any `KelpieError`. */
  readonly lookUp: () => Promise<void> | undefined;
}

export class StrictCalls implements CallRule {
  readonly keptMicros: Micros;
  readonly #journal: StoredJournal;
  readonly #options: StrictOptions;
  /** The calls that have ended since the last new one, as they are stored if another follows. */
  readonly #provisional = new Map<number, JournalEntry>();
  /** The calls whose outcomes the called actors would repeat. */
  readonly #settled = new Map<number, 'result' | 'error'>();
  #calls = 0;
  /** How many calls of earlier runs this one must repeat. */
  #bound: number | undefined;
  /** What this run has taken from `ctx` before each call. */
  readonly #inputs: (RecordedInputs | undefined)[] = [];
  /** The calls before this number have the inputs of this run. */
  #inputsStored = 0;
  /** Fails all further calls and the run, so that the code cannot compensate for it. */
  #fatal: KelpieError | undefined;
  #isRejected = false;
  mustRunAgain = false;

  constructor(journal: StoredJournal, options: StrictOptions) {
    this.#journal = journal;
    this.#options = options;
    this.keptMicros = KEPT_FACTOR * options.outcomeKeptMicros;
  }

  readonly input: Input = (question, take) => {
    const earlier = this.#options.repeatsInputs ? this.#earlier(this.#calls)?.inputs : undefined;
    return (this.#inputs[this.#calls] ??= new RecordedInputs(earlier)).next(question, take);
  };

  async make(given: OutgoingCall, send: Send): Promise<Json> {
    const number = this.#calls++;
    const lookingUp = this.#options.lookUp();
    if (lookingUp !== undefined) await this.#orFatal(lookingUp);
    const found = this.#journal.entries[number];
    const earlier = this.#earlier(number);
    const same = entryOf(given, found?.undone);
    this.#fatal ??= this.#refusal(number, same, earlier);
    if (this.#fatal !== undefined) throw this.#fatal;
    if (earlier?.error !== undefined) throw KelpieError.fromData(earlier.error);
    if (earlier?.result !== undefined) return JSON.parse(earlier.result) as Json;
    // The called actor may still have the result of a read under this id.
    const isReplacing = found !== undefined && this.#journal.isOfReminder && !isSame(found, same);
    const entry: JournalEntry = {
      ...(isReplacing ? entryOf(given, (found.undone ?? 0) + 1) : same),
      ...(earlier?.hasRemains && { hasRemains: true }),
      inputs: earlier === undefined ? this.#inputs[number]?.text : earlier.inputs,
    };
    const isOpen = earlier?.mayHaveEffect === true;
    let remains: Remains | undefined;
    const call = renamed({ ...given, mayRepeat: given.mayRepeat || found !== undefined, noteRemains: (left) => (remains = left) }, entry);
    let response: CallResponse;
    try {
      if (!isOpen) await this.#storeAhead(number, entry);
      response = await send(call);
    } catch (thrown) {
      const error = isOpen ? KelpieError.from(thrown).asUnsure() : KelpieError.from(thrown);
      const failed: JournalEntry = { ...entry, mayHaveEffect: error.unsure, ...(remains !== undefined && { hasRemains: true }) };
      if (call.isAwaited()) this.#journal.set(number, failed);
      this.#provisional.set(number, { ...failed, error: error.toData() });
      if (remains === 'final') this.#settled.set(number, 'error');
      throw error;
    }
    if (call.isAwaited()) await this.#keep(number, { ...entry, ...(response.isRead && { isRead: true }) }, JSON.stringify(response.result));
    return response.result;
  }

  end(hasReturned: boolean): KelpieError | undefined {
    if (this.#fatal !== undefined) return this.#fatal;
    // That is how a reminder gives up, whatever its reason.
    if (hasReturned && this.#calls === 0 && this.#journal.isOfDelivery) return undefined;
    const omitsCalls = this.#journal.entries.slice(this.#calls).some(hasEffect);
    if (omitsCalls && this.#hasOtherInputs) return this.#runAgain();
    return hasReturned ? reportOmission(this.#journal.entries, this.#calls, (...mismatch) => this.#rejection(...mismatch)) : undefined;
  }

  get remains(): Remains | undefined {
    const entries = this.#journal.entries.slice(0, this.#boundNow());
    if (entries.length === 0) return undefined;
    const outcomes = entries.map(({ result, error }, number) => (error ? 'error' : result ? 'result' : this.#settled.get(number)));
    const isFixed = this.#calls === entries.length && !outcomes.includes(undefined) && outcomes.includes('error');
    return isFixed || this.#isRejected ? 'final' : 'effects';
  }

  /** A reminder that reads and then throws waits for a change, which it would never see if those reads were repeated. */
  #boundNow(): number {
    return 1 + this.#journal.entries.findLastIndex(this.#journal.isOfReminder ? hasEffect : binds);
  }

  /** The call of an earlier run that this one must repeat. */
  #earlier(number: number): JournalEntry | undefined {
    this.#bound ??= this.#boundNow();
    const found = this.#journal.entries[number];
    return number < this.#bound && found !== undefined && binds(found) ? found : undefined;
  }

  get #hasOtherInputs(): boolean {
    return !this.#options.repeatsInputs && this.#inputs.length > 0 && this.#journal.entries.some(({ inputs }) => inputs !== undefined);
  }

  /** Code may wait for a time to come, so a repeat gets the earlier inputs only if it differs without them. */
  #runAgain(): KelpieError {
    this.mustRunAgain = true;
    const message = 'the operation runs again with the time and the random values of its earlier run';
    return new KelpieError('transaction-conflict', message, { unsure: true });
  }

  #rejection(...mismatch: Parameters<ReportMismatch>): KelpieError {
    if (this.#hasOtherInputs) return this.#runAgain();
    this.#isRejected = true;
    return rejectionOf(this.#options.report(...mismatch));
  }

  #refusal(number: number, entry: JournalEntry, earlier: JournalEntry | undefined): KelpieError | undefined {
    if (number >= this.#journal.entriesMax) {
      const message = `with strictCalls, an operation may make ${this.#journal.entriesMax} calls; continue its work in a reminder`;
      return new KelpieError('too-large', message, { unsure: true });
    }
    if (earlier === undefined) return undefined;
    if (earlier.target !== entry.target) return this.#rejection(number, earlier, 'replaced');
    if (!isSame(earlier, entry)) return this.#rejection(number, entry, 'changed');
    // What a recorded function does with the inputs cannot be compared.
    return this.#journal.isRecord(entry) && this.#hasOtherInputs ? this.#runAgain() : undefined;
  }

  async #keep(number: number, entry: JournalEntry, result: string): Promise<void> {
    const journal = this.#journal;
    this.#settled.set(number, 'result');
    if (journal.isOfReminder && !journal.isRecord(entry)) {
      // The called actor repeats the result of an effect, and says again whether it was a read.
      journal.set(number, entry);
      this.#provisional.set(number, { ...entry, result });
      return;
    }
    journal.set(number, { ...entry, result });
    if (!journal.isRecord(entry)) return;
    // No actor keeps this result.
    if (journal.entries[number]?.result !== undefined) return this.#orFatal(journal.save(this.keptMicros));
    const message = `the result of ${entry.operation} does not fit into the ${journal.bytesMax} bytes that an operation may record; record less`;
    throw (this.#fatal ??= new KelpieError('too-large', message, { unsure: true }));
  }

  #storeAhead(number: number, entry: JournalEntry): Promise<void> {
    const journal = this.#journal;
    for (const [at, ended] of this.#provisional) journal.set(at, ended);
    this.#provisional.clear();
    // The inputs of this run have given the same calls so far, and the argument of a new one may rest on any of them.
    if (number >= (this.#bound ?? 0)) {
      for (const before of journal.entries.slice(this.#inputsStored, number)) {
        const at = this.#inputsStored++;
        const inputs = this.#inputs[at]?.text;
        if (inputs !== before.inputs) journal.set(at, { ...before, inputs });
      }
    }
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
