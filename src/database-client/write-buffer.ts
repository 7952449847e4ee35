/**
 * The writes of one attempt of a transaction, in two forms: the mutations in their order, for the commit, and their result for each key,
 * for reading one's own writes. Callers must not change the bytes that they pass in.
 */
import type { Bytes } from '../core/ports.js';
import { applyAtomic, stampedKeyBounds, type ValueOperation } from './atomic.js';
import { fromBinary, KEYS_END, keyAfter, toBinary, earlier } from './binary.js';
import { RangeSet } from './range-set.js';
import { firstItem } from './read-cache.js';

/**
 * One write of a commit. A cleared key is a `set` of undefined. With `conflicts`, transactions that have read the key conflict with the
 * write.
 */
export type Mutation =
  | { readonly kind: 'set'; readonly key: string; value: Bytes | undefined; conflicts: boolean }
  | { readonly kind: 'clear-range'; readonly key: string; readonly end: string; readonly conflicts: boolean }
  | { readonly kind: 'atomic'; readonly key: string; readonly operation: ValueOperation; operand: Bytes; conflicts: boolean }
  /** `key` still contains the placeholder and the offset of the stamp, so it is not the key that will be written. It always conflicts. */
  | { readonly kind: 'stamped-key'; readonly key: string; readonly offset: number; readonly value: Bytes; readonly conflicts: true }
  | { readonly kind: 'stamped-value'; readonly key: string; readonly offset: number; readonly value: Bytes; readonly conflicts: boolean };

/** What is known of a key from the transaction's own writes. */
export type Own =
  /** The value is known without the store. Undefined means cleared. */
  | { readonly kind: 'known'; readonly key: string; readonly value: Bytes | undefined }
  /** Operations to apply to the stored value, newest first. */
  | {
      readonly kind: 'pending';
      readonly key: string;
      readonly operation: ValueOperation;
      readonly operand: Bytes;
      readonly under: Pending | undefined;
    };

export type Pending = Extract<Own, { kind: 'pending' }>;

/** Applies the operations to the stored value. */
export function resolvePending(pending: Pending, stored: Bytes | undefined): Bytes | undefined {
  const operations: Pending[] = [];
  for (let step: Pending | undefined = pending; step !== undefined; step = step.under) operations.push(step);
  let value = stored;
  for (const { operation, operand } of operations.reverse()) value = applyAtomic(operation, value, operand);
  return value;
}

/** Up to so many changed keys are inserted one by one, so that alternating writes and range reads do not each sort all keys. */
const INSERTED_MAX = 8;

type SetOrAtomic = Extract<Mutation, { kind: 'set' | 'atomic' }>;

export class WriteBuffer {
  readonly mutations: Mutation[] = [];
  readonly #own = new Map<string, Own>();
  /** The values of `#own` in order, except for the keys in `#unsorted`. Overlays share it, so it is never changed. */
  #sorted: readonly Own[] = [];
  readonly #unsorted = new Set<string>();
  /** The newest mutation of a key, so that another write of the key can replace it. Absent where the order of mutations matters. */
  readonly #replaceable = new Map<string, SetOrAtomic>();
  readonly #cleared = new RangeSet();
  readonly #unreadable = new RangeSet();
  #stampsKeys = false;
  #overlay: Overlay | undefined;

  get isEmpty(): boolean {
    return this.mutations.length === 0;
  }

  /** What is known of a key. Undefined if the transaction has not written it. */
  find(key: string): Own | undefined {
    const own = this.#own.get(key);
    if (own !== undefined || this.#cleared.size === 0 || !this.#cleared.has(key)) return own;
    return { kind: 'known', key, value: undefined };
  }

  /** Whether the value of the key is unknown until the commit. */
  isUnreadable(key: string): boolean {
    return this.#unreadable.size > 0 && this.#unreadable.has(key);
  }

  /** Sets, or clears with undefined. */
  set(key: string, value: Bytes | undefined, conflicts: boolean): void {
    this.#overlay = undefined;
    if (value === undefined && this.#unreadable.size > 0) this.#unreadable.remove(key, keyAfter(key));
    this.#know(key, value, conflicts);
  }

  clearRange(begin: string, end: string, conflicts: boolean): void {
    if (begin >= end) return;
    this.#overlay = undefined;
    this.mutations.push({ kind: 'clear-range', key: begin, end, conflicts });
    this.#forget(begin, end);
    this.#unreadable.remove(begin, end);
    this.#cleared.add(begin, end);
  }

  atomic(operation: ValueOperation, key: string, operand: Bytes, conflicts: boolean): void {
    this.#overlay = undefined;
    const own = this.find(key);
    if (own?.kind === 'known' && !this.isUnreadable(key)) {
      this.#know(key, applyAtomic(operation, own.value, operand), conflicts);
      return;
    }
    const pending = own?.kind === 'pending' ? own : undefined;
    const newest = this.#replaceable.get(key);
    if (pending !== undefined && newest?.kind === 'atomic' && areOne(pending, operation, operand)) {
      // Many additions to one counter are one mutation, as in FoundationDB's client.
      newest.operand = applyAtomic(operation, pending.operand, operand) ?? operand;
      newest.conflicts ||= conflicts;
      this.#put(key, { ...pending, operand: newest.operand });
      return;
    }
    const mutation: Mutation = { kind: 'atomic', key, operation, operand, conflicts };
    this.mutations.push(mutation);
    this.#put(key, { kind: 'pending', key, operation, operand, under: pending });
    if (!this.#stampsKeys) this.#replaceable.set(key, mutation);
  }

  stampedValue(key: string, value: Bytes, offset: number, conflicts: boolean): void {
    this.#overlay = undefined;
    this.mutations.push({ kind: 'stamped-value', key, value, offset, conflicts });
    this.#put(key, undefined);
    this.#replaceable.delete(key);
    this.#unreadable.add(key, keyAfter(key));
  }

  /**
   * After this, no key that the stamp may produce can be read, and mutations keep their order. The stamp will not be below `readVersion`, which
   * is 0 while it is unknown.
   */
  stampedKey(key: string, value: Bytes, offset: number, readVersion: number): void {
    this.#overlay = undefined;
    this.mutations.push({ kind: 'stamped-key', key, value, offset, conflicts: true });
    const { first, last } = stampedKeyBounds(fromBinary(key), offset, readVersion);
    const [begin, end] = [toBinary(first), earlier(keyAfter(toBinary(last)), KEYS_END)];
    this.#forget(begin, end);
    this.#cleared.remove(begin, end);
    this.#unreadable.add(begin, end);
    this.#stampsKeys = true;
    this.#replaceable.clear();
  }

  /** The current writes. Later writes do not change the result. */
  overlay(): Overlay {
    this.#overlay ??= new Overlay(this.#inOrder(), this.#cleared.copy(), this.#unreadable.copy());
    return this.#overlay;
  }

  #know(key: string, value: Bytes | undefined, conflicts: boolean): void {
    this.#put(key, { kind: 'known', key, value });
    const newest = this.#replaceable.get(key);
    if (newest?.kind === 'set') {
      newest.value = value;
      newest.conflicts ||= conflicts;
      return;
    }
    const mutation: Mutation = { kind: 'set', key, value, conflicts };
    this.mutations.push(mutation);
    if (!this.#stampsKeys) this.#replaceable.set(key, mutation);
  }

  #put(key: string, own: Own | undefined): void {
    if (own === undefined) this.#own.delete(key);
    else this.#own.set(key, own);
    this.#unsorted.add(key);
  }

  #forget(begin: string, end: string): void {
    const sorted = this.#inOrder();
    for (const { key } of sorted.slice(firstItem(sorted, begin), firstItem(sorted, end))) {
      this.#put(key, undefined);
      this.#replaceable.delete(key);
    }
  }

  #inOrder(): readonly Own[] {
    if (this.#unsorted.size > INSERTED_MAX) this.#sorted = [...this.#own.values()].sort(byKey);
    else {
      for (const key of this.#unsorted) {
        const at = firstItem(this.#sorted, key);
        const own = this.#own.get(key);
        this.#sorted = this.#sorted.toSpliced(at, this.#sorted[at]?.key === key ? 1 : 0, ...(own === undefined ? [] : [own]));
      }
    }
    this.#unsorted.clear();
    return this.#sorted;
  }
}

/** Operations that can be joined whatever the lengths of their operands are. */
const JOINED_AT_ANY_LENGTH: ReadonlySet<ValueOperation> = new Set(['bit-and', 'append-if-fits', 'byte-min', 'byte-max']);

/** Whether an operation and the pending one before it can be replaced by one. */
function areOne(pending: Pending, operation: ValueOperation, operand: Bytes): boolean {
  if (pending.operation !== operation || operation === 'compare-and-clear') return false;
  return pending.operand.length === operand.length || JOINED_AT_ANY_LENGTH.has(operation);
}

const byKey = (a: Own, b: Own): number => (a.key < b.key ? -1 : 1);

/** A transaction's own writes at one moment, sorted by key. */
export class Overlay {
  constructor(
    readonly writes: readonly Own[],
    readonly cleared: RangeSet,
    readonly unreadable: RangeSet,
  ) {}

  /** Index of the first write whose key is not below this one. */
  seek(key: string): number {
    return firstItem(this.writes, key);
  }

  /** The parts of `[begin, end)` whose content depends on the store, in order. */
  *unknown(begin: string, end: string): Generator<readonly [begin: string, end: string]> {
    for (const [from, to] of this.cleared.gaps(begin, end)) {
      let at = from;
      for (let i = this.seek(from); i < this.writes.length; i++) {
        const own = this.writes[i] as Own; // the loop's bound
        if (own.key >= to) break;
        if (own.kind !== 'known') continue;
        if (own.key > at) yield [at, own.key];
        at = keyAfter(own.key);
      }
      if (at < to) yield [at, to];
    }
  }
}
