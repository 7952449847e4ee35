/**
 * Replaces the large parts of a response by digests, so that it is read once, and not in every comparison. A list keeps its paths: it becomes one
 * item with a digest for each field. So the tolerances still learn which field is random, and the others are compared. Like the values
 * themselves, a digest does not depend on order, generated ids or the time of day.
 */
import { isObject } from '../../core/values.js';
import type { JsonValue } from '../../simulation-api/sim.js';
import { keyOf, render, shapeOfLeaf } from './masked.js';
import { groupedBy, isGeneratedKey, isList, pathOfField } from './paths.js';

/** A response with more has digests. */
export const VALUES_MAX = 10_000;
export const TEXT_LENGTH_MAX = 100_000;
/** An object with more is a map, whose keys are data. */
const FIELDS_MAX = 200;
const SHOWN_LENGTH = 200;
const ANY_KEY = '#';
const IDENTIFYING_FIELDS = ['id', '_id', 'key', 'name'];

type Field = readonly [key: string, value: JsonValue];
/** Whether a tolerance may hide this path without having seen it vary. */
type IsExempt = (path: string) => boolean;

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
  readonly #isExempt: IsExempt;
  readonly #counts: boolean;
  readonly #leaves = new Bag();
  /** Which item has which value. The digest of whole items tells that too, but a single random field makes it useless. */
  readonly #byItem = new Bag();
  readonly #fields = new Map<string, { readonly hash: number; readonly column: Column }>();
  /** Whether a random field is set is still compared. */
  #nulls = 0;
  #items: Column | undefined;
  #ofMaps: Column | undefined;

  constructor(path: string, isExempt: IsExempt) {
    this.#path = path;
    this.#isExempt = isExempt;
    this.#counts = !isExempt(path);
  }

  /** Returns the hash of the whole value, without its exempt parts. @param owner a hash of what identifies its item in the large list or map */
  add(value: JsonValue, owner: number): number {
    const hash = this.#hashOf(value, owner);
    this.#byItem.add(mixed(hash + mixed(owner)));
    return this.#counts ? hash : 0;
  }

  /** Which fields exist may be random too, so too many of them are left to the digest of the whole. */
  get digest(): JsonValue {
    const named = this.#fields.size > FIELDS_MAX ? [] : [...this.#fields];
    const fields = named.map(([key, { column }]): Field => [key, column.digest]);
    for (const [key, { column }] of named) {
      if (!column.#counts) continue;
      fields.push([`(${key} by item)`, column.#byItem.digest]);
      if (column.#nulls > 0) fields.push([`(nulls in ${key})`, column.#nulls]);
    }
    if (this.#ofMaps !== undefined) fields.push([ANY_KEY, this.#ofMaps.digest]);
    if (fields.length === 0 && this.#items === undefined) return this.#leaves.digest;
    if (fields.length === 0 && this.#leaves.count === 0) return [this.#items?.digest ?? null];
    if (this.#items !== undefined) fields.push(['(lists)', this.#items.digest]);
    if (this.#leaves.count > 0) fields.push(['(values)', this.#leaves.digest]);
    return Object.fromEntries(fields);
  }

  #hashOf(value: JsonValue, owner: number): number {
    if (value === null) this.#nulls++;
    if (!isObject(value)) return this.#leaves.add(hashOfText(shapeOfLeaf(value)));
    let sum = 0;
    if (isList(value)) {
      this.#items ??= new Column(`${this.#path}[]`, this.#isExempt);
      for (const item of value) sum = (sum + this.#items.add(item, owner)) | 0;
      return mixed(sum + 1);
    }
    const keys = Object.keys(value);
    for (const key of keys) {
      const { hash, column } = this.#fields.get(key) ?? this.#fieldOf(key, keys.length > FIELDS_MAX);
      sum = (sum + mixed(hash ^ column.add((value as Readonly<Record<string, JsonValue>>)[key] ?? null, owner))) | 0;
    }
    return mixed(sum + 2);
  }

  #fieldOf(key: string, isOfMap: boolean): { readonly hash: number; readonly column: Column } {
    const hash = hashOfKey(key);
    if (isOfMap || isGeneratedKey(key)) return { hash, column: (this.#ofMaps ??= new Column(`${this.#path}.${ANY_KEY}`, this.#isExempt)) };
    const field = { hash, column: new Column(`${this.#path}.${key}`, this.#isExempt) };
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

function identityOf(item: JsonValue, keys: readonly string[]): number {
  if (!isObject(item) || isList(item)) return 0;
  const values = keys.map((key) => item[key]).filter((value) => typeof value === 'string' || typeof value === 'number');
  return hashOfText(values.map(shapeOfLeaf).join());
}

function ofList(items: readonly JsonValue[], path: string, isExempt: IsExempt): JsonValue {
  const column = new Column(`${path}[]`, isExempt);
  const whole = new Bag();
  const identifying = IDENTIFYING_FIELDS.filter((key) => !isExempt(`${path}[].${key}`));
  for (const item of items) whole.add(column.add(item, identityOf(item, identifying)));
  return [column.digest, { '(items)': items.length, '(whole items)': whole.digest }];
}

function ofMap(entries: readonly Field[], name: string, path: string, isExempt: IsExempt): readonly Field[] {
  const column = new Column(`${path}.${name}`, isExempt);
  const keys = new Bag();
  const whole = new Bag();
  for (const [key, value] of entries) {
    const owner = keys.add(hashOfKey(key));
    whole.add(mixed(owner ^ column.add(value, owner)));
  }
  return [
    [name, column.digest],
    [`(entries of ${name})`, entries.length],
    [`(keys of ${name})`, keys.digest],
    [`(whole entries of ${name})`, whole.digest],
  ];
}

/** A map may have a few fields beside its entries, as a random `requestId` beside `item1`, `item2` and so on. */
function ofObject(all: readonly Field[], path: string, limit: number, isExempt: IsExempt): JsonValue {
  const fieldsMax = Math.min(FIELDS_MAX, limit);
  const kindOf = ([key]: Field): string => (isGeneratedKey(key) ? ANY_KEY : key.replace(/\d+/g, ANY_KEY));
  const kinds = [...groupedBy(all, kindOf)];
  const rare = kinds.flatMap(([, entries]) => (entries.length > fieldsMax ? [] : entries));
  const maps = rare.length > fieldsMax ? [[ANY_KEY, all] as const] : kinds.filter(([, entries]) => entries.length > fieldsMax);

  const fields = rare.length > fieldsMax ? [] : rare;
  const digests = maps.flatMap(([name, entries]) => {
    const counted = entries.filter(([key]) => !isExempt(`${path}.${key}`));
    return ofMap(counted, name, path, isExempt);
  });
  const own = fields.map(([key, value]): Field => [key, withDigests(value, pathOfField(path, key), isExempt, limit / fields.length)]);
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
export function withDigests(value: JsonValue, path: string, isExempt: IsExempt, limit = VALUES_MAX): JsonValue {
  if (!isObject(value) || valuesIn(value, limit) <= limit) return withShortTexts(value);
  return isList(value) ? ofList(value, path, isExempt) : ofObject(Object.entries(value), path, limit, isExempt);
}
