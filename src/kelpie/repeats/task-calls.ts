/** The calls that one task makes in all its runs: which rule they follow, and when their journal is read and written. */
import type { Execution, Task } from '../actor/task.js';
import type { CallMismatch } from '../events/repeat-events.js';
import type { HeldClaim } from '../ownership/claims.js';
import { KelpieError } from '../values/errors.js';
import type { CallRule, ReportMismatch } from './call-rule.js';
import type { Served } from './earlier-runs.js';
import type { JournalEntry } from './journal-entries.js';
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

  constructor(runtime: JournalRuntime, held: HeldClaim, task: Task, isStrict: boolean) {
    this.journal = new StoredJournal(runtime, held, task.call);
    this.#runtime = runtime;
    this.#held = held;
    this.#task = task;
    this.#isStrict = isStrict;
  }

  /** For a hook that has given way: its next run gets the same inputs and records. `HookCalls` keeps its calls, so they bind nothing here. */
  resume(interrupted: readonly JournalEntry[]): void {
    if (!this.#isStrict) return;
    for (const [number, entry] of interrupted.entries()) {
      const { target, operation, inputs } = entry;
      this.journal.set(number, this.journal.isRecord(entry) ? entry : { target, operation, inputs, mayHaveEffect: false });
    }
    this.#repeatedInputs = interrupted.length;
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

  /** The rule for the next run. */
  nextRule(): CallRule {
    const { emitter, config, platform } = this.#runtime;
    const report: ReportMismatch = (number, { target, operation }, how) => {
      const about = { actor: this.#held.actor.key, request: `${this.#task.callPrefix}/${number}`, target, operation };
      const event: CallMismatch = { type: 'call.mismatch', ...about, how, isRejected: this.#isStrict };
      emitter.count('calls.mismatched');
      emitter.emit(event);
      return event;
    };
    this.#repeatedInputs = this.#rule?.inputsToRepeat ?? this.#repeatedInputs;
    const { outcomeKeptMicros } = config;
    this.#rule = this.#isStrict
      ? new StrictCalls(this.journal, {
          report,
          outcomeKeptMicros,
          clock: platform.clock,
          repeatedInputs: this.#repeatedInputs,
          lookUp: () => this.#lookUpOnce(),
        })
      : new WatchedCalls(this.journal, report, outcomeKeptMicros);
    return this.#rule;
  }

  /** Stores the journal of a failed task that may run again. Undefined if there is nothing to store. Never rejects. */
  keepAfter(done: Execution): Promise<void> | undefined {
    if (done.kind !== 'failed' || this.#rule === undefined || !this.#isWorthKeeping(done.error)) return undefined;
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
