/**
 * Replaces the large parts of a response by digests, so that it is read once, and not in every comparison. A list keeps its paths: it becomes one
 * item with a digest for each field. So the tolerances still learn which field is random, and the others are compared. Like the values
 * themselves, a digest does not depend on order, generated ids or the time of day.
 */
import { isObject } from '../../core/values.js';
import type { JsonValue } from '../../simulation-api/sim.js';
import type { Fact } from '../facts.js';
import { keyOf, render, shapeOfLeaf } from './masked.js';
import { groupedBy, isGeneratedKey, isList, isWithin, leavesIn, pathOfField, unique } from './paths.js';

/** A response with more has digests. */
export const VALUES_MAX = 10_000;
export const TEXT_LENGTH_MAX = 100_000;
/** An object with more is a map, whose keys are data. */
const FIELDS_MAX = 200;
const SHOWN_LENGTH = 200;
const ANY_KEY = '#';
const DIGEST = /^\d+ values, hash [\da-f]{8}$/;

type Field = readonly [key: string, value: JsonValue];

/** What the digest of whole items leaves out. Only that digest tells which item has which value, and one varying field would make it useless. */
export interface LeftOut {
  /** Whether a tolerance may hide this path without having seen it vary. */
  readonly isExempt: (path: string) => boolean;
  /** From `randomInDigests`. */
  readonly random: readonly string[];
}

/** The finalizer of MurmurHash3, without which a sum would not notice that two items have exchanged a value. */
function mixed(hash: number): number {
  const first = Math.imul(hash ^ (hash >>> 16), 0x85_eb_ca_6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2_b2_ae_35);
  return second ^ (second >>> 16);
}

/** FNV-1a. */
function hashOfText(text: string): number {
  let hash = 0x81_1c_9d_c5;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01_00_01_93);
  return mixed(hash);
}

const hexOf = (hash: number): string => (hash >>> 0).toString(16).padStart(8, '0');
const hashOfKey = (key: string): number => hashOfText(render(keyOf(key)));

class Bag {
  count = 0;
  #sum = 0;

  add(hash: number): number {
    this.count++;
    this.#sum = (this.#sum + hash) | 0;
    return hash;
  }

  get digest(): string {
    return `${this.count} values, hash ${hexOf(this.#sum)}`;
  }
}

/** All values at one path. */
class Column {
  readonly #path: string;
  readonly #leftOut: LeftOut;
  readonly #counts: boolean;
  readonly #isRandom: boolean;
  readonly #leaves = new Bag();
  readonly #fields = new Map<string, { readonly hash: number; readonly column: Column }>();
  /** Whether a random field is set is still compared. */
  #nulls = 0;
  #items: Column | undefined;
  #ofMaps: Column | undefined;

  constructor(path: string, leftOut: LeftOut) {
    this.#path = path;
    this.#leftOut = leftOut;
    this.#counts = !leftOut.isExempt(path);
    this.#isRandom = leftOut.random.includes(path);
  }

  /** Returns the hash of the whole value, without the parts that are left out. */
  add(value: JsonValue): number {
    const hash = this.#hashOf(value);
    return this.#counts && !this.#varies(value) ? hash : 0;
  }

  /** The digest without random fields has its own path, since the tolerances may have learned that the other varies. */
  nameOfWhole(noun: string): string {
    return this.#leftOut.random.some((path) => isWithin(path, this.#path)) ? `(${noun} without random fields)` : `(whole ${noun})`;
  }

  /** Which fields exist may be random too, so too many of them are left to the digest of the whole. */
  get digest(): JsonValue {
    const named = this.#fields.size > FIELDS_MAX ? [] : [...this.#fields];
    const fields = named.map(([key, { column }]): Field => [key, column.digest]);
    for (const [key, { column }] of named) if (column.#nulls > 0 && column.#counts) fields.push([`(nulls in ${key})`, column.#nulls]);
    if (this.#ofMaps !== undefined) fields.push([ANY_KEY, this.#ofMaps.digest]);
    if (fields.length === 0 && this.#items === undefined) return this.#leaves.digest;
    if (fields.length === 0 && this.#leaves.count === 0) return [this.#items?.digest ?? null];
    if (this.#items !== undefined) fields.push(['(lists)', this.#items.digest]);
    if (this.#leaves.count > 0) fields.push(['(values)', this.#leaves.digest]);
    return Object.fromEntries(fields);
  }

  #varies(value: JsonValue): boolean {
    return this.#isRandom && !isObject(value);
  }

  #hashOf(value: JsonValue): number {
    if (value === null) this.#nulls++;
    if (!isObject(value)) return this.#leaves.add(hashOfText(shapeOfLeaf(value)));
    let sum = 0;
    if (isList(value)) {
      this.#items ??= new Column(`${this.#path}[]`, this.#leftOut);
      for (const item of value) sum = (sum + this.#items.add(item)) | 0;
      return mixed(sum + 1);
    }
    const keys = Object.keys(value);
    for (const key of keys) {
      const { hash, column } = this.#fields.get(key) ?? this.#fieldOf(key, keys.length > FIELDS_MAX);
      const field = (value as Readonly<Record<string, JsonValue>>)[key] ?? null;
      const ofField = mixed(hash ^ column.add(field));
      if (!column.#varies(field)) sum = (sum + ofField) | 0;
    }
    return mixed(sum + 2);
  }

  #fieldOf(key: string, isOfMap: boolean): { readonly hash: number; readonly column: Column } {
    const hash = hashOfKey(key);
    if (isOfMap || isGeneratedKey(key)) return { hash, column: (this.#ofMaps ??= new Column(`${this.#path}.${ANY_KEY}`, this.#leftOut)) };
    const field = { hash, column: new Column(`${this.#path}.${key}`, this.#leftOut) };
    this.#fields.set(key, field);
    return field;
  }
}

/** Stops counting above the limit. */
function valuesIn(value: JsonValue, limit: number): number {
  if (!isObject(value)) return 1;
  let count = 0;
  for (const inner of isList(value) ? value : Object.values(value)) if ((count += valuesIn(inner, limit - count)) > limit) break;
  return count;
}

function ofText(text: string): string {
  const shape = text.length > TEXT_LENGTH_MAX / 2 ? shapeOfLeaf(text) : '';
  if (shape.length <= TEXT_LENGTH_MAX) return text;
  return `${shape.slice(1, SHOWN_LENGTH)}... ${shape.length} characters, hash ${hexOf(hashOfText(shape))}`;
}

function ofList(items: readonly JsonValue[], path: string, leftOut: LeftOut): JsonValue {
  const column = new Column(`${path}[]`, leftOut);
  const whole = new Bag();
  for (const item of items) whole.add(column.add(item));
  return [column.digest, { '(items)': items.length, [column.nameOfWhole('items')]: whole.digest }];
}

function ofMap(entries: readonly Field[], name: string, path: string, leftOut: LeftOut): readonly Field[] {
  const column = new Column(`${path}.${name}`, leftOut);
  const keys = new Bag();
  const whole = new Bag();
  for (const [key, value] of entries) whole.add(mixed(keys.add(hashOfKey(key)) ^ column.add(value)));
  return [
    [name, column.digest],
    [`(entries of ${name})`, entries.length],
    [`(keys of ${name})`, keys.digest],
    [column.nameOfWhole(`entries of ${name}`), whole.digest],
  ];
}

/** A map may have a few fields beside its entries, as a random `requestId` beside `item1`, `item2` and so on. */
function ofObject(all: readonly Field[], path: string, limit: number, leftOut: LeftOut): JsonValue {
  const fieldsMax = Math.min(FIELDS_MAX, limit);
  const kindOf = ([key]: Field): string => (isGeneratedKey(key) ? ANY_KEY : key.replace(/\d+/g, ANY_KEY));
  const kinds = [...groupedBy(all, kindOf)];
  const rare = kinds.flatMap(([, entries]) => (entries.length > fieldsMax ? [] : entries));
  const maps = rare.length > fieldsMax ? [[ANY_KEY, all] as const] : kinds.filter(([, entries]) => entries.length > fieldsMax);

  const fields = rare.length > fieldsMax ? [] : rare;
  const digests = maps.flatMap(([name, entries]) => {
    const counted = entries.filter(([key]) => !leftOut.isExempt(`${path}.${key}`));
    return ofMap(counted, name, path, leftOut);
  });
  const own = fields.map(([key, value]): Field => [key, withDigests(value, pathOfField(path, key), leftOut, limit / fields.length)]);
  return Object.fromEntries([...own, ...digests]);
}

function withShortTexts(value: JsonValue): JsonValue {
  if (typeof value === 'string') return ofText(value);
  if (!isObject(value)) return value;
  return isList(value)
    ? value.map(withShortTexts)
    : Object.fromEntries(Object.entries(value).map(([key, one]) => [key, withShortTexts(one)]));
}

/** @param limit how many values it may keep */
export function withDigests(value: JsonValue, path: string, leftOut: LeftOut, limit = VALUES_MAX): JsonValue {
  if (!isObject(value) || valuesIn(value, limit) <= limit) return withShortTexts(value);
  return isList(value) ? ofList(value, path, leftOut) : ofObject(Object.entries(value), path, limit, leftOut);
}

/** The fields of large lists and maps whose digests are among the volatile paths. */
export function randomInDigests(facts: readonly Fact[], volatile: readonly string[]): readonly string[] {
  const digests = leavesIn(facts).filter(({ path, value }) => typeof value === 'string' && DIGEST.test(value) && volatile.includes(path));
  const ofFields = digests.filter(({ path }) => !/\.\((?:whole|keys of) /.test(path));
  return unique(ofFields.map(({ path }) => path.replaceAll('.(lists)', '[]').replace('.(values)', '')));
}
