/** The contract of a run. It takes a case and the parts that the case names, and returns a `Run` and its trace. */
import type { RunnableFault } from '../core/fault.js';
import type { RunnableScenario } from '../core/scenario.js';
import type { Micros, NodeId } from '../core/ports.js';
import type { Case, Run, SpecReport, Violation } from '../core/run.js';
import type { TraceEvent, TraceListener } from '../core/trace.js';
import type { Explorer } from './explorer.js';
import { Simulation } from './simulation.js';

/** Checks the events of a run against specs. It only reads, so the trace is the same with and without it. */
export interface RunConformance {
  /** Takes every event but packets, in order. */
  observe(event: TraceEvent): void;
  /** Steps so far that a spec does not allow. */
  violations(): readonly Violation[];
  /** Called at the end of a run that would pass: why that would say nothing, if the run had to exercise a spec and did not. */
  unexercised?(): readonly Violation[];
  report(): Readonly<Record<string, SpecReport>>;
}

/**
 * Keeps a run as it is up to a moment, and draws everything later anew: all chance, and when the faults begin that have not begun yet. Many
 * such continuations show how likely a failure was at that moment.
 */
export interface Redraw {
  /** The last moment that stays as it is. */
  readonly afterMicros: Micros;
  /** Selects one of many continuations. */
  readonly nth: number;
}

export interface SimulateOptions<Parts = unknown> {
  readonly scenario: RunnableScenario<Parts>;
  /** Every fault that the case may name. */
  readonly faults: readonly RunnableFault[];
  /** Replaces the scenario's own parts, for example by an assembly with a known bug. */
  readonly parts?: Parts;
  /** Keeps the whole trace and the schedule decisions. */
  readonly record?: boolean;
  readonly drain?: 'auto' | 'fallback';
  /** Runs a callback in its own macrotask; `setImmediate` when left out. */
  readonly macrotask?: (callback: () => void) => void;
  /** Resolves, with the reason, when a watchdog has ended code that never returned. The run then has verdict `hang`. */
  readonly hung?: Promise<string>;
  /** Labels of drawn faults that begin and heal as drawn but do nothing. Comparing the two runs shows what they change. */
  readonly disabled?: readonly string[];
  /**
   * Called before each event. Returns a reason if the run must end, which then has verdict `hang`. `events` is 0 before real work, which may take
   * long.
   */
  readonly onProgress?: (events: number, simMicros: Micros, node: NodeId) => string | undefined | void;
  readonly redraw?: Redraw;
  readonly conformance?: RunConformance;
  /**
   * Checks invariants whenever so many events have happened, instead of at each. This takes less time, but a run that violates one ends late,
   * so only a run without a violation is the same.
   */
  readonly invariantBatch?: number;
  /** Replaces the strategy of the case while `explore` tries every schedule. */
  readonly explorer?: Explorer;
  /** Called with every event except packets. */
  readonly listeners?: readonly TraceListener[];
  /** Ends the run at the first event for which it returns true. The verdict of such a run says nothing about the program. */
  readonly endsAt?: (event: TraceEvent) => boolean;
  /** Called with every event, packets included, before any checker. The call stack is the emitter's. */
  readonly recorder?: TraceListener;
  /** Also prints what the programs of a `simulation()` print. Otherwise only the trace has it. */
  readonly prints?: boolean;
  /** Receives the whole simulated world at the start. Keeping a reference preserves V8's compiled code for the next run. */
  readonly keepAlive?: (world: object) => void;
}

/** What a watchdog outside of a run needs. */
export interface Watching extends Pick<SimulateOptions, 'macrotask' | 'onProgress' | 'hung'> {
  /** Whether the watchdog has ended code. It is true before `hung` resolves. */
  readonly wasTerminated?: () => boolean;
}

export interface Simulated {
  readonly run: Run;
  /** Empty unless recorded. */
  readonly trace: readonly TraceEvent[];
}

/** Runs a case. Errors of the program under test are not thrown, they become the verdict. An invalid case throws a RangeError. */
export async function simulate<Parts>(run: Case, options: SimulateOptions<Parts> & Watching): Promise<Simulated> {
  const simulation = new Simulation(run, options);
  options.keepAlive?.(simulation);
  return simulation.run();
}
