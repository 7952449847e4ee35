/** How the time and randomness that the code of an operation takes reach its journal. */
import type { Json } from '../values/json.js';

/** Returns what an earlier run got from this source at this place, and otherwise the result of `take`. */
export type Input = <T extends Json>(source: string, take: () => T) => T;

export interface InputScope {
  /** Runs code so that `Date`, `Math.random` and `randomUUID` go through `input`, or are the ordinary ones if that is undefined. */
  run<T>(input: Input | undefined, code: () => T): T;
  /** That of the code that is running. */
  getStore(): Input | undefined;
}
