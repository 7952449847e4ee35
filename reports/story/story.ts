/**
 * Contract of this directory: the story of a failure, as plain data that the terminal and the page show alike. Its lines are
 * chosen by cause: the faults that the failure needs, what they interrupted, and what happened to the data concerned.
 */
import type { Micros, NodeId } from '../../src/core/ports.js';

export interface StoryLine {
  /** The index of its event. What happened between two events, such as a write to a file, has a fraction. */
  readonly index: number;
  readonly at: Micros;
  readonly host: NodeId;
  readonly words: string;
  /** `file:line` in the user's code. */
  readonly source?: string | undefined;
  /** The host that sent the request, or that gets the response. */
  readonly peer?: NodeId | undefined;
  /** Which way messages go between `peer` and `host`. */
  readonly direction?: 'in' | 'out' | 'both' | undefined;
  /** Numbers the requests of the story that have lines of their own. */
  readonly request?: number | undefined;
  /** Whether it is the first line of that request. */
  readonly opens?: boolean | undefined;
  /** A `witness` contradicts the failing event, or is an operation that shows the failure. */
  readonly mark?: 'failure' | 'witness' | 'fault' | 'race' | undefined;
  /** The further lines of `words`, or of a warning or an error that a program prints. */
  readonly rest?: readonly string[] | undefined;
  /** What was in flight at a fault, remarks on a race, and where a wrong value went. */
  readonly notes?: readonly string[] | undefined;
}

/** A transaction, or a wait for a lock. `from` and `to` are indices of events; `to` is -1 if it never ends. */
export interface StoryBar {
  readonly kind: 'transaction' | 'lock-wait';
  /** The client of the database. */
  readonly host: NodeId;
  readonly from: number;
  readonly to: number;
  readonly title: string;
}

/** The first things that a failing and a passing run do differently. */
export interface Parting {
  /** What is different about the passing run, such as `without crash/kill on bank`. */
  readonly change: string;
  /** Whether each side has only what the other never does afterwards, instead of its next steps. */
  readonly isOnlyDifferences: boolean;
  readonly failing: readonly StoryLine[];
  readonly passing: readonly StoryLine[];
}

export interface Story {
  readonly lines: readonly StoryLine[];
  readonly bars: readonly StoryBar[];
  /** For a run that got stuck: who waits for what at its end, one sentence each. */
  readonly waiting: readonly string[];
  readonly parting?: Parting;
}
