/** Sequential specifications of counters, locks and queues, for recorded histories of any system. */
import { itemsLeaveInOrder } from './queue-pruning.js';
import type { SequentialModel } from './sequential-model.js';
import { type Json, sameValue, valueText } from './value-text.js';

export type CounterInput = { readonly kind: 'add'; readonly amount: number } | { readonly kind: 'read' };

/** A number. Add returns the new value. */
export const counterModel: SequentialModel<number, CounterInput, Json> = {
  name: 'counter',
  isRead: ({ kind }) => kind === 'read',
  initial: () => 0,
  apply: (state, input) =>
    input.kind === 'add' ? { state: state + input.amount, output: state + input.amount } : { state, output: state },
  agrees: sameValue,
  inputText: valueText,
  fingerprint: String,
  part: () => '',
};

export type MutexInput = { readonly kind: 'acquire' } | { readonly kind: 'release' };

/** A lock. Both operations return whether they were possible: only a free lock can be acquired, and only a held one released. */
export const mutexModel: SequentialModel<boolean, MutexInput, Json> = {
  name: 'mutex',
  initial: () => false,
  apply: (isHeld, { kind }) => ({ state: kind === 'acquire', output: isHeld === (kind === 'release') }),
  agrees: sameValue,
  inputText: valueText,
  fingerprint: String,
  part: () => '',
};

export type FifoInput = { readonly kind: 'enqueue'; readonly value: Json } | { readonly kind: 'dequeue' };

/** A queue that keeps its order. Dequeue returns the oldest item, and null when there is none. */
export const fifoQueueModel: SequentialModel<readonly Json[], FifoInput, Json> = {
  name: 'fifo-queue',
  initial: () => [],
  apply: (state, input) =>
    input.kind === 'enqueue' ? { state: [...state, input.value], output: null } : { state: state.slice(1), output: state[0] ?? null },
  agrees: sameValue,
  inputText: valueText,
  fingerprint: valueText,
  leadsOn: itemsLeaveInOrder,
  part: () => '',
};

/** `taken` is the item that a client got, and null when the queue was empty. A client without an answer may have taken any items. */
export type UnorderedInput =
  | { readonly kind: 'enqueue'; readonly value: Json }
  | { readonly kind: 'dequeue'; readonly taken: Json }
  | { readonly kind: 'dequeue-unknown'; readonly itemsMax: number };

export interface UnorderedQueue {
  /** How often the queue has each item, by its text. */
  readonly items: ReadonlyMap<string, number>;
  /** Items that clients without an answer may have taken at any time since. */
  readonly unknownTaken: number;
}

const countOf = (items: ReadonlyMap<string, number>): number => [...items.values()].reduce((sum, count) => sum + count, 0);

/**
 * A queue that gives its items in any order. Dequeue returns whether the queue had the item, or was empty. A dequeue without an answer never
 * ends, so it can be taken to happen just before the next client that finds the queue empty.
 */
export const unorderedQueueModel: SequentialModel<UnorderedQueue, UnorderedInput, Json> = {
  name: 'unordered-queue',
  initial: () => ({ items: new Map(), unknownTaken: 0 }),
  apply(state, input) {
    const { items, unknownTaken } = state;
    if (input.kind === 'dequeue-unknown') return { state: { items, unknownTaken: unknownTaken + input.itemsMax }, output: true };
    if (input.kind === 'dequeue' && input.taken === null) {
      const left = countOf(items);
      if (left > unknownTaken) return { state, output: false };
      return { state: { items: new Map(), unknownTaken: unknownTaken - left }, output: true };
    }
    const text = valueText(input.kind === 'enqueue' ? input.value : input.taken);
    const count = (items.get(text) ?? 0) + (input.kind === 'enqueue' ? 1 : -1);
    if (count < 0) return { state, output: false };
    const next = new Map(items);
    if (count === 0) next.delete(text);
    else next.set(text, count);
    return { state: { items: next, unknownTaken }, output: true };
  },
  agrees: sameValue,
  inputText: valueText,
  fingerprint: ({ items, unknownTaken }) =>
    `${[...items]
      .map(([text, count]) => (count === 1 ? text : `${text} (${count} times)`))
      .sort()
      .join(' ')}${unknownTaken === 0 ? '' : `, without up to ${unknownTaken}`}`,
  text({ items, unknownTaken }) {
    const all = [...items].flatMap(([text, count]) => Array<string>(count).fill(text)).sort();
    const taken = Number.isFinite(unknownTaken) ? `up to ${unknownTaken}` : 'any';
    return `[${all.join(',')}]${unknownTaken === 0 ? '' : `, of which ${taken} may have been taken`}`;
  },
  part: () => '',
};
