/** Every rule of the selection gives weights to happenings, on one scale. The heaviest become the story. */
import type { Happening } from './happenings.js';

export const LINES = { min: 8, max: 24 };
const RELATED_MAX = 60;

/** From `context` down, happenings only fill a story that is short. Below `recent`, they are only listed as related. */
export const WEIGHT = {
  failure: 100,
  nearest: 98,
  fault: 95,
  crash: 92,
  progress: 90,
  race: 88,
  inFlight: 84,
  observation: 80,
  aftermath: 76,
  retry: 72,
  error: 62,
  write: 56,
  context: 40,
  recent: 10,
  related: 5,
} as const;

export class Weights {
  /** Earlier happenings get no weight. */
  firstIndex = 0;
  readonly #weights = new Map<Happening, number>();
  readonly #alone = new Set<Happening>();

  /** A happening keeps the highest weight that it gets. */
  weigh(some: readonly (Happening | undefined)[], weight: number): void {
    for (const one of some)
      if (one !== undefined && one.index >= this.firstIndex) this.#weights.set(one, Math.max(weight, this.#weights.get(one) ?? 0));
  }

  /** For what happens during a request that is of no interest. */
  weighAlone(some: readonly Happening[], weight: number): void {
    for (const one of some) if (!this.#weights.has(one)) this.#alone.add(one);
    this.weigh(some, weight);
  }

  /** In the order of the run. A line comes with the request that it belongs to. */
  chosen(): readonly Happening[] {
    const chosen = new Set<Happening>();
    for (const [one, weight] of this.#heaviestFirst()) {
      if (weight < WEIGHT.recent || chosen.size >= (weight > WEIGHT.context ? LINES.max : LINES.min)) break;
      for (let part: Happening | undefined = one; part !== undefined; part = this.#alone.has(part) ? undefined : part.within)
        chosen.add(part);
    }
    return [...chosen].sort((a, b) => a.index - b.index);
  }

  /** The indices of the events behind a longer selection. */
  related(): readonly number[] {
    return this.#heaviestFirst()
      .map(([{ index }]) => index)
      .filter(Number.isInteger)
      .slice(0, RELATED_MAX);
  }

  #heaviestFirst(): readonly (readonly [Happening, number])[] {
    return [...this.#weights].sort(([a, x], [b, y]) => y - x || b.index - a.index);
  }
}
