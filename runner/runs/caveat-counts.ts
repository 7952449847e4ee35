/** Counts in how many runs each caveat applied. */
import type { Caveat } from '../../src/core/run.js';

export type CountedCaveat = Caveat & { readonly runs: number };

export class CaveatCounts {
  readonly #counted = new Map<string, CountedCaveat>();

  /** Adds the caveats of one run, or of so many. */
  add(caveats: readonly Caveat[] = [], runs = 1): void {
    for (const caveat of caveats) this.#counted.set(caveat.id, { ...caveat, runs: (this.#counted.get(caveat.id)?.runs ?? 0) + runs });
  }

  /** Sorted by id. */
  all(): readonly CountedCaveat[] {
    return [...this.#counted.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  }
}
