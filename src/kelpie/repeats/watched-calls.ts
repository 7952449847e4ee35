/**
 * The rule without `strictCalls`: every call is sent, and one that differs from an earlier run is reported. Most compensations look like the
 * report of a failed step, so neither is rejected. The called actor compares operation and argument, which also works after a crash.
 */
import type { Micros } from '../../core/ports.js';
import type { OutgoingCall, Remains } from '../calls/call.js';
import { KelpieError } from '../values/errors.js';
import type { Json } from '../values/json.js';
import { type CallRule, KEPT_FACTOR, renamed, type ReportMismatch, reportOmission, type Send, type Throw } from './call-rule.js';
import { hasEffect, type JournalEntry } from './journal-entries.js';
import type { StoredJournal } from './stored-journal.js';
import { type Marks, UndoneCalls } from './undone-calls.js';

export class WatchedCalls implements CallRule {
  readonly #journal: StoredJournal;
  readonly #report: ReportMismatch;
  readonly #outcomeKeptMicros: Micros;
  readonly #undone = new UndoneCalls();
  #calls = 0;
  /** A called actor can only fail again. */
  #hasFinalCall = false;
  /** The calls that are open, or have failed and may succeed later. */
  readonly #unsettled = new Set<number>();

  constructor(journal: StoredJournal, report: ReportMismatch, outcomeKeptMicros: Micros) {
    this.#journal = journal;
    this.#report = report;
    this.#outcomeKeptMicros = outcomeKeptMicros;
  }

  get keptMicros(): Micros {
    const hasUndone = this.#journal.entries.some(({ undone, isCanceled }) => undone !== undefined || isCanceled);
    return this.#outcomeKeptMicros * (hasUndone ? KEPT_FACTOR : 1);
  }

  async make(call: OutgoingCall, send: Send): Promise<Json> {
    const number = this.#calls++;
    const target = call.target.key;
    const earlier = this.#journal.entries[number];
    const same = earlier?.target === target ? earlier : undefined;
    this.#undone.begin(number, call, this.#journal.entries);
    const hadEffect = same?.mayHaveEffect === true;
    if (earlier?.mayHaveEffect === true && !earlier.isRead && !hadEffect) this.#report(number, earlier, 'replaced');
    const entry: JournalEntry = {
      target,
      operation: call.operation,
      mayHaveEffect: true,
      undone: earlier?.undone,
      ...(same?.isCanceled && { isCanceled: true }),
    };
    const isJournaled = (): boolean => call.isAwaited() && number < this.#journal.entriesMax;
    const note = (mayHaveEffect: boolean, marks?: Pick<JournalEntry, 'isRead' | 'hasRemains'>): void => {
      if (isJournaled()) this.#journal.set(number, { ...entry, mayHaveEffect: mayHaveEffect || hadEffect, ...marks });
    };
    let remains: Remains | undefined;
    note(true);
    this.#unsettled.add(number);
    try {
      const response = await send(renamed({ ...call, noteRemains: (left) => (remains = left) }, entry));
      // Only for a reminder does the called actor say again that it has only read.
      const { durable, isRead = this.#journal.isOfReminder || !hadEffect ? undefined : same?.isRead } = response;
      note(durable, isRead && { isRead });
      this.#unsettled.delete(number);
      if (durable && !isRead && isJournaled()) await this.#mark(this.#undone.changed(number, call));
      return response.result;
    } catch (thrown) {
      const given = KelpieError.from(thrown);
      // The call has not reached its stored result, so this failure does not prove that it had no effect.
      const error = hadEffect && given.retriable ? given.asUnsure() : given;
      note(error.unsure, remains && { hasRemains: true });
      this.#undone.failed(number, error.toData(), this.#calls);
      if (remains === 'final') {
        this.#hasFinalCall = true;
        this.#unsettled.delete(number);
      }
      throw error;
    }
  }

  end(hasReturned: boolean): undefined {
    if (hasReturned) reportOmission(this.#journal.entries, this.#calls, this.#report);
  }

  /** An import looks like a refund, so the failure of a run with further changes is final only if it passes on that of a call. */
  remains({ thrown }: Throw): Remains | undefined {
    const { entries } = this.#journal;
    const repeatsError = this.#hasFinalCall || entries.slice(0, this.#calls).some(({ error }) => error !== undefined);
    const isOver = this.#undone.isEven || this.#undone.isPassedOn(thrown) || (this.#hasFinalCall && thrown instanceof KelpieError);
    if (repeatsError && isOver && this.#unsettled.size === 0) return 'final';
    return entries.some(hasEffect) ? 'effects' : undefined;
  }

  /** The compensation has succeeded even if this cannot be stored. The end of the task then tries again. */
  async #mark(marks: Marks): Promise<void> {
    if (marks.size === 0) return;
    for (const [number, mark] of marks) {
      const entry = this.#journal.entries[number];
      if (entry !== undefined) this.#journal.set(number, { ...entry, ...mark });
      this.#unsettled.delete(number);
    }
    await this.#journal.save(this.keptMicros).catch(() => undefined);
  }
}
