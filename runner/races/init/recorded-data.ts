/** The files of a recorded description: the schema of its database, and the rows of each request. */
import { existsSync, readFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { serverNamed } from '../../init/draft-servers.js';
import { near } from '../../init/literals.js';
import { schemaOf, sqlFilesIn } from '../../init/races-draft.js';
import { migrationProgram } from '../../init/project-scripts.js';
import type { Example } from './examples.js';
import { withSimulatedExtensions } from './extensions.js';
import type { State } from './journal.js';
import { divideRows } from './shared-rows.js';

export interface DataSource {
  readonly project: string;
  readonly used: readonly Example[];
  /** With the files of the recorder. */
  readonly source: string;
  /** Where the data goes, in the project. */
  readonly target: string;
  /** Whether the app finds rows when it starts, such as the list of its migrations. */
  readonly startsOnRows: boolean;
}

export interface RecordedData {
  /** The value of the option. */
  readonly schema: string | undefined;
  /** Their contents, by their paths in the project. */
  readonly files: ReadonlyMap<string, string>;
  /** What the user should know about the schema. */
  readonly advice: readonly string[];
  pathOf(example: Example): string;
}

interface Contents extends Pick<RecordedData, 'advice'> {
  /** By their names, in the order in which they run. Empty ones are left out. */
  readonly scripts: Readonly<Record<string, string>>;
  readonly rows: readonly string[];
}

function ofMongodb(schema: string, rows: readonly string[], { database }: State): Contents {
  const text = JSON.stringify({ database: database.name, ...(JSON.parse(schema) as object) }, undefined, 2);
  return { scripts: { 'schema.json': text }, rows, advice: [] };
}

function ofDump(dump: string, session: string, rows: readonly string[], startsOnRows: boolean): Contents {
  const { sql, leftOut } = withSimulatedExtensions(dump);
  const { shared, own } = divideRows(rows, dump, startsOnRows);
  const advice = `The schema leaves out extensions that cannot be simulated: ${leftOut.join(', ')}. A table or a query that needs one will fail.`;
  return {
    scripts: { 'session.sql': session, 'schema.sql': sql, 'rows.sql': shared },
    rows: own,
    advice: leftOut.length === 0 ? [] : [advice],
  };
}

const filesOption = (paths: readonly string[]): string =>
  `{ files: ${paths.length === 1 ? paths.map(near).join() : `[${paths.map(near).join(', ')}]`} }`;

/** @param state that of the example whose variables the description has */
export function recordedData({ project, used, source, target, startsOnRows }: DataSource, state: State): RecordedData {
  const read = (name: string): string => (existsSync(join(source, name)) ? readFileSync(join(source, name), 'utf8') : '');
  const names = [...new Set(used.map((one) => one.state.rows))];
  const pathOfRows = (name: string): string => join(target, `${names.indexOf(name) + 1}${extname(name)}`);
  // Mongoose creates collections and indexes while the tests run.
  const [schema = ''] = [...new Set(used.map((one) => one.state.schema))].map(read).sort((a, b) => b.length - a.length);
  const session = state.session === undefined ? '' : read(state.session);
  const rows = names.map(read);
  const { unreadable = [] } = state;
  const dataOf = (contents: Contents, optionOf: (paths: readonly string[]) => string | undefined = filesOption): RecordedData => {
    const scripts = Object.entries(contents.scripts).flatMap(([name, text]) => (text === '' ? [] : [[join(target, name), text] as const]));
    const lacking = `The recording leaves out the tables that the app's role may not read: ${unreadable.join(', ')}. If a route needs one, grant it SELECT and record again.`;
    return {
      schema: optionOf(scripts.map(([path]) => path)),
      files: new Map([...names.map((name, at) => [pathOfRows(name), contents.rows[at] ?? ''] as const), ...scripts]),
      advice: [...contents.advice, ...(unreadable.length === 0 ? [] : [lacking])],
      pathOf: (example) => pathOfRows(example.state.rows),
    };
  };
  if (state.database.maker === 'mongodb') return dataOf(ofMongodb(schema, rows, state));
  if (schema !== '') return dataOf(ofDump(schema, session, rows, startsOnRows));

  const migrations = schemaOf(project, serverNamed('postgres'));
  const remedy =
    migrations === undefined
      ? "Unless the service creates its tables, put a working pg_dump in PATH and record again, or give postgres() { schema: { program: './migrate.js' } }."
      : 'The description uses your migrations instead.';
  const advice = [`The schema was not recorded: ${read(`${state.schema}.error`)}. ${remedy}`];
  // Without the owners that a dump names, the app can only be a superuser.
  const settings = [...session.matchAll(/^alter role (?:"[^"]*"|\S+) (set (?!role ).*\n)/gm)]
    .map(([, set]) => `alter database postgres ${set}`)
    .join('');
  const contents = { scripts: { 'session.sql': settings }, rows, advice };
  if (settings === '') return dataOf(contents, () => migrations);
  if (migrationProgram(project) === undefined) return dataOf(contents, (paths) => filesOption([paths, sqlFilesIn(project) ?? []].flat()));
  const unapplied = `It lacks the settings in ${join(target, 'session.sql')}, unless your migrations make them.`;
  return dataOf({ ...contents, advice: [...advice, unapplied] }, () => migrations);
}
