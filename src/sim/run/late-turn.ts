/**
 * A test runner fails a file for an error in a callback that a test has not awaited. So the process of a simulation's function outlives that
 * function, and what it has left pending gets a turn after the last phase. Other hosts respond meanwhile, but only the test is judged.
 */
import type { Micros } from '../../core/ports.js';
import type { TraceEvent } from '../../core/trace.js';
import type { Thrown } from '../hosts/failures.js';
import type { Machine } from '../hosts/machine.js';
import type { Ending, Kernel } from '../kernel/kernel.js';
import type { Process } from '../kernel/process.js';

/** Bounds the cost of a loop that never ends, and of busy hosts. */
const EVENTS_MAX = 2_000;
const LOOK_MICROS_MIN: Micros = 100;

export class LateTurn {
  /** From the start of the turn on. */
  hasBegun = false;
  readonly #kernel: Kernel;
  readonly #micros: Micros | undefined;
  readonly #countsAllErrors: boolean;
  #kept: { readonly machine: Machine; readonly process: Process } | undefined;

  /** @param countsAllErrors otherwise only failed assertions count. */
  constructor(kernel: Kernel, micros: Micros | undefined, countsAllErrors: boolean) {
    this.#kernel = kernel;
    this.#micros = micros;
    this.#countsAllErrors = countsAllErrors;
  }

  /** Call it when the function has returned. The result never resolves if the process must go on. */
  keep(machine: Machine): Promise<never> | undefined {
    const { process } = machine;
    if (this.#micros === undefined || process === undefined || !this.#isPending(process)) return undefined;
    this.#kept = { machine, process };
    machine.outlive(process);
    return new Promise(() => undefined);
  }

  /** Whether the error of the running process leaves the verdict as it is. */
  excuses(thrown: Thrown | undefined): boolean {
    if (this.#kept === undefined || this.#kernel.current !== this.#kept.process) return this.hasBegun;
    return !this.#countsAllErrors && thrown?.assertion === undefined;
  }

  /** Whether invariants and specs get the event. */
  shows({ node, body }: TraceEvent): boolean {
    return (
      !this.hasBegun || (node === this.#kept?.machine.node && body.type === 'check.failed' && 'check' in body && body.check === 'assert')
    );
  }

  /** Undefined if nothing is pending. */
  take(keepRunning: () => Promise<Ending>): Promise<Ending> | undefined {
    const kernel = this.#kernel;
    const process = this.#kept?.process;
    if (process === undefined || !this.#isPending(process)) return undefined;
    this.hasBegun = true;
    const begunMicros = kernel.now();
    const eventsMax = kernel.eventsRun + EVENTS_MAX;
    const look = (): void => {
      const elapsed = kernel.now() - begunMicros;
      const left = (this.#micros ?? 0) - elapsed;
      if (left <= 0 || kernel.eventsRun >= eventsMax || !this.#isPending(process)) kernel.stop();
      else kernel.after(Math.min(left, Math.max(LOOK_MICROS_MIN, 3 * elapsed)), undefined, 'late turn', look);
    };
    look();
    return keepRunning();
  }

  /** Ends the process without a turn. */
  drop(): void {
    const kept = this.#kept;
    this.#kept = undefined;
    if (kept === undefined) return;
    kept.process.alive = false;
    kept.machine.died(kept.process, 'process');
  }

  /** Sockets are among its holds. Callbacks that wait for the end of a computation are no events. */
  #isPending(process: Process): boolean {
    return process.holds > 0 || this.#kernel.hasEventsOf(process) || (this.hasBegun && process.loop?.isBusy === true);
  }
}
