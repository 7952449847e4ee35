/** How the time and randomness that the code of an operation takes reach its journal. */
import type { Random } from '../../core/ports.js';
import type { Json } from '../values/json.js';

/** Returns what an earlier run got from this source at this place, and otherwise the result of `take`. That must draw only from `random`. */
export type Input = <T extends Json>(source: string, take: (random: Random) => T) => T;

export interface InputScope {
  /** Runs code so that `Date`, `Math.random` and `randomUUID` go through `input`, or are the ordinary ones if that is undefined. */
  run<T>(input: Input | undefined, code: () => T): T;
  /** That of the code that is running. */
  getStore(): Input | undefined;
}
