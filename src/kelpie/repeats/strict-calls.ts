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
import type { JournalEntry, StoredJournal } from './stored-journal.js';

/** A longer result is fetched from the called actor again, and a longer message is cut. So a whole journal fits into one transaction. */
const TEXT_LENGTH_MAX = 1_000;

const rejectionOf = (mismatch: CallMismatch): KelpieError =>
  new KelpieError('idempotency-mismatch', `${mismatchText(mismatch)}; ${MISMATCH_REMEDY}`, { unsure: true });

export class StrictCalls implements CallRule {
  readonly keptMicros: Micros;
  readonly #journal: StoredJournal;
  readonly #report: ReportMismatch;
  /** The calls that have ended since the last new one, as they are stored if another follows. */
  readonly #provisional = new Map<number, JournalEntry>();
  #calls = 0;
  /** Fails all further calls and the run, so that the code cannot compensate for it. */
  #fatal: KelpieError | undefined;

  constructor(journal: StoredJournal, report: ReportMismatch, outcomeKeptMicros: Micros) {
    this.#journal = journal;
    this.#report = report;
    this.keptMicros = KEPT_FACTOR * outcomeKeptMicros;
  }

  async make(call: OutgoingCall, send: (call: OutgoingCall) => Promise<CallResponse>): Promise<Json> {
    const number = this.#calls++;
    const entry: JournalEntry = { target: call.target.key, operation: call.operation, digest: callDigest(call), mayHaveEffect: true };
    const found = this.#journal.entries[number];
    // A call that has failed without an effect or a reaction binds no later run.
    const earlier = found?.mayHaveEffect === true || found?.error !== undefined ? found : undefined;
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
    const omission = reportOmission(this.#journal.entries, this.#calls, this.#report);
    return omission && rejectionOf(omission);
  }

  #refusal(number: number, entry: JournalEntry, earlier: JournalEntry | undefined): KelpieError | undefined {
    if (number >= this.#journal.entriesMax) {
      const message = `with strictCalls, an operation may make ${this.#journal.entriesMax} calls; continue its work in a reminder`;
      return new KelpieError('too-large', message, { unsure: true });
    }
    if (earlier === undefined) return undefined;
    const { target, operation, digest = entry.digest } = earlier;
    if (target !== entry.target) return rejectionOf(this.#report(number, earlier, 'replaced'));
    return operation === entry.operation && digest === entry.digest ? undefined : rejectionOf(this.#report(number, entry, 'changed'));
  }

  async #storeAhead(number: number, entry: JournalEntry): Promise<void> {
    for (const [at, ended] of this.#provisional) this.#journal.set(at, ended);
    this.#provisional.clear();
    this.#journal.set(number, entry);
    try {
      await this.#journal.save(this.keptMicros);
    } catch (error) {
      this.#fatal ??= KelpieError.from(error).asUnsure();
      throw error;
    }
  }
}
