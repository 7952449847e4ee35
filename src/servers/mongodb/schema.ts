/** The option `schema` of `mongodb()`, unless it is a program: Extended JSON with collections, and the files of mongoexport. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { z } from 'zod';
import { UsageError } from '../../core/usage-error.js';
import { messageOf } from '../../core/values.js';
import { existingPath, type SchemaFiles, type SchemaOwner, type Script } from '../schema/schema.js';
import { isDocument } from './bson.js';

export const DEFAULT_DATABASE = 'app';

const DOCUMENT = z.record(z.string(), z.unknown());
const COLLECTION = z.strictObject({
  options: DOCUMENT.optional(),
  indexes: z.array(z.looseObject({ key: DOCUMENT })).optional(),
  documents: z.array(DOCUMENT).optional(),
});
const SCHEMA = z.strictObject({ database: z.string().optional(), collections: z.record(z.string(), COLLECTION) });

/** What each script has, as Extended JSON. */
export type MongodbSchema = z.infer<typeof SCHEMA>;

const EXAMPLE = '{ "collections": { "users": { "indexes": [{ "key": { "email": 1 }, "unique": true }], "documents": [] } } }';
const DATA_FILE = /\.(?:json|jsonl|ndjson)$/;
const NOT_READ: readonly (readonly [pattern: RegExp, remedy: string])[] = [
  [/\.(?:bson|archive|gz)$|\.metadata\.json$/, 'is part of a dump of mongodump; export each collection with mongoexport instead'],
  [/\.[cm]?[jt]s$/, "is code. Scripts for mongosh are not supported; run a Node program with schema: { program: './migrate.js' }"],
  [/\.(?:sql|csv|tsv|ya?ml)$/, 'is not JSON; convert it to Extended JSON'],
];

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.e+-]*/gi;

/** mongoexport writes a 64-bit integer as a plain number, which JavaScript would round. */
function exactly(token: string): string {
  const isLong = /^-?\d{16,19}$/.test(token) && !Number.isSafeInteger(Number(token));
  return isLong ? `{"$numberLong":"${token}"}` : token;
}

function parsed(text: string, name: string): unknown {
  try {
    return JSON.parse(text.replace(STRING_OR_NUMBER, exactly));
  } catch (error) {
    throw new UsageError(
      `${name} of mongodb() is not JSON (${messageOf(error)}). It must look like ${EXAMPLE}, or be { files } or { program }`,
    );
  }
}

function scriptOf(content: unknown, name: string): Script {
  const [issue] = SCHEMA.safeParse(content).error?.issues ?? [];
  if (issue === undefined) return { name, sql: JSON.stringify(content) };
  throw new UsageError(`${name} of mongodb() is wrong at '${issue.path.join('.')}': ${issue.message}. It must look like ${EXAMPLE}`);
}

/** The latest from each place. Every run needs its script, and a large one takes longer to check than the run takes. */
const known = new Map<string, { readonly text: string; readonly script: Script }>();

function unlessKnown(place: string, text: string, make: () => Script): Script {
  const last = known.get(place);
  const script = last?.text === text ? last.script : make();
  known.set(place, { text, script });
  return script;
}

/** One value, or one in each line as mongoexport writes them. */
function valuesIn(text: string, name: string): readonly unknown[] {
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  const hasOneInEachLine = lines.every((line) => /^\{.*\}\s*$/.test(line));
  return hasOneInEachLine ? lines.map((line) => parsed(line, name)) : [parsed(text, name)];
}

/** A file without the field `collections` has the documents of the collection that it is named after. */
function scriptAt(path: string, { directory }: SchemaOwner): Script {
  const name = `the schema file ${relative(directory, path)}`;
  const [, remedy] = NOT_READ.find(([pattern]) => pattern.test(path)) ?? [];
  if (remedy !== undefined) throw new UsageError(`${name} of mongodb() ${remedy}`);

  const text = readFileSync(path, 'utf8');
  return unlessKnown(`${name} ${path}`, text, () => scriptOfValues(valuesIn(text.trimStart(), name), path, name));
}

function scriptOfValues(values: readonly unknown[], path: string, name: string): Script {
  const [first] = values;
  if (values.length === 1 && isDocument(first) && 'collections' in first && !('_id' in first)) return scriptOf(first, name);
  return scriptOf({ collections: { [basename(path).replace(DATA_FILE, '')]: { documents: values.flat() } } }, name);
}

function filesAt(given: string, owner: SchemaOwner): readonly string[] {
  const path = existingPath(given, owner);
  if (!statSync(path).isDirectory()) return [path];
  const isMeant = (name: string): boolean => DATA_FILE.test(name) || NOT_READ.some(([pattern]) => pattern.test(name));
  const names = readdirSync(path, { recursive: true, encoding: 'utf8' }).filter((name) => isMeant(name) && !basename(name).startsWith('.'));
  if (names.length === 0) throw new UsageError(`the schema '${given}' of mongodb() is a directory without .json files: ${path}`);
  return names.sort().map((name) => join(path, name));
}

/** Reads real files. Throws UsageError. */
export function scriptsOf(schema: string | SchemaFiles | undefined, owner: SchemaOwner): readonly Script[] {
  if (schema === undefined) return [];
  if (typeof schema === 'string') return [unlessKnown('', schema, () => scriptOf(parsed(schema, 'the schema'), 'the schema'))];
  return [schema.files]
    .flat()
    .flatMap((given) => filesAt(given, owner))
    .map((path) => scriptAt(path, owner));
}
