/** What shrinking takes and returns. */
import type { Fault } from '../../../src/core/fault.js';
import type { Scenario } from '../../../src/core/scenario.js';
import type { Case, Run, Seed } from '../../../src/core/run.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { CasePool } from '../../runs/case-pool.js';
import type { CaseVerdict } from '../../runs/case-verdict.js';
import type { WorkBudget } from '../../runs/work.js';

export interface ShrinkOptions {
  readonly pool: Pick<CasePool, 'judgeCandidate' | 'workers'> & { record(run: Case): Promise<Recording> };
  readonly scenario: Scenario;
  readonly faults: readonly Fault[];
  readonly bounds: Bounds;
  readonly signal?: AbortSignal;
  /** Leaves out the costly last passes, which try other seeds and single decisions of the schedule. */
  readonly keepsSeed?: boolean;
  /** Runs the result of a failure to converge with its full bound. For a `pool` whose deadline would prevent that. */
  readonly confirm?: (run: Case) => Promise<CaseVerdict>;
  /** Called after each successful pass, with its name. */
  readonly onStep?: (pass: string, sizes: Sizes, runs: number) => void;
}

/** A run with its events. */
export interface Recording {
  readonly run: Pick<Run, 'decisions'>;
  readonly trace: readonly TraceEvent[];
}

/** Shrinking ends at the first of them. Both give the same outcome on every machine. A deadline of the pool ends it too, and does not. */
export interface Bounds {
  /** Cases run. */
  readonly runs: number;
  readonly work?: WorkBudget;
}

/** How large a case is. */
export interface Sizes {
  /** Including generated calls. */
  readonly operations: number;
  readonly faults: number;
  readonly nodes: number;
  readonly clients: number;
  /** Knobs that do not have their normal values. */
  readonly knobs: number;
  readonly buggifyPoints: number;
  /** Recorded scheduling decisions that do not pick the first ready event. */
  readonly decisions: number;
  readonly chaosMicros: number;
}

export interface Shrunk {
  readonly case: Case;
  readonly verdict: CaseVerdict;
  /** The seed of the original case. The smallest case may have another one. */
  readonly fromSeed: Seed;
  readonly from: Sizes;
  readonly to: Sizes;
  readonly runs: number;
  /** By the canonical form of the case. Some runs were cut or screened. */
  readonly verdicts: ReadonlyMap<string, CaseVerdict>;
  /** Why shrinking ended early; undefined when nothing more can be left out. */
  readonly cutShort: CutShort | undefined;
}

export type CutShort = 'bound' | 'interrupted';
