/** Contract of this folder: a reporter turns the record of a run or a storm into text. It knows nothing of the simulator. */
import type { Case, Run } from '../src/core/run.js';
import type { TraceEvent } from '../src/core/trace.js';
import type { CrossCheck } from './cross-check.js';
import type { Explanation, FaultImpact } from './explanation.js';
import type { Origin } from './origin.js';
import type { Overview } from './overview/overview.js';
import type { Story } from './story/story.js';
import type { StormReport } from './storm-report.js';

export interface RunReportInput {
  readonly run: Run;
  /** What its seed belongs to. */
  readonly origin?: Origin;
  /** Wall time of the run in milliseconds. */
  readonly wallMs: number;
  /** The command that runs the case again. */
  readonly reproduce: string;
  /** The comparison with `--hash`. */
  readonly logged?: { readonly hash: string; readonly isSame: boolean };
  /** The command that looks for a smaller case; absent when the case cannot be shrunk. */
  readonly shrink?: string;
  /** The file with all events; absent when the user asked for none. */
  readonly traceFile?: string;
  /** Recorded events; empty when the run was not recorded. */
  readonly trace: readonly TraceEvent[];
  /** What a passing run did, and what was checked in it. */
  readonly overview?: Overview;
  /** What TLC says about it; absent without `--tlc`. */
  readonly tlc?: CrossCheck;
  /** Describes the environment in which a second run was equal; absent when there was no second run. */
  readonly determinismCheck?: string;
  /** Absent when the violated invariant belongs to no spec. */
  readonly specState?: SpecState;
  /** Selected from the run and its trace when absent. */
  readonly explanation?: Explanation;
  /** A story that is printed already. The report then begins with `upToStory`, and goes on with what the reruns have added. */
  readonly earlyStory?: Story | undefined;
  /** The run that the story and the faults describe, in place of `run`. */
  readonly smaller?: SmallerReport | undefined;
  /** What changes without each fault that fired; absent when that was not tried. */
  readonly faultEffects?: readonly FaultImpact[];
}

/** A run with fewer parts that fails like the seed's. */
export interface SmallerReport extends Pick<RunReportInput, 'run' | 'trace' | 'reproduce' | 'specState'> {
  readonly explanation: Explanation;
  /** Its case file. */
  readonly saved: string;
  readonly from: CaseParts;
  readonly to: CaseParts;
}

/** How many of them a case has. */
export type CaseParts = Readonly<Record<'operations' | 'faults' | 'nodes' | 'clients', number>>;

/** The state of a spec when one of its invariants is violated. */
export interface SpecState {
  readonly module: string;
  /** The instance of the spec, such as an actor, a log or a migration. */
  readonly instance: string;
  /** Its last observation that the spec allows; null in the initial state. */
  readonly after: string | null;
  /** How many states are consistent with the observations. */
  readonly states: number;
  readonly variables: readonly SpecVariable[];
}

export interface SpecVariable {
  readonly name: string;
  /** Some of its values in these states, as TLA+ writes them. */
  readonly values: readonly string[];
  /** How many different values it has. */
  readonly count: number;
}

export interface RunReporter {
  readonly id: string;
  /** Printed before the run, so that the user can repeat a run that crashes this tool. */
  opening?(run: Case): string;
  /** The beginning of the report of a failure, which needs no further run. */
  head?(run: Run): string;
  /** The same, continued up to the end of the story that is known before the reruns. */
  upToStory?(run: Run, trace: readonly TraceEvent[], story: Story): string;
  /** Printed after the run. */
  report(input: RunReportInput): string;
}

/** Turns the report of a storm into text. */
export interface StormReporter {
  readonly id: string;
  report(storm: StormReport): string;
}
