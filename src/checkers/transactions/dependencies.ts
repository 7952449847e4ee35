/**
 * Finds the dependencies between transactions, and the anomalies that need no cycle. Values are written once for each key, so a read shows which
 * transaction it depends on. Lists show the order of all writes. Registers show it only from the first value to all others, where a transaction
 * reads a value and replaces it, and where one write returned before another was called.
 */
import { type Json, sameValue, valueText } from '../linearizability/value-text.js';
import type { Anomaly, AnomalyName, Dependency, DependencyKind, MicroOperation, Transaction } from './transaction.js';

/** What a committed transaction reads from others, and the keys that it writes. */
export interface Access {
  /** Only of registers, because the dependencies say everything about reads of lists. The first value has no writer. */
  readonly reads: { readonly key: string; readonly writer: number | undefined }[];
  readonly writes: string[];
}

export interface Dependencies {
  /** By transaction. */
  readonly accesses: readonly Access[];
  /** By transaction, those that come after it. */
  readonly after: readonly (readonly Dependency[])[];
  readonly anomalies: readonly Anomaly[];
  /** False if a list has more appends that nobody read than get dependencies. */
  readonly isComplete: boolean;
}

/** A value that was written twice, or was there before, so that a read of it does not show its writer. */
export class RepeatedWriteError extends Error {
  override readonly name = 'RepeatedWriteError';
  readonly transaction: number;

  constructor(transaction: number, key: string, value: Json, isInitial: boolean) {
    super(`${valueText(value)} is written to ${key}${isInitial ? ', and is also its first value' : ' a second time'}`);
    this.transaction = transaction;
  }
}

/** From each committed transaction to the next ones of its client. One with an unknown result may still commit later, so nothing follows it. */
export function sessionOrder(transactions: readonly Transaction[]): readonly Dependency[] {
  const last = new Map<string, number>();
  return transactions.flatMap(({ process, outcome }, to) => {
    if (process === undefined || outcome === 'fail') return [];
    const from = last.get(process);
    if (outcome === 'ok') last.set(process, to);
    return from === undefined ? [] : [{ from, to, kind: 'process', key: '', value: null, needsRealtime: false } as const];
  });
}

interface Write {
  readonly transaction: number;
  /** The write of the same transaction to the key before this one. */
  readonly previous: Write | undefined;
  /** Whether the transaction writes the key again later. */
  isIntermediate: boolean;
}

/** What a transaction saw of a key that others had written. */
interface Read {
  readonly transaction: number;
  readonly seen: Json;
  /** Whether the transaction replaces the value. */
  readonly isReplaced: boolean;
}

interface Key {
  readonly name: string;
  /** By the text of the value. */
  readonly writes: Map<string, Write>;
  readonly reads: Read[];
  /** Every read of a list as it was returned, with the transaction's own appends. */
  readonly lists: Pick<Read, 'transaction' | 'seen'>[];
}

/** Successors that one read may have in a key whose order is not known. For registers, the search for an order covers the others. */
const SUCCESSORS_MAX = 1_000;

/** Throws RepeatedWriteError. */
export function dependenciesOf(transactions: readonly Transaction[], initial: Json, isList: boolean): Dependencies {
  return new DependencyFinder(transactions, initial, isList).found();
}

class DependencyFinder {
  readonly #transactions: readonly Transaction[];
  readonly #initial: Json;
  readonly #isList: boolean;
  readonly #keys = new Map<string, Key>();
  #isComplete = true;
  /** Of those with an unknown result. */
  readonly #committed = new Set<number>();
  readonly #after: Dependency[][];
  readonly #accesses: Access[];
  readonly #anomalies: Anomaly[] = [];
  /** One example of each anomaly and key is enough. */
  readonly #reported = new Set<string>();

  constructor(transactions: readonly Transaction[], initial: Json, isList: boolean) {
    this.#transactions = transactions;
    this.#initial = initial;
    this.#isList = isList;
    this.#after = transactions.map(() => []);
    this.#accesses = transactions.map(() => ({ reads: [], writes: [] }));
  }

  found(): Dependencies {
    for (const [index, transaction] of this.#transactions.entries()) this.#collectWrites(index, transaction);
    for (const [index, transaction] of this.#transactions.entries()) {
      if (transaction.outcome === 'ok') this.#collectReads(index, transaction);
    }
    for (const key of this.#keys.values()) this.#findCommitted(key);
    for (const key of this.#keys.values()) {
      if (this.#isList) this.#orderList(key);
      else this.#orderRegister(key);
      this.#findLostUpdates(key);
      for (const { transaction, isIntermediate } of key.writes.values()) {
        if (!isIntermediate && this.#isCommitted(transaction)) this.#accesses[transaction]?.writes.push(key.name);
      }
    }
    return { accesses: this.#accesses, after: this.#after, anomalies: this.#anomalies, isComplete: this.#isComplete };
  }

  #keyOf(name: string): Key {
    const known = this.#keys.get(name) ?? { name, writes: new Map(), reads: [], lists: [] };
    this.#keys.set(name, known);
    return known;
  }

  #collectWrites(index: number, { operations }: Transaction): void {
    const last = new Map<string, Write>();
    for (const { kind, key, value } of operations) {
      if (kind === 'read') continue;
      const { writes } = this.#keyOf(key);
      const text = valueText(value);
      const isInitial = !this.#isList && sameValue(value, this.#initial);
      if (isInitial || writes.has(text)) throw new RepeatedWriteError(index, key, value, isInitial);
      const before = last.get(key);
      if (before !== undefined) before.isIntermediate = true;
      const write: Write = { transaction: index, previous: before, isIntermediate: false };
      writes.set(text, write);
      last.set(key, write);
    }
  }

  /** Compares what a transaction reads with its own operations, and keeps what it saw of others. */
  #collectReads(index: number, { operations }: Transaction): void {
    /** The whole value of a key, once the transaction read or wrote it; and what it appended. */
    const known = new Map<string, Json>();
    const appended = new Map<string, readonly Json[]>();
    const replaced = new Set<string>();
    for (const [at, { kind, key, value }] of operations.entries()) {
      const own = appended.get(key) ?? [];
      const before = known.get(key);
      if (kind === 'write') {
        known.set(key, value);
        replaced.add(key);
        continue;
      }
      if (kind === 'append') {
        appended.set(key, [...own, value]);
        if (before !== undefined) known.set(key, [...listOf(before), value]);
        continue;
      }
      const isFuture = (one: MicroOperation): boolean =>
        one.kind !== 'read' && one.key === key && (this.#isList ? listOf(value) : [value]).some((part) => sameValue(part, one.value));
      if (operations.slice(at + 1).some(isFuture)) this.#report('future read', [index], key, value);
      if (this.#isList) this.#keyOf(key).lists.push({ transaction: index, seen: value });
      const others = listOf(value).length - own.length;
      const fits =
        before === undefined ? own.length === 0 || sameValue(listOf(value).slice(Math.max(others, 0)), own) : sameValue(before, value);
      if (!fits) this.#report('internal', [index], key, value);
      known.set(key, value);
      if (fits && before !== undefined) continue;
      const isReplaced = this.#isList
        ? operations.some((one) => one.kind === 'append' && one.key === key)
        : !replaced.has(key) && operations.slice(at).some((one) => one.kind === 'write' && one.key === key);
      const seen = own.length > 0 && fits ? listOf(value).slice(0, others) : value;
      this.#keyOf(key).reads.push({ transaction: index, seen, isReplaced });
    }
  }

  /** A transaction whose result is unknown was committed if another one read any of its writes. */
  #findCommitted({ reads, lists, writes }: Key): void {
    const seen = this.#isList ? listOf(longestOf(lists)?.seen ?? null) : reads.map((read) => read.seen);
    for (const value of seen) {
      const writer = writes.get(valueText(value))?.transaction;
      if (writer !== undefined && this.#transactions[writer]?.outcome === 'info') this.#committed.add(writer);
    }
  }

  #isCommitted(transaction: number): boolean {
    return this.#transactions[transaction]?.outcome === 'ok' || this.#committed.has(transaction);
  }

  #report(name: AnomalyName, transactions: readonly number[], key: string, value: Json): void {
    const example = `${name} ${key}`;
    if (this.#reported.has(example)) return;
    this.#reported.add(example);
    this.#anomalies.push({ name, needsRealtime: false, transactions, cycle: [], key, value });
  }

  #add(kind: DependencyKind, from: number | undefined, to: number | undefined, key: string, value: Json, needsRealtime = false): void {
    if (from === undefined || to === undefined || from === to) return;
    this.#after[from]?.push({ from, to, kind, key, value, needsRealtime });
  }

  /** The writer of a value that was read; undefined if it was not committed. */
  #writerOf({ name, writes }: Key, reader: number, value: Json, isLast: boolean): number | undefined {
    const write = writes.get(valueText(value));
    if (write === undefined) {
      this.#report('garbage read', [reader], name, value);
      return undefined;
    }
    if (this.#transactions[write.transaction]?.outcome === 'fail') {
      this.#report('G1a', [write.transaction, reader], name, value);
      return undefined;
    }
    if (isLast && write.isIntermediate && write.transaction !== reader) this.#report('G1b', [write.transaction, reader], name, value);
    return write.transaction;
  }

  #orderList(key: Key): void {
    const initial = listOf(this.#initial);
    const longest = longestOf(key.lists) ?? { transaction: -1, seen: initial };
    const order = listOf(longest.seen);
    if (this.#hasDuplicate(key, longest)) return;
    for (const read of key.lists) {
      const { transaction, seen } = read;
      if (!Array.isArray(seen) || !startsWith(listOf(seen), initial)) this.#report('garbage read', [transaction], key.name, seen);
      if (!startsWith(order, listOf(seen)) && !this.#hasDuplicate(key, read))
        this.#report('incompatible order', [longest.transaction, transaction], key.name, seen);
    }
    const writers = order.map((value, at) =>
      at < initial.length && sameValue(value, initial[at] ?? null) ? undefined : this.#writerOf(key, longest.transaction, value, false),
    );
    const texts = new Set<string>();
    const shown = new Set<Write | undefined>([undefined]);
    let latest: { readonly writer: number; readonly value: Json } | undefined;
    for (const [at, value] of order.entries()) {
      const text = valueText(value);
      texts.add(text);
      const writer = writers[at];
      if (writer === undefined) continue;
      const write = key.writes.get(text);
      if (!shown.has(write?.previous)) this.#report('reordered appends', [...new Set([writer, longest.transaction])], key.name, value);
      shown.add(write);
      this.#add('ww', latest?.writer, writer, key.name, latest?.value ?? null);
      latest = { writer, value };
    }
    const unread = this.#unreadWriters(key, texts);
    for (const to of unread) this.#add('ww', latest?.writer, to, key.name, latest?.value ?? null);
    for (const { transaction, seen } of key.reads) {
      const list = listOf(seen);
      if (!startsWith(order, list)) continue;
      const last = list.at(-1);
      if (last !== undefined && list.length > initial.length) {
        this.#add('wr', this.#writerOf(key, transaction, last, true), transaction, key.name, last);
      }
      if (list.length < order.length) this.#add('rw', transaction, writers[list.length], key.name, seen);
      else for (const to of unread) this.#add('rw', transaction, to, key.name, seen);
    }
  }

  #hasDuplicate({ name }: Key, { transaction, seen }: Key['lists'][number]): boolean {
    const texts = new Set<string>();
    for (const value of listOf(seen)) {
      const text = valueText(value);
      if (texts.has(text)) {
        this.#report('duplicate elements', [transaction], name, value);
        return true;
      }
      texts.add(text);
    }
    return false;
  }

  /** Committed writes that no read shows. They come after all that were read. */
  #unreadWriters({ writes }: Key, read: ReadonlySet<string>): ReadonlySet<number> {
    const unread = new Set<number>();
    for (const [text, { transaction }] of writes) {
      if (!read.has(text) && this.#isCommitted(transaction)) unread.add(transaction);
      if (unread.size < SUCCESSORS_MAX) continue;
      this.#isComplete = false;
      break;
    }
    return unread;
  }

  #orderRegister(key: Key): void {
    const replacing = new Map<string, number[]>();
    const dependent = new Set<number>();
    for (const { transaction, seen, isReplaced } of key.reads) {
      if (!isReplaced || sameValue(seen, this.#initial)) continue;
      dependent.add(transaction);
      const text = valueText(seen);
      const same = replacing.get(text);
      if (same === undefined) replacing.set(text, [transaction]);
      else if (same.length < SUCCESSORS_MAX) same.push(transaction);
    }
    const writers = [...new Set([...key.writes.values()].map(({ transaction }) => transaction))].filter((index) =>
      this.#isCommitted(index),
    );
    // Writers that replace another value come after its writer, and so after these.
    const independent = writers.filter((index) => !dependent.has(index));
    const first = independent.slice(0, SUCCESSORS_MAX);
    const laterThan = this.#writersByTime(writers);
    for (const { transaction, seen } of key.reads) {
      if (sameValue(seen, this.#initial)) {
        this.#accesses[transaction]?.reads.push({ key: key.name, writer: undefined });
        for (const to of first) this.#add('rw', transaction, to, key.name, seen);
        continue;
      }
      const writer = this.#writerOf(key, transaction, seen, true);
      if (writer === undefined) continue;
      this.#accesses[transaction]?.reads.push({ key: key.name, writer });
      this.#add('wr', writer, transaction, key.name, seen);
      for (const to of replacing.get(valueText(seen)) ?? []) this.#add('rw', transaction, to, key.name, seen);
      for (const to of laterThan(writer)) this.#add('rw', transaction, to, key.name, seen, true);
    }
  }

  /** The first writers that were called after another one had returned. Others come after these. */
  #writersByTime(writers: readonly number[]): (writer: number) => readonly number[] {
    const spans = writers
      .map((index) => ({
        index,
        call: this.#transactions[index]?.call ?? 0,
        end: this.#transactions[index]?.end ?? Number.POSITIVE_INFINITY,
      }))
      .sort((a, b) => a.call - b.call);
    return (writer) => {
      const { end } = this.#transactions[writer] ?? {};
      if (end === undefined) return [];
      let low = 0;
      for (let high = spans.length; low < high; ) {
        const middle = (low + high) >> 1;
        if ((spans[middle]?.call ?? 0) > end) high = middle;
        else low = middle + 1;
      }
      const later: number[] = [];
      let firstEnd = Number.POSITIVE_INFINITY;
      for (const span of spans.slice(low, low + SUCCESSORS_MAX)) {
        if (span.call > firstEnd) break;
        firstEnd = Math.min(firstEnd, span.end);
        later.push(span.index);
      }
      return later;
    };
  }

  /** Two transactions that read the same value and replace it: one of them overwrites the other without seeing it. */
  #findLostUpdates(key: Key): void {
    const replaced = new Map<string, number>();
    for (const { transaction, seen, isReplaced } of key.reads) {
      if (!isReplaced) continue;
      const text = this.#isList && Array.isArray(seen) ? `${seen.length} ${valueText((seen as readonly Json[]).at(-1))}` : valueText(seen);
      const other = replaced.get(text);
      if (other !== undefined && other !== transaction) this.#report('lost update', [other, transaction], key.name, seen);
      replaced.set(text, transaction);
    }
  }
}

const listOf = (value: Json): readonly Json[] => (Array.isArray(value) ? (value as readonly Json[]) : []);

const startsWith = (list: readonly Json[], start: readonly Json[]): boolean =>
  start.length <= list.length && start.every((value, at) => sameValue(value, list[at] ?? null));

/** The read that saw most elements of a list. */
const longestOf = (reads: Key['lists']): Key['lists'][number] | undefined =>
  reads.reduce<Key['lists'][number] | undefined>(
    (longest, read) => (longest === undefined || listOf(read.seen).length > listOf(longest.seen).length ? read : longest),
    undefined,
  );
