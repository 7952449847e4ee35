/**
 * The rule of `strictCalls`. Each call is stored before it is sent, with what the code has learned until then. A later run gets the same results,
 * and the same failures where the code has reacted with another call, so it takes the same path. If it does not, it fails, as a replay that
 * leaves its history does in Temporal and Restate.
 */
import type { Micros } from '../../core/ports.js';
import type { CallResponse, OutgoingCall } from '../calls/call.js';
import { type CallMismatch, MISMATCH_REMEDY, mismatchText } from '../events/repeat-events.js';
import { KelpieError } from '../values/errors.js';
import type { Json } from '../values/json.js';
import { type CallRule, KEPT_FACTOR, type ReportMismatch, reportOmission } from './call-rule.js';
import { callDigest } from './nested-call.js';
import { type Input, RecordedInputs } from './recorded-inputs.js';
import type { JournalEntry, StoredJournal } from './stored-journal.js';

/** A longer result is fetched from the called actor again, and a longer message is cut. So a whole journal fits into one transaction. */
const TEXT_LENGTH_MAX = 1_000;

const rejectionOf = (mismatch: CallMismatch): KelpieError =>
  new KelpieError('idempotency-mismatch', `${mismatchText(mismatch)}; ${MISMATCH_REMEDY}`, { unsure: true });

/** A call that has had neither an effect nor a reaction binds no later run. */
const binds = (entry: JournalEntry | undefined): boolean => entry?.mayHaveEffect === true || entry?.error !== undefined;

export class StrictCalls implements CallRule {
  readonly keptMicros: Micros;
  readonly #journal: StoredJournal;
  readonly #report: ReportMismatch;
  /** The calls that have ended since the last new one, as they are stored if another follows. */
  readonly #provisional = new Map<number, JournalEntry>();
  #calls = 0;
  /** What this run has taken from `ctx` before each call. */
  readonly #inputs: (RecordedInputs | undefined)[] = [];
  readonly #repeatsInputs: boolean;
  /** Fails all further calls and the run, so that the code cannot compensate for it. */
  #fatal: KelpieError | undefined;
  mustRunAgain = false;

  /** @param repeatsInputs a run with new ones has left the journal */
  constructor(journal: StoredJournal, report: ReportMismatch, outcomeKeptMicros: Micros, repeatsInputs: boolean) {
    this.#journal = journal;
    this.#report = report;
    this.keptMicros = KEPT_FACTOR * outcomeKeptMicros;
    this.#repeatsInputs = repeatsInputs;
  }

  readonly input: Input = (question, take) => {
    const earlier = this.#repeatsInputs ? this.#journal.entries[this.#calls]?.inputs : undefined;
    return (this.#inputs[this.#calls] ??= new RecordedInputs(earlier)).next(question, take);
  };

  async make(call: OutgoingCall, send: (call: OutgoingCall) => Promise<CallResponse>): Promise<Json> {
    const number = this.#calls++;
    const found = this.#journal.entries[number];
    const inputs = binds(found) ? found?.inputs : this.#inputs[number]?.text;
    const entry: JournalEntry = {
      target: call.target.key,
      operation: call.operation,
      digest: callDigest(call),
      mayHaveEffect: true,
      inputs,
    };
    const earlier = binds(found) ? found : undefined;
    this.#fatal ??= this.#refusal(number, entry, earlier);
    if (this.#fatal !== undefined) throw this.#fatal;
    if (earlier?.error !== undefined) throw KelpieError.fromData(earlier.error);
    if (earlier?.result !== undefined) return JSON.parse(earlier.result) as Json;
    try {
      if (earlier === undefined) await this.#storeAhead(number, entry);
      const { result } = await send({ ...call, mayRepeat: call.mayRepeat || found !== undefined });
      const text = JSON.stringify(result);
      if (text.length > TEXT_LENGTH_MAX || !call.isAwaited()) return result;
      // A reminder that reads and then throws waits for a change, which it would never see.
      (this.#journal.isOfReminder ? this.#provisional : this.#journal).set(number, { ...entry, result: text });
      return result;
    } catch (thrown) {
      const error = earlier === undefined ? KelpieError.from(thrown) : KelpieError.from(thrown).asUnsure();
      const failed = { ...entry, mayHaveEffect: error.unsure };
      if (call.isAwaited()) this.#journal.set(number, failed);
      this.#provisional.set(number, { ...failed, error: { ...error.toData(), message: error.message.slice(0, TEXT_LENGTH_MAX) } });
      throw error;
    }
  }

  end(hasReturned: boolean): KelpieError | undefined {
    if (this.#fatal !== undefined || !hasReturned) return this.#fatal;
    return reportOmission(this.#journal.entries, this.#calls, (...mismatch) => this.#rejection(...mismatch));
  }

  /** Code may wait for a time to come, so a repeat gets the earlier inputs only if it differs without them. */
  #rejection(...mismatch: Parameters<ReportMismatch>): KelpieError {
    this.mustRunAgain = !this.#repeatsInputs && this.#inputs.length > 0 && this.#journal.entries.some(({ inputs }) => inputs !== undefined);
    if (!this.mustRunAgain) return rejectionOf(this.#report(...mismatch));
    return new KelpieError('transaction-conflict', 'the operation runs again with the time and the random values of its earlier run', {
      unsure: true,
    });
  }

  #refusal(number: number, entry: JournalEntry, earlier: JournalEntry | undefined): KelpieError | undefined {
    if (number >= this.#journal.entriesMax) {
      const message = `with strictCalls, an operation may make ${this.#journal.entriesMax} calls; continue its work in a reminder`;
      return new KelpieError('too-large', message, { unsure: true });
    }
    if (earlier === undefined) return undefined;
    const { target, operation, digest = entry.digest } = earlier;
    if (target !== entry.target) return this.#rejection(number, earlier, 'replaced');
    return operation === entry.operation && digest === entry.digest ? undefined : this.#rejection(number, entry, 'changed');
  }

  async #storeAhead(number: number, entry: JournalEntry): Promise<void> {
    for (const [at, ended] of this.#provisional) this.#journal.set(at, ended);
    this.#provisional.clear();
    // The inputs of this run have given the same calls so far, and the argument of this one may rest on any of them.
    for (const [at, before] of this.#journal.entries.slice(number).some(binds) ? [] : this.#journal.entries.slice(0, number).entries()) {
      const inputs = this.#inputs[at]?.text;
      if (inputs !== before.inputs) this.#journal.set(at, { ...before, inputs });
    }
    this.#journal.set(number, entry);
    try {
      await this.#journal.save(this.keptMicros);
    } catch (error) {
      this.#fatal ??= KelpieError.from(error).asUnsure();
      throw error;
    }
  }
}
