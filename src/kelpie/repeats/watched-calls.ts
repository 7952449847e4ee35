/**
 * The default rule: calls are sent, and one that differs from an earlier run is reported. The called actor compares operation and argument, which
 * also works after a crash. Only a failure that a run has evidently compensated is not tried again, since its success would rest on an undone call.
 */
import type { Micros } from '../../core/ports.js';
import type { CallResponse, OutgoingCall } from '../calls/call.js';
import { JOURNALED_CALLS_MAX } from '../settings/limits.js';
import { KelpieError } from '../values/errors.js';
import type { Json } from '../values/json.js';
import { type CallRule, KEPT_FACTOR, type ReportMismatch, reportOmission, storedError } from './call-rule.js';
import type { JournalEntry, StoredJournal } from './stored-journal.js';
import { type Effect, effectOf, undoesOneOf } from './undoing.js';

export class WatchedCalls implements CallRule {
  readonly #journal: StoredJournal;
  readonly #report: ReportMismatch;
  readonly #outcomeKeptMicros: Micros;
  readonly #effects: Effect[] = [];
  /** The failed calls of this run that no effect has compensated, by their numbers. */
  readonly #failures = new Map<number, { readonly entry: JournalEntry; readonly error: KelpieError }>();
  #calls = 0;
  /** Compensations that are under way. */
  #undoing = 0;

  constructor(journal: StoredJournal, report: ReportMismatch, outcomeKeptMicros: Micros) {
    this.#journal = journal;
    this.#report = report;
    this.#outcomeKeptMicros = outcomeKeptMicros;
  }

  get keptMicros(): Micros {
    return this.#outcomeKeptMicros * (this.#journal.entries.some(({ error }) => error !== undefined) ? KEPT_FACTOR : 1);
  }

  async make(call: OutgoingCall, send: (call: OutgoingCall) => Promise<CallResponse>): Promise<Json> {
    const number = this.#calls++;
    const { operation } = call;
    const target = call.target.key;
    const earlier = this.#journal.entries[number];
    if (earlier?.error !== undefined && earlier.target === target && earlier.operation === operation)
      throw KelpieError.fromData(earlier.error);
    const hadEffect = earlier?.mayHaveEffect === true && earlier.target === target;
    if (earlier?.mayHaveEffect === true && !earlier.isRead && !hadEffect) this.#report(number, earlier, 'replaced');
    const isJournaled = (): boolean => call.isAwaited() && number < JOURNALED_CALLS_MAX;
    const entryWith = (mayHaveEffect: boolean): JournalEntry => ({ target, operation, mayHaveEffect: mayHaveEffect || hadEffect });
    if (isJournaled()) this.#journal.set(number, entryWith(true));
    const isUndoing = this.#failures.size > 0 && isJournaled() && undoesOneOf(call, this.#effects);
    const compensated = isUndoing ? [...this.#failures.keys()] : [];
    try {
      const {
        result,
        durable,
        isRead = hadEffect ? earlier.isRead : undefined,
      } = await (isUndoing ? this.#sendUndoing(call, send) : send(call));
      if (!isJournaled()) return result;
      const hasChanged = durable && !isRead;
      this.#journal.set(number, { ...entryWith(durable), ...(isRead && { isRead }) });
      this.#settle(compensated, hasChanged);
      if (hasChanged) this.#effects.push(effectOf(call, result));
      return result;
    } catch (thrown) {
      const error = KelpieError.from(thrown);
      // The call has not reached its stored result, so this failure does not prove that it had no effect.
      const given = hadEffect && error.retriable ? error.asUnsure() : undefined;
      if (isJournaled()) {
        const entry = entryWith(error.unsure);
        this.#journal.set(number, entry);
        this.#settle(compensated, entry.mayHaveEffect);
        this.#failures.set(number, { entry, error: given ?? error });
      }
      throw given ?? thrown;
    }
  }

  end(hasReturned: boolean): undefined {
    if (hasReturned) reportOmission(this.#journal.entries, this.#calls, this.#report);
  }

  async #sendUndoing(call: OutgoingCall, send: (call: OutgoingCall) => Promise<CallResponse>): Promise<CallResponse> {
    this.#undoing += 1;
    try {
      await this.#storeFailures();
      return await send({ ...call, isUndoing: true });
    } finally {
      this.#undoing -= 1;
    }
  }

  /** Before the compensation is sent, so that it also holds after a crash. It is sent even if this fails: the end of the task saves again. */
  async #storeFailures(): Promise<void> {
    for (const [number, { entry, error }] of this.#failures) this.#journal.set(number, { ...entry, error: storedError(error) });
    await this.#journal.save(this.keptMicros).catch(() => undefined);
  }

  /** A call that has only read, or has failed itself, has compensated nothing. One beside it still may, even after the run. */
  #settle(numbers: readonly number[], mayHaveEffect: boolean): void {
    if (!mayHaveEffect && this.#undoing > 0) return;
    for (const number of numbers) {
      const failure = this.#failures.get(number);
      if (failure === undefined) continue;
      this.#journal.set(number, mayHaveEffect ? { ...failure.entry, error: storedError(failure.error) } : failure.entry);
      if (mayHaveEffect) this.#failures.delete(number);
    }
  }
}
