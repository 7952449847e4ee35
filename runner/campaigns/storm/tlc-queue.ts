/**
 * Holds back the results of a storm until TLC has judged their steps. TLC takes seconds to start and to warm up, so it gets many runs at once:
 * when enough steps wait, when the oldest have waited long, or when no seed is running.
 */
import { leftIn, specCrossCheckOf } from '../../../reports/cross-check.js';
import type { Mapping } from '../../../src/core/mapping.js';
import type { SpecSteps } from '../../spec-checking/follow/follow.js';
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
const WAIT_MS_MAX = 120_000;
const FAIL_FAST_WAIT_MS_MAX = 5_000;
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
  #idle: NodeJS.Timeout | undefined;

  constructor(plan: Plan, options: StormOptions) {
    this.#plan = plan;
    this.#options = options;
  }

  /** The final result. Rejects with UsageError if TLC cannot judge the steps, and when the storm is aborted. */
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
    clearTimeout(this.#idle);
    if (this.#judging !== undefined || this.#waiting.length === 0) return;
    const isLate = performance.now() - this.#sinceMs >= (this.#options.failFast === true ? FAIL_FAST_WAIT_MS_MAX : WAIT_MS_MAX);
    if (!isIdle && !isLate && this.#steps < STEPS_MAX) {
      this.#idle = setTimeout(() => this.#playing === 0 && this.#startIfDue(true), IDLE_MS);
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

  async #judgeAll(batch: readonly Waiting[]): Promise<void> {
    const { catalogue, signal, tlc, onWaiting } = this.#options;
    const { followedOf, judgeAll, verdictAfter } = await import('../../spec-checking/follow/judge.js');
    const mappings: readonly Mapping[] = catalogue.mappings ?? [];
    const judged = await judgeAll(
      batch.map(({ steps }) => steps),
      mappings,
      { explains: true, signal },
    );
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
