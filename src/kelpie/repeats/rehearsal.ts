/**
 * A simulation of a user's actors makes every operation with an effect run once more before it ends, and compares the two runs. So it need not
 * wait for a crash at the right moment. A real node has no such hook.
 */
import type { Json } from '../values/json.js';
import type { JournalEntry, Place } from './journal-entries.js';

/** What a run would commit or respond. */
export interface Computed {
  /** Its result, or else the code of its error. */
  readonly result?: Json;
  readonly error?: string;
  /** Undefined if the code has not used it. */
  readonly state: unknown;
  /** The checksums of the keys that it has written, and the payloads of the reminders that it has set. Null deletes one. */
  readonly kv: Readonly<Record<string, number | null>>;
  readonly reminders: Readonly<Record<string, string | null>>;
}

export interface Rehearsal {
  /** Whether the result of this record is lost, as if its node had died before storing it. */
  losesResult(actor: string, record: string): boolean;
  /** The run has ended with this. Returns what gets the end of its repeat, or undefined if there is to be none. */
  repeat(actor: string, operation: string, first: Computed): ((second: Computed) => void) | undefined;
}

/** All that a run has got, so that its rehearsal gets the same: a journal has only what came before the last effect. */
export interface WholeRun {
  readonly entries: readonly JournalEntry[];
  readonly end: Place;
  /** The time and randomness after its last call. */
  readonly inputs: string | undefined;
}
