/**
 * Holds back the results of a storm until TLC has judged their steps. TLC takes seconds to start and to warm up, so it gets many runs at once:
 * when enough steps wait, when the oldest have waited long, or when no seed is running.
 */
import { leftIn, specCrossCheckOf } from '../../../reports/cross-check.js';
import type { Mapping } from '../../../src/core/mapping.js';
import type { SpecSteps } from '../../tla/follow/follow.js';
import { followedOf, verdictAfter } from '../../tla/follow/judgement.js';
import { caseAt, type Plan } from './plan.js';
import { afterObjection, type SeedResult } from './seed-result.js';
import type { StormOptions } from './storm-options.js';

interface Waiting {
  readonly result: SeedResult;
  readonly steps: readonly SpecSteps[];
  readonly resolve: (result: SeedResult) => void;
  readonly reject: (error: unknown) => void;
}

/** About 20 MB. No seed begins while so many wait behind a running TLC, so memory does not grow with the seeds. */
const STEPS_MAX = 400_000;
/** A storm that is killed loses the passes that wait. So the first wait is short, and later ones are a multiple of TLC's shortest time. */
const WAIT_MS_MIN = 5_000;
const WAIT_FACTOR = 6;
const WAIT_MS_MAX = 120_000;
/** Longer than the gap between two batches of a worker. */
const IDLE_MS = 100;

export class TlcQueue {
  /** Whether any run has had steps for TLC. */
  isUsed = false;
  readonly #plan: Plan;
  readonly #options: StormOptions;
  #waiting: Waiting[] = [];
  #steps = 0;
  #sinceMs = 0;
  #unjudged = 0;
  #playing = 0;
  #judging: Promise<void> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #shortestMs: number | undefined;
  readonly #ending: AbortSignal;

  /** @param ending ends TLC, some time after the storm is aborted. */
  constructor(plan: Plan, options: StormOptions, ending: AbortSignal) {
    this.#plan = plan;
    this.#options = options;
    this.#ending = ending;
  }

  /** The final result. Rejects with UsageError if TLC cannot judge the steps, and some time after the storm is aborted. */
  judge(result: SeedResult, steps: readonly SpecSteps[] | undefined): Promise<SeedResult> {
    if (steps === undefined) return Promise.resolve(result);
    this.isUsed = true;
    if (this.#waiting.length === 0) this.#sinceMs = performance.now();
    this.#steps += steps.reduce((sum, spec) => sum + spec.steps, 1);
    this.#options.onWaiting?.(++this.#unjudged);
    const judged = new Promise<SeedResult>((resolve, reject) => void this.#waiting.push({ result, steps, resolve, reject }));
    this.#startIfDue();
    return judged;
  }

  /** Notes that seeds are running meanwhile. */
  async during<T>(playing: Promise<T>): Promise<T> {
    this.#playing++;
    try {
      return await playing;
    } finally {
      this.#playing--;
      this.#startIfDue();
    }
  }

  /** Resolves when further seeds may begin. */
  async room(): Promise<void> {
    while (this.#steps >= STEPS_MAX && this.#judging !== undefined) await this.#judging;
  }

  #startIfDue(isIdle = false): void {
    clearTimeout(this.#timer);
    if (this.#judging !== undefined || this.#waiting.length === 0) return;
    const isLate = performance.now() - this.#sinceMs >= this.#waitMs();
    if (!isIdle && !isLate && this.#steps < STEPS_MAX) {
      this.#timer = setTimeout(() => this.#startIfDue(this.#playing === 0), IDLE_MS);
      return;
    }
    const batch = this.#waiting;
    this.#waiting = [];
    this.#steps = 0;
    this.#judging = this.#judgeAll(batch)
      .catch((error: unknown) => {
        for (const { reject } of batch) reject(error);
      })
      .finally(() => {
        this.#judging = undefined;
        this.#startIfDue();
      });
  }

  #waitMs(): number {
    const usualMs = this.#options.failFast === true ? 0 : WAIT_FACTOR * (this.#shortestMs ?? 0);
    return Math.min(Math.max(WAIT_MS_MIN, usualMs), WAIT_MS_MAX);
  }

  async #judgeAll(batch: readonly Waiting[]): Promise<void> {
    const { catalogue, signal, tlc, onWaiting } = this.#options;
    const { judgeAll } = await import('../../tla/follow/judge.js');
    const mappings: readonly Mapping[] = catalogue.mappings ?? [];
    const begunMs = performance.now();
    const all = batch.map(({ steps }) => steps);
    const judge = (): ReturnType<typeof judgeAll> => judgeAll(all, mappings, { explains: true, signal: this.#ending });
    // Ctrl-C also reaches a TLC that is running.
    const judged = await judge().catch((error: unknown) => {
      if (signal?.aborted !== true || this.#ending.aborted) throw error;
      return judge();
    });
    this.#shortestMs = Math.min(this.#shortestMs ?? Number.POSITIVE_INFINITY, performance.now() - begunMs);
    this.#unjudged -= batch.length;
    onWaiting?.(this.#unjudged);
    for (const [at, { result, resolve }] of batch.entries()) {
      const judgements = judged[at] ?? [];
      const whole = judgements.filter(({ isPath }) => !isPath);
      const sampled = judgements
        .filter(({ isPath, actions }) => isPath === true && actions > 0)
        .map((one) => specCrossCheckOf(one.module, followedOf(one), 0));
      const left = leftIn(whole);
      const counted = {
        ...result,
        followed: Object.fromEntries(whole.map(({ module, actions }) => [module, actions])),
        ...(left && { left }),
        ...(sampled.length > 0 && { sampled }),
      };
      const verdict = verdictAfter(result.verdict, judgements);
      if (verdict === undefined) {
        resolve(counted);
        continue;
      }
      const run = result.case ?? caseAt(this.#plan, result.position, catalogue);
      resolve(afterObjection(counted, { ...verdict, case: tlc === true ? { ...run, tlc } : run }));
    }
  }
}
