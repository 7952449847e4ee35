/**
 * The contract of the catalogue. A known bug replaces some parts of the program under test by wrong ones, to check that the simulator finds
 * it. The program has no flag for bugs: it gets its parts from the runner.
 */
import type { KelpieParts } from '../../src/kelpie/parts.js';
import type { KnownBug } from '../../src/core/known-bug.js';

/** Returns only the parts that it replaces. */
type Replacement = (correct: KelpieParts) => Partial<KelpieParts>;

export interface KelpieBug extends KnownBug {
  readonly violates: string;
  /**
   * For a bug that needs more code than its defect: the same code without the defect. It must pass every run, or the bug could be found for
   * the way in which it was planted.
   */
  readonly repaired?: Replacement;
}

export const kelpieBug = (bug: Omit<KelpieBug, 'parts'> & { readonly parts: Replacement }): KelpieBug => ({
  ...bug,
  parts(correct) {
    // Every scenario runs Kelpie, so these are its parts.
    const parts = correct as KelpieParts;
    return { ...parts, ...bug.parts(parts) };
  },
});
