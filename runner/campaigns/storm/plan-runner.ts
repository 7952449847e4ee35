/**
 * Runs a plan on worker threads, in small batches. When a run hangs, uses too much memory or ends its worker, it is run alone in a new
 * worker, and the rest of its batch is run again. So the verdict of a run never depends on the other runs of its worker.
 */
import { UsageError } from '../../../src/core/usage-error.js';
import { type PackedVisits, VisitCounts } from '../../spec-checking/conformance/visits.js';
import type { SpecSteps } from '../../spec-checking/follow/follow.js';
import { runCase } from '../../runs/run-case.js';
import { DeterminismCheck } from '../determinism/determinism-check.js';
import type { Signal } from '../guided/signal.js';
import { type Attempt, WatchedPool } from '../../runs/watched-pool.js';
import { type Batch, batchSize, type BatchSource, CountedBatches } from './batches.js';
import { caseAt, isSampled, type Plan, runAt, runsOf } from './plan.js';
import { afterCheck, resultOf, type SeedResult } from './seed-result.js';
import { TlcQueue } from './tlc-queue.js';
import type { BatchAnswer, BatchOrder } from './storm-worker.js';
import type { StormOptions, Stopped } from './storm-options.js';
import { adoptInputs } from '../../../src/node/real-inputs.js';

/** Results of some runs of a batch, before their determinism checks. */
interface Ran {
  readonly results: readonly SeedResult[];
  readonly visits: readonly PackedVisits[];
  readonly signals?: ReadonlyMap<number, Signal>;
  readonly steps?: ReadonlyMap<number, readonly SpecSteps[]>;
}

/** A batch of which no more runs begin. */
interface Played {
  /** One for each call of `onResults`. */
  readonly deliveries: readonly Promise<void>[];
  readonly signals: ReadonlyMap<number, Signal>;
  /** False if the storm has stopped before the last run. */
  readonly isWhole: boolean;
  /** Why a run could not be done. */
  readonly failure?: { readonly error: unknown };
}

const WORKER = new URL('storm-worker.js', import.meta.url);

/**
 * Resolves to the reason why the storm ended early, or to undefined. Rejects when the catalogue cannot be loaded or does not have all parts
 * of the plan, and when `onResults` rejects.
 */
export async function runStorm(plan: Plan, options: StormOptions): Promise<Stopped | undefined> {
  return new PlanRunner(plan, options).run();
}

/** Rejects with the first error, after both have ended. */
async function bothEnded(first: Promise<void>, second: Promise<void>): Promise<void> {
  for (const ended of await Promise.allSettled([first, second])) if (ended.status === 'rejected') throw ended.reason;
}

class PlanRunner {
  readonly #plan: Plan;
  readonly #options: StormOptions;
  readonly #catalogueUrl: URL;
  readonly #pool: WatchedPool;
  readonly #source: BatchSource;
  readonly #determinismCheck: DeterminismCheck;
  readonly #tlc: TlcQueue;
  readonly #reported = new VisitCounts();
  readonly #begunMs = performance.now();
  #stopped: Stopped | undefined;
  #broken = false;
  /** The first delivery that failed. No results are delivered after it. */
  #failedDelivery: Promise<void> | undefined;

  constructor(plan: Plan, options: StormOptions) {
    this.#plan = plan;
    this.#options = options;
    this.#catalogueUrl = options.catalogueUrl;
    const { signal } = options;
    this.#determinismCheck = new DeterminismCheck({ catalogueUrl: this.#catalogueUrl, ...(signal === undefined ? {} : { signal }) });
    this.#tlc = new TlcQueue(plan, options);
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
        const played = await this.#play(batch);
        const before = finishing;
        finishing = bothEnded(before, this.#finish(batch, played));
        // It is awaited below. Without this handler, a rejection before that would end the process.
        finishing.catch(() => undefined);
        // Results that wait for TLC are final only after many more runs.
        if (this.#tlc.isUsed) {
          await this.#tlc.room();
          continue;
        }
        await before;
        // No batch may begin before the verdicts of this one are known.
        if (this.#options.failFast === true) await finishing;
      }
      await finishing;
    } catch (error) {
      // All workers stop after an error. Batches also reject when the signal aborts them, which is no error.
      this.#broken = true;
      await finishing.catch(() => undefined);
      if (this.#options.signal?.aborted !== true) throw error;
      this.#stopped = 'interrupted';
    }
  }

  async #take(): Promise<Batch | undefined> {
    if (this.#broken) return undefined;
    if (this.#options.signal?.aborted === true) this.#stopped = 'interrupted';
    return this.#source.take(() => this.#mayBegin());
  }

  /** Call it only when runs are left: a storm that has done all of them was not stopped. */
  #mayBegin(): boolean {
    const { budgetMs } = this.#options;
    if (budgetMs !== undefined && performance.now() - this.#begunMs >= budgetMs) this.#stopped ??= 'budget';
    return this.#stopped === undefined && !this.#broken;
  }

  /** Runs a batch until it is done or the storm stops, and delivers results as they arrive. Never rejects. */
  async #play(batch: Batch): Promise<Played> {
    const deliveries: Promise<void>[] = [];
    const signals = new Map<number, Signal>();
    let left = batch.positions;
    try {
      do {
        const ran = await this.#tlc.during(this.#runSome(left, batch.cases));
        const delivery = this.#failedDelivery ?? this.#deliver(batch, ran);
        // `#finish` throws the error.
        delivery.catch(() => {
          this.#broken = true;
          this.#failedDelivery ??= delivery;
        });
        deliveries.push(delivery);
        for (const [position, signal] of ran.signals ?? []) signals.set(position, signal);
        left = left.filter((position) => !ran.results.some((result) => result.position === position));
      } while (left.length > 0 && this.#mayBegin());
      return { deliveries, signals, isWhole: left.length === 0 };
    } catch (error) {
      this.#broken = true;
      return { deliveries, signals, isWhole: false, failure: { error } };
    }
  }

  /** Has at least one result. */
  async #runSome(positions: readonly number[], cases: Batch['cases']): Promise<Ran> {
    const outcome = await this.#attempt(positions, cases);
    if (outcome.kind === 'answered') return outcome.answer;
    const culprit = positions[outcome.nth] as number; // `nth` counts the runs of this order
    const { run } = await runCase(cases?.get(culprit) ?? caseAt(this.#plan, culprit, this.#options.catalogue), {
      hangTimeoutMs: this.#pool.hangTimeoutMs,
      heapMbMax: this.#pool.heapMbMax,
      catalogueUrl: this.#catalogueUrl,
      ...(this.#options.signal === undefined ? {} : { signal: this.#options.signal }),
    }).catch((error: unknown) => {
      throw this.#cutOff(culprit, cases, error);
    });
    return { results: [resultOf(run, culprit, this.#options.catalogue)], visits: [] };
  }

  /** Returns the error. */
  #cutOff(position: number | undefined, cases: Batch['cases'], error: unknown): unknown {
    const { signal, onCutOff } = this.#options;
    if (position !== undefined && signal?.aborted === true && cases?.has(position) !== true) onCutOff?.(position);
    return error;
  }

  async #deliver(batch: Batch, ran: Ran): Promise<void> {
    const final = async (result: SeedResult): Promise<SeedResult> => {
      const [checked, judged] = await Promise.all([this.#checked(result), this.#tlc.judge(result, ran.steps?.get(result.position))]);
      return checked.verdict === 'nondeterminism' ? checked : { ...judged, twin: checked.twin };
    };
    const results = await Promise.all(ran.results.map((result) => final(this.#withCase(result, batch))));
    const { failFast = false, isNew = () => true } = this.#options;
    if (failFast && results.some((result) => result.verdict !== 'pass' && isNew(result))) this.#stopped ??= 'fail-fast';
    await this.#options.onResults(results, this.#reported.addPacked(ran.visits));
  }

  /** Ends the batch when all its results are delivered, or gives it back. */
  async #finish(batch: Batch, { deliveries, signals, isWhole, failure }: Played): Promise<void> {
    const rejected = (await Promise.allSettled(deliveries)).find((delivery) => delivery.status === 'rejected');
    if (isWhole && rejected === undefined) return batch.end(signals);
    await batch.giveBack();
    if (failure !== undefined) throw failure.error;
    if (rejected !== undefined) throw rejected.reason;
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
    const order = {
      plan: this.#plan,
      positions,
      cases,
      catalogueUrl: this.#catalogueUrl.href,
      countsCode: this.#options.onCodeCounts !== undefined,
      tlc: this.#options.tlc === true,
    };
    const attempt = await this.#pool.run<BatchOrder, BatchAnswer>(WORKER, order).catch((error: unknown) => {
      throw this.#cutOff(positions[this.#pool.cutOff.get(order) ?? -1], cases, error);
    });
    if (attempt.kind === 'died') return attempt;
    const { answer } = attempt;
    if (answer.kind === 'refused') throw new UsageError(answer.reason);
    adoptInputs(answer.inputs);
    if (answer.codeCounts !== undefined) this.#options.onCodeCounts?.(answer.codeCounts);
    return { kind: 'answered', answer };
  }
}
