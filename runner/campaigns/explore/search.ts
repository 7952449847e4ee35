/** What a search through all schedules takes and reports. */
import type { Micros } from '../../../src/core/ports.js';
import type { Case } from '../../../src/core/run.js';
import type { CaseVerdict } from '../../runs/case-verdict.js';
import type { CountedCaveat } from '../../runs/caveat-counts.js';
import type { Route } from './odometer.js';

export interface Search {
  readonly run: Case;
  /** Scheduling decisions of each run that are varied. */
  readonly depth: number;
  /** Decisions count from this time of the chaos phase on. */
  readonly readyMicros: Micros;
  /** Commits of a run that may have an outcome of their own. */
  readonly faults: number;
}

export interface ExploreOptions {
  readonly runsMax: number;
  readonly workers: number;
  readonly signal: AbortSignal;
  /** The module that exports the catalogue. */
  readonly catalogueUrl: URL;
  readonly hangTimeoutMs?: number;
  readonly onBatch?: (found: ExploreReport) => void;
}

export interface ExploreReport {
  readonly runs: number;
  /** Runs that ended early, in a state that another run had reached. */
  readonly cut: number;
  readonly states: number;
  /** Routes found so far, whether they were run or not. */
  readonly routes: number;
  /** The fewest deviations from the default schedule among the routes that were not run; undefined when all were. */
  readonly turns: number | undefined;
  /** Decisions of all complete runs, and how many of these were not varied because they are beyond the depth. */
  readonly decisions: number;
  readonly beyond: number;
  /** The most decisions of one run. */
  readonly longest: number;
  readonly caveats: readonly CountedCaveat[];
  readonly cutShort: CutShort | undefined;
  readonly failure: Failure | undefined;
}

/** Why a search ended before every route was run. */
export type CutShort = 'failure' | 'runs' | 'interrupted';

export interface Failure {
  readonly route: Route;
  /** Absent when the run hung or ended its worker. */
  readonly found?: { readonly case: Case; readonly verdict: CaseVerdict };
}
