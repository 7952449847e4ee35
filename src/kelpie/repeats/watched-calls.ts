/**
 * The default rule: every call is sent, and one that differs from an earlier run is reported. Most compensations look like the report of a failed
 * step, so neither is rejected. The called actor compares operation and argument, which also works after a crash. Calls and their exact
 * inverses cancel out: a later run makes them again, since the stored results would no longer be true.
 */
import type { Micros } from '../../core/ports.js';
import type { CallResponse, OutgoingCall } from '../calls/call.js';
import { KelpieError } from '../values/errors.js';
import { requestId } from '../values/ids.js';
import type { Json } from '../values/json.js';
import { type CallRule, KEPT_FACTOR, type ReportMismatch, reportOmission } from './call-rule.js';
import type { JournalEntry, StoredJournal } from './stored-journal.js';
import { UndoneCalls } from './undone-calls.js';

export class WatchedCalls implements CallRule {
  readonly #journal: StoredJournal;
  readonly #report: ReportMismatch;
  readonly #outcomeKeptMicros: Micros;
  readonly #undone = new UndoneCalls();
  #calls = 0;

  constructor(journal: StoredJournal, report: ReportMismatch, outcomeKeptMicros: Micros) {
    this.#journal = journal;
    this.#report = report;
    this.#outcomeKeptMicros = outcomeKeptMicros;
  }

  get keptMicros(): Micros {
    return this.#outcomeKeptMicros * (this.#journal.entries.some(({ undone }) => undone !== undefined) ? KEPT_FACTOR : 1);
  }

  async make(call: OutgoingCall, send: (call: OutgoingCall) => Promise<CallResponse>): Promise<Json> {
    const number = this.#calls++;
    const target = call.target.key;
    const earlier = this.#journal.entries[number];
    const undone = earlier?.undone;
    const hadEffect = earlier?.mayHaveEffect === true && earlier.target === target;
    if (earlier?.mayHaveEffect === true && !earlier.isRead && !hadEffect) this.#report(number, earlier, 'replaced');
    const isJournaled = (): boolean => call.isAwaited() && number < this.#journal.entriesMax;
    const note = (mayHaveEffect: boolean, isRead?: true): void => {
      if (!isJournaled()) return;
      const entry: JournalEntry = { target, operation: call.operation, mayHaveEffect: mayHaveEffect || hadEffect };
      this.#journal.set(number, { ...entry, ...(isRead && { isRead }), ...(undone !== undefined && { undone }) });
    };
    note(true);
    try {
      const response = await send(undone === undefined ? call : { ...call, request: requestId(`${call.request}.${undone}`) });
      const { durable, isRead = hadEffect ? earlier.isRead : undefined } = response;
      note(durable, isRead);
      const canceled = durable && !isRead && isJournaled() ? this.#undone.changed(number, call) : [];
      if (canceled.length > 0) await this.#cancel(canceled);
      return response.result;
    } catch (thrown) {
      const error = KelpieError.from(thrown);
      note(error.unsure);
      this.#undone.failed(this.#calls);
      // The call has not reached its stored result, so this failure does not prove that it had no effect.
      throw hadEffect && error.retriable ? error.asUnsure() : thrown;
    }
  }

  end(hasReturned: boolean): undefined {
    if (hasReturned) reportOmission(this.#journal.entries, this.#calls, this.#report);
  }

  /** The compensation has succeeded even if this cannot be stored. The end of the task then tries again. */
  async #cancel(numbers: readonly number[]): Promise<void> {
    for (const number of numbers) {
      const entry = this.#journal.entries[number];
      if (entry !== undefined) this.#journal.set(number, { ...entry, mayHaveEffect: false, undone: (entry.undone ?? 0) + 1 });
    }
    await this.#journal.save(this.keptMicros).catch(() => undefined);
  }
}
