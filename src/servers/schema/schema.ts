/** The option `schema` of the database servers. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { checkOptions, type OptionNames, rejectInput } from '../../core/options.js';
import type { Caveat } from '../../core/run.js';
import { UsageError } from '../../core/usage-error.js';
import { WALL_EPOCH_MICROS } from '../../sim/hosts/clock.js';
import { SHAPES } from '../../simulation-api/host-options.js';
import { scriptText } from './script-text.js';
import { noteInput } from '../../node/real-inputs.js';

export interface SchemaFiles {
  /**
   * SQL files, or directories whose `.sql` files run in the order of their paths, with numbers compared by value. Relative to the file
   * that calls `postgres()` or `mysql()`. Down migrations are skipped, and Flyway's `R__` files run last.
   */
  readonly files: string | readonly string[];
}

export interface SchemaProgram {
  /**
   * The entry module of the application's migrations, relative to the file that makes the server. It runs as a simulated host, with
   * `DATABASE_URL` set, and must exit with 0. For PostgreSQL, `PGHOST`, `PGPORT`, `PGUSER` and `PGDATABASE` are set too.
   */
  readonly program: string;
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Files or directories that are copied to the same places on its disk. It can read the project without this. */
  readonly files?: string | readonly string[];
  /** Replacements for its modules, as for a host. Paths are relative to the file that makes the server. */
  readonly modules?: Readonly<Record<string, string>>;
  /** Packages whose native addon it may load, as for a host. */
  readonly addons?: readonly string[];
}

export type Schema = string | SchemaFiles | SchemaProgram;

export const isProgram = (schema: Schema | undefined): schema is SchemaProgram => typeof schema === 'object' && 'program' in schema;

/** SQL that runs in one session. */
export interface Script {
  /** Its name in messages. */
  readonly name: string;
  readonly sql: string;
}

/** The call that was given a schema. */
export interface SchemaOwner {
  /** The name of the function, such as `postgres`. */
  readonly maker: string;
  /** Of the file that has called it. */
  readonly directory: string;
}

type OnCaveat = (caveat: Caveat) => void;

const DAY_MICROS = 86_400_000_000;
/** What the setup has stamped with the time lies in the past of every host. */
export const SETUP_MICROS = WALL_EPOCH_MICROS - DAY_MICROS;

const OPTIONS: OptionNames<SchemaProgram> = { files: true, program: true, args: true, env: true, modules: true, addons: true };
/** It has no way back, but its rows may look like the mark of one. */
const DUMP = /^--\s+-- PostgreSQL database dump|^-- (?:MySQL|MariaDB) dump|^\/\*M!/;
const MARK_START = String.raw`^[ \t]*--[- \t]*`;
const OF_NODE_PG_MIGRATE = new RegExp(String.raw`${MARK_START}up[ \t]+migration`, 'im');
/** Those of Flyway and Postgrator. */
const UNDO_FILE = /(?:^|[/\\])(?:U\d[\d._]*__|\d+\.undo\.)[^/\\]*$/;
/** Flyway runs these after all versioned migrations. */
const REPEATABLE_FILE = /(?:^|[/\\])R__[^/\\]*$/;
/** Code, SQL with another extension, and numbered change sets. */
const OTHER_MIGRATION =
  /\.(?:[cm]?[jt]s|py|rb|go|java|kt|php|exs|cs|rs|sh|p?g?sql|ddl|sql\.\w+)$|^v?\d(?!.*snapshot).*\.(?:xml|ya?ml|json)$/i;
/** What projects keep beside their migrations. */
const TOOLING = /^(?:\.|(?:index|migrate|migrations|schema|relations)\.[cm]?[jt]s$)|\.(?:d|config|test|spec|sim|races)\.\w+$/;
const NAMED_MAX = 10;

function checkProgramOptions(schema: Partial<SchemaProgram>, owner: string): void {
  for (const option of ['modules', 'addons'] as const) {
    const hasProgram = schema.program !== undefined;
    if (schema[option] === undefined || (hasProgram && SHAPES[option]?.fits(schema[option]) === true)) continue;
    rejectInput(`${owner}: ${option} ${hasProgram ? `must look like ${SHAPES[option]?.example}` : "needs a 'program'"}`);
  }
}

/** Throws UsageError for an unknown field, and if it names no schema. */
export function checkSchema(schema: unknown, maker: string): void {
  if (schema === undefined || typeof schema === 'string') return;
  const owner = `the option 'schema' of ${maker}()`;
  checkOptions(owner, schema, OPTIONS);
  const { program, files, args, env } = schema as Partial<SchemaProgram>;
  const paths = program === undefined ? [files].flat() : [program, files ?? []].flat();
  if (paths.every((path) => typeof path === 'string') && (program !== undefined || (args ?? env) === undefined))
    return checkProgramOptions(schema as Partial<SchemaProgram>, owner);
  throw new UsageError(`${owner} must be SQL, { files: './migrations' }, or { program: './migrate.js', args, env, files }`);
}

/** Throws UsageError if there is nothing at the path. */
export function existingPath(given: string, { maker, directory }: SchemaOwner): string {
  const path = resolve(directory, given);
  if (!existsSync(path)) throw new UsageError(`the schema '${given}' of ${maker}() does not exist: there is no ${path}`);
  noteInput(path);
  if (statSync(path).isDirectory())
    for (const name of readdirSync(path, { recursive: true, encoding: 'utf8' })) noteInput(join(path, name));
  return path;
}

/** Migration tools keep the way back beside the way forward. `scale_down.sql` alone is a way forward. */
const undoes = (name: string, all: readonly string[]): boolean =>
  UNDO_FILE.test(name) ||
  /(?:^|[/\\.])(?:down|rollback)\.sql$/.test(name) ||
  /(?:^|[/\\])(?:down|revert|rollback)[/\\]/.test(name) ||
  (/[_-]down\.sql$/.test(name) &&
    [name.replace(/down\.sql$/, 'up.sql'), name.replace(/.down\.sql$/, '.sql')].some((one) => all.includes(one)));

/** The files that may be migrations and are not run. db-migrate has a script for each SQL file, which only runs that file. */
function otherMigrations(all: readonly string[], run: readonly string[]): readonly string[] {
  const stemOf = (name: string): string => basename(name).replace(/\.\w+$/, '');
  const stems = new Set(run.map(stemOf));
  const others = all.filter((name) => !name.endsWith('.sql') && !stems.has(`${stemOf(name)}-up`));
  return others.filter((name) => OTHER_MIGRATION.test(basename(name)) && !TOOLING.test(basename(name))).sort();
}

function notRun(given: string, names: readonly string[], maker: string): Caveat {
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : '';
  return {
    id: `${maker}/migrations-not-run/${given}`,
    text: `Only the .sql files of '${given}' were run, so the schema lacks what these do: ${names.slice(0, NAMED_MAX).join(', ')}${more}. Run your migration tool with schema: { program }, or list the files that make the schema.`,
  };
}

function filesAt(given: string, owner: SchemaOwner, onCaveat: OnCaveat): readonly string[] {
  const path = existingPath(given, owner);
  if (!statSync(path).isDirectory()) return [path];
  // macOS keeps the attributes of `a.sql` in `._a.sql`.
  const all = readdirSync(path, { recursive: true, encoding: 'utf8' }).filter((name) => !basename(name).startsWith('._'));
  const names = all.filter((name) => name.endsWith('.sql') && !undoes(name, all));
  const others = otherMigrations(all, names);
  if (names.length === 0) {
    const remedy = others.length === 0 ? '' : `; for migrations such as ${others[0]}, run your migration tool with schema: { program }`;
    throw new UsageError(`the schema '${given}' of ${owner.maker}() is a directory without .sql files: ${path}${remedy}`);
  }
  if (others.length > 0) onCaveat(notRun(given, others, owner.maker));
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
const forwardSql = (text: string): string => text.replace(downSectionIn(text), (section) => section.replace(/[^\n]/g, ''));

function scriptAt(path: string, { maker, directory }: SchemaOwner): Script {
  const file = relative(directory, path);
  const name = `the schema file ${file}`;
  const text = scriptText(readFileSync(path), `${name} of ${maker}()`, maker);
  return { name, sql: DUMP.test(text) ? text : forwardSql(text) };
}

/** Reads real files. */
export function scriptsOf(schema: string | SchemaFiles | undefined, owner: SchemaOwner, onCaveat: OnCaveat): readonly Script[] {
  if (schema === undefined) return [];
  if (typeof schema === 'string') return [{ name: 'the schema', sql: schema }];
  return [schema.files]
    .flat()
    .flatMap((given) => filesAt(given, owner, onCaveat))
    .map((path) => scriptAt(path, owner));
}

export const lineAt = ({ sql }: Script, position: number): number => sql.slice(0, position).split('\n').length;
