/** The configuration of a node process. It is one JSON file, and it is checked completely before anything is opened. */
import { dirname, resolve } from 'node:path';
import { z } from 'zod';
import { type HttpSettings, httpSettings } from './http-settings.js';
import { isNodeName } from './tcp-connection.js';
import { isPortOpen, openPortProblem, PORT_REMEDY } from './node-port.js';
import { LOG_LEVELS } from './log-level.js';
import { sandboxSettings } from './sandboxes/sandbox-settings.js';
import { parseJson, readText } from '../text/text-file.js';
import { suggestion } from '../core/options.js';
import { messageOf } from '../core/values.js';

const nodeName = z.string().refine(isNodeName, { error: 'expected a node name of 1 to 256 bytes of printable characters' });

const address = z.strictObject({
  host: z.string().min(1),
  port: z.int().min(1).max(65_535),
});

/** Port 0 takes a free one, for nodes that only clients in the same program call. */
const ownAddress = address.extend({ port: z.int().min(0).max(65_535) });

const httpUrl = z
  .url({ protocol: /^https?$/, error: 'expected an http: or https: URL' })
  .refine((url) => !/[?#]/.test(url), { error: 'expected a URL without ? and #' });

const plainService = z.strictObject({
  kind: z.undefined().optional(),
  baseUrl: httpUrl,
  /** Sent with every call. */
  headers: z.record(z.string(), z.string()).default({}),
  /** Names of headers, and the environment variables with their values, for secrets. */
  headersFromEnvironment: z.record(z.string(), z.string()).default({}),
});

/** A model behind the chat completions API of OpenAI. */
const chatService = plainService.extend({
  kind: z.literal('openai'),
  /** Name of the model. */
  model: z.string().min(1),
  /** The environment variable with the API key. Servers of one's own may need none. */
  keyFromEnvironment: z.string().min(1).optional(),
  /** Further fields of each request. */
  options: z.record(z.string(), z.json()).default({}),
});

const services = z.record(z.string().min(1), z.discriminatedUnion('kind', [plainService, chatService])).superRefine((all, context) => {
  for (const [name, { kind }] of Object.entries(all)) {
    if (kind === undefined || name === 'model') continue;
    context.addIssue({ code: 'custom', path: [name, 'kind'], message: `expected no kind, because only the service model can be ${kind}` });
  }
});

const database = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('embedded'),
    /** Nodes on this machine with the same directory share the store. */
    directory: z.string().min(1),
    /** Largest size of all keys and values. */
    bytesMax: z.int().min(1_000_000).optional(),
  }),
  z.strictObject({
    kind: z.literal('foundationdb'),
    clusterFile: z.string().min(1).optional(),
    apiVersion: z.int().min(500).optional(),
  }),
]);

const nodeConfig = z
  .strictObject({
    node: nodeName,
    listen: ownAddress,
    /** Addresses of the other nodes. This node asks them for admission to the cluster. */
    peers: z.record(nodeName, address).default({}),
    /** Files of this node alone. */
    dataDirectory: z.string().min(1),
    database,
    /** Encrypts the connections between nodes. Files in PEM format. */
    tls: z.strictObject({ certificate: z.string().min(1), key: z.string().min(1), authority: z.string().min(1) }).optional(),
    /** File with the shared secret that other nodes and clients must have. */
    secretFile: z.string().min(1).optional(),
    /** Environment variable with the shared secret. */
    secretFromEnvironment: z.string().min(1).optional(),
    /** Lets the node start without a secret or `tls`, although other machines or the network of its sandboxes reach it. */
    allowsUnauthenticated: z.boolean().optional(),
    /** Services that agents call: `model`, `tools` and `http`. Calls to an absent one are refused. */
    services: services.default({}),
    /** Where programs run that nobody trusts. The node has no sandboxes when absent. */
    sandboxes: sandboxSettings.optional(),
    /** Modules that export `actors`. The built-in actors are used when absent. */
    actors: z.array(z.string().min(1)).min(1).optional(),
    /** The HTTP front. There is none when absent. */
    http: httpSettings.optional(),
    /** Settings of the runtime, which checks them. */
    kelpie: z
      .record(z.string(), z.union([z.number(), z.string()], 'expected a number, or a string for a setting such as placement'))
      .default({}),
    /** Settings of agents, which the runtime checks. */
    agents: z.record(z.string(), z.number()).default({}),
    /** How many sandboxes there are at once, and for how long. The runtime checks them. */
    sandboxPool: z.record(z.string(), z.number()).default({}),
    log: z.strictObject({ level: z.enum(LOG_LEVELS) }).default({ level: 'info' }),
    /** Time limit for a graceful stop. After it the process ends anyway. */
    stopMicrosMax: z.int().min(1).max(600_000_000).default(60_000_000),
    /** Memory for the arguments of waiting requests. Further large ones are refused. By default it follows the memory of the process. */
    waitingBytesMax: z.int().min(1_000_000).optional(),
    /** Memory for active actors, by an estimate of their states. By default half of the heap's limit. */
    actorBytesMax: z.int().min(1_000_000).optional(),
  })
  .refine(({ secretFile, secretFromEnvironment }) => secretFile === undefined || secretFromEnvironment === undefined, {
    path: ['secretFromEnvironment'],
    error: 'expected either this or secretFile',
  })
  .refine((config) => !(config.node in config.peers), { path: ['peers'], error: 'expected only other nodes, found this one' })
  .superRefine((config, context) => {
    const refuse = (path: string, message: string): void => context.addIssue({ code: 'custom', path: [path], message });
    const { listen, sandboxes, http, allowsUnauthenticated } = config;
    const problem = openPortProblem(listen.host, config);
    if (problem !== undefined) refuse('listen', problem);
    if (sandboxes?.isolation !== 'bubblewrap' || !sandboxes.network || allowsUnauthenticated === true) return;
    const reached = 'with network, commands reach this machine, so they could call every actor and agent';
    if (isPortOpen(config)) refuse('sandboxes', `${reached} at the port of listen; ${PORT_REMEDY}`);
    if (http !== undefined && (http.tokenFile ?? http.tokenFromEnvironment ?? http.tls?.authority) === undefined)
      refuse('sandboxes', `${reached} over HTTP; set http.tokenFile or http.tokenFromEnvironment`);
  });

export type NodeConfig = z.infer<typeof nodeConfig>;
/** A configuration in which fields with a default may be left out. */
export type NodeSettings = z.input<typeof nodeConfig>;

export interface ConfigProblem {
  /** Path of the field, such as `listen.port`. */
  readonly field: string;
  /** The expected value and the actual one. */
  readonly problem: string;
}

/** An unusable configuration. The message has one line for each problem: file, field, expected and actual value. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
  constructor(
    readonly file: string,
    readonly problems: readonly ConfigProblem[],
  ) {
    super(
      problems.map(({ field, problem }) => `${file}: ${field === '' ? '' : `${field}: `}${problem}`.replace(/\p{Cc}/gu, '?')).join('\n'),
    );
  }
}

/** A stored configuration may have `strictCalls: true`, which has no effect. */
function upgradedConfig(stored: unknown): unknown {
  const { strictCalls, ...current } = Object(stored) as Readonly<Record<string, unknown>>;
  return strictCalls === true ? current : stored;
}

/** Reads and checks a file. Relative paths in it start from its folder. Throws ConfigError. */
export async function readNodeConfig(file: string): Promise<NodeConfig> {
  let text: string;
  try {
    text = await readText(file);
  } catch (error) {
    throw new ConfigError(file, [{ field: '', problem: `cannot be read: ${reasonOf(error)}` }]);
  }
  let value: unknown;
  try {
    value = parseJson(text);
  } catch (error) {
    throw new ConfigError(file, [{ field: '', problem: `expected JSON: ${withoutQuote(reasonOf(error))}` }]);
  }
  const config = checkNodeConfig(file, upgradedConfig(value));
  const folder = dirname(resolve(file));
  const inFolder = (path: string): string => resolve(folder, path);
  return {
    ...config,
    dataDirectory: inFolder(config.dataDirectory),
    database:
      config.database.kind === 'embedded'
        ? { ...config.database, directory: inFolder(config.database.directory) }
        : {
            ...config.database,
            ...(config.database.clusterFile === undefined ? {} : { clusterFile: inFolder(config.database.clusterFile) }),
          },
    ...(config.tls === undefined ? {} : { tls: filesIn(config.tls, inFolder) }),
    ...(config.secretFile === undefined ? {} : { secretFile: inFolder(config.secretFile) }),
    ...(config.sandboxes?.isolation === 'wasm'
      ? { sandboxes: { ...config.sandboxes, programs: filesIn(config.sandboxes.programs, inFolder) } }
      : {}),
    ...(config.actors === undefined ? {} : { actors: config.actors.map(inFolder) }),
    ...(config.http === undefined ? {} : { http: httpIn(config.http, inFolder) }),
  };
}

/** Resolves the paths in an object that has only paths. */
const filesIn = <Files extends object>(files: Files, inFolder: (path: string) => string): Files =>
  Object.fromEntries(Object.entries(files).map(([field, path]: [string, string]) => [field, inFolder(path)])) as Files;

const httpIn = ({ tokenFile, tls, ...others }: HttpSettings, inFolder: (path: string) => string): HttpSettings => ({
  ...others,
  ...(tokenFile === undefined ? {} : { tokenFile: inFolder(tokenFile) }),
  ...(tls === undefined ? {} : { tls: filesIn(tls, inFolder) }),
});

/** Checks a configuration and adds the defaults. Throws ConfigError; `file` is the name in its message. */
export function checkNodeConfig(file: string, value: unknown): NodeConfig {
  const checked = nodeConfig.safeParse(value, { error: unknownSetting });
  if (checked.success) return checked.data;
  throw new ConfigError(
    file,
    checked.error.issues.map(({ path, message }) => ({ field: path.map(String).join('.'), problem: `${message}${valueAt(value, path)}` })),
  );
}

/** Adds a suggestion to zod's message for an unknown key. Undefined leaves other messages as they are. */
function unknownSetting(issue: z.core.$ZodRawIssue): string | undefined {
  if (issue.code !== 'unrecognized_keys' || !(issue.inst instanceof z.ZodObject)) return undefined;
  const names = Object.keys(issue.inst.shape);
  const hints = issue.keys.map((key) => suggestion(key, names)).filter((near) => near !== '');
  if (hints.length === 0) return undefined;
  const keys = issue.keys.map((key) => JSON.stringify(key)).join(', ');
  return `Unrecognized key${issue.keys.length === 1 ? '' : 's'}: ${keys}; did you mean ${hints.join(' and ')}?`;
}

/** The actual value for the message. */
function valueAt(value: unknown, path: readonly PropertyKey[]): string {
  let at = value;
  for (const name of path) {
    if (typeof at !== 'object' || at === null) return '';
    at = (at as Readonly<Record<PropertyKey, unknown>>)[name];
  }
  // Objects, URLs and headers are not printed, because they may contain secrets.
  const maySecret = typeof at === 'object' || (path[0] === 'services' && path.at(-1) !== 'kind');
  return at === undefined || maySecret ? '' : `, got ${JSON.stringify(at)}`;
}

/** V8 quotes the text around some errors, and that may be a header. */
const withoutQuote = (reason: string): string => reason.replace(/, (?:\.\.\.)?".*" ?(?:\.\.\.)? ?is not valid JSON$/s, '');

const reasonOf = (error: unknown): string => messageOf(error);
