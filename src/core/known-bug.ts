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

/** From the root of the package. */
export const EDITED_DIRECTORY = 'src/kelpie';

/** A change of the source of the built-in project's runtime. */
export interface Edit {
  /** Below `EDITED_DIRECTORY`. */
  readonly file: string;
  /** It occurs exactly once in the unedited file. If it is empty, the replacement is added at the end. */
  readonly original: string;
  readonly replacement: string;
}

/** A known bug of the built-in project. Its runs load a bundle of the edited source, so the runtime needs no replaceable parts. */
export interface EditedBug extends Omit<KnownBug, 'parts'> {
  readonly edits: readonly Edit[];
}

export type Bug = KnownBug | EditedBug;
