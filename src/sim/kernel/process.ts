/**
 * One incarnation of a node. Everything that could continue a program (a timer, an answer, a message) is an event that its process owns.
 * The kernel drops events of dead processes. So a killed incarnation never runs again, and its memory is lost.
 */
import type { NodeId, Micros } from '../../core/ports.js';
import type { NativeWatch, Presence, RunningProcess, UncaughtHandler } from '../../core/environment.js';
import type { Ambient } from '../guard/guard.js';
import type { Incarnation } from './host.js';
import type { NodeClock } from '../hosts/clock.js';

/** The phases of libuv's loop. `poll` is I/O, and everything that is not in another phase. */
export type Phase = 'timers' | 'poll' | 'check' | 'close';

/** What the kernel needs of an event loop. */
export interface Loop {
  /** Until when the process computes. */
  readonly busyUntil: Micros;
  readonly isBusy: boolean;
  compute(micros: Micros): void;
  /** The process continues with I/O, within an event of the world. */
  polls(): void;
  /** The index of the event that runs if the strategy has chosen this one of the process. */
  next(ready: readonly QueuedEvent[], chosen: number): number;
  /** Whether it would take every event of this phase, instead of running it. */
  withholds(phase: Phase): boolean;
  /** Whether the event runs now. Otherwise the loop has taken it. */
  admits(event: QueuedEvent): boolean;
  /** Forgets the events that it has taken. Only for a dead process. */
  dropEvents(): void;
}

export class Process implements Incarnation {
  alive = true;
  /** False from power-on to the first instruction of the program. */
  booted = false;
  /** Paused by SIGSTOP. Events wait in `parked` until it resumes. */
  paused = false;
  readonly parked: QueuedEvent[] = [];
  /** A fault pauses it between two reads of a clock, or waits in `beforeClockRead` to do so. */
  isPausing = false;
  beforeClockRead: (() => void) | undefined;
  /** Number of steps so far. A step continues the program after it waited. */
  steps = 0;
  /** It was asked to stop (SIGTERM). */
  stopping = false;
  /** See `RunningProcess.failRunOnError`. */
  failsRun = false;
  /** Whether it has ended because its function returned. Node reports a rejection of that last step only afterwards. */
  hasReturned = false;
  readonly stopHandlers: (() => Promise<void>)[] = [];
  /** Time and randomness for code that does not use its platform. Created on first use. */
  ambient: Ambient | undefined;
  running: RunningProcess | undefined;
  /** The latest of its steps in which it printed a refusal. */
  refusedInStep: number | undefined;
  presence: Presence | undefined;
  /** See `RunningProcess.turnsRealLoop`. */
  native: NativeWatch | undefined;
  /** Timers, sockets and other things that may still continue the program. Timers count only if `idle` is set. */
  holds = 0;
  /** `holds` by their names. */
  readonly resources = new Map<string, number>();
  /** Called when nothing is left that could continue the program. */
  idle: (() => void) | undefined;
  /** Takes an error that nothing caught. Returns whether the program handles it. */
  uncaught: UncaughtHandler | undefined;

  /** Only the processes of simulations have one. */
  loop: Loop | undefined;
  /** Until when a process without a loop has read its clocks. It is that far ahead of the world, and so are the timers that it sets. */
  readUntil: Micros = 0;
  /** See `Incarnation.machine`. */
  machine: NodeId;
  /** See `Incarnation.label`. */
  label: string;
  /** A thread has that of its process. */
  pid = 0;
  isThread = false;
  /** See `Incarnation.cluster`. */
  cluster: Incarnation | undefined;
  /** What has started it. Undefined for the main process of a host. */
  parent: Process | undefined;
  /** Of the main process of a host: the processes and threads that it has started, directly or not, and that still run. */
  readonly descendants: Process[] = [];
  /** Called when it has ended for any reason. */
  readonly endings: (() => void)[] = [];

  constructor(
    readonly node: NodeId,
    readonly incarnation: number,
    /** Small number for the trace hash. */
    readonly number: number,
    readonly clock: NodeClock,
  ) {
    this.machine = node;
    this.label = String(incarnation);
  }

  /** The main process of its host. */
  main(): Process {
    return this.parent?.main() ?? this;
  }

  /** All that runs on its host. */
  family(): Process[] {
    const main = this.main();
    return [main, ...main.descendants];
  }

  /** Keeps it running. Returns the function that takes that back. */
  hold(resource = ''): () => void {
    const count = (change: number): void => {
      this.holds += change;
      this.resources.set(resource, (this.resources.get(resource) ?? 0) + change);
    };
    count(1);
    let isHeld = true;
    return () => {
      if (isHeld) count(-1);
      isHeld = false;
    };
  }
}

/** Cancels the events that it created. */
export interface Canceller {
  cancel(event: QueuedEvent): void;
}

/** The ready events of one kind and process. See `ReadyEvents`. */
export interface Lane {
  /** The refresh in which `candidates` and `lastPutBack` were counted. */
  round: number;
  candidates: number;
  /** The ends of the backlog. */
  first: QueuedEvent | undefined;
  last: QueuedEvent | undefined;
  /** The last of the former candidates at the front of the backlog. */
  lastPutBack: QueuedEvent | undefined;
}

/** A scheduled event, and its own handle. */
export interface QueuedEvent {
  /** Changes only while the event is in no queue. */
  at: Micros;
  readonly sequence: number;
  readonly owner: Process | undefined;
  readonly what: string;
  /** Index of the trace event that caused it. */
  readonly cause: number;
  /** Undefined after the event ran or was cancelled. */
  callback: (() => void) | undefined;
  readonly canceller: Canceller;
  /** Drawn by strategies that order by priority. Negative until drawn. */
  priority: number;
  /** A fault has delayed it once. Faults do not judge it again, or they could delay it as long as they last. */
  delayed: boolean;
  /** See `Kernel.isUnreferenced`. */
  isUnreferenced: boolean;
  /** See `Kernel.streak`. */
  streak: number;
  /** Of a timer: the `runningMicros` of its owner's clock before which it must not fire. */
  deadline: Micros | undefined;
  /** Of a timer whose step has not been announced yet: the time that the program asked for. Otherwise 0. */
  askedMicros: Micros;
  phase: Phase;
  /** The turn of the event loop in which it was scheduled. Counts only outside the phase `poll`. */
  turn: number;
  /** Takes the place of a timer that came too early. */
  successor: { cancel(): void } | undefined;
  /** Belongs to the wheel, or to the backlog of its lane. */
  next: QueuedEvent | undefined;
  /** Set once it has been ready in a crowd, or has been put back. */
  lane: Lane | undefined;
  cancel(): void;
}
