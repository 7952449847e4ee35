/** The option `schema` of `postgres()`. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { checkOptions, type OptionNames } from '../../../core/options.js';
import { UsageError } from '../../../core/usage-error.js';
import type { ServerError } from '../messages.js';

export interface SchemaFiles {
  /** SQL files, or directories whose `.sql` files run in the order of their paths. Relative to the file that calls `postgres()`. */
  readonly files: string | readonly string[];
}

export type Schema = string | SchemaFiles;

/** SQL that runs in one session. */
export interface Script {
  /** Its name in messages. */
  readonly name: string;
  readonly sql: string;
}

const FILE_OPTIONS: OptionNames<SchemaFiles> = { files: true };
/** Migration tools keep the way back beside the way forward. */
const UNDOES = /(?:^|[/\\._-])down\.sql$/;
/** Commands for psql that pg_dump writes around its output. */
const PSQL_GUARDS = /^\\(?:un)?restrict \w+$/gm;

export function checkSchema(schema: unknown): void {
  if (schema === undefined || typeof schema === 'string') return;
  checkOptions("the option 'schema' of postgres()", schema, FILE_OPTIONS);
  if (![(schema as Partial<SchemaFiles>).files].flat().every((path) => typeof path === 'string')) {
    throw new UsageError("the option 'schema' of postgres() must be SQL, or { files: './migrations' }");
  }
}

function filesAt(given: string, directory: string): readonly string[] {
  const path = resolve(directory, given);
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) throw new UsageError(`the schema '${given}' of postgres() does not exist: there is no ${path}`);
  if (!stats.isDirectory()) return [path];
  const names = readdirSync(path, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.sql') && !UNDOES.test(name));
  if (names.length === 0) throw new UsageError(`the schema '${given}' of postgres() is a directory without .sql files: ${path}`);
  // So that V2 comes before V10.
  const key = (name: string): string => name.replace(/\d+/g, (digits) => digits.padStart(20, '0'));
  return names.sort((a, b) => (key(a) < key(b) ? -1 : 1)).map((name) => join(path, name));
}

/** Reads real files. @param directory that of the file that called `postgres()`. */
export function scriptsOf(schema: Schema | undefined, directory: string): readonly Script[] {
  if (schema === undefined) return [];
  if (typeof schema === 'string') return [{ name: 'the schema', sql: schema }];
  return [schema.files]
    .flat()
    .flatMap((given) => filesAt(given, directory))
    .map((path) => ({ name: `the schema file ${relative(directory, path)}`, sql: readFileSync(path, 'utf8').replace(PSQL_GUARDS, '') }));
}

export function scriptError({ name, sql }: Script, { code, message, position }: ServerError): UsageError {
  const line = position === undefined ? '' : ` in line ${sql.slice(0, position).split('\n').length}`;
  return new UsageError(`${name} of postgres() fails${line}: ${message} (SQLSTATE ${code})`);
}
