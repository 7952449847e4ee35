/** `--budget`: it bounds the seeds and all that follows them, so the seeds must leave some of it. */
import { deadlineAt } from '../../campaigns/shrink/deadline.js';

/** For the seeds that are under way. */
const FOR_LAST_SEEDS = { share: 0.1, msMax: 30_000 };
/** For examining, shrinking and explaining too. */
const FOR_FAILURES = { share: 0.25, msMax: 600_000 };

export class StormBudget {
  /** Aborts with `OutOfTime`. */
  readonly signal: AbortSignal;
  readonly #ms: number;
  readonly #endMs: number;

  /** It begins now. */
  constructor(ms = Number.POSITIVE_INFINITY) {
    this.#ms = ms;
    this.#endMs = performance.now() + ms;
    this.signal = deadlineAt(this.#endMs);
  }

  /** The time in which further seeds may begin. */
  msForSeeds(hasFailures: boolean): number {
    const { share, msMax } = hasFailures ? FOR_FAILURES : FOR_LAST_SEEDS;
    return this.#endMs - Math.min(share * this.#ms, msMax) - performance.now();
  }
}
