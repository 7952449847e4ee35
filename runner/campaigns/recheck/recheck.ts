/**
 * Contract of this directory: a saved failure that passes now may only have missed its bug, because an edit has shifted the timing or renamed
 * what the case aims at. A recheck is a bounded search around the case. `nearby-search.ts` makes it for simulations, and `same-trials.ts` for `races`.
 */
import type { Case } from '../../../src/core/run.js';

export interface Recheck {
  /** What was tried, as a sentence without its period. */
  readonly tried: string;
  /** The schedules or trials that could have shown the failure. With 0, the pass says nothing. */
  readonly runs: number;
  /** The time ran out before so many of them that a pass says something. */
  readonly isTooShort?: boolean;
  /** A case in which the bug still shows, or may. */
  readonly failing?: Case;
  /** Signatures of the failures that seem to have another cause. */
  readonly otherFailures: readonly string[];
}

export interface RecheckWatching {
  readonly signal: AbortSignal;
  /** Called when a run has ended. */
  readonly onRun: () => void;
  /** Wall time for the search, in place of `RECHECK_MS_MAX`. */
  readonly budgetMs?: number | undefined;
}

/** The CPU time of a search around a simulation. The search itself is bounded by work, which says little about a slow service. */
export const RECHECK_MS_MAX = 120_000;
