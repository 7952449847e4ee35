/**
 * The operations of one actor that may have had an effect and have not ended. The actor runs them again before anything else, until they end or
 * stall. A stalled operation holds up nobody, and waits for an operator or for a repeat of its request.
 */
import type { Micros } from '../../core/ports.js';
import type { Call } from '../calls/call.js';
import type { Emitter } from '../emitter.js';
import type { HeldClaim } from '../ownership/claims.js';
import { growingPauseMicros } from '../primitives/retry.js';
import { UNFINISHED_PAUSE_MICROS_MAX, UNFINISHED_PAUSE_MICROS_MIN, UNFINISHED_RESTARTS_MAX } from '../settings/limits.js';
import { inTransaction } from '../storage/store.js';
import { isOfCycle, KelpieError } from '../values/errors.js';
import type { RequestId } from '../values/ids.js';
import { readArgument } from './journal-entries.js';
import { repeatKeys } from './repeat-keys.js';
import { journalName, type JournalRuntime, StoredJournal } from './stored-journal.js';
import { continuingCall, decodeUnfinished, type Stall, unfinishedKeys, type UnfinishedRecord } from './unfinished-records.js';

/** What becomes of an operation after a failed run. */
export type Fate = 'continues' | 'stalls' | 'ends';

export interface Unfinished {
  readonly call: Call;
  readonly journal: StoredJournal;
  /** Failed runs in this activation that have got no further than `calls`, and the time of the first. */
  readonly failures: number;
  readonly calls?: number;
  readonly sinceMicros: Micros;
  /** When its next run begins. */
  readonly nextMicros: Micros;
  /** After a cycle of calls: the actors whose calls go first. */
  readonly yieldsTo: readonly string[];
  /** Why its last run has failed. */
  readonly error?: KelpieError;
}

const PAUSE = { min: UNFINISHED_PAUSE_MICROS_MIN, max: UNFINISHED_PAUSE_MICROS_MAX } as const;

/** Code that blocks its node for less than this costs it no lease under the default settings. */
const BLOCKED_MICROS_MIN: Micros = 15_000_000;

export class UnfinishedOperations {
  readonly #runtime: JournalRuntime;
  readonly #held: HeldClaim;
  readonly #operations = new Map<RequestId, Unfinished>();
  /** Those that a lost owner has left, until they run. */
  readonly #afterLoss = new Set<RequestId>();

  constructor(runtime: JournalRuntime, held: HeldClaim) {
    this.#runtime = runtime;
    this.#held = held;
  }

  get size(): number {
    return this.#operations.size;
  }

  /** The one whose next run is due first comes first. */
  get all(): readonly Unfinished[] {
    return [...this.#operations.values()].sort((a, b) => a.nextMicros - b.nextMicros);
  }

  /** Resolves when no function of `ctx.record` runs; undefined when none does. */
  get recordsEnded(): Promise<unknown> | undefined {
    const open = this.all.flatMap(({ journal }) => journal.recordsEnded ?? []);
    return open.length === 0 ? undefined : Promise.all(open);
  }

  journalOf(request: RequestId): StoredJournal | undefined {
    return this.#operations.get(request)?.journal;
  }

  /** The call for the next run, with a whole `invocationMicros`. */
  nextCall({ call }: Unfinished): Call {
    const { config, platform } = this.#runtime;
    return continuingCall(call.actor, call, call.payload, platform.clock.monotonicMicros() + config.invocationMicros);
  }

  /** Takes over what earlier activations have left. Errors: `corrupted`, `store-unavailable`, `lease-lost`. */
  async adopt(records: readonly UnfinishedRecord[]): Promise<void> {
    for (const record of records) {
      await this.#reopen(await this.#load(record));
      if (this.#held.trials !== 'none') this.#afterLoss.add(record.request);
    }
  }

  /** The error of an operation that has failed twice at the same step. */
  lastingError(request: RequestId): KelpieError | undefined {
    const operation = this.#operations.get(request);
    return operation !== undefined && operation.failures > 1 ? operation.error : undefined;
  }

  /** Runs a stalled operation again, or ends the pause of an unfinished one. Errors: `not-found`, and those of `adopt`. */
  async retry(request: RequestId): Promise<void> {
    const operation = this.#operations.get(request);
    if (operation === undefined) await this.#reopen(await this.#loadStalled(request));
    else this.#operations.set(request, { ...operation, nextMicros: this.#runtime.platform.clock.monotonicMicros() });
  }

  /** Ends a stalled or unfinished operation as it is. Errors: `not-found`, and those of `adopt`. */
  async drop(request: RequestId): Promise<void> {
    const { call, journal } = this.#operations.get(request) ?? (await this.#loadStalled(request));
    await journal.drop().catch((error: unknown) => {
      journal.reopen();
      throw error;
    });
    this.#operations.delete(request);
    this.#runtime.emitter.emit({ type: 'operation.drop', ...this.#about(call) });
  }

  /**
   * Counts the first run after the loss of a node, since the operation may be what takes its nodes down. Returns an error if it must stall.
   * Errors: `store-unavailable`, `lease-lost`.
   */
  async countRestart(request: RequestId): Promise<KelpieError | undefined> {
    const journal = this.#operations.get(request)?.journal;
    if (journal === undefined || !this.#afterLoss.delete(request)) return undefined;
    const calls = journal.boundCalls;
    const { restarts } = journal.details;
    const { node, incarnation } = this.#runtime;
    const process = `${node}.${incarnation}`;
    const atMicros = this.#runtime.platform.clock.wallMicros();
    // A process that lives and loses leases in quick succession has trouble of its own.
    if (restarts?.process === process && atMicros - restarts.atMicros < BLOCKED_MICROS_MIN) return undefined;
    const count = restarts?.calls === calls ? restarts.count + 1 : 1;
    if (count > UNFINISHED_RESTARTS_MAX) {
      const message = `${count} nodes in a row were lost at the same step of request ${request}; check whether its code crashes or blocks them`;
      return new KelpieError('actor-error', message, { unsure: true });
    }
    journal.details = { ...journal.details, restarts: { count, calls, process, atMicros } };
    await journal.saveDetails();
    return undefined;
  }

  /** The operation has committed, or a stored outcome has shown that it had. Never rejects. */
  async succeeded(call: Call, journal: StoredJournal): Promise<void> {
    const wasUnfinished = this.#operations.has(call.request);
    const error = journal.state === 'open' ? await failureOf(journal.delete()) : undefined;
    if (error !== undefined) return this.#continueLater(call, journal, error);
    this.#operations.delete(call.request);
    if (wasUnfinished) this.#runtime.emitter.emit({ type: 'operation.finish', ...this.#about(call), outcome: 'ok' });
  }

  /** Stores the fate of an operation whose run has failed. Returns that fate, or `continues` if it could not be stored. Never rejects. */
  async failed(call: Call, journal: StoredJournal, error: KelpieError, wanted: Fate): Promise<Fate> {
    const { config, platform, emitter } = this.#runtime;
    const earlier = this.#operations.get(call.request);
    const stuck = withoutProgress(earlier, journal);
    const failingMicros = stuck === undefined ? 0 : platform.clock.monotonicMicros() - stuck.sinceMicros;
    const fate = wanted === 'continues' && failingMicros >= config.finishMicros ? 'stalls' : wanted;
    const unstored =
      fate === 'continues' ? undefined : await failureOf(fate === 'ends' ? journal.end(error) : this.#stall(call, journal, error));
    if (fate === 'continues' || unstored !== undefined) {
      this.#continueLater(call, journal, error);
      return 'continues';
    }
    this.#operations.delete(call.request);
    // Its caller may be gone without a deadline having passed. A reminder has an event of its own.
    const leavesEffects = journal.hasEffect && call.reminder === undefined;
    if (fate === 'ends' && (earlier !== undefined || leavesEffects))
      emitter.emit({ type: 'operation.finish', ...this.#about(call), outcome: error.code }, error.message);
    return fate;
  }

  async #stall(call: Call, journal: StoredJournal, error: KelpieError): Promise<void> {
    journal.details = { ...journal.details, restarts: undefined, ...(call.reminder !== undefined && { isDetached: true }) };
    reportStall(this.#runtime.emitter, this.#held.actor.key, call, await journal.stall(error));
  }

  #continueLater(call: Call, journal: StoredJournal, error: KelpieError): void {
    const { platform, emitter } = this.#runtime;
    const nowMicros = platform.clock.monotonicMicros();
    const mayHaveEnded = journal.state !== 'open';
    journal.reopen();
    const earlier = this.#operations.get(call.request);
    const stuck = withoutProgress(earlier, journal);
    const failures = stuck?.failures ?? 0;
    const isCallerGone = earlier === undefined && error.code === 'timeout';
    const pauseMicros = isCallerGone ? 0 : growingPauseMicros(failures, PAUSE, platform.random);
    this.#operations.set(call.request, {
      call,
      journal,
      failures: failures + 1,
      calls: Math.max(earlier?.calls ?? 0, journal.boundCalls),
      sinceMicros: stuck?.sinceMicros ?? nowMicros,
      nextMicros: nowMicros + pauseMicros,
      yieldsTo: isOfCycle(error) ? (error.chain ?? []) : [],
      error,
    });
    emitter.emit(
      { type: 'operation.interrupt', ...this.#about(call), code: error.code, pauseMicros, ...(mayHaveEnded && { mayHaveEnded }) },
      error.message,
    );
  }

  async #reopen({ call, journal }: Pick<Unfinished, 'call' | 'journal'>): Promise<void> {
    // During a rolling upgrade, a node that does not know the record leaves it when it deletes the journal or postpones a reminder.
    if (journal.state === 'absent') return journal.delete();
    if (journal.state === 'ended' && call.reminder !== undefined) return journal.end();
    const nowMicros = this.#runtime.platform.clock.monotonicMicros();
    this.#operations.set(call.request, { call, journal, failures: 0, sinceMicros: nowMicros, nextMicros: nowMicros, yieldsTo: [] });
    if (journal.state !== 'open') await journal.open();
  }

  async #loadStalled(request: RequestId): Promise<Pick<Unfinished, 'call' | 'journal'>> {
    const actor = this.#held.actor.key;
    const key = unfinishedKeys.stalled(actor, request);
    const { value } = await inTransaction(this.#runtime, `look-up of stalled request ${request} of ${actor}`, (read) => read.get(key));
    if (value === undefined) throw new KelpieError('not-found', `${actor} has no stalled request ${request}; list the stalled operations`);
    return this.#load(decodeUnfinished({ key, value }));
  }

  async #load(record: UnfinishedRecord): Promise<Pick<Unfinished, 'call' | 'journal'>> {
    const { actor } = this.#held;
    const { value } = await inTransaction(this.#runtime, `load of request ${record.request} of ${actor.key}`, async (transaction) => {
      const bare = continuingCall(actor, record, null, 0);
      const call = { ...bare, payload: await readArgument(transaction, repeatKeys.journal(bare).begin, journalName(bare)) };
      const journal = new StoredJournal(this.#runtime, this.#held, call);
      const { firing, isDetached, isCancelled, restarts } = record;
      journal.details = { firing, isDetached, isCancelled, restarts };
      await journal.load(transaction);
      return { call, journal };
    });
    return value;
  }

  #about({ request, operation }: Call): { readonly actor: string; readonly request: string; readonly operation: string } {
    return { actor: this.#held.actor.key, request, operation };
  }
}

/** The operation, if an earlier run has failed and the last one has got no further. */
const withoutProgress = (earlier: Unfinished | undefined, journal: StoredJournal): Unfinished | undefined =>
  journal.boundCalls <= (earlier?.calls ?? -1) ? earlier : undefined;

export function reportStall(
  emitter: Emitter,
  actor: string,
  call: Pick<Call, 'request' | 'operation'>,
  { error, effectCount }: Stall,
): void {
  const { request, operation } = call;
  emitter.count('operations.stalled');
  emitter.emit({ type: 'operation.stall', actor, request, operation, code: error.code, effects: effectCount }, error.message);
}

const failureOf = (work: Promise<void>): Promise<KelpieError | undefined> =>
  work.then(
    () => undefined,
    (error: unknown) => KelpieError.from(error),
  );
