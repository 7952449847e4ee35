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
  /** A set of faults with which it still fails; absent when none was looked for. */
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

export interface NeededFaults {
  readonly labels: readonly string[];
  /** Such as `crash/kill on bank`. */
  readonly names: readonly string[];
  /** How many other faults began before the failure. */
  readonly others: number;
  /** Whether this run was seen to lose its failure without each of them. */
  readonly isSmallest: boolean;
  /** The labels of those that other schedules need too. The others may only shift the timing. */
  readonly confirmed: readonly string[];
  /** Their names. */
  readonly confirmedNames: readonly string[];
}
