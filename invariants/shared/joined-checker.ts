/** A checker that passes events on to others, and has compared what they have. */
import type { Checker } from '../../src/core/invariant.js';

export class JoinedChecker implements Checker {
  constructor(
    private readonly parts: readonly Pick<Checker, 'comparisons'>[],
    readonly observe: Checker['observe'],
  ) {}

  get comparisons(): number {
    return this.parts.reduce((sum, { comparisons = 0 }) => sum + comparisons, 0);
  }
}
