/** Reads the documents of a collection as facts. */
import { asDocument, decodeBytes, type Document } from '../../../servers/mongodb/bson.js';
import { type Definition, definitionIn, type TtlIndex, ttlIndexesOf } from '../../../servers/mongodb/definition.js';
import { differencesOf } from '../../../servers/mongodb/packed-differences.js';
import type { Collection } from '../../../servers/mongodb/relay/contract.js';
import { plain } from '../../../servers/mongodb/values.js';
import type { JsonValue } from '../../../simulation-api/sim.js';
import type { Fact } from '../../facts.js';
import { counterIn } from './counters.js';

/** Of a larger collection, only the documents that were written after the setup are facts. The others are counted. */
export const DOCUMENTS_READ_MAX = 200;

export interface Stored {
  readonly value: JsonValue;
  /** The value as a string. */
  readonly json: string;
  /** In `Date.now()`, or Infinity. Undefined if its collection has no TTL index. */
  readonly expiresAtMs: number | undefined;
  readonly counters: Readonly<Record<string, number>>;
}

export interface Contents extends Pick<Collection, 'database' | 'name' | 'documents'> {
  readonly packedDefinition: string;
  readonly definition: Definition;
  readonly stored: readonly Stored[];
}

/** JSON would turn NaN and Infinity into null. */
const exactly = (_name: string, value: unknown): unknown => (typeof value === 'number' && !Number.isFinite(value) ? String(value) : value);

/** Only the server knows which documents a partial index has, so those count as lasting until it deletes them. */
function expiryOf(document: Document, indexes: readonly TtlIndex[]): number {
  const ends = indexes.flatMap(({ field, lifetimeMs, filter }) => {
    const value = field.split('.').reduce<unknown>((outer, name) => asDocument(outer)[name], document);
    return [value].flat().flatMap((date) => (date instanceof Date && filter === undefined ? [date.getTime() + lifetimeMs] : []));
  });
  return Math.min(...ends);
}

/** The first large contents of each collection that this thread has read. Later runs and trials decode only the documents that differ. */
const decoded = new Map<string, Contents>();

function storedOf({ database, name }: Collection, indexes: readonly TtlIndex[], document: Document): Stored {
  const json = JSON.stringify(plain(document), exactly);
  const expiresAtMs = indexes.length === 0 ? undefined : expiryOf(document, indexes);
  return {
    value: JSON.parse(json) as JsonValue,
    json,
    expiresAtMs,
    counters: indexes.length === 0 ? counterIn(database, name, document) : {},
  };
}

export function contentsOf(collection: Collection): Contents {
  const { database, name, documents, definition: packedDefinition } = collection;
  const key = JSON.stringify([database, name, packedDefinition]);
  const known = decoded.get(key);
  if (known?.documents === documents) return known;

  const definition = definitionIn(packedDefinition);
  const indexes = ttlIndexesOf(definition);
  const stored = [...(known?.stored ?? [])];
  const { differences } = differencesOf(known?.documents ?? '', documents);
  // A delete moves all later documents.
  const moved = new Map(differences.map(({ position, before }) => [before, stored[position]]));
  for (const { position, after } of differences) {
    if (after === undefined) stored.pop();
    else stored[position] = moved.get(after) ?? storedOf(collection, indexes, decodeBytes(after));
  }
  const contents = { database, name, documents, packedDefinition, definition, stored };
  if (known === undefined && stored.length > DOCUMENTS_READ_MAX) decoded.set(key, contents);
  return contents;
}

export function factOf(source: string, { value, expiresAtMs, counters }: Stored): Fact {
  return [source, value, expiresAtMs === undefined ? { counters } : { ttlMs: expiresAtMs - Date.now() }];
}
