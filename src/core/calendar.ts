/**
 * Lets days pass in a run without simulating them. A skip is as if all machines were suspended together: every wall clock moves forward, while
 * monotonic clocks, timers and the times of events stand still. A system that keeps a durable time of its own adds `skippedMicros` to it.
 */
import type { Micros } from './ports.js';
import type { TraceListener } from './trace.js';

export interface Calendar {
  /** The sum of all skips so far. */
  readonly skippedMicros: Micros;
  /** Moves every wall clock forward at once, and emits the event `skip`. */
  skip(micros: Micros): void;
  /** Adds to the time that setup or verification may take, for a wait that has a limit of its own. */
  extendLimit(micros: Micros): void;
  /** Calls the listener with every later event of the run except packets, so that a scenario can skip when its system is idle. */
  observe(listener: TraceListener): void;
}
