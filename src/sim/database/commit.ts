/** What a commit sends to the cluster, and what it gets back. */
import type { ReadSet } from './resolver.js';
import type { Mutation } from './write-buffer.js';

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
