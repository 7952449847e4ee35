/** A known bug replaces some parts of the program under test by wrong ones, to check that the simulator finds it. The program has no flag for bugs. */

export interface KnownBug {
  readonly id: string;
  /** What is wrong, in one line. Shown by `list bugs`. */
  readonly summary: string;
  /** A spec and its configuration in which a model checker finds the same bug. */
  readonly spec?: { readonly module: string; readonly config: string };
  /** For a bug that takes many seeds: the scenarios that are about its part. `bugs` then spends no time on the others. */
  readonly scenarios?: readonly string[];
  /** All parts of the program, some of them wrong. */
  parts(correct: unknown): unknown;
}
