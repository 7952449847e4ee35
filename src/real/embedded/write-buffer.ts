/** The writes of a transaction. They are kept twice: in order for the commit, and by key for the transaction's own reads. */
import { type AtomicOperation, type Bytes, DatabaseError, databaseErrorCode } from '../../core/ports.js';
import { MUTATION_BYTES, RANGE_BYTES } from '../../database-client/sizes.js';
import { applyOperation, type ValueOperation } from './atomics.js';
import { compareKeys, copyOf, countBefore, earlier, holds, type KeyRange, keyAfter, later, meets, nameOf } from './key-order.js';

export type Mutation = (
  | { readonly do: 'set'; readonly key: Bytes; readonly value: Bytes }
  | { readonly do: 'clear'; readonly key: Bytes }
  | { readonly do: 'clear-range'; readonly begin: Bytes; readonly end: Bytes }
  | { readonly do: 'atomic'; readonly operation: AtomicOperation; readonly key: Bytes; readonly operand: Bytes }
) & {
  /** Transactions that have read the key conflict with the write. */
  readonly conflicts: boolean;
};

interface PendingOperation {
  readonly operation: ValueOperation;
  readonly operand: Bytes;
}

/** What the transaction knows of a key that it wrote. `pending` operations need the stored value. */
type OwnState =
  | { readonly kind: 'value'; readonly value: Bytes }
  | { readonly kind: 'absent' }
  | { readonly kind: 'pending'; readonly operations: readonly PendingOperation[] }
  | { readonly kind: 'unreadable'; readonly operandBytes: number };

export interface OwnKey {
  readonly key: Bytes;
  readonly state: OwnState;
}

const STAMP_BYTES = 10;
const TRAILER_BYTES = 4;
/** Up to so many new keys are inserted one by one, so that alternating writes and reads cost no merge of all keys each. */
const FRESH_INSERTED_MAX = 8;

export class WriteBuffer {
  readonly mutations: Mutation[] = [];
  readonly #states = new Map<string, OwnKey>();
  /** Keys in order. Those in `#fresh` are added when the order is next needed. */
  #sorted: Bytes[] = [];
  #fresh: Bytes[] = [];
  /** Disjoint ranges, in order. */
  readonly #cleared: KeyRange[] = [];
  /** Ranges in which keys with a still unknown versionstamp may be. */
  #stampedKeys: readonly KeyRange[] = [];
  #stampedKeyBytes = 0;

  set(key: Bytes, value: Bytes, conflicts: boolean): void {
    this.mutations.push({ do: 'set', key, value, conflicts });
    // Once a key has waited for its versionstamp, only clearing makes it readable.
    const name = nameOf(key);
    if (this.#states.get(name)?.state.kind !== 'unreadable') this.#put(key, { kind: 'value', value }, name);
  }

  clear(key: Bytes, conflicts: boolean): void {
    this.mutations.push({ do: 'clear', key, conflicts });
    this.#put(key, { kind: 'absent' });
    this.#makeReadable(key, keyAfter(key));
  }

  clearRange(begin: Bytes, end: Bytes, conflicts: boolean): void {
    if (compareKeys(begin, end) >= 0) return;
    this.mutations.push({ do: 'clear-range', begin, end, conflicts });
    this.#makeReadable(begin, end);
    this.#order();
    const from = countBefore(this.#sorted, (key) => compareKeys(key, begin) < 0);
    const to = countBefore(this.#sorted, (key) => compareKeys(key, end) < 0);
    for (const key of this.#sorted.splice(from, to - from)) this.#states.delete(nameOf(key));
    const first = countBefore(this.#cleared, (range) => compareKeys(range.end, begin) < 0);
    const after = countBefore(this.#cleared, (range) => compareKeys(range.begin, end) <= 0);
    const touched = this.#cleared.slice(first, after);
    const joined = {
      begin: touched[0] !== undefined && compareKeys(touched[0].begin, begin) < 0 ? touched[0].begin : begin,
      end: later(touched.at(-1)?.end ?? end, end),
    };
    this.#cleared.splice(first, after - first, joined);
  }

  /**
   * Throws 2000 when the operand has no valid place for a versionstamp. The stamp will not be below `readVersion`, which is 0 while it is
   * unknown.
   */
  atomic(operation: AtomicOperation, key: Bytes, operand: Bytes, conflicts: boolean, readVersion: number): void {
    if (operation === 'set-versionstamped-key') {
      const at = stampPlace(key, 'key');
      this.#stampedKeyBytes += MUTATION_BYTES + key.length + operand.length;
      const first = withStamp(key, at, 0x00);
      Buffer.from(first.buffer, first.byteOffset, first.length).writeBigUInt64BE(BigInt(readVersion), at);
      this.#stampedKeys = [...this.#stampedKeys, { begin: first, end: keyAfter(withStamp(key, at, 0xff)) }];
    } else if (operation === 'set-versionstamped-value') {
      stampPlace(operand, 'value');
      this.#put(key, { kind: 'unreadable', operandBytes: operand.length });
    } else {
      this.#put(key, this.#after(this.state(key), { operation, operand }));
    }
    this.mutations.push({ do: 'atomic', operation, key, operand, conflicts: conflicts || operation === 'set-versionstamped-key' });
  }

  /** Bytes that count towards the size limit of a commit with these conflict ranges. Repeated writes of a key count once. */
  commitBytes(conflicts: readonly KeyRange[]): number {
    let bytes = this.#stampedKeyBytes;
    for (const { begin, end } of conflicts) bytes += RANGE_BYTES + begin.length + end.length;
    const add = (begin: number, end: number, rest: number): void => {
      bytes += MUTATION_BYTES + rest + RANGE_BYTES + begin + end;
    };
    for (const { begin, end } of this.#cleared) add(begin.length, end.length, begin.length + end.length);
    for (const { key, state } of this.#states.values()) add(key.length, key.length + 1, key.length + stateBytes(key, state));
    return bytes;
  }

  /** Undefined when this transaction did not write the key. */
  state(key: Bytes): OwnState | undefined {
    if (this.mutations.length === 0) return undefined;
    const own = this.#states.get(nameOf(key));
    if (own !== undefined) return own.state;
    return holds(this.#cleared, key) ? { kind: 'absent' } : undefined;
  }

  /** The cleared range that contains the key. */
  clearedAround(key: Bytes): KeyRange | undefined {
    const range = this.#cleared[countBefore(this.#cleared, ({ end }) => compareKeys(end, key) <= 0)];
    return range !== undefined && compareKeys(range.begin, key) <= 0 ? range : undefined;
  }

  /** The first own key in the range, or the last one. Cleared ranges do not count. */
  ownKey(range: KeyRange, last: boolean): OwnKey | undefined {
    this.#order();
    const index = last
      ? countBefore(this.#sorted, (key) => compareKeys(key, range.end) < 0) - 1
      : countBefore(this.#sorted, (key) => compareKeys(key, range.begin) < 0);
    const key = this.#sorted[index];
    if (key === undefined || compareKeys(key, range.begin) < 0 || compareKeys(key, range.end) >= 0) return undefined;
    return this.#states.get(nameOf(key));
  }

  /** Throws 1036 if a key with an unknown versionstamp may be in the range. */
  refuseUnreadable(range: KeyRange): void {
    if (this.#stampedKeys.some((stamped) => compareKeys(stamped.begin, range.end) < 0 && compareKeys(range.begin, stamped.end) < 0)) {
      throw unreadable();
    }
  }

  /** The parts of the range that depend on stored values, and not only on the transaction's own writes. */
  dependentParts(range: KeyRange): readonly KeyRange[] {
    if (this.mutations.length === 0) return [range];
    const known: KeyRange[] = this.#cleared.filter(({ begin, end }) => meets([range], begin, end));
    for (let from = range.begin; ; ) {
      const own = this.ownKey({ begin: from, end: range.end }, false);
      if (own === undefined) break;
      if (own.state.kind !== 'pending') known.push({ begin: own.key, end: keyAfter(own.key) });
      from = keyAfter(own.key);
    }
    known.sort((a, b) => compareKeys(a.begin, b.begin));
    const parts: KeyRange[] = [];
    let from = range.begin;
    for (const { begin, end } of known) {
      if (compareKeys(from, begin) < 0) parts.push({ begin: from, end: begin });
      from = later(from, end);
    }
    if (compareKeys(from, range.end) < 0) parts.push({ begin: from, end: range.end });
    return parts;
  }

  #makeReadable(begin: Bytes, end: Bytes): void {
    if (this.#stampedKeys.length === 0) return;
    this.#stampedKeys = this.#stampedKeys.flatMap((range) =>
      [
        { begin: range.begin, end: earlier(range.end, begin) },
        { begin: later(range.begin, end), end: range.end },
      ].filter((rest) => compareKeys(rest.begin, rest.end) < 0),
    );
  }

  #put(key: Bytes, state: OwnState, name = nameOf(key)): void {
    if (!this.#states.has(name)) this.#fresh.push(key);
    this.#states.set(name, { key, state });
  }

  #after(state: OwnState | undefined, pending: PendingOperation): OwnState {
    if (state === undefined) return { kind: 'pending', operations: [pending] };
    if (state.kind === 'pending') return { kind: 'pending', operations: [...state.operations, pending] };
    if (state.kind === 'unreadable') return state;
    const value = applyOperation(pending.operation, state.kind === 'value' ? state.value : undefined, pending.operand);
    return value === undefined ? { kind: 'absent' } : { kind: 'value', value };
  }

  #order(): void {
    if (this.#fresh.length > FRESH_INSERTED_MAX) {
      // Sorting a sorted array with a sorted tail is one merge (TimSort).
      this.#sorted = this.#sorted.concat(this.#fresh.sort(compareKeys)).sort(compareKeys);
    } else {
      for (const key of this.#fresh) {
        const at = countBefore(this.#sorted, (other) => compareKeys(other, key) < 0);
        this.#sorted.splice(at, 0, key);
      }
    }
    this.#fresh = [];
  }
}

/** Bytes of the mutations that lead to this state, without the key and overhead of the first. */
function stateBytes(key: Bytes, state: OwnState): number {
  switch (state.kind) {
    case 'value':
      return state.value.length;
    case 'absent':
      return key.length + 1;
    case 'unreadable':
      return state.operandBytes;
    case 'pending': {
      let bytes = -MUTATION_BYTES - key.length;
      for (const [i, { operation, operand }] of state.operations.entries()) {
        const before = state.operations[i - 1];
        // Equal operations are one mutation.
        const joined = before?.operation === operation && before.operand.length === operand.length && operation !== 'compare-and-clear';
        if (!joined) bytes += MUTATION_BYTES + key.length + operand.length;
      }
      return bytes;
    }
  }
}

/** The value of an own key, given the stored one. Throws 1036 for a value with an unknown versionstamp. */
export function resolve(state: OwnState, stored: Bytes | undefined): Bytes | undefined {
  switch (state.kind) {
    case 'value':
      return state.value;
    case 'absent':
      return undefined;
    case 'pending':
      return state.operations.reduce((value, { operation, operand }) => applyOperation(operation, value, operand), stored);
    case 'unreadable':
      throw unreadable();
  }
}

function unreadable(): DatabaseError {
  return new DatabaseError(databaseErrorCode.accessedUnreadable, 'read of a key whose versionstamp is known only after commit');
}

/** Offset of the versionstamp. The last four bytes hold it in little-endian order and are not stored. */
function stampPlace(bytes: Bytes, what: string): number {
  const room = bytes.length - TRAILER_BYTES;
  const at = room < 0 ? -1 : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).readUInt32LE(room);
  if (at < 0 || at + STAMP_BYTES > room) {
    throw new DatabaseError(
      databaseErrorCode.clientInvalidOperation,
      `a versionstamped ${what} of ${bytes.length} bytes must end in a 4-byte little-endian offset, with room for 10 bytes at that offset`,
    );
  }
  return at;
}

function withStamp(bytes: Bytes, at: number, fill: number): Bytes {
  const result = copyOf(bytes.subarray(0, bytes.length - TRAILER_BYTES));
  result.fill(fill, at, at + STAMP_BYTES);
  return result;
}

/** Inserts the versionstamp. */
export function stampedWith(bytes: Bytes, stamp: Bytes): Bytes {
  const result = copyOf(bytes.subarray(0, bytes.length - TRAILER_BYTES));
  result.set(stamp, stampPlace(bytes, 'key or value'));
  return result;
}
