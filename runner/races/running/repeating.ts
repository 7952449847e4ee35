/**
 * A job that runs every few minutes falls into some warm trial, and would make the app seem to remember a request. So a trial with an unknown write
 * between its requests is played again. If the write comes again, it is the work of the requests, and known from then on.
 */
import type { Plan } from '../../../src/races/plan.js';
import type { WarmPlayed } from '../../../src/races/scenario.js';

/** The second play may meet another job. */
const PLAYS_MAX = 3;

export class Repeating {
  /** Signatures of what requests write after their responses. */
  readonly #known = new Set<string>();

  learnFrom(other: Repeating): void {
    for (const signature of other.#known) this.#known.add(signature);
  }

  /** Returns the last result. */
  async untilUndisturbed({ habits }: Plan, play: () => Promise<WarmPlayed | undefined>): Promise<WarmPlayed | undefined> {
    let played = await play();
    for (let plays = 1; plays < PLAYS_MAX; plays++) {
      if (played === undefined || played.obstacle !== undefined || played.isStuck) break;
      const unknown = played.strayWrites.filter((signature) => !this.#known.has(signature));
      if (unknown.length === 0) break;

      played = await play();
      const repeated = played?.strayWrites.filter((signature) => unknown.includes(signature)) ?? [];
      for (const signature of repeated) if (habits.occasional?.includes(signature) !== true) this.#known.add(signature);
    }
    return played;
  }
}
