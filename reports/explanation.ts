/** What a report says about one failure, beside its record: plain data that the terminal and the page show alike. */
import type { Micros } from '../src/core/ports.js';
import type { Verdict } from '../src/core/run.js';
import type { Story } from './story/story.js';

/** What happens when everything after a moment of the run is drawn anew. */
export interface LikelihoodPoint {
  readonly atMicros: Micros;
  /** Continuations that fail in the same way. */
  readonly failing: number;
  readonly runs: number;
}

/** When the failure became likely. */
export interface Likelihood {
  /** In order of time. */
  readonly points: readonly LikelihoodPoint[];
  /** The steepest step; absent where the curve is flat. */
  readonly turningPoint?: {
    /** Index of an event between the two moments. It need not be a cause. */
    readonly event: number;
    readonly before: LikelihoodPoint;
    readonly after: LikelihoodPoint;
  };
}

export interface Explanation {
  /** The failure in one sentence. */
  readonly headline: string;
  /** Indices of the few events that explain it, in order. The event that showed the failure is the last one, unless the failure is that something did not follow it in time. */
  readonly events: readonly number[];
  /** Indices of everything else that led there, those of `events` included. */
  readonly related: readonly number[];
  /** The result without each fault that fired; absent when that was not tried. */
  readonly faultEffects?: readonly FaultImpact[];
  /** Whether it also fails in the same way when no fault does anything; absent when that was not tried. */
  readonly failsWithoutFaults?: boolean;
  /** For a failure that needs no fault: what it needs of the options `lateJoins` and `restarts` of its workload. Absent if nothing. */
  readonly neededAbsences?: readonly ('late-join' | 'planned-restart')[];
  /** Whether other schedules need them too. */
  readonly areAbsencesConfirmed?: boolean;
  /** For hosts with two versions: the result of the same case, with the same restarts, on each version alone. */
  readonly versionsAlone?: Readonly<Partial<Record<'previous' | 'current', 'passes' | 'fails alike' | 'fails differently'>>>;
  readonly likelihood?: Likelihood;
  /** Absent if the run has no trace. `events` has those of its lines. */
  readonly story?: Story;
  /** Absent if no fault has fired, or none was tried. */
  readonly neededFaults?: NeededFaults;
  /** What was left undone because the budget of reruns ran out, or the user interrupted them. */
  readonly outOfBudget?: string;
}

/** The result of a run that was repeated without one of its faults. */
export interface FaultImpact {
  readonly id: string;
  /** What the fault changes: the verdict or the violated invariant, only events, or nothing. */
  readonly effect: 'verdict' | 'events' | 'none';
  /** The verdict without the fault. */
  readonly verdict: Verdict;
  readonly invariant: string | null;
}

/** The run without one part. If it `fails alike`, the same check fails at the same place, with other values in its message. */
export type TrialResult = 'passes' | 'fails differently' | 'fails alike' | 'fails the same';

/** This very run with one fault switched off. */
export interface FaultTrial {
  readonly label: string;
  /** Such as `crash/kill on bank`. */
  readonly name: string;
  readonly result: TrialResult;
  /** What fails instead, if it `fails differently`. */
  readonly failure?: string;
  /** This run needs the fault, but another schedule has the failure without it. */
  readonly isIncidental?: true;
}

export interface NeededFaults {
  /** Without any one of these, this run has lost its failure. */
  readonly labels: readonly string[];
  /** Such as `crash/kill on bank`. */
  readonly names: readonly string[];
  /** How many other faults fired before the failure. */
  readonly others: number;
  /** Whether nothing is left to try for those others. */
  readonly isSmallest: boolean;
  /** Whether there are others, and the run `fails the same` without all of them. */
  readonly areEnough: boolean;
  readonly trials: readonly FaultTrial[];
  /** Those of `labels` that other schedules need too. */
  readonly confirmed: readonly string[];
  /** Their names. */
  readonly confirmedNames: readonly string[];
}
