/** What a kernel is given: its chance, strategy and limits, and who watches it. Also how its loop ends. */
import type { Micros, NodeId, Random } from '../../core/ports.js';
import type { Limits, Strategy } from '../../core/run.js';
import type { TraceEvent, TraceListener } from '../../core/trace.js';
import type { Testimony } from '../../core/witness.js';
import type { Explorer } from './explorer.js';
import type { Process } from './process.js';

export interface KernelOptions {
  readonly random: Random;
  readonly strategy: Strategy;
  /** Whether the moment has passed after which chance is drawn anew. Never when absent. */
  readonly isRedrawn?: () => boolean;
  readonly quantumMicros: Micros;
  readonly limits: Limits;
  /** `fallback` uses a macrotask for each event, even where microtasks can be drained in place. */
  readonly drain?: 'auto' | 'fallback';
  /** Called with every event of the trace except packets. */
  readonly listeners?: readonly TraceListener[];
  /** Called with every event of the trace, packets included. When absent, nothing is recorded and only the hash costs time. */
  readonly recorder?: TraceListener;
  /** Gives further details of an event. With it, events have their details even without a recorder. */
  readonly testify?: ((event: TraceEvent) => Testimony) | undefined;
  /** Keeps `decisions` empty, which otherwise grows with the run. */
  readonly forgetsDecisions?: boolean;
  /** Replaces the strategy in a search through all schedules. */
  readonly explorer?: Explorer;
  /** Tells a watchdog where a run is. See `Watching.onProgress`. */
  readonly onProgress?: (events: number, simMicros: Micros, node: NodeId) => string | undefined | void;
  /** A program threw, or nothing handled a rejected promise of it. */
  readonly onCrash: (process: Process, error: unknown) => void;
  readonly onKill: (process: Process, reason: string) => void;
  /** Runs a callback in its own macrotask; `setImmediate` when left out. */
  readonly macrotask?: (callback: () => void) => void;
  /** Called before the first event, and whenever draining in place continues after the host has run. */
  readonly beforeTurn?: () => void;
  /** Called after each event, when all of its microtasks have run. */
  readonly settled?: () => void;
}

/** How the event loop ended. */
export type Ending =
  | { readonly kind: 'stopped' }
  /** No event is pending. */
  | { readonly kind: 'idle' }
  /** A watchdog ended a program that never returned. */
  | { readonly kind: 'hung'; readonly reason: string }
  | { readonly kind: 'limit'; readonly limit: Exclude<keyof Limits, 'candidates'> };
