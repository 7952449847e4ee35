/**
 * Runs many cases separately, on worker threads that are reused. As in a storm, a case that hangs, exhausts its memory or ends its worker
 * gets that as its verdict, and the worker is replaced.
 */
import { setMaxListeners } from 'node:events';
import { isServerError } from '../../src/core/real-servers.js';
import type { Case } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import { type CaseOutcome, runCase } from './run-case.js';
import type { CaseAnswer, CaseOrder } from './case-pool-worker.js';
import { type CaseVerdict, verdictOf } from './case-verdict.js';
import type { Order } from './open-order.js';
import { type Attempt, WatchedPool, type WatchedPoolOptions } from './watched-pool.js';
import type { Rerunner, Variation } from './reruns.js';
import type { Moment } from './horizon.js';

export interface CasePoolOptions extends WatchedPoolOptions {
  /** The module that exports the catalogue; the one of this project when absent. */
  readonly catalogueUrl: URL;
  /** A pool to use, with its own limits. It is not ended afterwards. When absent, a new one is created. */
  readonly pool?: WatchedPool;
  /** Called when a run has ended. */
  readonly onRun?: () => void;
}

type Asked = Omit<CaseOrder, keyof Order>;

/** Why a continuation died says nothing of the run. */
const DIED: CaseVerdict = { verdict: 'hang', invariant: null, signature: '', traceHash: '', events: 0, effects: '' };

const WORKER = new URL('case-pool-worker.js', import.meta.url);

export class CasePool {
  readonly #options: CasePoolOptions;
  readonly #signal: AbortSignal | undefined;
  readonly #catalogueUrl: URL;
  readonly #pool: WatchedPool;
  readonly #isOwn: boolean;

  constructor(options: CasePoolOptions) {
    this.#options = options;
    this.#signal = options.signal;
    this.#catalogueUrl = options.catalogueUrl;
    this.#isOwn = options.pool === undefined;
    this.#pool = options.pool ?? new WatchedPool(options);
  }

  get workers(): number {
    return this.#pool.workers;
  }

  /** The same threads, for runs that this signal aborts too. */
  until(deadline: AbortSignal): CasePool {
    const signal = AbortSignal.any([...(this.#signal === undefined ? [] : [this.#signal]), deadline]);
    setMaxListeners(0, signal);
    return new CasePool({ ...this.#options, pool: this.#pool, signal });
  }

  /** Rejects when aborted, and if the catalogue cannot be loaded or lacks the parts of the case. */
  judge(run: Case): Promise<CaseVerdict> {
    return this.judgeCandidate(run, undefined);
  }

  /** Like `judge`, for a candidate of shrinking. See `Variation` for the arguments. */
  async judgeCandidate(run: Case, soonAfter: Moment | undefined, onlyCheck?: string): Promise<CaseVerdict> {
    return (await this.#answer({ run, soonAfter, onlyCheck }))?.verdict ?? verdictOf((await this.#alone(run, false)).run);
  }

  /** Its reruns reject as `judge` does. A variation that ends its worker counts as a hang. */
  rerunner(run: Case): Rerunner {
    return async (variation, record, limit) =>
      (await this.#answer({ run, ...variation, record: record === true, limit })) ?? { verdict: DIED, trace: [] };
  }

  /** The `EffectsTrail` of a variation, up to where it leaves the one that it `follows`. Undefined if it hangs or ends its worker. */
  async trail(run: Case, variation: Variation, follows?: Int32Array): Promise<Int32Array | undefined> {
    return (await this.#answer({ run, ...variation, trail: follows === undefined ? {} : { follows } }))?.trail;
  }

  /** Like `judge`, with the whole result. */
  async runHere(run: Case, record = false): Promise<CaseOutcome> {
    return (await this.#outcomeOf({ run, record })) ?? this.#alone(run, record);
  }

  /**
   * Like `record`, for a caller that goes on with `runCase` if the result is undefined: the case is refused, or its thread has died or hung,
   * even while loading. Rejects only when aborted, and if a real server fails.
   */
  async tryToRecord(run: Case): Promise<CaseOutcome | undefined> {
    try {
      return await this.#outcomeOf({ run, record: true }, 1);
    } catch (error) {
      if (this.#signal?.aborted === true || isServerError(error)) throw error;
      return undefined;
    }
  }

  async end(): Promise<void> {
    if (this.#isOwn) await this.#pool.end();
  }

  /** Like `runHere`, and keeps the trace and the scheduling decisions. */
  record(run: Case): Promise<CaseOutcome> {
    return this.runHere(run, true);
  }

  /** Like `record`, where only the events that specs get are needed. */
  async recordEvents(run: Case): Promise<CaseOutcome> {
    return (await this.#outcomeOf({ run, keepsEvents: true })) ?? this.#alone(run, true);
  }

  /** Undefined if the run has ended its worker. */
  async #answer(order: Asked): Promise<Extract<CaseAnswer, { kind: 'done' }> | undefined> {
    const attempt = await this.#run(order);
    if (attempt.kind === 'died') return undefined;
    if (attempt.answer.kind === 'refused') throw new UsageError(attempt.answer.reason);
    return attempt.answer;
  }

  /** Undefined if the case is refused, or has ended its worker. */
  async #outcomeOf(asked: Asked, loadsMax?: number): Promise<CaseOutcome | undefined> {
    const begun = performance.now();
    const attempt = await this.#run({ ...asked, wantsRun: true }, loadsMax);
    if (attempt.kind === 'died' || attempt.answer.kind === 'refused' || attempt.answer.run === undefined) return undefined;
    const { trace, verdict } = attempt.answer;
    const work = verdict.work === undefined ? {} : { work: verdict.work };
    return { run: attempt.answer.run, trace, wallMs: performance.now() - begun, ...work, completed: true };
  }

  #run(asked: Asked, loadsMax?: number): Promise<Attempt<CaseAnswer>> {
    const order = { ...asked, catalogueUrl: this.#catalogueUrl.href };
    return this.#pool.run<CaseOrder, CaseAnswer>(WORKER, order, undefined, this.#signal, loadsMax).finally(this.#options.onRun);
  }

  /** A new worker also shows why a case has ended the previous one. */
  #alone(run: Case, record: boolean): Promise<CaseOutcome> {
    const { hangTimeoutMs, heapMbMax } = this.#pool;
    return runCase(run, {
      record,
      hangTimeoutMs,
      heapMbMax,
      catalogueUrl: this.#catalogueUrl,
      ...(this.#signal === undefined ? {} : { signal: this.#signal }),
    });
  }
}
