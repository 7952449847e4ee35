/**
 * Runs many cases separately, on worker threads that are reused. As in a storm, a case that hangs, exhausts its memory or ends its worker
 * gets that as its verdict, and the worker is replaced.
 */
import type { Case } from '../../src/core/run.js';
import type { Redraw } from '../../src/sim/simulate.js';
import { runCase } from './run-case.js';
import type { CaseAnswer, CaseOrder } from './case-pool-worker.js';
import { type CaseVerdict, verdictOf } from './case-verdict.js';
import { WatchedPool, type WatchedPoolOptions } from './watched-pool.js';

export interface CasePoolOptions extends WatchedPoolOptions {
  /** The module that exports the catalogue; the one of this project when absent. */
  readonly catalogueUrl?: URL;
  /** A pool to use, with its own limits. It is not ended afterwards. When absent, a new one is created. */
  readonly pool?: WatchedPool;
}

/** Why a continuation died says nothing of the run. */
const DIED: CaseVerdict = { verdict: 'hang', invariant: null, signature: '', traceHash: '', events: 0, effects: '' };

const WORKER = new URL('case-pool-worker.js', import.meta.url);

export class CasePool {
  readonly #signal: AbortSignal | undefined;
  readonly #catalogueUrl: URL;
  readonly #pool: WatchedPool;
  readonly #isOwn: boolean;

  constructor(options: CasePoolOptions) {
    this.#signal = options.signal;
    this.#catalogueUrl = options.catalogueUrl ?? new URL('../../scenarios/kelpie-catalogue.js', import.meta.url);
    this.#isOwn = options.pool === undefined;
    this.#pool = options.pool ?? new WatchedPool(options);
  }

  get workers(): number {
    return this.#pool.workers;
  }

  /**
   * Rejects when aborted, and if the catalogue cannot be loaded or lacks the parts of the case. `disabled` are labels of faults that do
   * nothing. With `redraw`, everything after a moment is drawn anew.
   */
  async judge(run: Case, disabled: readonly string[] = [], redraw?: Redraw): Promise<CaseVerdict> {
    const order = { run, disabled, catalogueUrl: this.#catalogueUrl.href, ...(redraw === undefined ? {} : { redraw }) };
    const attempt = await this.#pool.run<CaseOrder, CaseAnswer>(WORKER, order);
    if (attempt.kind === 'died') return redraw === undefined ? this.#alone(run) : DIED;
    const { answer } = attempt;
    if (answer.kind === 'refused') throw new Error(answer.reason);
    return answer.verdict;
  }

  async end(): Promise<void> {
    if (this.#isOwn) await this.#pool.end();
  }

  /** Runs the case again in a new worker, which shows why it failed. */
  async #alone(run: Case): Promise<CaseVerdict> {
    const { hangTimeoutMs, heapMbMax } = this.#pool;
    const { run: ran } = await runCase(run, {
      hangTimeoutMs,
      heapMbMax,
      catalogueUrl: this.#catalogueUrl,
      ...(this.#signal === undefined ? {} : { signal: this.#signal }),
    });
    return verdictOf(ran);
  }
}
