/**
 * Runs a plan on worker threads, in small batches. When a run hangs, uses too much memory or ends its worker, it is run alone in a new
 * worker, and the rest of its batch is run again. So the verdict of a run never depends on the other runs of its worker.
 */
import { type PackedVisits, VisitCounts } from '../../spec-checking/conformance/visits.js';
import { runCase } from '../../runs/run-case.js';
import { DeterminismCheck } from '../determinism/determinism-check.js';
import type { Signal } from '../guided/signal.js';
import { type Attempt, WatchedPool } from '../../runs/watched-pool.js';
import { type Batch, batchSize, type BatchSource, CountedBatches } from './batches.js';
import { caseAt, isSampled, type Plan, runAt, runsOf } from './plan.js';
import { afterCheck, resultOf, type SeedResult } from './seed-result.js';
import type { BatchAnswer, BatchOrder } from './storm-worker.js';
import type { StormOptions, Stopped } from './storm-options.js';

/** Results of a batch before its determinism checks. */
interface Ran {
  readonly results: readonly SeedResult[];
  readonly visits: readonly PackedVisits[];
  readonly signals?: ReadonlyMap<number, Signal>;
}

const WORKER = new URL('storm-worker.js', import.meta.url);

/**
 * Resolves to the reason why the storm ended early, or to undefined. Rejects when the catalogue cannot be loaded or does not have all parts
 * of the plan, and when `onResults` rejects.
 */
export async function runStorm(plan: Plan, options: StormOptions): Promise<Stopped | undefined> {
  return new PlanRunner(plan, options).run();
}

class PlanRunner {
  readonly #plan: Plan;
  readonly #options: StormOptions;
  readonly #catalogueUrl: URL;
  readonly #pool: WatchedPool;
  readonly #source: BatchSource;
  readonly #determinismCheck: DeterminismCheck;
  readonly #reported = new VisitCounts();
  readonly #begunMs = performance.now();
  #stopped: Stopped | undefined;
  #broken = false;

  constructor(plan: Plan, options: StormOptions) {
    this.#plan = plan;
    this.#options = options;
    this.#catalogueUrl = options.catalogueUrl;
    const { signal } = options;
    this.#determinismCheck = new DeterminismCheck({ catalogueUrl: this.#catalogueUrl, ...(signal === undefined ? {} : { signal }) });
    this.#pool = options.pool ?? new WatchedPool(options);
    this.#source =
      options.source ?? new CountedBatches(runsOf(plan), batchSize(options.failFast === true), options.done ?? new Set<number>());
  }

  async run(): Promise<Stopped | undefined> {
    try {
      await Promise.all(Array.from({ length: this.#options.workers }, () => this.#work()));
    } finally {
      this.#determinismCheck.end();
      if (this.#options.pool === undefined) await this.#pool.end();
    }
    return this.#stopped;
  }

  /**
   * Runs batches until there are no more. A batch runs during the determinism checks of the one before, so that no thread waits for them.
   */
  async #work(): Promise<void> {
    let finishing: Promise<void> = Promise.resolve();
    try {
      for (let batch = await this.#take(); batch !== undefined; batch = await this.#take()) {
        const [ran, before] = await Promise.allSettled([this.#runBatch(batch), finishing]);
        if (ran.status === 'rejected' || before.status === 'rejected') {
          await batch.giveBack();
          throw ran.status === 'rejected' ? ran.reason : (before as PromiseRejectedResult).reason;
        }
        finishing = this.#finish(batch, ran.value);
        // It is awaited below. Without this handler, a rejection before that would end the process.
        finishing.catch(() => undefined);
        // No batch may begin before the verdicts of this one are known.
        if (this.#options.failFast === true) await finishing;
      }
      await finishing;
    } catch (error) {
      // All workers stop after an error. Batches also reject when the signal aborts them, which is no error.
      this.#broken = true;
      if (this.#options.signal?.aborted !== true) throw error;
      this.#stopped = 'interrupted';
    }
  }

  async #take(): Promise<Batch | undefined> {
    const { signal, budgetMs } = this.#options;
    if (this.#broken) return undefined;
    if (signal?.aborted === true) this.#stopped = 'interrupted';
    // `take` asks this only when runs are left: a storm that has done all of them was not stopped.
    return this.#source.take(() => {
      if (budgetMs !== undefined && performance.now() - this.#begunMs >= budgetMs) this.#stopped ??= 'budget';
      return this.#stopped === undefined && !this.#broken;
    });
  }

  async #runBatch({ positions, cases }: Batch): Promise<Ran> {
    let left = positions;
    const ranAlone: SeedResult[] = [];
    while (left.length > 0) {
      const outcome = await this.#attempt(left, cases);
      if (outcome.kind === 'answered') return { ...outcome.answer, results: [...ranAlone, ...outcome.answer.results] };
      const culprit = left[outcome.nth] as number; // `nth` counts the runs of this batch
      const { run } = await runCase(cases?.get(culprit) ?? caseAt(this.#plan, culprit, this.#options.catalogue), {
        hangTimeoutMs: this.#pool.hangTimeoutMs,
        heapMbMax: this.#pool.heapMbMax,
        catalogueUrl: this.#catalogueUrl,
        ...(this.#options.signal === undefined ? {} : { signal: this.#options.signal }),
      });
      ranAlone.push(resultOf(run, culprit));
      left = left.filter((position) => position !== culprit);
    }
    return { results: ranAlone, visits: [] };
  }

  async #finish(batch: Batch, ran: Ran): Promise<void> {
    try {
      const results = await Promise.all(ran.results.map((result) => this.#checked(this.#withCase(result, batch))));
      if (this.#options.failFast === true && results.some(({ verdict }) => verdict !== 'pass')) this.#stopped ??= 'fail-fast';
      await this.#options.onResults(results, this.#reported.addPacked(ran.visits));
    } catch (error) {
      await batch.giveBack();
      throw error;
    }
    await batch.end(ran.signals);
  }

  #withCase(result: SeedResult, { cases }: Batch): SeedResult {
    const own = result.case ?? cases?.get(result.position);
    return own === undefined ? result : { ...result, seed: runAt(this.#plan, result.position).seed, case: own };
  }

  /** Checks the determinism of every n-th run of each scenario. A run that did not finish has no trace hash to compare. */
  async #checked(result: SeedResult): Promise<SeedResult> {
    const { checkedOneIn, catalogue } = this.#options;
    if (checkedOneIn === undefined || !isSampled(this.#plan, result.position, checkedOneIn) || result.traceHash === '') return result;
    const run = result.case ?? caseAt(this.#plan, result.position, catalogue);
    const outcome = await this.#determinismCheck.check(run, result);
    // Otherwise both processes may have the same runs behind them, and so the same state that runs leave behind.
    const isRepeated = result.position === 0 && outcome.kind === 'equal';
    return afterCheck(result, isRepeated ? await this.#determinismCheck.check(run, result) : outcome);
  }

  /** When the worker was lost, the answer says during which run. */
  async #attempt(positions: readonly number[], cases: Batch['cases']): Promise<Attempt<Extract<BatchAnswer, { kind: 'done' }>>> {
    const attempt = await this.#pool.run<BatchOrder, BatchAnswer>(WORKER, {
      plan: this.#plan,
      positions,
      cases,
      catalogueUrl: this.#catalogueUrl.href,
      countsCode: this.#options.onCodeCounts !== undefined,
    });
    if (attempt.kind === 'died') return attempt;
    const { answer } = attempt;
    if (answer.kind === 'refused') throw new Error(answer.reason);
    if (answer.codeCounts !== undefined) this.#options.onCodeCounts?.(answer.codeCounts);
    return { kind: 'answered', answer };
  }
}
