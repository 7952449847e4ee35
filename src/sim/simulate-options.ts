/** What a run takes besides its case, and what it returns. */
import type { Printed } from '../core/printed-output.js';
import type { CallTracker } from '../core/calls.js';
import type { RunnableFault } from '../core/fault.js';
import type { RunnableScenario } from '../core/user-scenario.js';
import type { HeldLink } from '../core/hosts.js';
import type { Micros } from '../core/ports.js';
import type { Run, ServerAnswers, SpecReport, Violation } from '../core/run.js';
import type { Step } from '../core/steps.js';
import type { TraceEvent, TraceListener } from '../core/trace.js';
import type { Explorer } from './kernel/explorer.js';
import type { Watching } from '../core/watching.js';
import type { Witness } from '../core/witness.js';
import type { Learned } from '../core/workload-audit.js';

/** Checks the events of a run against specs. It only reads, so the trace is the same with and without it. */
export interface RunConformance {
  /** Takes every event but packets, in order. */
  observe(event: TraceEvent): void;
  /** Steps so far that a spec does not allow. */
  violations(): readonly Violation[];
  /** Called at the end of a run that would pass: why that would say nothing, if the run had to exercise a spec and did not. */
  unexercised?(): readonly Violation[];
  report(): Readonly<Record<string, SpecReport>>;
  /** Called after the simulation, with real time and processes: the run with the verdict of TLC. */
  conclude?(run: Run): Promise<Run>;
}

/**
 * Keeps a run as it is up to a moment, and generates everything later again: all chance, and when the faults begin that have not begun yet. Many
 * such continuations show how likely a failure was at that moment.
 */
export interface Redraw {
  /** The last moment that stays as it is. */
  readonly afterMicros: Micros;
  /** Selects one of many continuations. */
  readonly nth: number;
}

export interface SimulateOptions<Parts = unknown> extends Omit<Watching, 'wasTerminated'> {
  readonly scenario: RunnableScenario<Parts>;
  /** Every fault that the case may name. */
  readonly faults: readonly RunnableFault[];
  /** Replaces the scenario's own parts, for example by an assembly with a known bug. */
  readonly parts?: Parts;
  /** Keeps the whole trace and the schedule decisions. */
  readonly record?: boolean;
  readonly drain?: 'auto' | 'fallback';
  /** Labels of drawn faults that begin and heal as drawn but do nothing. Comparing the two runs shows what they change. */
  readonly disabled?: readonly string[];
  readonly redraw?: Redraw;
  readonly conformance?: RunConformance;
  /**
   * Checks invariants in batches of this many events. This is faster, but a run that violates one ends later.
   */
  readonly invariantBatch?: number;
  /** Replaces the strategy of the case while `explore` tries every schedule. */
  readonly explorer?: Explorer;
  /** Called with every event except packets. */
  readonly listeners?: readonly TraceListener[];
  /** Called before every step of every host, including clients. The trace is the same with and without it. */
  readonly onStep?: (step: Step) => void;
  /** Ends the run at the first event for which it returns true. The verdict of such a run says nothing about the program. */
  readonly endsAt?: (event: TraceEvent) => boolean;
  /** Called with every event, packets included, before any checker. The call stack is the emitter's. */
  readonly recorder?: TraceListener;
  /** Also prints what the programs of a `simulation()` print. Otherwise only the trace has it. */
  readonly prints?: boolean;
  /** Receives the whole simulated world at the start. Keeping a reference preserves V8's compiled code for the next run. */
  readonly keepAlive?: (world: object) => void;
}

/** Only the runner passes these. */
export interface Tracking {
  /** Gets what hosts print, in place of the console. */
  readonly onOutput?: ((printed: Printed) => void) | undefined;
  /** Follows the user's code across asynchronous calls, for the `source` of steps and events. */
  readonly calls?: CallTracker;
  readonly heldLinks?: readonly HeldLink[] | undefined;
  /** With any, events have their `details` even if the run is not recorded. */
  readonly witnesses?: readonly Witness[];
  /** Goes on after a violation, so that the result has the first violation of every invariant. */
  readonly outlastsViolations?: boolean;
  /** Only for the run without faults, from which the audit of the workload learns. */
  readonly learning?: Learning;
  /** The scenario is one of Kelpie's, so caveats do not advise setting its options. */
  readonly isBuiltIn?: boolean;
}

interface Learning {
  /** The simulation has reached its end. Events may follow that no seed has. */
  ended(): void;
  /** The hosts keep running beyond that end, so the verdict no longer counts. */
  goesOn(): void;
  learned(found: Learned): void;
}

export interface Simulated {
  readonly run: Run;
  /** Empty unless recorded. */
  readonly trace: readonly TraceEvent[];
  /** When each fault first had an effect, by its label. */
  readonly firedAt?: Readonly<Record<string, Micros>>;
  /** With `onStep`: the timeouts that programs have set, as in `StepContext`. */
  readonly timeouts?: readonly Micros[];
  /** The message of the UsageError with which a server such as `postgres()` has ended the run, or of a refused `import()`. */
  readonly badInput?: string;
  /** The message of a function that cannot be simulated, if a program has died of it. The verdict is then `crash`. */
  readonly refusal?: string;
  /** Only if the run has used a real server, such as `mysql()`. */
  readonly serverAnswers?: () => ServerAnswers;
}
