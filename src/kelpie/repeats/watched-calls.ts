/**
 * The default rule: every call is sent, and one that differs from an earlier run is reported. A refund and the report of a failed step look
 * alike from here, so neither is rejected. The called actor compares operation and argument, which also works after a crash.
 */
import type { Micros } from '../../core/ports.js';
import type { CallResponse, OutgoingCall } from '../calls/call.js';
import { JOURNALED_CALLS_MAX } from '../settings/limits.js';
import { KelpieError } from '../values/errors.js';
import type { Json } from '../values/json.js';
import { type CallRule, type ReportMismatch, reportOmission } from './call-rule.js';
import type { StoredJournal } from './stored-journal.js';

export class WatchedCalls implements CallRule {
  readonly keptMicros: Micros;
  readonly #journal: StoredJournal;
  readonly #report: ReportMismatch;
  #calls = 0;

  constructor(journal: StoredJournal, report: ReportMismatch, outcomeKeptMicros: Micros) {
    this.#journal = journal;
    this.#report = report;
    this.keptMicros = outcomeKeptMicros;
  }

  async make(call: OutgoingCall, send: (call: OutgoingCall) => Promise<CallResponse>): Promise<Json> {
    const number = this.#calls++;
    const target = call.target.key;
    const earlier = this.#journal.entries[number];
    const hadEffect = earlier?.mayHaveEffect === true && earlier.target === target;
    if (earlier?.mayHaveEffect === true && !hadEffect) this.#report(number, earlier, 'replaced');
    const note = (mayHaveEffect: boolean): void => {
      if (!call.isAwaited() || number >= JOURNALED_CALLS_MAX) return;
      this.#journal.set(number, { target, operation: call.operation, mayHaveEffect: mayHaveEffect || hadEffect });
    };
    note(true);
    try {
      const { result, durable } = await send(call);
      note(durable);
      return result;
    } catch (thrown) {
      const error = KelpieError.from(thrown);
      note(error.unsure);
      // The call has not reached its stored result, so this failure does not prove that it had no effect.
      throw hadEffect && error.retriable ? error.asUnsure() : thrown;
    }
  }

  end(hasReturned: boolean): undefined {
    if (hasReturned) reportOmission(this.#journal.entries, this.#calls, this.#report);
  }
}
