/** The description of a recording. */
import { printable } from '../../../reports/text.js';
import { awsOptionsOf } from '../../init/draft-aws.js';
import { type Server, serverNamed } from '../../init/draft-servers.js';
import { near, quoted } from '../../init/literals.js';
import { openingLines } from '../../init/races-draft.js';
import type { ScriptProgram } from '../../init/project-scripts.js';
import type { Example, Examples } from './examples.js';
import type { Exchange, Peer } from './journal.js';
import { type DataSource, type RecordedData, recordedData } from './recorded-data.js';
import { namesPort, type RecordedHost, recordedHosts, withForwarded } from './recorded-hosts.js';
import { recordedVariables } from './recorded-variables.js';

/** The client of `races` sets these itself, or they say nothing. */
const OF_CLIENT = /^(?:host|connection|content-length|transfer-encoding|accept-encoding|expect|sec-fetch-mode)$/;
const USUAL_HEADER = /^(?:accept(?:-language)?: \*(?:\/\*)?|user-agent: (?:node|undici|lightMyRequest|node-superagent\/.*))$/;

export interface Recording extends Examples, DataSource {
  readonly app: ScriptProgram;
  readonly peers: readonly Peer[];
  /** Servers that the app needs, although no test has connected to them. */
  readonly mocked: readonly Server[];
  /** The entry module puts it before the paths that the tests have used. */
  readonly prefix?: string;
  readonly variables: readonly string[];
}

export interface Described extends Pick<RecordedData, 'files' | 'advice'> {
  readonly text: string;
  readonly servers: readonly Server[];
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

function hostLine({ name, server, port, isForwarded }: RecordedHost, fields: readonly string[]): string {
  const options = [...(isForwarded ? [] : [`port: ${port}`]), ...fields];
  return `${keyOf(name)}: ${server.maker}(${options.length === 0 ? '' : `{ ${options.join(', ')} }`})`;
}

/** Call it with at least one example. */
export function describe(recording: Recording): Described {
  const { project, app, peers, mocked, used, unusable, prefix = '' } = recording;
  // Each test worker may have servers of its own. The variables and the servers must come from the same.
  const peersOf = ({ env }: Example): number => peers.filter((peer) => namesPort(env, peer)).length;
  const { state, env: recorded } = used.toSorted((a, b) => peersOf(a) - peersOf(b)).at(-1) as Example;
  const { database } = state;
  const hosts = recordedHosts(database, peers, recorded, mocked);
  const [main] = hosts as readonly [RecordedHost];
  const servers = [...new Set(hosts.map(({ server }) => server))];
  const data = recordedData(recording, state);
  const ports = hosts.filter(({ isForwarded }) => isForwarded).map(({ name, server, port }) => `${port}: '${name}:${server.port}'`);
  const env = Object.entries(recordedVariables(recorded, recording.variables, database, [serverNamed(database.maker), ...mocked]));
  const fieldsOf = (host: RecordedHost): readonly string[] => {
    if (host.server.maker === 'aws') return awsOptionsOf(Object.fromEntries(env));
    return host === main && data.schema !== undefined ? [`schema: ${data.schema}`] : [];
  };
  const lines = [
    '// Recorded from the tests. Git ignores this file and its data, since they hold rows, tokens and variables of the tests.',
    ...openingLines(project, app, servers),
    `  date: '${new Date(recording.dateMs).toISOString().replace('.000', '')}',`,
    ...data.advice.map((advice) => `  ${comment(advice)}`),
    ...block(
      'hosts',
      hosts.map((host) => hostLine(host, fieldsOf(host))),
    ),
    ...(ports.length === 0 ? [] : [`  ports: { ${ports.join(', ')} },`]),
    ...block(
      'env',
      env.map(([name, value]) => `${keyOf(name)}: ${quoted(withForwarded(value, hosts))}`),
    ),
    ...block(
      'requests',
      used.map((one) => `${quoted(one.name)}: ${requestLiteral({ ...one, url: prefix + one.url })}`),
    ),
    ...block(
      'data',
      used.map((one) => `${quoted(one.name)}: { ${keyOf(main.name)}: ${near(data.pathOf(one))} }`),
    ),
    '});',
    ...(unusable.length === 0 ? [] : ['', '// Not used:', ...unusable.map(([route, reason]) => comment(`  ${route}: ${reason}`))]),
    '',
  ];
  return { text: lines.join('\n'), files: data.files, advice: data.advice, servers };
}
