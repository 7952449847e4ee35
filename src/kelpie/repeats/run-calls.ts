/**
 * The calls of one run. A call that may have an effect is stored before it is sent, with all that the code has learned until then. A repeat gets
 * the same results and errors, and fails if it calls something else, as a replay that leaves its history does in Temporal and Restate.
 */
import type { CallResponse, OutgoingCall, Remains } from '../calls/call.js';
import { type CallMismatch, MISMATCH_REMEDY, mismatchText } from '../events/repeat-events.js';
import { isOfCycle, KelpieError, WouldWriteError } from '../values/errors.js';
import type { Json } from '../values/json.js';
import { CallOrder } from './call-order.js';
import { binds, entryOf, hasEffect, isSame, type JournalEntry, withNextId } from './journal-entries.js';
import { RunInputs } from './recorded-inputs.js';
import { type Attempt, renamed, type Send, sendAttempt } from './revocation.js';
import { repeatedError, storedError } from './stored-errors.js';
import type { JournalRuntime, StoredJournal } from './stored-journal.js';

export interface RunCallsOptions {
  readonly journal: StoredJournal;
  /** A hook keeps its journal in memory, and gets every error. A task that `reads` may only make calls that read. */
  readonly kind: 'operation' | 'hook' | 'reads';
  /** Emits the mismatch of the call with this number, and returns the event. */
  report(number: number, earlier: JournalEntry, how: CallMismatch['how']): CallMismatch;
  /** Called before the first effect, unless the journal was loaded. Errors: any `KelpieError`. */
  readonly checkIsFirstRun: (() => Promise<void>) | undefined;
}

/** How the code of a run has thrown. */
export interface Throw {
  /** A `KelpieError` is a rejection. Any other error may mean "not yet". */
  readonly thrown: unknown;
  /** It has used the state or the keys of its actor, which may change before the next run. */
  readonly hasReadOwnData: boolean;
}

/** An error that the same call can get past later. Neither a missing type of actors nor an error that is stored for all repeats is one. */
const mayPass = (error: KelpieError, remains: Remains | undefined): boolean => error.retriable && !error.unserved && remains !== 'final';

export class RunCalls {
  readonly inputs: RunInputs;
  /** The run cannot continue what earlier runs have begun, and neither can a later one of the same code. */
  hasDiverged = false;
  readonly #runtime: JournalRuntime;
  readonly #journal: StoredJournal;
  readonly #options: RunCallsOptions;
  readonly #order: CallOrder;
  /** How many calls of earlier runs this one must repeat. */
  readonly #bound: number;
  /** The records of earlier runs that are still running. */
  readonly #recordsEnded: Promise<unknown> | undefined;
  /** The calls that have failed since the last new one, as they are stored if another follows. */
  readonly #provisional = new Map<number, JournalEntry>();
  /** The calls that have succeeded, or whose actors can only fail again. */
  readonly #settled = new Map<number, 'result' | 'error'>();
  #calls = 0;
  #firstRunCheck: Promise<void> | undefined;
  /** Fails all further calls and the run, so that the code cannot compensate for it. */
  #fatal: KelpieError | undefined;

  constructor(runtime: JournalRuntime, options: RunCallsOptions) {
    const { journal } = options;
    this.#runtime = runtime;
    this.#journal = journal;
    this.#options = options;
    this.#recordsEnded = journal.recordsEnded;
    this.#bound = journal.boundCalls;
    this.#order = new CallOrder(runtime.platform.clock, journal.entries.slice(0, this.#bound));
    // A record that has thrown must get the same idempotency key, and a hook that has given way must send the same arguments.
    const lastRecord = journal.entries.findLastIndex((entry) => options.kind === 'hook' || journal.isRecord(entry));
    this.inputs = new RunInputs(runtime.platform.random, journal, Math.max(this.#bound, lastRecord + 1));
  }

  /** Makes the next call of the run through `send`, or responds from the journal. Errors: any `KelpieError`. */
  async make(call: OutgoingCall, send: Send): Promise<Json> {
    const number = this.#calls++;
    const after = this.#order.begin();
    this.inputs.calls = this.#calls;
    try {
      if (this.#recordsEnded !== undefined) {
        await this.#recordsEnded;
        if (!call.isAwaited()) throw new KelpieError('actor-deactivated', 'the operation has ended while it waited for an earlier record');
      }
      return await this.#respond(number, after, call, send);
    } finally {
      if (this.#fatal !== undefined) this.#order.abandon();
      await this.#order.end(number);
    }
  }

  /** The run is over. Returns why it must fail, whatever its code has caught. */
  end(): KelpieError | undefined {
    this.#order.abandon();
    return this.#fatal;
  }

  /** The first effect of earlier runs that this one has not reached, with its number. */
  get omitted(): readonly [number, JournalEntry] | undefined {
    const { entries } = this.#journal;
    const number = this.#calls >= this.#bound ? -1 : entries.findIndex((entry, at) => at >= this.#calls && hasEffect(entry));
    const entry = entries[number];
    return entry && [number, entry];
  }

  /** Whether a call or a record of this run has failed, and may have had an effect. */
  get hasUnknownOutcome(): boolean {
    return this.#journal.entries
      .slice(0, this.#calls)
      .some(({ error }, number) => error?.unsure === true || this.#provisional.get(number)?.error?.unsure === true);
  }

  report(...mismatch: Parameters<RunCallsOptions['report']>): CallMismatch {
    return this.#options.report(...mismatch);
  }

  /** The error of a run that differs from an earlier one at this call. */
  mismatch(number: number, earlier: JournalEntry, how: CallMismatch['how']): KelpieError {
    this.hasDiverged = true;
    const message = `${mismatchText(this.report(number, earlier, how))}; ${MISMATCH_REMEDY}`;
    return new KelpieError('idempotency-mismatch', message, { unsure: true });
  }

  /** What the calls leave behind if the code has thrown. */
  remains({ thrown, hasReadOwnData }: Throw): Remains | undefined {
    const bound = this.#journal.boundCalls;
    if (bound === 0) return undefined;
    if (this.hasDiverged) return 'final';
    const outcomes = this.#journal.entries.slice(0, this.#calls).map(({ result, error }, number) => {
      if (error !== undefined) return number < bound ? 'error' : undefined;
      return result === undefined ? this.#settled.get(number) : 'result';
    });
    const repeatsError = this.#calls >= bound && !outcomes.includes(undefined) && outcomes.includes('error');
    const mayWait = !(thrown instanceof KelpieError) && (hasReadOwnData || this.#calls > bound);
    return repeatsError && !mayWait ? 'final' : 'effects';
  }

  async #respond(number: number, after: readonly number[], call: OutgoingCall, send: Send): Promise<Json> {
    const journal = this.#journal;
    const found = journal.entries[number];
    const earlier = number < this.#bound && found !== undefined && binds(found) ? found : undefined;
    const same = entryOf(call, found === undefined ? journal.name() : found.undone);
    if (earlier !== undefined && !isSame(earlier, same)) {
      this.#fatal ??= earlier.target === same.target ? this.mismatch(number, same, 'changed') : this.mismatch(number, earlier, 'replaced');
    }
    if (this.#fatal !== undefined) throw this.#fatal;
    if (earlier !== undefined && (earlier.error ?? earlier.result) !== undefined) return outcomeOf(earlier);
    // The called actor may still have the result of a read under this id.
    const needsNewId = earlier === undefined && found !== undefined && (found.isRead === true || !isSame(found, same));
    const entry: JournalEntry = {
      ...(needsNewId && this.#options.kind !== 'hook' ? withNextId(same, call) : same),
      ...(earlier?.hasRemains && { hasRemains: true }),
      inputs: earlier === undefined ? this.inputs.before(number) : earlier.inputs,
      after,
    };
    const repeated = { ...call, mayRepeat: call.mayRepeat || found !== undefined };
    const attempt: Attempt = { call: repeated, send, entry, isOpen: earlier?.mayHaveEffect === true };
    if (earlier === undefined) journal.set(number, { ...entry, mayHaveEffect: false });
    try {
      const response = earlier === undefined ? await this.#read(attempt) : undefined;
      return response === undefined ? await this.#perform(number, attempt) : this.#succeeded(number, attempt, response);
    } catch (thrown) {
      throw this.#failed(number, attempt, KelpieError.from(thrown));
    }
  }

  /** Sends the call without a journal if it is expected to only read. Undefined if it needs one. */
  #read({ call, entry, send }: Attempt): Promise<CallResponse | undefined> | undefined {
    const { kind } = this.#options;
    const isExpected = kind === 'reads' || (kind === 'operation' && this.#runtime.knownReads.has(call));
    if (!isExpected || this.#journal.isRecord(entry)) return undefined;
    return send({ ...renamed(call, entry), onlyReads: true }).catch((error: unknown) => {
      if (error instanceof WouldWriteError) return undefined;
      throw error;
    });
  }

  async #perform(number: number, attempt: Attempt): Promise<Json> {
    const journal = this.#journal;
    const { call, entry, send, isOpen } = attempt;
    await this.#orFatal(() => this.#storeAhead(number, attempt));
    if (journal.isRecord(entry)) {
      this.#fatal ??= await journal.records.run(number, entry, () => send(call));
      if (this.#fatal !== undefined) throw this.#fatal;
      return outcomeOf(journal.entries[number] ?? entry);
    }
    const storeNewId = (): Promise<void> => this.#orFatal(() => this.#storeAhead(number, { ...attempt, isOpen: false }));
    const response = await sendAttempt(attempt, storeNewId);
    // A stored result does not say whether its call has written.
    if (!isOpen) this.#runtime.knownReads.note(call, response.isRead === true);
    return this.#succeeded(number, attempt, response);
  }

  async #storeAhead(number: number, { call, entry, isOpen }: Attempt): Promise<void> {
    const journal = this.#journal;
    const { kind, checkIsFirstRun } = this.#options;
    if (kind === 'reads') throw new WouldWriteError();
    if (journal.entries.length > journal.entriesMax) {
      this.hasDiverged = true;
      const message = `an operation with effects may make ${journal.entriesMax} calls; continue its work in a reminder`;
      throw new KelpieError('too-large', message);
    }
    if (checkIsFirstRun !== undefined) await (this.#firstRunCheck ??= checkIsFirstRun());
    if (this.#fatal !== undefined) throw this.#fatal;
    if (!call.isAwaited()) throw new KelpieError('actor-deactivated', 'the operation was stopped before this call');
    if (!isOpen) {
      for (const [at, ended] of this.#provisional) journal.set(at, ended);
      this.#provisional.clear();
      if (number >= this.#bound) this.inputs.store(number);
      journal.set(number, entry);
    }
    await journal.open();
  }

  #succeeded(number: number, { call, entry }: Attempt, { result, isRead }: CallResponse): Json {
    // A later run may have taken the journal over.
    if (!call.isAwaited()) return result;
    this.#settled.set(number, 'result');
    this.#journal.set(number, { ...entry, ...(isRead && { isRead }), result: JSON.stringify(result) });
    return result;
  }

  #failed(number: number, { call, entry, remains }: Attempt, error: KelpieError): KelpieError {
    const journal = this.#journal;
    const isRecord = journal.isRecord(entry);
    const noted = journal.entries[number];
    // The code must not take the deadline of its caller, a stopping node or a cycle of calls as the failure of this call.
    const isInterruption = !isRecord && mayPass(error, remains) && (call.hasOwnDeadline !== true || isOfCycle(error));
    if (isInterruption && this.#options.kind !== 'hook') this.#fatal ??= error;
    if (!call.isAwaited() || noted === undefined || noted.error !== undefined || noted.result !== undefined) return error;
    // A reminder may wait for something outside by a record that throws, and may stop waiting.
    const mayHaveEffect = noted.mayHaveEffect && error.unsure && !(isRecord && journal.isOfDelivery);
    const failed = { ...entry, mayHaveEffect, ...(remains !== undefined && { hasRemains: true as const }) };
    journal.set(number, failed);
    this.#provisional.set(number, { ...failed, ...storedError(error, this.#runtime.parts.withoutCredentials) });
    if (remains === 'final') this.#settled.set(number, 'error');
    return error;
  }

  async #orFatal(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (thrown) {
      const error = KelpieError.from(thrown);
      this.#fatal ??= error instanceof WouldWriteError ? error : error.asUnsure();
      throw this.#fatal;
    }
  }
}

function outcomeOf(entry: JournalEntry): Json {
  const error = repeatedError(entry);
  if (error !== undefined) throw error;
  return JSON.parse(entry.result ?? 'null') as Json;
}
