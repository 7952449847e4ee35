/**
 * Contract of this directory: several machines divide the trials of one search. Each studies the service and plans every round itself, and its
 * share decides which trials it plays. `shard.ts` divides them in advance, and `queued-search.ts` through Redis.
 */
import type { PlannedTrial } from '../../../src/races/trials/planned-trial.js';
import type { FindingsObserver } from '../findings.js';
import type { Lane } from '../running/lane.js';
import type { Scopes } from '../search/scopes.js';
import type { TrialSummary } from '../search/trial-runner.js';
import type { Study } from '../study/study.js';

export interface SearchState {
  readonly lane: Lane;
  readonly scopes: Scopes;
}

export interface PlannedRound extends SearchState {
  /** With the profiles of all requests, whatever their data. */
  readonly study: Pick<Study, 'profiles' | 'survey'>;
  /** From 0. */
  readonly nth: number;
  readonly plannedTrials: readonly PlannedTrial[];
  /** Counts a trial that the search need not play, because it has passed elsewhere. */
  readonly onPassed: (summary: TrialSummary) => void;
}

export interface Share {
  /** The part of all trials that its report covers, for estimates. */
  readonly fraction: number;
  readonly observer?: FindingsObserver;
  /** The trials that the search must play, in their order. */
  select(round: PlannedRound): readonly PlannedTrial[] | Promise<readonly PlannedTrial[]>;
  /** Called before the suspicions of a trial are considered. */
  onResult?(planned: PlannedTrial, summary: TrialSummary): void;
  /** Whether it has raised a suspicion in another running service, whose timing this one may not repeat. */
  isSuspected?(planned: PlannedTrial): boolean;
  /** Whether another machine counts this trial. */
  isBorrowed?(planned: PlannedTrial): boolean;
  /** Called after the last finding. */
  finish?(state: SearchState): Promise<void>;
}
