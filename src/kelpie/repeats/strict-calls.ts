/**
 * The rule of `strictCalls`: a repeat gets every result and error that an earlier run has acted on, and fails if it then calls something else,
 * as a replay that leaves its history does in Temporal and Restate. Each call is stored before it is sent, with what the code has learned until then.
 */
import type { Clock, Micros } from '../../core/ports.js';
import type { CallResponse, OutgoingCall, Remains } from '../calls/call.js';
import { type CallMismatch, MISMATCH_REMEDY, mismatchText } from '../events/repeat-events.js';
import { KelpieError } from '../values/errors.js';
import type { Json } from '../values/json.js';
import { CallOrder } from './call-order.js';
import { type CallRule, KEPT_FACTOR, renamed, type ReportMismatch, reportOmission, type Send, type Throw } from './call-rule.js';
import { hasEffect, type JournalEntry } from './journal-entries.js';
import { callDigest } from './nested-call.js';
import { type Input, RecordedInputs } from './recorded-inputs.js';
import { isRevoked } from './revocation.js';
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

const withNextId = (entry: JournalEntry, call: OutgoingCall): JournalEntry => ({ ...entry, ...entryOf(call, (entry.undone ?? 0) + 1) });

const isSame = ({ target, operation, digest }: JournalEntry, entry: JournalEntry): boolean =>
  target === entry.target && operation === entry.operation && (digest ?? entry.digest) === entry.digest;

export interface StrictOptions {
  readonly report: ReportMismatch;
  readonly outcomeKeptMicros: Micros;
  readonly clock: Clock;
  /** The run gets the earlier inputs before this many calls. */
  readonly repeatedInputs: number;
  /** Reads the journal, if the task has begun without it. Errors: any `KelpieError`. */
  readonly lookUp: () => Promise<void> | undefined;
}

/** A call that the journal cannot answer. */
interface Attempt {
  readonly number: number;
  readonly call: OutgoingCall;
  readonly send: Send;
  entry: JournalEntry;
  /** An earlier run has sent it under this id, and does not know its end. */
  isOpen: boolean;
  remains?: Remains;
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
  /** What this run has taken from `ctx` before each call. */
  readonly #inputs: (RecordedInputs | undefined)[] = [];
  /** The calls before this number have the inputs of this run. */
  #inputsStored = 0;
  /** Fails all further calls and the run, so that the code cannot compensate for it. */
  #fatal: KelpieError | undefined;
  #isRejected = false;
  inputsToRepeat: number | undefined;

  constructor(journal: StoredJournal, options: StrictOptions) {
    this.#journal = journal;
    this.#options = options;
    this.#order = new CallOrder(options.clock);
    this.keptMicros = KEPT_FACTOR * options.outcomeKeptMicros;
  }

  readonly input: Input = (question, take) => {
    const earlier = this.#calls < this.#options.repeatedInputs ? this.#journal.entries[this.#calls]?.inputs : undefined;
    return (this.#inputs[this.#calls] ??= new RecordedInputs(earlier)).next(question, take);
  };

  async make(call: OutgoingCall, send: Send): Promise<Json> {
    const number = this.#calls++;
    const after = this.#order.begin();
    try {
      const lookingUp = this.#options.lookUp();
      if (lookingUp !== undefined) await this.#orFatal(lookingUp);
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
    const again = entries.slice(this.#calls).some(hasEffect) ? this.#withEarlierInputs(this.#boundNow()) : undefined;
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
    if (earlier?.error !== undefined) throw KelpieError.fromData(earlier.error);
    if (earlier?.result !== undefined) return JSON.parse(earlier.result) as Json;
    // The called actor may still have the result of a read under this id.
    const isReplacing = found !== undefined && this.#journal.isOfReminder && !isSame(found, same);
    const entry: JournalEntry = {
      ...(isReplacing ? withNextId(same, call) : same),
      ...(earlier?.hasRemains && { hasRemains: true }),
      inputs: earlier === undefined ? this.#inputs[number]?.text : earlier.inputs,
      after,
    };
    const repeated = { ...call, mayRepeat: call.mayRepeat || found !== undefined };
    return this.#attempt({ number, call: repeated, send, entry, isOpen: earlier?.mayHaveEffect === true });
  }

  async #attempt(attempt: Attempt): Promise<Json> {
    const { number, call } = attempt;
    let response: CallResponse;
    try {
      response = await this.#send(attempt);
    } catch (thrown) {
      const { entry, remains } = attempt;
      const error = KelpieError.from(thrown);
      // Code may wait for something outside by a record that throws, and may stop waiting.
      const mayHaveEffect = error.unsure && !this.#journal.isRecord(entry);
      const failed: JournalEntry = { ...entry, mayHaveEffect, ...(remains !== undefined && { hasRemains: true }) };
      if (call.isAwaited()) this.#journal.set(number, failed);
      this.#provisional.set(number, { ...failed, error: error.toData() });
      if (remains === 'final') this.#settled.set(number, 'error');
      throw error;
    }
    const { result, isRead } = response;
    if (call.isAwaited()) await this.#keep(number, { ...attempt.entry, ...(isRead && { isRead }) }, JSON.stringify(result));
    return result;
  }

  /** Errors: any `KelpieError`, which is `unsure` unless no copy of the call can take effect. */
  async #send(attempt: Attempt): Promise<CallResponse> {
    const { number, entry, isOpen, send } = attempt;
    if (!isOpen) await this.#storeAhead(number, entry);
    const call = renamed({ ...attempt.call, noteRemains: (remains) => (attempt.remains = remains) }, entry);
    if (!isOpen || this.#journal.isRecord(entry)) return send(call);
    let rejection: KelpieError | undefined;
    const response = await send(call).catch((thrown: unknown) => {
      const error = KelpieError.from(thrown);
      if (attempt.remains === 'final') throw error;
      // Under a new id, the called actor would make its own calls twice.
      if (error.unsure || error.retriable || attempt.remains !== undefined || entry.hasRemains) throw error.asUnsure();
      rejection = error;
      return send({ ...call, revokes: true }).catch(() => Promise.reject(error.asUnsure()));
    });
    if (!isRevoked(response, call)) return response;
    attempt.entry = withNextId(entry, call);
    attempt.isOpen = false;
    if (rejection !== undefined) throw rejection;
    return this.#send(attempt);
  }

  /**
   * Code may wait for a time to come, so a repeat gets the earlier inputs only if it differs without them. Returns the error that ends this run,
   * unless it has had those before this many calls.
   */
  #withEarlierInputs(calls: number): KelpieError | undefined {
    const { repeatedInputs } = this.#options;
    const hasStored = this.#journal.entries.slice(repeatedInputs, calls).some(({ inputs }) => inputs !== undefined);
    if (!hasStored || this.#inputs.length <= repeatedInputs) return undefined;
    this.inputsToRepeat = calls;
    const message = 'the operation runs again with the time and the random values of its earlier run';
    return new KelpieError('transaction-conflict', message, { unsure: true });
  }

  #rejection(...mismatch: Parameters<ReportMismatch>): KelpieError {
    const again = this.#withEarlierInputs(this.#boundAtStart());
    this.#isRejected = again === undefined;
    return again ?? rejectionOf(this.#options.report(...mismatch));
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
    return this.#withEarlierInputs(earlier === undefined ? number + 1 : this.#boundAtStart());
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
    if (number >= this.#boundAtStart()) {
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
