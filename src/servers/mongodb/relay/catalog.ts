/** Reads which collections the server has. */
import { asDocument, asDocuments, type Document, pack, without } from '../bson.js';
import type { Definition } from '../definition.js';
import type { Mongod } from './mongod.js';

export interface Entry extends Definition {
  readonly database: string;
  readonly name: string;
  /** The `Definition`, packed. */
  readonly definition: string;
  /** Which indexes have ever had an array. That outlasts the documents, and changes plans. */
  readonly multikey: string;
}

/** By namespace, in the order of those. */
export type Catalog = ReadonlyMap<string, Entry>;

const OF_USERS = { db: { $nin: ['local', 'config'] }, name: { $not: { $regex: '^system\\.' } } };

export const namespaceIn = ({ database, name }: Pick<Entry, 'database' | 'name'>): string => `${database}.${name}`;

function entryOf({ db, name, md, viewOn, pipeline, collation }: Document): Entry {
  const stored = asDocuments(asDocument(md)['indexes']);
  const options = viewOn === undefined ? without(asDocument(asDocument(md)['options']), ['uuid']) : { viewOn, pipeline, collation };
  const indexes = stored.map(({ spec }) => asDocument(spec)).filter((spec) => spec['name'] !== '_id_');
  const multikey = pack(stored.map((index) => ({ flag: index['multikey'], paths: index['multikeyPaths'] })));
  return { database: String(db), name: String(name), options, indexes, definition: pack([{ options, indexes }]), multikey };
}

export async function readCatalog(server: Mongod): Promise<Catalog> {
  const pipeline = [{ $listCatalog: {} }, { $match: OF_USERS }, { $sort: { db: 1, name: 1 } }];
  const entries = (await server.documents({ aggregate: 1, pipeline, cursor: {}, $db: 'admin' })).map(entryOf);
  return new Map(entries.map((entry) => [namespaceIn(entry), entry]));
}
