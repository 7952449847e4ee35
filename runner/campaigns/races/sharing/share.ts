/**
 * Contract of this directory: several machines divide the trials of one search. Each studies the service and plans every round itself, and its
 * share decides which trials it plays. `shard.ts` divides them in advance, and `queued-search.ts` through Redis.
 */
import type { Experiment } from '../../../../src/races/trials/experiment.js';
import type { FindingsObserver } from '../findings.js';
import type { Lane } from '../running/lane.js';
import type { Knowledge, Pursued } from '../search/trying.js';
import type { Study } from '../study/study.js';

export interface SearchState {
  readonly lane: Lane;
  readonly study: Study;
  readonly knowledge: Knowledge;
}

export interface PlannedRound extends SearchState {
  /** From 0. */
  readonly nth: number;
  readonly experiments: readonly Experiment[];
  /** Counts an experiment that the search need not play, because it has passed elsewhere. */
  readonly onPassed: (pursued: Pursued) => void;
}

export interface Share {
  /** The part of all trials that its report covers, for estimates. */
  readonly fraction: number;
  readonly observer?: FindingsObserver;
  /** The experiments that the search must play, in their order. */
  select(round: PlannedRound): readonly Experiment[] | Promise<readonly Experiment[]>;
  /** Called before the suspicions of an experiment are considered. */
  onResult?(experiment: Experiment, pursued: Pursued): void;
  /** Whether another machine counts this experiment. */
  isBorrowed?(experiment: Experiment): boolean;
  /** Called after the last finding. */
  finish?(state: SearchState): Promise<void>;
}
