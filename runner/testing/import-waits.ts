/** Vite takes milliseconds to load a new module, and other work of the test runs meanwhile. These are the waits of one run, in simulated time. */
import type { Ambient } from '../../src/core/ambient.js';
import type { Micros } from '../../src/core/ports.js';
import { globalObject, memberOf } from '../../src/sim/guard/gate.js';

/** The longest wait for a module that Vite has cached, for a small one, and for one with imports. */
const LONGEST_MICROS: readonly Micros[] = [200, 2_000, 20_000];

/** `vi.dynamicImportSettled` waits until it is empty. */
const resolving = (): Set<unknown> | undefined =>
  memberOf(globalObject('__vitest_worker__'), 'resolvingModules') as Set<unknown> | undefined;

export class ImportWaits {
  /** By process and module, so that imports of one module end in their order. */
  readonly #pending = new Map<Ambient['random'], Map<object, Promise<void>>>();
  readonly #ends: (() => void)[] = [];

  /** Whether the run has imported a new module. */
  get hasBegun(): boolean {
    return this.#ends.length > 0;
  }

  waitFor(module: object, ambient: Ambient): Promise<void> {
    const own = this.#pending.get(ambient.random) ?? new Map<object, Promise<void>>();
    const wait = own.get(module) ?? this.#begin(ambient, () => own.delete(module));
    this.#pending.set(ambient.random, own.set(module, wait));
    return wait;
  }

  /** Call it after the run. */
  end(): void {
    for (const end of this.#ends) end();
  }

  #begin(ambient: Ambient, forget: () => void): Promise<void> {
    const random = ambient.random.fork(`import ${this.#ends.length}`);
    const end = (): void => {
      resolving()?.delete(end);
      forget();
    };
    resolving()?.add(end);
    this.#ends.push(end);
    ambient.onEnded?.(end);
    const waited = new Promise<void>((resolve) => ambient.after(random.between(1, random.pick(LONGEST_MICROS)), resolve, 'pipe'));
    return waited.then(end);
  }
}
