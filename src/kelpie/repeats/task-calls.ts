/** The calls that one task makes in all its runs: which rule they follow, and when their journal is read and written. */
import type { Execution, Task } from '../actor/task.js';
import type { CallMismatch } from '../events/repeat-events.js';
import type { HeldClaim } from '../ownership/claims.js';
import { KelpieError } from '../values/errors.js';
import type { CallRule, ReportMismatch } from './call-rule.js';
import type { Served } from './earlier-runs.js';
import { hasEffect } from './journal-entries.js';
import { RunInputs } from './recorded-inputs.js';
import { type JournalRuntime, StoredJournal } from './stored-journal.js';
import { StrictCalls } from './strict-calls.js';
import { WatchedCalls } from './watched-calls.js';

export class TaskCalls {
  readonly journal: StoredJournal;
  readonly #runtime: JournalRuntime;
  readonly #held: HeldClaim;
  readonly #task: Task;
  readonly #isStrict: boolean;
  #rule: CallRule | undefined;
  #repeatedInputs = 0;
  #lookUp: (() => Promise<Served | undefined>) | undefined;
  #lookingUp: Promise<void> | undefined;
  /** Present if the first call has found the outcome of the request. */
  served: Served | undefined;

  /** @param journal that of an earlier task, if it is still in memory */
  constructor(runtime: JournalRuntime, held: HeldClaim, task: Task, isStrict: boolean, journal?: StoredJournal) {
    this.journal = (isStrict ? journal : undefined) ?? new StoredJournal(runtime, held, task.call);
    this.#runtime = runtime;
    this.#held = held;
    this.#task = task;
    this.#isStrict = isStrict;
    if (task.call !== null) return;
    // A hook that has given way gets the same inputs and records. `HookCalls` keeps its calls, so they bind nothing here.
    for (const [number, entry] of this.journal.entries.entries()) {
      const { target, operation, inputs, undone } = entry;
      if (!this.journal.isRecord(entry)) this.journal.set(number, { target, operation, inputs, undone, mayHaveEffect: false });
    }
    this.#repeatedInputs = this.journal.entries.length;
  }

  /** Whether no call has changed anything. Without the strict rule, a called actor that has stored nothing may have passed a write on. */
  get isRead(): boolean {
    return !this.journal.hasEffect && (this.#isStrict || this.journal.entries.every(({ isRead }) => isRead));
  }

  /** Under the strict rule, the first call waits for this. Most tasks make none. */
  lookUpLater(lookUp: () => Promise<Served | undefined>): void {
    this.#lookUp = lookUp;
  }

  #lookUpOnce(): Promise<void> | undefined {
    this.#lookingUp ??= this.#lookUp?.().then((served) => {
      this.served = served;
      if (served !== undefined) throw new KelpieError('actor-deactivated', 'another run has served this request');
    });
    return this.#lookingUp;
  }

  readonly #report: ReportMismatch = (number, { target, operation }, how) => {
    const about = { actor: this.#held.actor.key, request: `${this.#task.callPrefix}/${number}`, target, operation };
    const event: CallMismatch = { type: 'call.mismatch', ...about, how, isRejected: this.#isStrict && how !== 'skipped' };
    this.#runtime.emitter.count('calls.mismatched');
    this.#runtime.emitter.emit(event);
    return event;
  };

  /** The rule for the next run. */
  nextRule(): CallRule {
    const { config, platform, parts } = this.#runtime;
    const { outcomeKeptMicros } = config;
    if (!this.#isStrict) return (this.#rule = new WatchedCalls(this.journal, this.#report, outcomeKeptMicros));
    this.#repeatedInputs = this.#rule?.inputs?.toRepeat ?? this.#repeatedInputs;
    const inputs = new RunInputs(this.journal, this.#repeatedInputs);
    const options = {
      report: this.#report,
      outcomeKeptMicros,
      clock: platform.clock,
      inputs,
      lookUp: () => this.#lookUpOnce(),
      withoutCredentials: parts.withoutCredentials,
    };
    return (this.#rule = new StrictCalls(this.journal, options));
  }

  /** A run succeeds after so many calls. Reports a later effect of earlier runs that `reportOmission` has let pass. */
  reportSkipped(calls: number): void {
    const { entries } = this.journal;
    const number = entries.findIndex((entry, at) => at >= calls && hasEffect(entry) && !entry.isCanceled);
    const skipped = entries[number];
    if (skipped !== undefined && (calls === 0 || !skipped.mayHaveEffect)) this.#report(number, skipped, 'skipped');
  }

  /** Stores the journal of a failed task that may run again, or deletes one that no repeat needs. Undefined for neither. Never rejects. */
  keepAfter(done: Execution): Promise<void> | undefined {
    if (this.#rule === undefined || done.kind === 'ended') return undefined;
    const isOver = done.kind === 'done' || !done.error.retriable;
    const deletes = isOver && !this.journal.isDeleted && this.#rule.leavesNothing === true && this.journal.keys !== undefined;
    this.journal.isDeleted ||= deletes;
    if (!deletes && (done.kind === 'done' || !this.#isWorthKeeping(done.error))) return undefined;
    return this.journal.save(this.#rule.keptMicros).catch((thrown: unknown) => {
      const error = KelpieError.from(thrown);
      // The actor may simply have been deactivated meanwhile.
      if (error.code !== 'lease-lost') this.#runtime.emitter.workFailed('call-journal', error, this.#held.actor.key);
    });
  }

  #isWorthKeeping({ retriable }: KelpieError): boolean {
    const { call } = this.#task;
    const { entries } = this.journal;
    if (call === null) return false;
    if (this.#isStrict) return entries.length > 0;
    return (
      (retriable || call.mayRepeat || call.chain.length > 0) &&
      entries.some(({ mayHaveEffect, undone }) => mayHaveEffect || undone !== undefined)
    );
  }
}
