/**
 * What remains of the processes whose requests a node no longer remembers one by one. A request that may be a repetition costs a commit, even
 * if it only reads, so new processes and new requests must not fall under that doubt.
 */
import type { Clock, Micros } from '../../core/ports.js';
import { dropOldest } from '../primitives/oldest.js';
import { OUTCOME_KEPT_MICROS } from '../settings/limits.js';

export class ForgottenSenders {
  readonly #clock: Pick<Clock, 'monotonicMicros'>;
  readonly #max: number;
  /** By the random number of the process, oldest first. */
  readonly #senders = new Map<number, { readonly highest: number; readonly sinceMicros: Micros }>();
  /** After this, a repetition by a dropped sender would find no stored outcome anyway. */
  #doubtUntilMicros: Micros | undefined;

  constructor(clock: Pick<Clock, 'monotonicMicros'>, max: number) {
    this.#clock = clock;
    this.#max = max;
  }

  /** Whether any request may come from a sender of which nothing remains. */
  get hasDoubt(): boolean {
    return this.#doubtUntilMicros !== undefined && this.#clock.monotonicMicros() < this.#doubtUntilMicros;
  }

  add(incarnation: number, highest: number): void {
    this.#senders.set(incarnation, { highest, sinceMicros: this.#clock.monotonicMicros() });
    if (dropOldest(this.#senders, this.#max).length === 0) return;
    const [oldest] = this.#senders.values();
    this.#doubtUntilMicros = (oldest?.sinceMicros ?? 0) + OUTCOME_KEPT_MICROS;
  }

  /** Removes the sender, and returns the highest number of its requests; 0 for a new one. */
  take(incarnation: number): number {
    const highest = this.#senders.get(incarnation)?.highest ?? 0;
    this.#senders.delete(incarnation);
    return highest;
  }
}
