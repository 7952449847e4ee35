/** Collects the results of a storm from this machine, from others, and from its folder. Each run counts once, however often it arrives. */
import type { StormReport } from '../../../reports/storm-report.js';
import { UsageError } from '../../../src/core/usage-error.js';
import type { Visits } from '../../tla/conformance/visits.js';
import type { SeedResult } from './seed-result.js';
import type { Store } from './store.js';
import { Tally } from './tally.js';

export class Gathered {
  readonly tally: Tally;
  /** Positions in the plan that have results. */
  readonly done: ReadonlySet<number>;
  readonly #done = new Set<number>();
  /** The machine that ran each position, in a shared storm. */
  readonly #machineOf = new Map<number, string>();
  #store: Store | undefined;
  #sealed = false;

  constructor(scenarios: readonly string[]) {
    this.tally = new Tally(scenarios);
    this.done = this.#done;
  }

  /** Writes the results that arrive from now on to this folder too. */
  keepIn(store: Store | undefined): void {
    this.#store = store;
  }

  /** Ignores results that arrive from now on, so that the report and the folder stay equal. */
  seal(): void {
    this.#sealed = true;
  }

  /** @param machine the one that did the runs, in a shared storm. When two machines did the same run, the first one counts. */
  add(results: readonly SeedResult[], visits: readonly Visits[], machine?: string): void {
    if (this.#sealed) return;
    const newVisits = this.tally.visit(visits);
    const newResults = results.filter(({ position }) => !this.#done.has(position));
    for (const result of newResults) {
      this.#done.add(result.position);
      this.tally.add(result);
    }
    if (machine !== undefined) {
      for (const { position } of results) if (!this.#machineOf.has(position)) this.#machineOf.set(position, machine);
    }
    if (newResults.length + newVisits.length > 0) this.#store?.append(newResults, newVisits);
  }

  /** Only stores them, in case the storm is killed before they are final. */
  keepUnconfirmed(results: readonly SeedResult[]): void {
    try {
      this.#store?.appendUnconfirmed(results);
    } catch (error) {
      // The final results meet the full disk too, and are counted first.
      if (!(error instanceof UsageError)) throw error;
    }
  }

  /** Whether the other machines know the result of this position. */
  isShared(position: number): boolean {
    return this.#machineOf.has(position);
  }

  /** How many runs each machine did, sorted by name. */
  machines(): NonNullable<StormReport['machines']> {
    const runs = new Map<string, number>();
    for (const machine of this.#machineOf.values()) runs.set(machine, (runs.get(machine) ?? 0) + 1);
    return [...runs].map(([name, own]) => ({ name, runs: own })).sort((a, b) => (a.name < b.name ? -1 : 1));
  }
}
