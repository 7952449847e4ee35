/**
 * A test runner fails a file for an error in a callback that a test has not awaited. So the process of a simulation's function outlives that
 * function, and what it has left pending gets a turn after the last phase. Other hosts respond meanwhile, but only the test is judged.
 */
import type { Environment } from '../../core/environment.js';
import type { Micros } from '../../core/ports.js';
import type { TraceEvent } from '../../core/trace.js';
import { pendingTimers } from '../guard/timer-handles.js';
import type { Thrown } from '../hosts/failures.js';
import type { Machine } from '../hosts/machine.js';
import type { Ending, Kernel } from '../kernel/kernel.js';
import type { Process } from '../kernel/process.js';
import type { Case, Caveat } from '../../core/run.js';

/** Bounds the cost of a loop that never ends, and of busy hosts. */
const EVENTS_MAX = 2_000;
/** Later errors are only caveats. They mostly come from timeouts of 5 s or more, which a test runner would not live to see either. */
const FAILING_MICROS: Micros = 4_000_000;
const EVENTS_AFTER_FAILING_MAX = 200;
const LOOK_MICROS_MIN: Micros = 100;
/** From here on, the rate of events says something about the rest of the turn. */
const STEADY_MICROS: Micros = 100_000;

const lateError = (micros: Micros, error: string): Caveat => ({
  id: 'fails-later',
  text: `What the test has left behind fails ${micros < 1_000_000 ? 'within a second' : `about ${Math.round(micros / 1_000_000)} s`} after its end: ${error}. Await it, or cancel it.`,
});

const leftInterval = (ms: number, line: string | undefined): Caveat => ({
  id: `left-interval/${line ?? ms}`,
  text: `An interval of ${ms} ms${line === undefined ? '' : `, started from ${line},`} still runs after the test, and would keep a real process alive. Clear it, or call its unref().`,
});

export class LateTurn {
  /** From the start of the turn on. */
  hasBegun = false;
  readonly #kernel: Kernel;
  readonly #micros: Micros | undefined;
  readonly #caveat: (caveat: Caveat) => void;
  #begunMicros: Micros = 0;
  #kept: { readonly machine: Machine; readonly process: Process } | undefined;

  constructor(kernel: Kernel, run: Pick<Case, 'lateMicros'>, caveat: (caveat: Caveat) => void) {
    this.#caveat = caveat;
    this.#kernel = kernel;
    this.#micros = run.lateMicros;
  }

  /**
   * Call it when the function has returned. The result never resolves if the process must go on.
   * @param isNeeded even if it has nothing pending, since the checks of other hosts report through it.
   */
  keep(machine: Machine, isNeeded: boolean): Promise<never> | undefined {
    const { process } = machine;
    if (process === undefined || !(isNeeded || (this.#micros !== undefined && this.#isPending(process)))) return undefined;
    this.#kept = { machine, process };
    return machine.keepRunning();
  }

  /** Whether the error of the running process leaves the verdict as it is. One of the test is a caveat then. */
  excuses(reason: string, thrown: Thrown | undefined): boolean {
    if (this.#kept === undefined || this.#kernel.current !== this.#kept.process) return this.hasBegun;
    if (this.#canFail()) return false;
    const [line = ''] = reason.split('\n');
    this.#warn(thrown?.assertion?.summary ?? thrown?.uncaught?.line ?? line);
    return true;
  }

  /** Whether invariants and specs get the event. */
  shows({ node, body }: TraceEvent): boolean {
    if (node !== this.#kept?.machine.node || body.type !== 'check.failed' || !('check' in body) || body.check !== 'assert')
      return !this.hasBegun;
    if (!this.#canFail()) this.#warn('seen' in body ? String(body.seen) : 'sim.assert');
    return this.#canFail();
  }

  /** Undefined if nothing is pending. */
  take(keepRunning: () => Promise<Ending>): Promise<Ending> | undefined {
    const kernel = this.#kernel;
    const process = this.#kept?.process;
    if (process === undefined || !this.#isPending(process)) return undefined;
    this.hasBegun = true;
    const micros = this.#micros ?? 0;
    this.#begunMicros = kernel.now();
    // The turn is no part of the test's own time.
    kernel.simMicrosMax += micros;
    let eventsMax = kernel.eventsRun + EVENTS_MAX;
    let lastMicros = 0;
    let lastEvents = kernel.eventsRun;
    const look = (): void => {
      const elapsed = this.#elapsed();
      if (elapsed >= FAILING_MICROS) eventsMax = Math.min(eventsMax, kernel.eventsRun + EVENTS_AFTER_FAILING_MAX);
      if (elapsed >= micros || kernel.eventsRun >= eventsMax || !this.#isPending(process)) return kernel.stop();
      // The next look comes before the events would run out at their latest rate.
      const affordable = Math.floor(((elapsed - lastMicros) * (eventsMax - kernel.eventsRun)) / Math.max(1, kernel.eventsRun - lastEvents));
      const left = (elapsed < FAILING_MICROS ? Math.min(micros, FAILING_MICROS) : micros) - elapsed;
      [lastMicros, lastEvents] = [elapsed, kernel.eventsRun];
      const wait = Math.min(3 * elapsed, elapsed > STEADY_MICROS ? affordable : micros);
      kernel.after(Math.min(left, Math.max(LOOK_MICROS_MIN, wait)), undefined, 'late turn', look);
    };
    look();
    return keepRunning();
  }

  /** Call it after the turn, in which an interval may have cleared itself. */
  nameIntervals(environment: Environment | undefined): void {
    if (this.#kept === undefined || !this.hasBegun) return;
    const { machine, process } = this.#kept;
    for (const timer of pendingTimers(machine.ambient(process))) {
      const { _repeat: ms, origin } = timer;
      if (ms !== null && timer.hasRef()) this.#caveat(leftInterval(ms, origin && environment?.placeOf?.(origin)?.lines[0]));
    }
  }

  /** Ends the process without a turn. */
  drop(): void {
    const kept = this.#kept;
    this.#kept = undefined;
    if (kept === undefined) return;
    kept.process.alive = false;
    kept.machine.died(kept.process, 'process');
  }

  #elapsed(): Micros {
    return this.hasBegun ? this.#kernel.now() - this.#begunMicros : 0;
  }

  #canFail(): boolean {
    return !this.#kernel.isUnreferenced && this.#elapsed() <= FAILING_MICROS;
  }

  #warn(error: string): void {
    this.#caveat(lateError(this.#elapsed(), error));
  }

  /** Sockets are among its holds. Callbacks that wait for the end of a computation are no events. */
  #isPending(process: Process): boolean {
    return process.holds > 0 || this.#kernel.hasEventsOf(process) || (this.hasBegun && process.loop?.isBusy === true);
  }
}
