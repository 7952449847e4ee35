/** Where a storm gets its batches from: its own count, or a queue that it shares with other machines. */
import type { Case } from '../../../src/core/run.js';
import type { Signal } from '../guided/signal.js';

export interface Batch {
  /** Positions in the plan. */
  readonly positions: readonly number[];
  /** Cases that replace the drawn ones, by position. */
  readonly cases?: ReadonlyMap<number, Case> | undefined;
  /** Called when all runs are done and `onResults` has their results. Only a guided storm has signals, by position. */
  end(signals?: ReadonlyMap<number, Signal>): Promise<void>;
  /** Called when the batch was not finished, so that another machine can take it. Never rejects. */
  giveBack(): Promise<void>;
}

export interface BatchSource {
  /**
   * Resolves to undefined when no runs are left, or when `mayBegin` returns false. `mayBegin` is called only when runs are left. May wait
   * for other machines, which may give their batches back.
   */
  take(mayBegin: () => boolean): Promise<Batch | undefined>;
}

/** Small, so that a lost batch costs little; larger than one, so that taking batches costs little. */
const BATCH = 8;

/** With `failFast`, no run may begin after the first failure, so a batch is one run. */
export const batchSize = (failFast: boolean): number => (failFast ? 1 : BATCH);

/** The batches of a storm that runs on one machine, in order. */
export class CountedBatches implements BatchSource {
  #next: number;

  /** @param done positions to leave out, besides those before `first`. */
  constructor(
    readonly runs: number,
    readonly size: number,
    readonly done: ReadonlySet<number>,
    first = 0,
  ) {
    this.#next = first;
  }

  async take(mayBegin: () => boolean): Promise<Batch | undefined> {
    const positions: number[] = [];
    while (positions.length < this.size && this.#next < this.runs) {
      if (this.done.has(this.#next)) {
        this.#next++;
        continue;
      }
      if (!mayBegin()) return undefined;
      positions.push(this.#next++);
    }
    return positions.length === 0 ? undefined : { positions, end: async () => {}, giveBack: async () => {} };
  }
}
