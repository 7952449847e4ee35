/**
 * Contract of this folder: a determinism check repeats a run in a second process, whose environment differs in everything but the case, and
 * says whether both runs were equal. A cheaper check repeats it in a worker of its storm. The last three types are the messages between the two processes.
 */
import type { Discoveries } from '../../cases/discoveries.js';
import type { Case, Run, Verdict } from '../../../src/core/run.js';

/** What the first run gave, and the second must give too. */
export type Seen = Pick<Run, 'traceHash' | 'verdict'> & { readonly outputHash?: string | undefined };

export type DeterminismOutcome =
  | { readonly kind: 'equal'; readonly traceHash: string }
  /**
   * `report` has several lines: the first event that differs, the code that emitted it, and calls that read time or randomness from the host.
   */
  | { readonly kind: 'differs'; readonly signature: string; readonly report: string };

/** Passed on the command line of the second process, as one JSON argument. */
export interface SecondProcessSettings {
  readonly catalogueUrl: string;
  /** Forces garbage collection, and drains microtasks by macrotasks. */
  readonly different: boolean;
  /** Wall time between two heartbeats, at least. */
  readonly heartbeatMs: number;
}

export interface SecondRunOrder {
  /** In the first order of a process. */
  readonly discoveries?: Discoveries;
  readonly id: number;
  readonly run: Case;
  /** Whether invariants and specs are checked too. */
  readonly judged: boolean;
  /** `trace`: every event as text. A number: the details of the event with this index. */
  readonly want: 'hash' | 'trace' | number;
}

export type SecondRunAnswer =
  | {
      readonly id: number;
      readonly kind: 'simulated';
      readonly verdict: Verdict;
      readonly traceHash: string;
      readonly outputHash: string | undefined;
      readonly events: number;
      /** Empty unless wanted. */
      readonly trace: readonly string[];
      readonly details?: SecondRunDetails;
    }
  | { readonly id: number; readonly kind: 'refused'; readonly reason: string };

export interface SecondRunDetails {
  /** The code that emitted the event; empty when there was no such event. */
  readonly stack: string;
  /** Earlier calls that read time, randomness or locale from the host, each as its API and stack, the latest first. */
  readonly ambient: readonly string[];
}

/** The second process writes one of these characters to this pipe while it makes progress. Messages could wait for the end of a run. */
export const HEARTBEAT = { descriptor: 4, loading: 'l', running: 'r' } as const;
