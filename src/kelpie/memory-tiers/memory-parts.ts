/** The replaceable parts of an agent's memory. */
import type { Micros } from '../../core/ports.js';
import { Lane, type TaskLane } from '../primitives/lane.js';

/** Runs the operations of one agent's memory one at a time. */
export type MemoryLane = TaskLane;

export interface MemoryParts {
  /** How many entries the next page of a scan takes; `max` by default. A simulation gives `batchSize`. */
  readonly pageSize?: (max: number) => number;
  readonly lane: () => MemoryLane;
  /** Whether an entry of working memory has expired. */
  readonly expired: (expiresMicros: Micros | null, nowMicros: Micros) => boolean;
  /**
   * Called when there is no space for a new entry. `drop` deletes expired entries and returns their size. Returns how many bytes were
   * freed.
   */
  readonly reclaim: (drop: () => Promise<number>) => Promise<number>;
}

export const correctMemoryParts: MemoryParts = {
  lane: () => new Lane(),
  expired: (expiresMicros, nowMicros) => expiresMicros !== null && nowMicros >= expiresMicros,
  reclaim: (drop) => drop(),
};
