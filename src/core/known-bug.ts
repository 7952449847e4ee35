/** A known bug replaces some parts of the program under test by wrong ones, to check that the simulator finds it. The program has no flag for bugs. */

export interface KnownBug {
  readonly id: string;
  /** What is wrong, in one line. Shown by `list bugs`. */
  readonly summary: string;
  /** A spec and its configuration in which a model checker finds the same bug. */
  readonly spec?: { readonly module: string; readonly config: string };
  /**
   * The check that must catch it: the id of an invariant, or a verdict such as `liveness`. `bugs` then counts no other failure. Without it,
   * any failure counts.
   */
  readonly violates?: string;
  /** The scenarios that are about its part, the likeliest first. `bugs` spends no time on the others, or with `--default-storm` tries them last. */
  readonly scenarios?: readonly string[];
  /** All parts of the program, some of them wrong. */
  parts(correct: unknown): unknown;
}
