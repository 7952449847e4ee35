/** BSON values. The package is loaded on first use, so that a project without MongoDB does not pay for it. */
import { createRequire } from 'node:module';
import type * as Bson from 'bson';
import { loading } from '../../sim/guard/gate.js';

export type Document = Readonly<Record<string, unknown>>;

/** Numbers and regular expressions keep their types, so a document is written as it was read. */
const EXACT = { promoteValues: false, bsonRegExp: true };

let library: typeof Bson | undefined;

export function bson(): typeof Bson {
  library ??= loading(() => createRequire(import.meta.url)('bson') as typeof Bson);
  return library;
}

/** Such as `ObjectId`. Undefined for a value that JavaScript has too. */
export const typeOf = (value: unknown): string | undefined => (value as { readonly _bsontype?: string } | undefined)?._bsontype;

export const isDocument = (value: unknown): value is Document =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Date) && typeOf(value) === undefined;

/** Empty for anything else. The server rejects a malformed command, with its own message. */
export const asDocument = (value: unknown): Document => (isDocument(value) ? value : {});
export const asDocuments = (value: unknown): readonly Document[] => (Array.isArray(value) ? value.map(asDocument) : []);

export const mapFields = (document: Document, map: (value: unknown, name: string) => unknown): Document =>
  Object.fromEntries(Object.entries(document).map(([name, value]) => [name, map(value, name)]));

export const without = <T extends Document>(document: T, names: readonly string[]): T =>
  Object.fromEntries(Object.entries(document).filter(([name]) => !names.includes(name))) as T;

export function encode(document: Document): Buffer {
  const bytes = bson().serialize(document, { ignoreUndefined: true });
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

export const decodeAt = (bytes: Buffer, at = 0): Document => bson().deserialize(bytes.subarray(at, at + bytes.readInt32LE(at)), EXACT);

/** Leaves the documents of a cursor as their bytes. */
export const decodeWithRawBatch = (bytes: Buffer): Document =>
  bson().deserialize(bytes, { ...EXACT, fieldsAsRaw: { firstBatch: true, nextBatch: true } });

/** Documents that follow each other. */
export function decodeAll(bytes: Buffer): readonly Document[] {
  const documents: Document[] = [];
  for (let at = 0; at < bytes.length; at += bytes.readInt32LE(at)) documents.push(decodeAt(bytes, at));
  return documents;
}

export const decodeBytes = (bytes: string): Document => decodeAt(Buffer.from(bytes, 'latin1'));

/** Documents as a string, which JSON can carry. */
export const pack = (documents: readonly Document[]): string => Buffer.concat(documents.map(encode)).toString('base64');
export const unpack = (packed: string): readonly Document[] => decodeAll(Buffer.from(packed, 'base64'));
