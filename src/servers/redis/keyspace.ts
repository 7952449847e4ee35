/** The keys of one database, with their values and expiry. */
import type { CallTracker } from '../../core/calls.js';
import { MemberSet } from './member-set.js';
import { ReplyError } from './reply.js';
import { SortedSet } from './sorted-set.js';
import { Stream } from './stream.js';

export type Value = string | Map<string, string> | string[] | MemberSet | SortedSet | Stream;

/** A type of values. A collection without elements does not exist, except a stream. */
export interface Kind<T extends Value> {
  readonly name: string;
  is(value: Value): value is T;
  create(): T;
}

export const STRING: Kind<string> = { name: 'string', is: (value) => typeof value === 'string', create: () => '' };
export const HASH: Kind<Map<string, string>> = { name: 'hash', is: (value) => value instanceof Map, create: () => new Map() };
export const LIST: Kind<string[]> = { name: 'list', is: (value) => Array.isArray(value), create: () => [] };
export const SET: Kind<MemberSet> = { name: 'set', is: (value) => value instanceof MemberSet, create: () => new MemberSet() };
export const SORTED_SET: Kind<SortedSet> = { name: 'zset', is: (value) => value instanceof SortedSet, create: () => new SortedSet() };
export const STREAM: Kind<Stream> = { name: 'stream', is: (value) => value instanceof Stream, create: () => new Stream() };
const KINDS = [STRING, HASH, LIST, SET, SORTED_SET, STREAM];

const isEmpty = (value: Value): boolean => {
  return !(typeof value === 'string' || value instanceof Stream) && sizeOf(value) === 0;
};

/** About what Redis needs besides the bytes of a key or of an element. */
const KEY_BYTES = 60;
const ELEMENT_BYTES = 16;

function bytesOf(value: Value): number {
  if (typeof value === 'string') return value.length;
  const strings =
    value instanceof Stream
      ? value.entries.flatMap(({ fields }) => fields)
      : value instanceof SortedSet
        ? value.members
        : [...value].flat();
  return strings.reduce((sum, { length }) => sum + length + ELEMENT_BYTES, 0);
}

const sizeOf = (value: Exclude<Value, string | Stream>): number => (Array.isArray(value) ? value.length : value.size);

/** What decides about the eviction of a key. */
export interface Usage {
  /** In milliseconds since 1970. */
  expiresAt: number | undefined;
  /** Grows with each use of any key. */
  usedAt: number;
  uses: number;
}

interface Entry extends Usage {
  value: Value;
  /** Undefined if it has changed since it was measured. */
  bytes: number | undefined;
}

export interface KeyspaceObserver {
  /** A key was written, deleted or has expired. */
  changed(key: string, expiresAt?: number): void;
  /** A keyspace notification. Without a name, it is that of the running command. */
  notify(event: string | undefined, key: string): void;
}

export class Keyspace {
  readonly #entries = new Map<string, Entry>();
  /** In milliseconds since 1970. */
  readonly now: () => number;
  readonly #observer: KeyspaceObserver;
  #uses = 0;
  /** Only in recorded runs. */
  calls: CallTracker | undefined;

  constructor(now: () => number, observer: KeyspaceObserver) {
    this.now = now;
    this.#observer = observer;
  }

  /** Of all keys, including those that have expired and are not deleted yet. */
  get usages(): ReadonlyMap<string, Usage> {
    return this.#entries;
  }

  /** An estimate. */
  get bytes(): number {
    let sum = 0;
    for (const [key, entry] of this.#entries) sum += entry.bytes ??= KEY_BYTES + key.length + bytesOf(entry.value);
    return sum;
  }

  notify(event: string | undefined, key: string): void {
    this.#observer.notify(event, key);
  }

  #find(key: string): Entry | undefined {
    const entry = this.#entries.get(key);
    this.calls?.usesKey(key, 'read');
    if (entry?.expiresAt === undefined || entry.expiresAt > this.now()) return entry;
    this.delete(key, 'expired');
    return undefined;
  }

  has(key: string): boolean {
    return this.#find(key) !== undefined;
  }

  any(key: string): Value | undefined {
    const entry = this.#find(key);
    if (entry === undefined) return undefined;
    entry.usedAt = ++this.#uses;
    entry.uses++;
    return entry.value;
  }

  kindOf(key: string): string | undefined {
    const value = this.any(key);
    return value === undefined ? undefined : KINDS.find((kind) => kind.is(value))?.name;
  }

  /** Throws ReplyError if the key has a value of another type. */
  get<T extends Value>(key: string, kind: Kind<T>): T | undefined {
    const value = this.any(key);
    if (value === undefined || kind.is(value)) return value;
    throw new ReplyError('WRONGTYPE Operation against a key holding the wrong kind of value');
  }

  /** Lets a function change a collection, which is made when it is missing and deleted when nothing remains in it. */
  edit<T extends Exclude<Value, string>, Result>(key: string, kind: Kind<T>, change: (value: T) => Result, event?: string): Result {
    const value = this.get(key, kind) ?? kind.create();
    const result = change(value);
    this.edited(key, value, event);
    return result;
  }

  /** Like `edit`, for a function that only adds or only removes. If it does neither, the key has not changed. */
  resize<T extends Exclude<Value, string | Stream>, Result>(
    key: string,
    kind: Kind<T>,
    change: (value: T) => Result,
    event?: string,
  ): Result {
    const value = this.get(key, kind) ?? kind.create();
    const before = sizeOf(value);
    const result = change(value);
    if (sizeOf(value) !== before) this.edited(key, value, event);
    return result;
  }

  /** A collection has changed in place, or is new. */
  edited(key: string, value: Value, event?: string): void {
    if (!isEmpty(value)) return this.set(key, value, this.expiresAt(key), event);
    if (!this.has(key)) return;
    this.notify(event, key);
    this.delete(key);
  }

  set(key: string, value: Value, expiresAt?: number, event?: string): void {
    if (isEmpty(value)) return void this.delete(key);
    const entry = this.#find(key);
    if (entry === undefined) this.#entries.set(key, { value, expiresAt, bytes: undefined, usedAt: ++this.#uses, uses: 1 });
    else Object.assign(entry, { value, expiresAt, bytes: undefined, usedAt: ++this.#uses });
    this.calls?.usesKey(key, 'write');
    this.#observer.changed(key, expiresAt);
    if (entry === undefined) this.notify('new', key);
    this.notify(event, key);
  }

  /** @param event null for none */
  delete(key: string, event: string | null = 'del'): boolean {
    const entry = this.#entries.get(key);
    if (entry === undefined) return false;
    this.#entries.delete(key);
    this.#observer.changed(key);
    const wasThere = entry.expiresAt === undefined || entry.expiresAt > this.now();
    this.calls?.usesKey(key, wasThere ? 'write' : { expiredMicros: 1_000 * (this.now() - (entry.expiresAt ?? 0)) });
    if (!wasThere || event !== null) this.notify(wasThere ? (event ?? undefined) : 'expired', key);
    return wasThere;
  }

  expiresAt(key: string): number | undefined {
    return this.#find(key)?.expiresAt;
  }

  keys(): string[] {
    return [...this.#entries.keys()].filter((key) => this.has(key));
  }

  clear(): void {
    for (const key of this.keys()) this.delete(key, null);
  }
}
