/**
 * Contract of this directory: a sweep takes a case without faults, and runs it again with every single fault at each of its crash points,
 * then with pairs of faults. A crash point is one occurrence of a step (`src/core/steps.ts`) on a server. The sweep ends at the first
 * failure, and reports what it tried and what it left out.
 */
import type { StepAction } from '../../../faults/step-actions.js';
import type { Micros, NodeId } from '../../../src/core/ports.js';
import type { Case, Caveat } from '../../../src/core/run.js';
import type { StepAddress } from '../../../src/core/steps.js';
import type { CaseVerdict } from '../../runs/case-verdict.js';
import type { CountedCaveat } from '../../runs/caveat-counts.js';

export interface Sweep {
  /** Without faults. Its chaos phase grows by the duration of each fault. */
  readonly run: Case;
  /** The hosts that get faults. */
  readonly servers: readonly NodeId[];
  /** How many of them may be down or isolated at once. */
  readonly downMax: number;
  readonly actions: readonly StepAction[];
  /** How many occurrences of a repeating step are crash points. */
  readonly occurrencesMax: number;
  readonly pairsMax: number;
  readonly runsMax: number;
}

/** One run. Its faults are all at steps, in the order in which they begin. */
export interface Trial extends Pick<Sweep, 'servers' | 'downMax'> {
  readonly run: Case;
  /** Whether `Observed.steps` is needed. */
  readonly listsSteps: boolean;
}

/** A label at one line of a server's code, with its occurrences in the chaos phase at which a further fault is within the budget. */
export interface SeenStep extends Omit<StepAddress, 'occurrence'> {
  /** After a fault, only the first one. */
  readonly occurrences: readonly number[];
  /** A restarted process takes the step before it sends anything. */
  readonly isStartup: boolean;
}

/** What a power loss found on the disk that was not durable. */
export interface Unsynced {
  readonly writes: number;
  readonly names: number;
}

export interface Observed {
  readonly verdict: CaseVerdict;
  /**
   * What became of the last fault. `refused`: too many servers were down. `missed`: the run did not reach the step, so the program does not
   * repeat itself.
   */
  readonly fault: 'applied' | 'refused' | 'missed';
  readonly unsynced: Unsynced;
  /** From the last fault on, in the order of their first occurrence. */
  readonly steps: readonly SeenStep[];
  /** Hosts that took steps and are no servers. */
  readonly otherHosts: readonly NodeId[];
  /** Steps of servers before or after the chaos phase. */
  readonly stepsOutsideChaos: number;
  /** The chaos phase was to end with the clients, but its time ran out first. */
  readonly outlastsChaos: boolean;
  readonly timeouts: readonly Micros[];
  readonly caveats: readonly Caveat[];
}

export interface SweepOptions {
  /** Rejects when the signal aborts. */
  readonly observe: (trial: Trial) => Promise<Observed>;
  /** How many trials may be under way. The report does not depend on it. */
  readonly concurrency: number;
  readonly signal?: AbortSignal;
  readonly onRun?: (report: () => SweepReport) => void;
}

/** Why a sweep ended before it had tried every crash point and its pairs. */
export type SweepEnd = 'failure' | 'fails-without-faults' | 'no-crash-points' | 'not-repeatable' | 'timeout' | 'runs' | 'interrupted';

export interface SweepReport {
  readonly cutShort: SweepEnd | undefined;
  readonly failure: { readonly case: Case; readonly verdict: CaseVerdict } | undefined;
  readonly runs: number;
  /** Distinct steps of servers in the run without faults. */
  readonly steps: number;
  /** `tried` counts those that had every fault. */
  readonly crashPoints: { readonly tried: number; readonly total: number };
  /** `total` counts those that the single faults so far have shown. `recoverySteps` are distinct steps that only follow a fault. */
  readonly pairs: { readonly tried: number; readonly total: number; readonly recoverySteps: number; readonly recoveryStepsTried: number };
  /** Of pauses and isolations, shortest first. */
  readonly outagesMicros: readonly Micros[];
  readonly notTried: {
    /** Further occurrences of repeating steps. */
    readonly occurrences: number;
    /** Crash points at which the simulation itself had used up the budget of servers that may be down. */
    readonly overBudget: number;
    readonly stepsOutsideChaos: number;
    /** Clients, outside services, and hosts that only start after a fault. */
    readonly hosts: readonly NodeId[];
    /** The longest timeout of any run, if no outage outlasted it. */
    readonly timeoutMicros: Micros | null;
  };
  readonly caveats: readonly CountedCaveat[];
}
