/** Which buggify points are active in a run. A `simulation()` does not declare its points, so its cases have one entry that stands for all. */
import type { Random } from '../../core/ports.js';

/** Each point that the case does not name is then active in half of the runs. */
export const ANY_POINT = '*';
/** An active buggify point returns true once in so many calls. FoundationDB uses one in four. */
export const BUGGIFY_ONE_IN: readonly number[] = [2, 4, 4, 16, 64];

export class BuggifyPoints {
  readonly #random: Random;
  readonly #isOpen: boolean;
  readonly #points: Map<string, number | undefined>;

  constructor(choices: Readonly<Record<string, number>>, random: Random) {
    this.#random = random;
    this.#points = new Map(Object.entries(choices));
    this.#isOpen = this.#points.delete(ANY_POINT);
  }

  /** The point returns true once in so many calls. Undefined if it never does. */
  oneIn(point: string): number | undefined {
    if (this.#isOpen && !this.#points.has(point)) {
      const own = this.#random.fork(`point ${point}`);
      this.#points.set(point, own.chance(1, 2) ? own.pick(BUGGIFY_ONE_IN) : undefined);
    }
    return this.#points.get(point);
  }

  /** The active points by name, which give the same run and can be shrunk one by one. Undefined if the case names them already. */
  named(): Readonly<Record<string, number>> | undefined {
    if (!this.#isOpen) return undefined;
    return Object.fromEntries([...this.#points].filter((entry): entry is [string, number] => entry[1] !== undefined));
  }
}
