/**
 * Counts how often the stored keys of an actor show what its state says they must. An actor returns both numbers in its answers, and
 * `state-consistency` reports a violation when they differ.
 */
import type { Sequences } from '../../invariants/actor-state/state-consistency.js';
import type { Json } from '../../src/kelpie/values/json.js';

export class MatchCounter {
  #comparisons = 0;
  #matches = 0;

  compare(expected: Json, seen: Json): void {
    this.#comparisons += 1;
    if (JSON.stringify(expected) === JSON.stringify(seen)) this.#matches += 1;
  }

  /** The field names are those of `state-consistency`, which compares the two numbers. */
  get counts(): Sequences {
    return { stateSequence: this.#comparisons, keysSequence: this.#matches };
  }
}
