/**
 * The contract of the catalogue. A known bug replaces some parts of the program under test by wrong ones, to check that the simulator finds
 * it. The program has no flag for bugs: it gets its parts from the runner.
 */
import type { KelpieParts } from '../../src/kelpie/parts.js';
import type { KnownBug } from '../../src/core/known-bug.js';

/** A bug of Kelpie. `parts` returns only the wrong parts. */
export const kelpieBug = (bug: Omit<KnownBug, 'parts'> & { parts(correct: KelpieParts): Partial<KelpieParts> }): KnownBug => ({
  ...bug,
  parts(correct) {
    // Every scenario runs Kelpie, so these are its parts.
    const parts = correct as KelpieParts;
    return { ...parts, ...bug.parts(parts) };
  },
});
