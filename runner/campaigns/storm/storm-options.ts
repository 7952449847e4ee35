/** What a storm takes, and why it may end early. */
import type { WatchedPool, WatchedPoolOptions } from '../../runs/watched-pool.js';
import type { Visits } from '../../tla/conformance/visits.js';
import type { BatchSource } from './batches.js';
import type { SeedResult } from './seed-result.js';
import type { Catalogue } from '../../../src/core/catalogue.js';
import type { Counts } from '../../coverage/counts.js';

export interface StormOptions extends WatchedPoolOptions {
  readonly catalogue: Catalogue;
  /** The module that exports this catalogue. */
  readonly catalogueUrl: URL;
  /** Workers to use, with the bounds that they have. The caller ends this pool. When absent, the storm makes and ends its own. */
  readonly pool?: WatchedPool;
  /** The wall time in which further runs may begin. To end those under way, abort the signal with `OutOfTime`. */
  readonly msLeft?: () => number;
  /** Every n-th run of each scenario is repeated, in a worker or a second process, and must do the same. Never when absent. */
  readonly checkedOneIn?: number;
  /** TLC follows the runs through every spec that it can. Some specs of users need it even without this. */
  readonly tlc?: boolean;
  /** Takes the number of runs that have ended and wait for TLC. */
  readonly onWaiting?: (runs: number) => void;
  /** Takes the position of each run that the signal has cut off, if a seed repeats it. */
  readonly onCutOff?: (position: number) => void;
  /** Takes the results that wait for TLC, and failures that wait for their determinism check. `onResults` gets their final form. */
  readonly onUnconfirmed?: (results: readonly SeedResult[]) => void;
  /** Begins no more runs after the first failure. */
  readonly failFast?: boolean;
  /** The failures that count for `failFast`. All when absent. */
  readonly isNew?: (failure: SeedResult) => boolean;
  /** Positions of the plan that are done already. */
  readonly done?: ReadonlySet<number>;
  /** Takes how often the user's code ran in a batch. Nothing is counted when absent. */
  readonly onCodeCounts?: (counts: Counts) => void;
  /** Where the batches come from; every position that is not done, in order, when absent. */
  readonly source?: BatchSource;
  /**
   * Takes results as they arrive, and what their runs add to the visits of specs. Until it resolves, that worker runs at most one
   * more batch, unless its runs wait for TLC. A run that ended its worker shows no visits.
   */
  readonly onResults: (results: readonly SeedResult[], visits: readonly Visits[]) => void | Promise<void>;
}

/** Why a storm ended before its plan did. `queue-lost`: it lost the Redis that it shared with other machines. */
export type Stopped = 'budget' | 'fail-fast' | 'interrupted' | 'queue-lost';
