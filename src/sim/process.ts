/**
 * One incarnation of a node. Everything that could continue a program (a timer, an answer, a message) is an event that its process owns.
 * The kernel drops events of dead processes. So a killed incarnation never runs again, and its memory is lost.
 */
import type { NodeId } from '../core/ports.js';
import type { RunningProcess, UncaughtHandler } from './environment.js';
import type { QueuedEvent } from './event-queue.js';
import type { Ambient } from './guard.js';
import type { Incarnation } from './host.js';
import type { NodeClock } from './clock.js';

export class Process implements Incarnation {
  alive = true;
  /** False from power-on to the first instruction of the program. */
  booted = false;
  /** Paused by SIGSTOP. Events wait in `parked` until it resumes. */
  paused = false;
  readonly parked: QueuedEvent[] = [];
  /** Number of steps so far. A step continues the program after it waited. */
  steps = 0;
  /** It was asked to stop (SIGTERM). */
  stopping = false;
  stopHandler: (() => Promise<void>) | undefined;
  /** Time and randomness for code that does not use its platform. Created on first use. */
  ambient: Ambient | undefined;
  running: RunningProcess | undefined;
  /** Timers, sockets and other things that may still continue the program. Timers count only if `idle` is set. */
  holds = 0;
  /** Called when nothing is left that could continue the program. */
  idle: (() => void) | undefined;
  /** Takes an error that nothing caught. Returns whether the program handles it. */
  uncaught: UncaughtHandler | undefined;

  constructor(
    readonly node: NodeId,
    readonly incarnation: number,
    /** Small number for the trace hash. */
    readonly number: number,
    readonly clock: NodeClock,
  ) {}
}
