/**
 * Enumerates the routes of a search. A route lists the choices of a run; after its end, the run takes the default choice each time. Every
 * decision that a run meets has other choices, which give new routes. Schedules closest to the default are tried first, so that the first
 * failure is a simple one.
 */
import type { DecisionPoint } from '../../../src/sim/kernel/explorer.js';

/** The choices of a run up to its last deviation from the default, which is 0. */
export type Route = readonly number[];

/** Routes with the same number of deviations, in the order in which they were found. */
interface Row {
  routes: Route[];
  next: number;
}

export class Odometer {
  /** By number of deviations. */
  readonly #rows: Row[] = [{ routes: [[]], next: 0 }];
  /** How many choices of a decision have routes already, by the choices before it. */
  readonly #choicesKnown = new Map<string, number>();
  #known = 1;
  #taken = 0;

  /** Number of routes found so far. */
  get known(): number {
    return this.#known;
  }

  /** Number of routes that were not taken yet. */
  get waiting(): number {
    return this.#known - this.#taken;
  }

  /** The fewest deviations of a waiting route; undefined when none waits. */
  get turns(): number | undefined {
    const turns = this.#rows.findIndex(({ routes, next }) => next < routes.length);
    return turns < 0 ? undefined : turns;
  }

  /** Takes up to this many routes, all with the fewest deviations. */
  take(most: number): Route[] {
    const row = this.#rows[this.turns ?? 0];
    if (row === undefined) return [];
    const taken = row.routes.slice(row.next, row.next + most);
    row.next += taken.length;
    this.#taken += taken.length;
    if (row.next === row.routes.length) {
      row.routes = [];
      row.next = 0;
    }
    return taken;
  }

  /** Adds a route for each other choice of the decisions that the run of this route met. */
  branch(route: Route, points: readonly DecisionPoint[]): void {
    for (const { position, choices, own, entangled } of points) {
      const before = Array.from({ length: position }, (_, i) => route[i] ?? 0);
      const key = before.join();
      const known = this.#choicesKnown.get(key) ?? 1;
      const reachable = entangled ? choices : Math.max(known, own);
      if (reachable <= known) continue;
      this.#choicesKnown.set(key, reachable);
      const turns = before.filter((choice) => choice > 0).length + 1;
      const row = (this.#rows[turns] ??= { routes: [], next: 0 });
      for (let choice = known; choice < reachable; choice++) row.routes.push([...before, choice]);
      this.#known += reachable - known;
    }
  }
}
