/** The keys of one database, with their values and expiry. */
import { ReplyError } from './reply.js';
import { SortedSet } from './sorted-set.js';
import { Stream } from './stream.js';

export type Value = string | Map<string, string> | string[] | Set<string> | SortedSet | Stream;

/** A type of values. A collection without elements does not exist, except a stream. */
export interface Kind<T extends Value> {
  readonly name: string;
  is(value: Value): value is T;
  create(): T;
}

export const STRING: Kind<string> = { name: 'string', is: (value) => typeof value === 'string', create: () => '' };
export const HASH: Kind<Map<string, string>> = { name: 'hash', is: (value) => value instanceof Map, create: () => new Map() };
export const LIST: Kind<string[]> = { name: 'list', is: (value) => Array.isArray(value), create: () => [] };
export const SET: Kind<Set<string>> = { name: 'set', is: (value) => value instanceof Set, create: () => new Set() };
export const SORTED_SET: Kind<SortedSet> = { name: 'zset', is: (value) => value instanceof SortedSet, create: () => new SortedSet() };
export const STREAM: Kind<Stream> = { name: 'stream', is: (value) => value instanceof Stream, create: () => new Stream() };
const KINDS = [STRING, HASH, LIST, SET, SORTED_SET, STREAM];

const isEmpty = (value: Value): boolean => {
  if (typeof value === 'string' || value instanceof Stream) return false;
  return (Array.isArray(value) ? value.length : value.size) === 0;
};

interface Entry {
  value: Value;
  /** In milliseconds since 1970. */
  expiresAt: number | undefined;
  /** Grows with each new key, so that a scan misses no key that stays. */
  readonly number: number;
}

export class Keyspace {
  readonly #entries = new Map<string, Entry>();
  /** In milliseconds since 1970. */
  readonly now: () => number;
  readonly #onChange: (key: string, expiresAt?: number) => void;
  #numbers = 0;

  /** @param onChange called with each key that was written, deleted or has expired. */
  constructor(now: () => number, onChange: (key: string, expiresAt?: number) => void) {
    this.now = now;
    this.#onChange = onChange;
  }

  #find(key: string): Entry | undefined {
    const entry = this.#entries.get(key);
    if (entry?.expiresAt === undefined || entry.expiresAt > this.now()) return entry;
    this.delete(key);
    return undefined;
  }

  has(key: string): boolean {
    return this.#find(key) !== undefined;
  }

  any(key: string): Value | undefined {
    return this.#find(key)?.value;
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
  edit<T extends Exclude<Value, string>, Result>(key: string, kind: Kind<T>, change: (value: T) => Result): Result {
    const value = this.get(key, kind) ?? kind.create();
    const result = change(value);
    if (isEmpty(value)) this.delete(key);
    else this.set(key, value, this.expiresAt(key));
    return result;
  }

  set(key: string, value: Value, expiresAt?: number): void {
    if (isEmpty(value)) return void this.delete(key);
    const entry = this.#find(key);
    if (entry === undefined) this.#entries.set(key, { value, expiresAt, number: ++this.#numbers });
    else Object.assign(entry, { value, expiresAt });
    this.#onChange(key, expiresAt);
  }

  delete(key: string): boolean {
    const entry = this.#entries.get(key);
    if (entry === undefined) return false;
    this.#entries.delete(key);
    this.#onChange(key);
    return entry.expiresAt === undefined || entry.expiresAt > this.now();
  }

  expiresAt(key: string): number | undefined {
    return this.#find(key)?.expiresAt;
  }

  keys(): string[] {
    return [...this.#entries.keys()].filter((key) => this.has(key));
  }

  /** At most `count` keys after a cursor, and the next cursor, which is 0 at the end. */
  scan(cursor: number, count: number): { readonly keys: readonly string[]; readonly cursor: number } {
    const keys: string[] = [];
    let last = cursor;
    for (const [key, { number }] of [...this.#entries]) {
      if (number <= cursor || !this.has(key)) continue;
      if (keys.length === count) return { keys, cursor: last };
      keys.push(key);
      last = number;
    }
    return { keys, cursor: 0 };
  }

  clear(): void {
    for (const key of this.keys()) this.delete(key);
  }
}
