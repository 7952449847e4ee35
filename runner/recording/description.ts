/** The description of a recording, and the files of its data. */
import { existsSync, readFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { printable } from '../../reports/text.js';
import { hostOf, type Server } from '../commands/draft-servers.js';
import { near, openingLines, quoted, schemaOf } from '../commands/init-races.js';
import type { ScriptProgram } from '../commands/project-scripts.js';
import type { Example, Examples } from './examples.js';
import { withSimulatedExtensions } from './extensions.js';
import type { Database, Exchange } from './journal.js';
import { recordedVariables } from './recorded-variables.js';

/** The client of `races` sets these itself, or they say nothing. */
const OF_CLIENT = /^(?:host|connection|content-length|transfer-encoding|accept-encoding|expect|sec-fetch-mode)$/;
const USUAL_HEADER = /^(?:accept(?:-language)?: \*(?:\/\*)?|user-agent: (?:node|undici|lightMyRequest|node-superagent\/.*))$/;
const LOOPBACK = /^(?:localhost|127\.[\d.]+|::1|0\.0\.0\.0)$/;

export interface Recording extends Examples {
  readonly project: string;
  readonly app: ScriptProgram;
  /** The recorded database first. */
  readonly servers: readonly Server[];
  readonly variables: readonly string[];
  /** With the files of the recorder. */
  readonly source: string;
  /** Where the data goes, in the project. */
  readonly target: string;
}

export interface Described {
  readonly text: string;
  /** Their contents, by their paths in the project. */
  readonly files: ReadonlyMap<string, string>;
  /** What the user should know about the schema. */
  readonly advice: string | undefined;
}

/** A plain `__proto__` would set the prototype. */
const keyOf = (name: string): string => (name === '__proto__' ? `['${name}']` : /^[a-z_]\w*$/i.test(name) ? name : quoted(name));

function literalOf(value: unknown): string {
  if (typeof value === 'string') return quoted(value);
  if (Array.isArray(value)) return `[${value.map(literalOf).join(', ')}]`;
  if (typeof value !== 'object' || value === null) return String(value);
  const fields = Object.entries(value).map(([name, field]) => `${keyOf(name)}: ${literalOf(field)}`);
  return fields.length === 0 ? '{}' : `{ ${fields.join(', ')} }`;
}

/** Undefined unless the object is sent as the very same bytes, which a signature may cover. */
function objectIn(text: string): unknown {
  try {
    const value: unknown = JSON.parse(text);
    return /^[[{]/.test(text) && JSON.stringify(value) === text ? value : undefined;
  } catch {
    return undefined;
  }
}

export function requestLiteral({ method, url, headers, body }: Pick<Exchange, 'method' | 'url' | 'headers' | 'body'>): string {
  const bytes = Buffer.from(body, 'base64');
  const text = bytes.toString();
  const object = String(headers['content-type']).includes('json') ? objectIn(text) : undefined;
  const isImplied = (line: string): boolean =>
    USUAL_HEADER.test(line) || (object !== undefined && line === 'content-type: application/json');
  const all = Object.entries(headers).map(([name, value]) => [name, String(value)] as const);
  const kept = all.filter(([name, value]) => !OF_CLIENT.test(name) && !isImplied(`${name}: ${value}`));
  const content = Buffer.from(text).equals(bytes) ? literalOf(object ?? (text || undefined)) : `Buffer.from('${body}', 'base64')`;
  const rest = kept.length > 0 ? [content, literalOf(Object.fromEntries(kept))] : text === '' ? [] : [content];
  return `[${[quoted(method), quoted(url), ...rest].join(', ')}]`;
}

const block = (name: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [`  ${name}: {`, ...lines.map((line) => `    ${line},`), '  },'];

const comment = (text: string): string => `// ${printable(text).replace(/[\n\r\u2028\u2029]/g, ' ')}`;

interface Schema extends Pick<Described, 'advice'> {
  /** The value of the option. */
  readonly option: string | undefined;
  readonly file?: readonly [path: string, text: string];
}

function schemaIn({ project, used, source, target }: Recording, { maker, name }: Database, server: Server): Schema {
  const paths = [...new Set(used.map(({ state }) => join(source, state.schema)))];
  const texts = paths.filter(existsSync).map((path) => readFileSync(path, 'utf8'));
  // Mongoose creates collections and indexes while the tests run.
  const [fullest] = texts.sort((a, b) => b.length - a.length);
  const recorded = (file: string, text: string, advice?: string): Schema => {
    const path = join(target, file);
    return { option: `{ files: ${near(path)} }`, file: [path, text], advice };
  };
  if (fullest !== undefined && maker === 'mongodb')
    return recorded('schema.json', JSON.stringify({ database: name, ...(JSON.parse(fullest) as object) }, undefined, 2));
  if (fullest !== undefined) {
    const { sql, leftOut } = withSimulatedExtensions(fullest);
    const advice = `The schema leaves out extensions that cannot be simulated: ${leftOut.join(', ')}. A table or a query that needs one will fail.`;
    return recorded('schema.sql', sql, leftOut.length === 0 ? undefined : advice);
  }
  const option = schemaOf(project, server);
  const remedy =
    option === undefined
      ? "Unless the service creates its tables, put a working pg_dump in PATH and record again, or give postgres() { schema: { program: './migrate.js' } }."
      : 'The description uses your migrations instead.';
  return { option, advice: `The schema was not recorded: ${readFileSync(`${paths[0]}.error`, 'utf8')}. ${remedy}` };
}

/** Call it with at least one example. */
export function describe(recording: Recording): Described {
  const { project, app, servers, used, unusable, source, target } = recording;
  const [main, ...others] = servers as readonly [Server, ...Server[]];
  // Each test worker may have a database of its own. The variables and the database must come from the same.
  const { state, env: recorded } = used.at(-1) as Example;
  const { database } = state;
  const isLocal = LOOPBACK.test(database.host);
  const host = isLocal ? 'db' : database.host;
  const schema = schemaIn(recording, database, main);
  const options = [...(isLocal ? [] : [`port: ${database.port}`]), ...(schema.option === undefined ? [] : [`schema: ${schema.option}`])];
  const ports = [
    ...(isLocal ? [`${database.port}: 'db:${main.port}'`] : []),
    ...others.map((server) => `${server.port}: '${hostOf(server, servers)}'`),
  ];
  const rows = [...new Set(used.map((one) => one.state.rows))];
  const pathOf = (file: string): string => join(target, `${rows.indexOf(file) + 1}${extname(file)}`);
  const env = Object.entries(recordedVariables(recorded, recording.variables, database, servers));
  const lines = [
    '// Recorded from the tests. Git ignores this file and its data, since they hold rows, tokens and variables of the tests.',
    ...openingLines(project, app, servers),
    `  date: '${new Date(recording.dateMs).toISOString().replace('.000', '')}',`,
    ...(schema.advice === undefined ? [] : [`  ${comment(schema.advice)}`]),
    ...block('hosts', [
      `${keyOf(host)}: ${main.maker}(${options.length === 0 ? '' : `{ ${options.join(', ')} }`})`,
      ...others.map((server) => `${hostOf(server, servers)}: ${server.maker}()`),
    ]),
    ...(ports.length === 0 ? [] : [`  ports: { ${ports.join(', ')} },`]),
    ...block(
      'env',
      env.map(([name, value]) => `${keyOf(name)}: ${quoted(value)}`),
    ),
    ...block(
      'requests',
      used.map((one) => `${quoted(one.name)}: ${requestLiteral(one)}`),
    ),
    ...block(
      'data',
      used.map((one) => `${quoted(one.name)}: { ${keyOf(host)}: ${near(pathOf(one.state.rows))} }`),
    ),
    '});',
    ...(unusable.length === 0 ? [] : ['', '// Not used:', ...unusable.map(([route, reason]) => comment(`  ${route}: ${reason}`))]),
    '',
  ];
  const data = rows.map((file) => [pathOf(file), readFileSync(join(source, file), 'utf8')] as const);
  return { text: lines.join('\n'), files: new Map([...data, ...(schema.file === undefined ? [] : [schema.file])]), advice: schema.advice };
}
