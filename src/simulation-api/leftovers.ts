/**
 * What the code under test waits for, and only its run can finish: generated callbacks, handles, `close` and `sim.sleep`. A run ends at its first
 * failure. A module that outlives it, such as a lock, would then wait in all later runs. So a test runner finishes these in another simulation.
 */
import { Attached } from '../core/attached.js';
import { running } from '../sim/guard/gate.js';
import { Timeout } from '../sim/guard/timer-handles.js';
import type { Sim } from './sim.js';

export const leftoversBySim = new Attached<Sim, Leftovers>();

export class Leftovers {
  /** True once the run is over. Nothing is judged then. */
  isAbandoned = false;
  #isFinishing = false;
  readonly #open = new Set<() => void>();

  get isEmpty(): boolean {
    return this.#open.size === 0;
  }

  /** Returns the function with which the run itself does the work. The work is done at most once. */
  add<Args extends unknown[]>(work: (...args: Args | []) => void): (...args: Args | []) => void {
    const once = (...args: Args | []): void => void (this.#open.delete(once) && work(...args));
    this.#open.add(once);
    if (this.#isFinishing) soon(once);
    return once;
  }

  /** Call it in another simulation. All work becomes a timeout of the running process, as does what is added until `stop`. */
  finish(): void {
    this.isAbandoned = true;
    if (this.#isFinishing) return;
    this.#isFinishing = true;
    for (const once of this.#open) soon(once);
  }

  stop(): void {
    this.#isFinishing = false;
    this.#open.clear();
  }
}

function soon(work: () => void): void {
  const process = running();
  if (process !== undefined) void new Timeout(process, 1, false, () => work());
}
