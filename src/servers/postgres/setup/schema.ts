/** The option `schema` of `postgres()`. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { type OptionNames, unknownOptions } from '../../../core/options.js';
import { UsageError } from '../../../core/usage-error.js';
import type { ServerError } from '../messages.js';
import type { Ignored } from '../../../core/ignored-input.js';

export interface SchemaFiles {
  /**
   * SQL files, or directories whose `.sql` files run in the order of their paths, with numbers compared by value. Relative to the file
   * that calls `postgres()`. Down migrations are skipped, and Flyway's `R__` files run last.
   */
  readonly files: string | readonly string[];
}

export interface SchemaProgram {
  /**
   * The entry module of the application's migrations, relative to the file that calls `postgres()`. It runs as a simulated host, with
   * `DATABASE_URL`, `PGHOST`, `PGPORT`, `PGUSER` and `PGDATABASE` set, and must exit with 0.
   */
  readonly program: string;
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Files or directories that are copied to the same places on its disk. It can read the project without this. */
  readonly files?: string | readonly string[];
}

export type Schema = string | SchemaFiles | SchemaProgram;

export const isProgram = (schema: Schema | undefined): schema is SchemaProgram => typeof schema === 'object' && 'program' in schema;

/** SQL that runs in one session. */
export interface Script {
  /** Its name in messages. */
  readonly name: string;
  readonly sql: string;
}

const OPTIONS: OptionNames<SchemaProgram> = { files: true, program: true, args: true, env: true };
/** What psql takes out of a file: a byte order mark, and the commands that pg_dump writes around its output. */
const FOR_PSQL = /^\uFEFF|^\\(?:un)?restrict \w+$/gm;
const MARK_START = String.raw`^[ \t]*--[- \t]*`;
const OF_NODE_PG_MIGRATE = new RegExp(String.raw`${MARK_START}up[ \t]+migration`, 'im');
/** Those of Flyway and Postgrator. */
const UNDO_FILE = /(?:^|[/\\])(?:U\d[\d._]*__|\d+\.undo\.)[^/\\]*$/;
/** Flyway runs these after all versioned migrations. */
const REPEATABLE_FILE = /(?:^|[/\\])R__[^/\\]*$/;
/** For what works in psql or a migration tool, by a pattern of the error. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/^role .* does not exist/, 'create the role first, or dump with --no-owner --no-privileges'],
  [/cannot run inside a transaction block/, 'put that statement into a file of its own'],
];
const COPIES_DATA = /^copy .* from stdin\b.*;\r?$/im;

/** Returns its unknown fields. Throws UsageError if it names no schema. */
export function checkSchema(schema: unknown): readonly Ignored[] {
  if (schema === undefined || typeof schema === 'string') return [];
  const ignored = unknownOptions("the option 'schema' of postgres()", schema, OPTIONS);
  const { program, files, args, env } = schema as Partial<SchemaProgram>;
  const paths = program === undefined ? [files].flat() : [program, files ?? []].flat();
  if (paths.every((path) => typeof path === 'string') && (program !== undefined || (args ?? env) === undefined)) return ignored;
  throw new UsageError(
    ignored[0]?.text ??
      "the option 'schema' of postgres() must be SQL, { files: './migrations' }, or { program: './migrate.js', args, env, files }",
  );
}

/** Throws UsageError if there is nothing at the path. */
export function existingPath(given: string, directory: string): string {
  const path = resolve(directory, given);
  if (!existsSync(path)) throw new UsageError(`the schema '${given}' of postgres() does not exist: there is no ${path}`);
  return path;
}

/** Migration tools keep the way back beside the way forward. `scale_down.sql` alone is a way forward. */
const undoes = (name: string, all: readonly string[]): boolean =>
  UNDO_FILE.test(name) ||
  /(?:^|[/\\.])down\.sql$/.test(name) ||
  (/[_-]down\.sql$/.test(name) &&
    [name.replace(/down\.sql$/, 'up.sql'), name.replace(/.down\.sql$/, '.sql')].some((one) => all.includes(one)));

function filesAt(given: string, directory: string): readonly string[] {
  const path = existingPath(given, directory);
  if (!statSync(path).isDirectory()) return [path];
  const all = readdirSync(path, { recursive: true, encoding: 'utf8' });
  const names = all.filter((name) => name.endsWith('.sql') && !undoes(name, all));
  if (names.length === 0) throw new UsageError(`the schema '${given}' of postgres() is a directory without .sql files: ${path}`);
  // So that V2 comes before V10, and V2__a before V2.1__b.
  const key = (name: string): string => name.replace(/(\bV\d[\d._]*?)__/, '$1 ').replace(/\d+/g, (digits) => digits.padStart(20, '0'));
  const rank = (name: string): number => Number(REPEATABLE_FILE.test(name));
  return names.sort((a, b) => rank(a) - rank(b) || (key(a) < key(b) ? -1 : 1)).map((name) => join(path, name));
}

/** Matches the way back within a file of dbmate, node-pg-migrate, goose or sql-migrate. It may stand first. */
function downSectionIn(text: string): RegExp {
  // node-pg-migrate allows words after its marks. In other files, such a line is a remark.
  const end = OF_NODE_PG_MIGRATE.test(text) ? '' : String.raw`[- \t\r]*$`;
  const mark = (way: string): string =>
    String.raw`${MARK_START}(?:migrate:${way}\b|\+(?:goose|migrate) ${way}\b|${way}[ \t]+migration${end})`;
  return new RegExp(`${mark('down')}[^]*?(?=${mark('up')}|(?![^]))`, 'gim');
}

/** Keeps the line numbers. */
const forwardSql = (text: string): string =>
  text.replace(FOR_PSQL, '').replace(downSectionIn(text), (section) => section.replace(/[^\n]/g, ''));

/** Reads real files. @param directory that of the file that called `postgres()`. */
export function scriptsOf(schema: string | SchemaFiles | undefined, directory: string): readonly Script[] {
  if (schema === undefined) return [];
  if (typeof schema === 'string') return [{ name: 'the schema', sql: schema }];
  return [schema.files]
    .flat()
    .flatMap((given) => filesAt(given, directory))
    .map((path) => ({ name: `the schema file ${relative(directory, path)}`, sql: forwardSql(readFileSync(path, 'utf8')) }));
}

export function scriptError({ name, sql }: Script, { code, message, position }: ServerError): UsageError {
  const line = position === undefined ? '' : ` in line ${sql.slice(0, position).split('\n').length}`;
  const remedy = COPIES_DATA.test(sql)
    ? 'only psql reads data after COPY, so dump with --inserts'
    : REMEDIES.find(([error]) => error.test(message))?.[1];
  return new UsageError(`${name} of postgres() fails${line}: ${message} (SQLSTATE ${code})${remedy === undefined ? '' : `; ${remedy}`}`);
}
