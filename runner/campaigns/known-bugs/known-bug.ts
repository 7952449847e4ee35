/**
 * Contract of this folder: storms run against a `Bug` (src/core/known-bug.ts), each from another first seed until a run finds it.
 * `hunt.ts` runs them, `detection.ts` says how many seeds it took.
 */
import type { Seed, Verdict } from '../../../src/core/run.js';
import type { WatchedPool } from '../../runs/watched-pool.js';
import type { SeedResult } from '../storm/seed-result.js';
import type { Catalogue } from '../../../src/core/catalogue.js';

export interface HuntOptions {
  readonly catalogue: Catalogue;
  readonly catalogueUrl: URL;
  readonly scenarios: readonly string[];
  /** The first seed of each storm. */
  readonly bases: readonly Seed[];
  /** The most seeds of one storm. Without `mix`, each is run in every scenario, in turns. */
  readonly seeds: number;
  /** For the default storm: each seed runs only in the scenario that it chooses by these weights. */
  readonly mix?: readonly number[];
  /** With `--runs`: the seeds of each scenario, by its id, instead of `seeds`. */
  readonly spread?: ReadonlyMap<string, number>;
  /** The only check that judges runs, in place of the one that a bug names. */
  readonly check?: string;
  /** Threads for the runs. */
  readonly pool: WatchedPool;
  readonly signal?: AbortSignal;
}

/** One storm against a bug. */
export interface BugStorm {
  readonly from: Seed;
  /** The run that found the bug; undefined when none did. */
  readonly found: Finding | undefined;
  /** Seeds of the storm up to and including that of this run. */
  readonly seeds: number;
  /** Runs that were tried. */
  readonly runs: number;
  readonly seconds: number;
  /** Runs that also fail without the bug, and do not count. */
  readonly alsoWithout: readonly SeedResult[];
}

export interface Finding {
  readonly scenario: string;
  readonly seed: Seed;
  readonly verdict: Verdict;
  /** Null when the run hung, crashed or did not converge, and no invariant was broken. */
  readonly invariant: string | null;
  /** That invariant or verdict, and then the other invariants and specs that fire if the run goes on. */
  readonly checks: readonly string[];
}
