/** Guesses the value that an object had before its history. The caller checks each guess. */
import { type Json, valueText } from '../linearizability/value-text.js';
import type { HistoryOperation } from '../linearizability/sequential-model.js';
import type { HistoryModel } from './model-functions.js';

/** An operation, and the whole state if it saw that. */
export interface Observation<Input> {
  readonly operation: HistoryOperation<Input, Json>;
  readonly seen: Json;
}

const SEEN_MAX = 8;
/** Changes that are concurrent with a read. Each doubles the guesses. */
const UNCERTAIN_MAX = 5;

/** The first states that were seen, and where changes can be undone, what one of them was before. Null means that none was seen. */
export function firstValues<State, Input>(
  { model, undo }: HistoryModel<State, Input>,
  history: readonly Observation<Input>[],
): readonly Json[] {
  const reads = history.filter(({ seen }) => seen !== null).slice(0, SEEN_MAX);
  const guesses = reads.map(({ seen }) => seen);
  if (undo !== undefined) {
    const changes = history.map(({ operation }) => operation).filter(({ input }) => model.isRead?.(input) !== true);
    const [clearest] = reads
      .map(({ seen, operation: { call, end = call } }) => ({
        seen,
        before: changes.filter((change) => (change.end ?? call) < call),
        uncertain: changes.filter((change) => (change.end ?? call) >= call && change.call <= end),
      }))
      .sort((a, b) => a.uncertain.length - b.uncertain.length);
    if (clearest !== undefined) {
      const values = [clearest.before.reduce((value, { input }) => undo(value, input), clearest.seen)];
      for (const { input } of clearest.uncertain.slice(0, UNCERTAIN_MAX)) values.push(...values.map((value) => undo(value, input)));
      guesses.push(...values.filter(isPlausible));
    }
  }
  return [...new Map(guesses.map((value) => [valueText(value), value])).values()];
}

/** An amount below zero is the trace of a lost change, and hardly a first value. */
const isPlausible = (value: Json): boolean =>
  typeof value === 'object' && value !== null ? Object.values(value).every(isPlausible) : typeof value === 'number' && value >= 0;
