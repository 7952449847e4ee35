/** How a watchdog outside of a run follows it, and ends one that never returns. */
import type { Micros, NodeId } from './ports.js';

export interface Watching {
  /** Runs a callback in its own macrotask; `setImmediate` when left out. */
  readonly macrotask?: (callback: () => void) => void;
  /** Resolves, with the reason, when a watchdog has ended code that never returned. The run then has verdict `hang`. */
  readonly hung?: Promise<string>;
  /** Whether that watchdog has ended code. It is true before `hung` resolves. */
  readonly wasTerminated?: () => boolean;
  /**
   * Called before each event. Returns a reason if the run must end, which then has verdict `hang`. `events` is 0 before real work, which may take
   * long. It is called again with the same number when the event continues a process, and while long work advances, such as the search of a
   * checker. A reason does not end that work.
   */
  readonly onProgress?: (events: number, simMicros: Micros, node: NodeId) => string | undefined | void;
}
