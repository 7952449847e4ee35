/** Contract of this folder: what the page of a failure says beside its events, as plain data. `failure-facts.ts` makes it, `browser/` shows it. */
import type { Micros } from '../../src/core/ports.js';
import type { HistoryEvidence, Verdict } from '../../src/core/run.js';
import type { CallLine } from '../calls.js';
import type { LikelihoodPoint } from '../explanation.js';
import type { Story } from '../story/story.js';
import type { Span } from './spans.js';
import type { WholeRun } from './whole-run.js';
import type { WorkloadHistory } from './workload-history.js';
import type { PageCommands } from './page-commands.js';

/** The moment at which the failure became likely. */
export interface TurningPoint {
  /** Absent if the story has no event of that moment. */
  readonly event?: number;
  readonly sentence: string;
}

/** A drawn fault whose episode began before the failure. */
export interface FaultFacts {
  readonly label: string;
  readonly hosts: readonly string[];
  /** Simulated time since the start of the run. */
  readonly fromMicros: Micros;
  readonly toMicros: Micros;
  readonly parameters: string;
  /** Whether the case has switched it off. */
  readonly isOff: boolean;
  /** Whether the failure needs it; absent when that is not known. */
  readonly needed?: boolean;
  readonly effect: string;
}

export interface Setting {
  readonly name: string;
  readonly value: string;
}

export interface PageFacts {
  /** The kind of failure, such as `Broken invariant`. */
  readonly kind: string;
  readonly headline: string;
  /** The further lines of its message: a diff, and the stack. */
  readonly message: readonly string[];
  /** The line of `message` at which a diff begins, or -1. */
  readonly diffFrom: number;
  /** The page of its storm, relative to this one. */
  readonly index?: string;
  /** Further facts for the head of the page, such as the other violated invariants. */
  readonly remarks: readonly Setting[];
  readonly expected?: string;
  readonly seen?: string;
  /** When and where the failure showed. */
  readonly where: string;
  /** Absent for a pass, and for two runs that differ. */
  readonly failureMicros?: Micros;
  readonly endMicros: Micros;
  /** What had not happened at the end, one sentence each. */
  readonly pending: readonly string[];
  readonly turningPoint?: TurningPoint;
  /** Which faults the failure needs, as a sentence. */
  readonly faultsNeeded?: string;
  /** Index of the event that showed the failure, or of the last one that matters; -1 without events. */
  readonly last: number;
  /** Indices of the events that contradict that one. */
  readonly witnesses: readonly number[];
  /** False if the failure is that something never happened. No event shows that. */
  readonly isShown: boolean;
  /** The few events that explain the failure, and all that led there. */
  readonly events: readonly number[];
  readonly related: readonly number[];
  /** The actor that the failure is about. */
  readonly subject?: string;
  /** The hosts on which the failure shows, or that it names. Each has a lane, even without an event. */
  readonly hosts: readonly string[];
  /** The events of generated calls, and of what the code under test has done in response. */
  readonly calls: readonly Pick<CallLine, 'index' | 'isEffect'>[];
  readonly workload?: WorkloadHistory;
  /** Its lines take the place of `events`. */
  readonly story?: Story;
  /** Of a run that has passed. The page opens on it. */
  readonly wholeRun?: WholeRun;
  /** How the run differed from the real system, and what the explanation lacks. */
  readonly caveats: readonly string[];
  readonly spans: readonly Span[];
  readonly faults: readonly FaultFacts[];
  /** The labels of the faults that had not begun by the failure, or by the end of a pass. */
  readonly laterFaults: readonly string[];
  readonly likelihood: readonly LikelihoodPoint[];
  readonly history?: HistoryEvidence;
  readonly settings: readonly Setting[];
  readonly knobs: readonly Setting[];
  readonly verdict: Verdict;
  /** Which run it is: its scenario, its seed and so on. */
  readonly about: readonly string[];
  /** Whether the hosts are those of a `simulation()`, whose names say nothing about their roles. */
  readonly hasOwnHosts: boolean;
  readonly commands: PageCommands;
}
