/**
 * Contract of this directory: checkers for guarantees that mention time. Their histories have the true time of each entry. An operation takes
 * effect at an unknown moment between its call and its response, so they report only what is wrong for every choice of these moments.
 */
import type { HistoryEvent, Invocation } from '../histories/history.js';
import type { Finding } from '../weak/weak-checker.js';

/** A broken rule. */
export interface Breach {
  /** What must hold, as a clause. */
  readonly rule: string;
  /** Values and lists in its text follow the first clause or are numbers, so that storms group equal failures. */
  readonly finding: Finding;
}

export interface TimedHistory {
  readonly invocations: readonly Invocation[];
  /** By how much wrong clocks may have shortened any duration that the system has measured. */
  readonly clockErrorMs: number;
  nodeOf(invocation: Invocation): string | undefined;
}

/** Programs read clocks in whole milliseconds, at both ends of a duration, and a timer may fire a millisecond early. */
const ROUNDING_MS = 2;

export const timeOf = ({ fields }: HistoryEvent): number => Number(fields['timeMs']);

/** The true time that has certainly passed when the system believes that `ms` have. */
export const certainMs = (ms: number, { clockErrorMs }: TimedHistory): number => Math.max(0, ms - clockErrorMs - ROUNDING_MS);
