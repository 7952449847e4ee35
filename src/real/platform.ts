/** The Platform of a real process. It is opened as a whole or not at all, and closed in reverse order. */
import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { unescape } from 'node:querystring';
import type { DestinationStream } from 'pino';
import {
  type Database,
  DatabaseError,
  databaseErrorCode,
  type Disk,
  neverBuggify,
  type NodeId,
  noSandboxes,
  type Platform,
  PortError,
  SandboxError,
} from '../core/ports.js';
import { credentialsIn } from '../core/secrets/named-values.js';
import { ChatCompletions } from '../chat/chat-completions.js';
import { CertificateWatch } from './certificate-watch.js';
import { configuredServices } from './configured-services.js';
import { RealClock } from './clock.js';
import { watchCluster } from './cluster-watch.js';
import { openFoundationDatabase } from './fdb-database.js';
import { findClusterFile, localClusterFileWarning } from './fdb-module.js';
import { credentialsOfEnvironment, credentialsOfHeader, masking } from './known-credentials.js';
import { lockDirectory } from './directory-lock.js';
import { openFiles } from './files.js';
import { type HttpService, HttpServices } from './http-services.js';
import { ProcessLifecycle, type SignalSource, type StopOutcome } from './lifecycle.js';
import { ConfigError, type NodeConfig } from './node-config.js';
import { type NodeIdentity, readIdentity, TlsFileError, type TlsFiles } from './node-identity.js';
import { type NodeSources, ownPathsOf } from './own-paths.js';
import { loggedDatabase, peerLog } from './operator-log.js';
import { RealRandom } from './random.js';
import { readSecret } from './read-secret.js';
import { openSandboxes, type RealSandboxes } from './sandboxes/real-sandboxes.js';
import { readableWarnings } from './sandboxes/sandbox-settings.js';
import { openTcpTransport, type TcpTransport } from './tcp-transport.js';
import { LogTracer } from './tracer.js';
import { UsageError } from '../core/usage-error.js';

export interface RealPlatform extends Platform {
  readonly transport: TcpTransport;
  readonly tracer: LogTracer;
  readonly lifecycle: ProcessLifecycle;
  /** Resolves after a stop request, once every handler has settled or the time limit is reached. */
  readonly stopped: Promise<StopOutcome>;
  /** Closes everything. Later calls wait for the first. */
  close(): Promise<void>;
}

export interface PlatformOptions {
  /** Standard output when absent. */
  readonly logs?: DestinationStream | undefined;
  /** Signals that ask the platform to stop; those of the process when absent. */
  readonly signals?: SignalSource | undefined;
  /** Sandboxes see neither these files nor their projects. */
  readonly sources?: NodeSources | undefined;
}

/**
 * Opens the platform. Errors: ConfigError for a secret or a file of the configuration that cannot be used; DatabaseError; SandboxError; PortError
 * with `in-use`, `unavailable`, a DiskErrorCode, or `invalid-argument` for a header of a service.
 */
export async function realPlatform(config: NodeConfig, { logs, signals, sources }: PlatformOptions = {}): Promise<RealPlatform> {
  if (process.platform === 'win32') {
    throw new UsageError('a real node cannot run on Windows, which does not sync directories; run it in WSL or in a Linux container');
  }
  if (logs !== undefined && logs !== null && typeof logs.write !== 'function') {
    const problem = 'expected a stream with a method write; for a file, pass fs.createWriteStream(path)';
    throw new ConfigError(`node ${config.node}`, [{ field: 'logs', problem }]);
  }
  const clock = new RealClock();
  const random = new RealRandom();
  const addresses = serviceAddresses(config);
  const http = new HttpServices({ services: addresses, clock });
  const { model } = config.services;
  const services = configuredServices(model?.kind === 'openai' ? new ChatCompletions(http, model) : http, addresses);
  const secret = await readSecret(`node ${config.node}`, {
    setting: 'secret',
    file: config.secretFile,
    variable: config.secretFromEnvironment,
  });
  const tracer = new LogTracer({
    node: config.node,
    level: config.log.level,
    withoutCredentials: masking([secret ?? '', ...(await credentialsOf(config, addresses))]),
    ...(logs === undefined ? {} : { destination: logs }),
  });
  const opened: { close(): Promise<void> }[] = [http];
  const closeAll = async (): Promise<void> => {
    for (const one of opened.toReversed()) await one.close();
  };
  try {
    const disk: Disk = await openFiles(config.dataDirectory);
    opened.push(await lockDirectory(await realpath(config.dataDirectory), `node ${config.node}, process ${process.pid}`));
    for (const ignored of readableWarnings(config.sandboxes)) tracer.log.warn(ignored);
    const sandboxes = await sandboxesOf(config, sources);
    if (sandboxes !== undefined) opened.push(sandboxes);
    const store = await openDatabase(config, clock, random, (why) => tracer.log.warn(why));
    const database = loggedDatabase(store, tracer.log, clock, config.database.kind === 'embedded');
    opened.push(database);
    if (config.database.kind === 'foundationdb') {
      opened.push(watchCluster({ database, clock, log: tracer.log, clusterFile: findClusterFile(config.database.clusterFile) }));
    }
    const identity = config.tls === undefined ? undefined : await identityOf(config.tls, config.node);
    const peers = new Map(Object.entries(config.peers));
    const transport = await openTcpTransport({
      self: config.node,
      listen: config.listen,
      addressOf: (node) => peers.get(node),
      identity,
      secret,
      clock,
      random,
      tracer,
      peerChanged: peerLog(tracer.log),
    });
    opened.push(transport);
    const { tls } = config;
    if (tls !== undefined && identity !== undefined) {
      const read = (): Promise<NodeIdentity> => readIdentity(tls, config.node);
      opened.push(
        new CertificateWatch({
          setting: 'tls',
          loaded: identity,
          read,
          use: (renewed) => transport.renewIdentity(renewed),
          log: tracer.log,
        }),
      );
    }
    let reportStopped: (outcome: StopOutcome) => void = () => undefined;
    const stopped = new Promise<StopOutcome>((resolve) => {
      reportStopped = resolve;
    });
    const lifecycle = new ProcessLifecycle({ clock, stopMicrosMax: config.stopMicrosMax, stopped: reportStopped }, signals);
    opened.push({ close: async () => lifecycle.release() });
    let closed: Promise<void> | undefined;
    const close = (): Promise<void> => {
      closed ??= closeAll();
      return closed;
    };
    return {
      node: config.node,
      clock,
      random,
      tracer,
      services,
      sandboxes: sandboxes ?? noSandboxes,
      disk,
      database,
      transport,
      buggify: neverBuggify,
      lifecycle,
      stopped,
      close,
    };
  } catch (error) {
    await closeAll();
    throw error;
  }
}

/** Errors: ConfigError. */
const identityOf = (files: TlsFiles, node: NodeId): Promise<NodeIdentity> =>
  readIdentity(files, node).catch((error: unknown) => {
    if (!(error instanceof TlsFileError)) throw error;
    throw new ConfigError(`node ${node}`, [{ field: `tls.${error.field}`, problem: error.problem }]);
  });

/** Errors: ConfigError for a program that cannot be used, SandboxError. */
async function sandboxesOf(config: NodeConfig, sources: NodeSources | undefined): Promise<RealSandboxes | undefined> {
  const { node, dataDirectory, sandboxes } = config;
  if (sandboxes === undefined) return undefined;
  return openSandboxes(join(dataDirectory, 'sandboxes'), sandboxes, ownPathsOf(config, sources)).catch((error: unknown) => {
    if (!(error instanceof SandboxError) || error.code !== 'invalid-argument') throw error;
    const problem = `${error.message}; name the file of a WebAssembly module for WASI preview 1`;
    throw new ConfigError(`node ${node}`, [{ field: 'sandboxes.programs', problem }]);
  });
}

async function openDatabase(
  { node, database }: NodeConfig,
  clock: RealClock,
  random: RealRandom,
  warn: (text: string) => void,
): Promise<Database> {
  switch (database.kind) {
    case 'embedded': {
      const { directory, bytesMax } = database;
      // Loaded only here: its native addon may be missing where nodes use FoundationDB.
      const { openEmbeddedDatabase } = await import('./embedded-database.js');
      return openEmbeddedDatabase({ directory, clock, random, onStall: warn, ...(bytesMax === undefined ? {} : { bytesMax }) });
    }
    case 'foundationdb': {
      const { clusterFile, apiVersion } = database;
      const warning = localClusterFileWarning(clusterFile);
      if (warning !== undefined) warn(warning);
      return openFoundationDatabase({
        ...(clusterFile === undefined ? {} : { clusterFile }),
        ...(apiVersion === undefined ? {} : { apiVersion }),
      }).catch((error: unknown) => {
        if (!(error instanceof DatabaseError) || error.code !== databaseErrorCode.noClusterFile) throw error;
        throw new ConfigError(`node ${node}`, [{ field: 'database.clusterFile', problem: error.message }]);
      });
    }
  }
}

/** With the secrets from the environment. Errors: `invalid-argument` for a variable that is not set, or a header that cannot be sent. */
export function serviceAddresses(config: NodeConfig): Map<string, HttpService> {
  const services = new Map<string, HttpService>();
  for (const [name, service] of Object.entries(config.services)) {
    const refuse = (field: string, problem: string): never => {
      throw new PortError('invalid-argument', `services.${name}.${field}: ${problem}`);
    };
    const headers: Record<string, string> = {};
    const add = (field: string, header: string, value: string): void => {
      // The message does not show the value, since it may be a secret.
      if (!isHeader(header, value)) refuse(field, 'expected the name of an HTTP header, and a value of Latin-1 characters on one line');
      headers[header] = value;
    };
    const variable = (field: string, called: string): string =>
      process.env[called] ?? refuse(field, `the environment variable ${called} is not set`);
    for (const [header, value] of Object.entries(service.headers)) add(`headers.${header}`, header, value);
    if (service.kind === 'openai' && service.keyFromEnvironment !== undefined) {
      add('keyFromEnvironment', 'authorization', `Bearer ${variable('keyFromEnvironment', service.keyFromEnvironment)}`);
    }
    for (const [header, called] of Object.entries(service.headersFromEnvironment)) {
      const field = `headersFromEnvironment.${header}`;
      add(field, header, variable(field, called));
    }
    // `fetch` refuses a URL with credentials, in an error that quotes them.
    const url = new URL(service.baseUrl);
    if (url.username !== '' || url.password !== '') {
      if (new Headers(headers).has('authorization'))
        refuse('baseUrl', 'it has a user or password, and there is a header authorization; remove one');
      add('baseUrl', 'authorization', `Basic ${Buffer.from(`${unescape(url.username)}:${unescape(url.password)}`).toString('base64')}`);
    }
    services.set(name, { baseUrl: url.origin + url.pathname, headers });
  }
  return services;
}

/** Errors: ConfigError. */
async function credentialsOf(
  { node, http, services }: NodeConfig,
  addresses: ReadonlyMap<string, HttpService>,
): Promise<readonly string[]> {
  const token = await readSecret(`node ${node}`, { setting: 'http.token', file: http?.tokenFile, variable: http?.tokenFromEnvironment });
  const ofHeaders = [...addresses].flatMap(([service, { headers = {} }]) =>
    Object.entries(headers).flatMap(([name, value]) => {
      const isCredential = name === 'authorization' || Object.hasOwn(services[service]?.headersFromEnvironment ?? {}, name);
      return isCredential ? credentialsOfHeader(value) : credentialsIn(name, value);
    }),
  );
  return [token ?? '', ...ofHeaders, ...credentialsOfEnvironment()];
}

/** Whether `fetch` accepts it. */
function isHeader(name: string, value: string): boolean {
  try {
    return new Headers([[name, value]]).has(name);
  } catch {
    return false;
  }
}
