/** Shortens the search for an object that holds one value: a register, or a key of a store. */
import type { HistoryOperation, LeadsOn } from './sequential-model.js';
import { type Json, valueText } from './value-text.js';

type ValueInput =
  | { readonly kind: 'read' | 'get' | 'delete' }
  | { readonly kind: 'write' | 'put'; readonly value: Json }
  | { readonly kind: 'append'; readonly value: string }
  | { readonly kind: 'cas'; readonly from: Json; readonly to: Json };
type Operation = HistoryOperation<ValueInput, Json>;

/** The value with which an operation replaces the old one. */
function madeBy(input: ValueInput): Json | undefined {
  if (input.kind === 'write' || input.kind === 'put') return input.value;
  if (input.kind === 'cas') return input.to;
  return input.kind === 'delete' ? null : undefined;
}

/** The value with which an operation compares the state. */
function comparedBy({ input, output }: Operation): Json | undefined {
  if (input.kind === 'cas') return input.from;
  return input.kind === 'read' || input.kind === 'get' ? output : undefined;
}

/** The only value after which an operation fits. */
const neededBy = (operation: Operation): Json | undefined =>
  operation.input.kind === 'cas' && operation.output !== true ? undefined : comparedBy(operation);

/** Equal values have one key. A map also shares it with the string of its text, which only weakens the pruning. */
const keyOf = (value: Json): Json => (typeof value === 'object' && value !== null ? valueText(value) : value);

const hasAppends = (history: readonly Operation[]): boolean => history.some(({ input }) => input.kind === 'append');

export const valueLeadsOn = (history: readonly Operation[]): LeadsOn<Json> =>
  hasAppends(history) ? textsStayReadable(history) : valuesStayReadable(history);

/** The operations that have the same key, from the last to the first. */
class OperationsByKey {
  readonly #last = new Map<Json, number>();
  readonly #before: readonly number[];

  constructor(history: readonly Operation[], valueOf: (operation: Operation) => Json | undefined) {
    this.#before = history.map((operation, index) => {
      const value = valueOf(operation);
      if (value === undefined) return -1;
      const key = keyOf(value);
      const before = this.#last.get(key) ?? -1;
      this.#last.set(key, index);
      return before;
    });
  }

  every(key: Json, holds: (operation: number) => boolean): boolean {
    for (let index = this.#last.get(key) ?? -1; index !== -1; index = this.#before[index] ?? -1) if (!holds(index)) return false;
    return true;
  }
}

/** A value that is still to be read must not be replaced, unless an operation that is not placed yet can write it again. */
function valuesStayReadable(history: readonly Operation[]): LeadsOn<Json> {
  const needing = new OperationsByKey(history, neededBy);
  const making = new OperationsByKey(history, ({ input }) => madeBy(input));
  return (state, isPlaced, before) => {
    const key = keyOf(before);
    return !making.every(key, isPlaced) || needing.every(key, isPlaced) || key === keyOf(state);
  };
}

/** How many of the next reads a text is compared with. */
const READS_AHEAD = 2;

/** What an append finds in a value. */
const textIn = (value: Json): string => (typeof value === 'string' ? value : '');

/** A text that is read next must begin with the state, or with a value that is still to be written. */
function textsStayReadable(history: readonly Operation[]): LeadsOn<Json> {
  const reads: { readonly index: number; readonly end: number; readonly text: string }[] = [];
  const lengths = new Set<number>();
  history.forEach((operation, index) => {
    const text = neededBy(operation);
    const made = madeBy(operation.input);
    if (typeof text === 'string' && operation.end !== undefined) reads.push({ index, end: operation.end, text });
    if (made !== undefined) lengths.add(textIn(made).length);
  });
  reads.sort((a, b) => a.end - b.end);
  const making = new OperationsByKey(history, ({ input }) => {
    const made = madeBy(input);
    return made === undefined ? undefined : textIn(made);
  });
  const madeLengths = [...lengths];
  return (state, isPlaced, _, now) => {
    let left = READS_AHEAD;
    for (let at = firstThat(reads, ({ end }) => end >= now); left > 0; at++) {
      const read = reads[at];
      if (read === undefined) break;
      if (isPlaced(read.index)) continue;
      left--;
      if (begins(read.text, textIn(state))) continue;
      if (madeLengths.every((length) => making.every(read.text.slice(0, length), isPlaced))) return false;
    }
    return true;
  };
}

/** For long texts this is many times faster than `startsWith`, which V8 compiles to a loop over characters. */
const begins = (text: string, beginning: string): boolean => text.substring(0, beginning.length) === beginning;

/** The texts that operations compare the state with, in order, without those that are the beginning of another. */
function comparedTexts(history: readonly Operation[]): readonly string[] {
  const texts = history
    .map(comparedBy)
    .filter((value) => typeof value === 'string')
    .sort();
  return texts.filter((text, at) => at === texts.length - 1 || !begins(texts[at + 1] ?? '', text));
}

/**
 * Texts that no compared text begins with stay so until they are replaced. They have one fingerprint, so the search does not try every order
 * of appends that nobody saw.
 */
export function valueFingerprintFor(history: readonly Operation[]): (state: Json) => string {
  if (!hasAppends(history)) return valueText;
  const texts = comparedTexts(history);
  return (state) => {
    if (typeof state !== 'string') return valueText(state);
    const at = firstThat(texts, (text) => text >= state);
    return begins(texts[at] ?? '', state) ? `${at} ${state.length}` : 'unseen';
  };
}

/** A write can only show if some operation compares the state with what it wrote. */
export function valueCanShowIn(history: readonly Operation[]): (input: ValueInput) => boolean {
  // These answers say what the value was not, so any write may be their reason.
  if (history.some(({ input: { kind }, output }) => (kind === 'cas' ? output === false : kind === 'delete' && output === true))) {
    return () => true;
  }
  if (hasAppends(history)) {
    const texts = comparedTexts(history);
    return (input) => {
      const written = input.kind === 'append' ? input.value : madeBy(input);
      return typeof written !== 'string' || texts.some((text) => text.includes(written));
    };
  }
  const unseen = new Set(history.filter(({ end }) => end === undefined).map(({ input }) => keyOf(madeBy(input) ?? null)));
  // A deletion that finds nothing compares the state with null.
  unseen.delete(null);
  history.forEach((operation) => unseen.delete(keyOf(comparedBy(operation) ?? null)));
  return (input) => !unseen.has(keyOf(madeBy(input) ?? null));
}

/** Binary search: `holds` must be false for the items before some index, and true from there. */
function firstThat<T>(items: readonly T[], holds: (item: T) => boolean): number {
  let low = 0;
  for (let high = items.length; low < high; ) {
    const middle = (low + high) >>> 1;
    if (holds(items[middle] as T)) high = middle;
    else low = middle + 1;
  }
  return low;
}
