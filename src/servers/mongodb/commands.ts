/** What a command of MongoDB does, judged by its structure. */
import type { Binary, Long } from 'bson';
import { asDocument, asDocuments, type Document } from './bson.js';

/** Its first field is its name. */
export interface Command extends Document {
  readonly $db: string;
  readonly lsid?: { readonly id: Binary } | undefined;
  readonly txnNumber?: Long | undefined;
  /** False in a transaction, and otherwise missing. */
  readonly autocommit?: boolean | undefined;
  readonly startTransaction?: boolean | undefined;
}

export interface Failure extends Document {
  readonly code?: unknown;
  readonly codeName?: string;
  readonly errmsg?: string;
}

export interface Reply extends Failure {
  readonly ok?: unknown;
  readonly writeErrors?: readonly Failure[];
  readonly cursor?: Document & { readonly id: Long; readonly ns: string };
}

/** One write of a command, with the field names of `update`. */
export interface Statement extends Document {
  readonly q?: unknown;
  readonly u?: unknown;
  readonly upsert?: unknown;
  readonly multi?: unknown;
  readonly limit?: unknown;
}

/** The field that has the statements of each bulk command. */
export const LISTS: Readonly<Record<string, string | undefined>> = { insert: 'documents', update: 'updates', delete: 'deletes' };

const WRITES = ['insert', 'update', 'delete', 'findAndModify'];
const READS = ['find', 'aggregate', 'count', 'distinct', 'getMore', 'listCollections', 'listIndexes'];
const SCHEMA_CHANGES = ['create', 'createIndexes', 'collMod', 'drop', 'dropIndexes', 'dropDatabase', 'renameCollection'];
const TRANSACTION_ENDS = ['commitTransaction', 'abortTransaction'];
const OLD_SPELLINGS: Readonly<Record<string, string | undefined>> = {
  findandmodify: 'findAndModify',
  ismaster: 'isMaster',
  buildinfo: 'buildInfo',
  dbstats: 'dbStats',
};

export function nameOf(command: Document): string {
  const [name = ''] = Object.keys(command);
  return OLD_SPELLINGS[name] ?? name;
}

/** Empty for a command of a whole database. */
export function collectionOf(command: Command): string {
  const name = nameOf(command);
  const value = name === 'getMore' ? command['collection'] : Object.values(command)[0];
  if (typeof value !== 'string') return '';
  return name === 'renameCollection' ? value.slice(value.indexOf('.') + 1) : value;
}

export const namespaceOf = (command: Command): string => `${command.$db}.${collectionOf(command)}`;

export const isInTransaction = ({ autocommit }: Command): boolean => autocommit === false;
export const endsTransaction = (command: Command): boolean => TRANSACTION_ENDS.includes(nameOf(command));
export const changesSchema = (command: Command): boolean => SCHEMA_CHANGES.includes(nameOf(command));
export const writesDocuments = (command: Command): boolean => WRITES.includes(nameOf(command));
export const usesData = (command: Command): boolean =>
  READS.includes(nameOf(command)) || writesDocuments(command) || changesSchema(command);

/** The updates or deletions of a command. */
export function statementsOf(command: Command): readonly Statement[] {
  const name = nameOf(command);
  if (name === 'update' || name === 'delete') return asDocuments(command[`${name}s`]);
  if (name !== 'findAndModify') return [];
  const { query = {}, update, upsert, collation, hint } = command;
  return [{ q: query, u: update, upsert, collation, hint }];
}

export const isUpsert = ({ upsert }: Statement): boolean => upsert === true;
export const isMany = ({ multi, limit }: Statement): boolean => multi === true || (limit !== undefined && Number(limit) === 0);

/** Where an aggregation stores its result. */
export function outputOf(command: Command): { readonly database: string; readonly name: string; readonly replaces: boolean } | undefined {
  const { $out, $merge } = asDocuments(nameOf(command) === 'aggregate' && command['pipeline']).at(-1) ?? {};
  const target = $out ?? asDocument($merge)['into'] ?? $merge;
  if (target === undefined) return undefined;
  const { db = command.$db, coll = target } = asDocument(target);
  return { database: String(db), name: String(coll), replaces: $out !== undefined };
}

function joinedIn(pipeline: unknown): readonly string[] {
  return asDocuments(pipeline).flatMap(({ $lookup, $graphLookup, $unionWith, $facet }) => {
    const { from, coll, pipeline: inner } = asDocument($lookup ?? $graphLookup ?? $unionWith);
    const names = [from, coll, $unionWith].filter((name) => typeof name === 'string');
    return [...names, ...[inner, ...Object.values(asDocument($facet))].flatMap(joinedIn)];
  });
}

export interface Collections {
  readonly reads: readonly string[];
  readonly writes: readonly string[];
}

/** A write reads its collection too, through its filter or a unique index. */
export function collectionsOf(command: Command): Collections {
  const own = [collectionOf(command)].filter((name) => name !== '');
  if (writesDocuments(command) || changesSchema(command)) return { reads: own, writes: own };
  const output = outputOf(command);
  return { reads: [...own, ...joinedIn(command['pipeline'])], writes: output === undefined ? [] : [output.name] };
}

export const isOk = ({ ok }: Reply): boolean => Number(ok) === 1;

/** The error of the command, or that of its first failed write. */
export const failureOf = (reply: Reply): Failure | undefined => (isOk(reply) ? reply.writeErrors?.[0] : reply);

export const batchOf = ({ cursor }: Reply): readonly Document[] => asDocuments(cursor?.['firstBatch'] ?? cursor?.['nextBatch']);

/** How many documents a write has inserted, changed or deleted. `findAndModify` tells only how many it has matched. */
export function changesIn(reply: Reply): number {
  const { n = 0, nModified, upserted } = { ...reply, ...asDocument(reply['lastErrorObject']) };
  return nModified === undefined ? Number(n) : Number(nModified) + asDocuments(upserted).length;
}

/** The parameters of the Stable API. The server demands the same in every command of a cursor or a transaction. */
export const apiOf = ({ apiVersion, apiStrict, apiDeprecationErrors }: Command): Document => ({
  apiVersion,
  apiStrict,
  apiDeprecationErrors,
});
