/** What a commit sends to the cluster, and what it gets back. */
import type { Mutation } from './write-buffer.js';

/** The keys that a transaction read, and those that it declared as read. */
export interface ReadSet {
  readonly points: Iterable<string>;
  /** No range is empty. */
  readonly ranges: readonly (readonly [begin: string, end: string])[];
}

/** The position of a commit among all others. */
export interface Committed {
  readonly version: number;
  /** Its place among the commits of its version. */
  readonly order: number;
}

/** What a transaction sends to be committed. */
export interface CommitPayload {
  readonly mutations: readonly Mutation[];
  readonly reads: ReadSet;
  /** Ranges that count as written, besides those of the mutations. */
  readonly writeRanges: readonly (readonly [begin: string, end: string])[];
  readonly bytes: number;
}
