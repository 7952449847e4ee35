/**
 * The contract of the two rules for an operation that runs again: `watched-calls.ts` reports calls that differ from those of earlier runs, and
 * `strict-calls.ts` rejects them. Each run has a rule of its own, and all share the journal.
 */
import type { Micros } from '../../core/ports.js';
import type { CallResponse, OutgoingCall, Remains } from '../calls/call.js';
import type { CallMismatch } from '../events/repeat-events.js';
import type { KelpieError } from '../values/errors.js';
import { requestId } from '../values/ids.js';
import type { Json } from '../values/json.js';
import type { JournalEntry } from './journal-entries.js';
import type { RunInputs } from './recorded-inputs.js';

/** The called actors may keep a result for several times `outcomeKeptMicros`. A run that found it without the journal would miss its refund. */
export const KEPT_FACTOR = 24;

/** Errors: any `KelpieError`. */
export type Send = (call: OutgoingCall) => Promise<CallResponse>;

/** How the code of a run has thrown. */
export interface Throw {
  /** A `KelpieError` is a rejection. Any other error may mean "not yet". */
  readonly thrown: unknown;
  /** It has used the state or the keys of its actor, which may change before the next run. */
  readonly hasReadOwnData: boolean;
}

export interface CallRule {
  /** How long the journal is kept. */
  readonly keptMicros: Micros;
  /** For the time and randomness of `ctx`, if the rule repeats them. */
  readonly inputs?: RunInputs;
  /** The run is the first with calls, and no other actor has kept anything of them. So no repeat needs its journal. */
  readonly leavesNothing?: boolean;
  /** Makes the next call of the run through `send`, or responds from the journal. Errors: any `KelpieError`. */
  make(call: OutgoingCall, send: Send): Promise<Json>;
  /** The run is over. Returns why it must fail, whatever its code has caught. */
  end(hasReturned: boolean): KelpieError | undefined;
  /** What the calls leave behind if the code has thrown. */
  remains(thrown: Throw): Remains | undefined;
}

/** The call under the id that its entry gives it. */
export const renamed = (call: OutgoingCall, { undone }: JournalEntry): OutgoingCall =>
  undone === undefined ? call : { ...call, request: requestId(`${call.request}.${undone}`) };

/** Emits the mismatch of the call with this number, and returns the event. */
export type ReportMismatch = (number: number, earlier: JournalEntry, how: CallMismatch['how']) => CallMismatch;

/** Reports the first effect of earlier runs that a successful run has not repeated. One without any call rests on no stored result. */
export function reportOmission<T>(
  entries: readonly JournalEntry[],
  calls: number,
  report: (...mismatch: Parameters<ReportMismatch>) => T,
): T | undefined {
  if (calls === 0) return undefined;
  const number = entries.findIndex(({ mayHaveEffect, isRead }, at) => at >= calls && mayHaveEffect && !isRead);
  const omitted = entries[number];
  return omitted && report(number, omitted, 'omitted');
}
