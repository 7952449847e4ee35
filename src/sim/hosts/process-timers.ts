/** The clocks and timers of one process: on the clock of its machine, under faults, and in the phases of its event loop. */
import type { ProcessTimer, WaitKind } from '../../core/ambient.js';
import type { Micros, Timer } from '../../core/ports.js';
import type { Seams } from '../../core/seams.js';
import { UsageError } from '../../core/usage-error.js';
import type { EventLoop } from '../kernel/event-loop.js';
import type { Kernel } from '../kernel/kernel.js';
import type { Process, QueuedEvent } from '../kernel/process.js';

const NOTHING = (): void => {};
let keptResolve = NOTHING;
/** One executor for all sleeps, so that none allocates a closure. */
const keepResolve = (resolve: () => void): void => void (keptResolve = resolve);

export class ProcessTimers {
  readonly #kernel: Kernel;
  readonly #process: Process;
  readonly #loop: EventLoop | undefined;

  constructor(kernel: Kernel, process: Process, loop: EventLoop | undefined) {
    this.#kernel = kernel;
    this.#process = process;
    this.#loop = loop;
  }

  /** Lets the time pass that a read of a clock takes. */
  readsClock(micros: Micros): void {
    this.#process.beforeClockRead?.();
    if (this.#loop !== undefined) this.#loop.readsClock(micros);
    else if (micros > 0) this.#process.readUntil = this.#now() + micros;
  }

  /** The true time for the process. */
  #now(): Micros {
    return this.#loop?.now() ?? Math.max(this.#kernel.now(), this.#process.readUntil);
  }

  wallMicros(): Micros {
    return this.#process.clock.wallMicros(this.#now());
  }

  monotonicMicros(): Micros {
    return this.#process.clock.monotonicMicros(this.#now());
  }

  sleep(micros: Micros): Promise<void> {
    const slept = new Promise<void>(keepResolve);
    const resolve = keptResolve;
    keptResolve = NOTHING;
    try {
      this.#timer(micros, resolve);
      return slept;
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** A timer of the platform. */
  after(micros: Micros, callback: () => void): Timer {
    return handleOf(this.#timer(micros, callback));
  }

  /** See `Ambient.after`. A process that ends when it is idle keeps running while it waits. */
  wait(micros: Micros, callback: () => void, kind: WaitKind | undefined): ProcessTimer {
    if (this.#process.idle === undefined) return this.#waitInFunction(micros, callback, kind);
    const resource = kind === 'timers' ? 'Timeout' : kind === 'check' ? 'Immediate' : '';
    let release: (() => void) | undefined = this.#process.hold(resource);
    const letGo = (): void => {
      release?.();
      release = undefined;
    };
    const fire = (): void => {
      try {
        callback();
      } finally {
        letGo();
      }
    };
    const timer = this.#start(micros, fire, kind);
    return {
      cancel: () => {
        timer.cancel();
        letGo();
      },
      keepsRunning: (isHeld) => {
        if (isHeld) release ??= this.#process.hold(resource);
        else letGo();
      },
    };
  }

  /** The process of a function does not end when it is idle, so `unref` matters only after the function has returned. */
  #waitInFunction(micros: Micros, callback: () => void, kind: WaitKind | undefined): ProcessTimer {
    let isReferenced = true;
    const fire = (): void => {
      if (!isReferenced && this.#process.hasReturned) this.#kernel.isUnreferenced = true;
      callback();
    };
    const timer = this.#start(micros, fire, kind);
    return { cancel: () => timer.cancel(), keepsRunning: (isHeld) => void (isReferenced = isHeld) };
  }

  #start(micros: Micros, callback: () => void, kind: WaitKind | undefined): Timer {
    const loop = this.#loop;
    if (loop === undefined) return this.#timer(kind === 'pool' ? 0 : micros, callback);
    if (kind === undefined) return this.#timer(micros, callback);
    if (kind === 'io') return this.#kernel.timer(micros, this.#process, callback);
    if (kind === 'pool' || kind === 'pipe') {
      return this.#kernel.timer(kind === 'pool' ? loop.poolMicros(micros) : micros + loop.handoverMicros(), this.#process, callback);
    }
    const timer =
      kind === 'timers'
        ? this.#timer(micros, callback, loop)
        : this.#kernel.timer(kind === 'check' ? loop.immediateMicros() : loop.closeMicros(), this.#process, callback);
    if (this.#process.alive) loop.add(timer as QueuedEvent, kind, micros); // only a dead process gets no event
    return timer;
  }

  /** @param loop of a timer that keeps its order */
  #timer(asked: Micros, callback: () => void, loop?: EventLoop): Timer {
    if (!(asked >= 0) || asked === Number.POSITIVE_INFINITY) throw noDuration(asked);
    const micros = Math.ceil(asked);
    const kernel = this.#kernel;
    const { clock, node } = this.#process;
    const setAt = Math.max(kernel.now(), this.#process.readUntil);
    const deadline = clock.runningMicros(setAt) + micros;
    const wait = setAt - kernel.now() + clock.trueMicrosFor(micros);
    const isJudged = kernel.judge.active('timer');
    const verdict = isJudged ? kernel.judge.ask({ seam: 'timer', node, micros }) : undefined;
    kernel.steps?.expiresAfter(micros);
    const isEarly = verdict?.kind === 'early';
    const keepsOrder = loop !== undefined && isJudged && this.#process.alive;
    const actual = keepsOrder
      ? loop.timers.notBeforeItsLike(micros, loop.now() + (isEarly ? changedWait(wait, verdict) : wait)) - loop.now()
      : changedWait(wait, verdict);
    const timer = kernel.timer(actual, this.#process, callback, isEarly ? undefined : deadline, micros);
    if (isEarly) kernel.calls?.firesEarly?.(timer, deadline);
    if (keepsOrder && verdict?.kind === 'late') loop.timers.makeLate(timer as QueuedEvent, verdict.micros); // the process is alive
    return timer;
  }
}

const noDuration = (asked: unknown): UsageError => new UsageError(`a timer takes microseconds from 0, not ${String(asked)}`);

function changedWait(wait: Micros, verdict: Seams['timer'][1] | undefined): Micros {
  if (verdict?.kind === 'late') return wait + verdict.micros;
  // Time must advance even for an early timer. Otherwise a program that waits for the remaining time could do so forever at one instant.
  return verdict?.kind === 'early' ? Math.max(Math.min(wait, 1), wait - verdict.micros) : wait;
}

/** Shows a program nothing of the kernel, and `cancel` works without its object. */
const handleOf = (timer: Timer): Timer => ({ cancel: () => timer.cancel() });
