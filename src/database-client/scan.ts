/** What a range read requests of a store, and what it gets. */
import type { ReadItem } from './read-cache.js';

/** A key selector on an internal key. */
export interface Selector {
  readonly key: string;
  readonly orEqual: boolean;
  readonly offset: number;
}

/** The key from which a selector counts. It selects the `offset`-th key from here on, or the `1 - offset`-th before. */
export const selectorStart = (selector: Selector): string => (selector.orEqual ? `${selector.key}\0` : selector.key);

/** Limits of one range read; 0 means none. A read stops when it reaches one, and returns at least one item. */
export interface ScanLimits {
  readonly items: number;
  readonly bytes: number;
}

export interface Stretch {
  readonly begin: string;
  readonly end: string;
  /** The most that the reader can use. */
  readonly limits: ScanLimits;
}

export interface Scan {
  readonly items: readonly ReadItem[];
  /** A limit was reached, so the range may hold more. */
  readonly more: boolean;
}

export const isFull = (limits: ScanLimits, items: number, bytes: number): boolean =>
  (limits.items > 0 && items >= limits.items) || (limits.bytes > 0 && bytes >= limits.bytes);
