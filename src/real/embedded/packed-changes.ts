/**
 * A batch of changes as one buffer and a list of plain values. A structured clone of the changes themselves would allocate a buffer for each
 * key, and copy the whole pool behind each value.
 */
import type { AtomicOperation, Bytes } from '../../core/ports.js';
import { copyOf, type KeyRange } from './key-order.js';
import type { Change, Mutation } from './change.js';

type Field = number | boolean | undefined | AtomicOperation | Exclude<Mutation['do'], 'atomic'>;

export interface PackedChanges {
  /** The fields in order. A list begins with its length, and a key or value is its length in `bytes`. */
  readonly fields: readonly Field[];
  readonly bytes: Uint8Array<ArrayBuffer>;
}

export function packChanges(changes: readonly Change[]): PackedChanges {
  const fields: Field[] = [];
  const parts: Bytes[] = [];
  let size = 0;
  const add = (part: Bytes): void => {
    fields.push(part.length);
    parts.push(part);
    size += part.length;
  };
  const list = <T>(items: readonly T[], addItem: (item: T) => void): void => {
    fields.push(items.length);
    for (const item of items) addItem(item);
  };
  const range = ({ begin, end }: KeyRange): void => {
    add(begin);
    add(end);
  };
  const mutation = (one: Mutation): void => {
    fields.push(one.do === 'atomic' ? one.operation : one.do, one.conflicts);
    if (one.do === 'clear-range') return range(one);
    add(one.key);
    if (one.do !== 'clear') add(one.do === 'set' ? one.value : one.operand);
  };
  list(changes, (change) => {
    fields.push(change.readVersion, change.reserveShare);
    list(change.reads, range);
    list(change.mutations, mutation);
    list(change.writeConflicts, range);
  });
  const bytes = new Uint8Array(size);
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return { fields, bytes };
}

export function unpackChanges({ fields, bytes }: PackedChanges): readonly Change[] {
  let field = 0;
  let at = 0;
  // The casts follow the order in which `packChanges` writes.
  const next = (): Field => fields[field++];
  const view = (): Bytes => {
    const begin = at;
    at += next() as number;
    return bytes.subarray(begin, at);
  };
  // Written keys stay in the conflict window, where a view would keep the whole batch in memory.
  const copy = (): Bytes => copyOf(view());
  const list = <T>(item: () => T): T[] => Array.from({ length: next() as number }, item);
  const mutation = (): Mutation => {
    const kind = next();
    const conflicts = next() as boolean;
    if (kind === 'set') return { do: kind, key: copy(), value: view(), conflicts };
    if (kind === 'clear') return { do: kind, key: copy(), conflicts };
    if (kind === 'clear-range') return { do: kind, begin: copy(), end: copy(), conflicts };
    return { do: 'atomic', operation: kind as AtomicOperation, key: copy(), operand: view(), conflicts };
  };
  return list(() => ({
    readVersion: next() as number | undefined,
    reserveShare: next() as number | undefined,
    reads: list(() => ({ begin: view(), end: view() })),
    mutations: list(mutation),
    writeConflicts: list(() => ({ begin: copy(), end: copy() })),
  }));
}
