/** Node's network for simulated processes. Each rule has the name under which the guard refuses it elsewhere. */
import type fs from 'node:fs';
import type http from 'node:http';
import type net from 'node:net';
import type tls from 'node:tls';
import { promisify } from 'node:util';
import { Worker } from 'node:worker_threads';
import type { Caveat } from '../core/run.js';
import { Attached } from '../core/attached.js';
import type { EntryProgram, Environment, ProgramOptions, RunningProcess } from '../core/environment.js';
import { NOT_PROVIDED } from '../sim/guard/guard.js';
import { DISPATCHER } from '../sim/guard/dispatchers.js';
import { REFUSAL, through } from '../sim/guard/gate.js';
import { callSite } from './call-sites.js';
import { placeOf } from './places/place.js';
import { CURRENT_PROCESS } from './process/current-process.js';
import { NEW_KEYS } from './crypto/new-keys.js';
import { type EntryFile, entryFile } from './loader/entry-file.js';
import { sharedPackages } from './loader/shared-packages.js';
import type { TestFiles } from './fs/test-files.js';
import { filesOf, usualSurroundings } from './fs/files.js';
import { Agents, HTTP_REQUEST, limitRequests, logged, RequestLog, storeHeader, withAgent } from './http/http.js';
import { FIGURES } from './process/machine-figures.js';
import { peerOf } from './net/addresses.js';
import { Dns } from './net/names.js';
import type { LeftOpen } from './net/left-open.js';
import { listen } from './net/servers.js';
import { getCACertificates, setDefaultCACertificates } from './net/tls/authorities.js';
import { secureConnect } from './net/tls/client.js';
import { noteContext } from './net/tls/credentials.js';
import { wrapSecurely } from './net/tls/secure-socket.js';
import { simulateTls } from './net/tls/server.js';
import { connectHttp2, connectHttp2Promised, createHttp2Server, isHttp2Server, performServerHandshake } from './http/http2.js';
import { freeEndedProcesses } from './previous-run.js';
import { type Program, runProgram } from './program.js';
import { shownValue } from './shown-value.js';
import { refusalOf, refuse } from './refusals.js';
import { checkedDefault, CONNECT_DEFAULTS, connect, type ConnectDefaults, setSocketTimeout } from './net/sockets.js';
import { NONCES } from './crypto/nonces.js';
import { ATOMICS } from './children/atomics.js';
import { SimulatedBroadcastChannel } from './children/broadcast-channel.js';
import { receiveMessageOnPort, SimulatedWorker, type WorkerOptions } from './children/worker-threads.js';
import { FunctionThreads } from './function-threads.js';
import { bindSocket, createSocket, socketMethod } from './net/dgram.js';
import { OWN_VIEW } from './process/own-view.js';
import { type OwnWeb, type WebFetch, webFetch, webSockets } from './http/web-fetch.js';
import { computeHere } from './zlib-streams.js';
import { nodeSources } from './node-sources.js';
import { ZIP_MEMBERS } from '../sim/guard/outside.js';
import type { Call, Callable } from '../core/ambient.js';
import type { EventDescription } from '../core/event-descriptions.js';
import type { Handled } from '../simulation-api/simulation-events.js';
import { injectServiceFaults, warnOfNoServiceFaults } from './http/service-faults.js';
import { ownProcessOf } from './process/own-process.js';
import { locksOf } from './process/web-locks.js';
import { ERROR_LOOKUPS } from './linux/system-errors.js';
import { withLinuxFlags } from './linux/real-flags.js';
import { nameOfFetch } from './http/operation-names.js';
import { separateChunks } from './http/separate-chunks.js';
import { watchAssertions } from './assertions/asserting-checks.js';
import { watchCaught } from './assertions/caught-assertions.js';
import { assertionOf } from './assertions/failed-assertions.js';
import { isOfPlatform } from './platform-errors.js';
import { writeThrough } from './net/socket-handle.js';
import { fetchOfThread, isHttpMocked, isMockAgent } from './http/mocked-http.js';
import { TEST_HOST } from '../simulation-api/discovery.js';

/** What Node keeps for a process, made when it is first used. */
class NodeProcess {
  readonly process: RunningProcess;
  readonly agents = new Agents();
  readonly log: RequestLog;
  readonly dns: Dns;
  readonly connectDefaults: ConnectDefaults = {};
  /** Undefined if it runs a function of the simulation, and no entry module. */
  program: ProgramOptions | undefined;
  /** See `pinnedEnvironment`. */
  isPinned = false;
  /** See `testEnvironment`. */
  isOfTest = false;
  testFiles: TestFiles | undefined;
  leftOpenInTest: LeftOpen | undefined;
  #web: OwnWeb | undefined;
  #sockets: WebFetch | undefined;
  #threads: FunctionThreads | undefined;
  #files: typeof fs | undefined;
  #sources: ReturnType<typeof nodeSources> | undefined;
  readonly #dispatchers = new Map<symbol, object>();

  constructor(process: RunningProcess) {
    this.process = process;
    this.log = new RequestLog(process);
    this.dns = new Dns(process);
  }

  /** Whether it uses `fetch` and the classes of the thread. */
  get sharesWeb(): boolean {
    return this.program === undefined && (this.isOfTest || isHttpMocked());
  }

  get leftOpen(): LeftOpen | undefined {
    return this.program === undefined ? this.leftOpenInTest : undefined;
  }

  get web(): WebFetch {
    const global = ownProcessOf(this.process)?.global;
    if (global !== undefined) this.#ownWeb.shareDispatcher(global);
    return this.#ownWeb.exports;
  }

  get #ownWeb(): OwnWeb {
    this.#web ??= webFetch(this.process, this.isPinned ? 'pinned' : 'node');
    return this.#web;
  }

  /** For packages that take the dispatcher of `fetch` from the global object. @param hosts the one that the host has there */
  dispatcher(key: symbol, hosts: object): object {
    if (this.program === undefined && isMockAgent(hosts)) return hosts;
    const own = this.#ownWeb.dispatcher(key) ?? this.#dispatchers.get(key) ?? (Reflect.construct(hosts.constructor, []) as object);
    this.#dispatchers.set(key, own);
    return own;
  }

  /** The module `fs` of its program. A host function has none of its own. */
  get files(): typeof fs {
    this.#files ??=
      ownProcessOf(this.process)?.files ??
      filesOf(this.process, {
        ...(this.testFiles && { surroundings: this.testFiles.showTo(this.process) }),
        print: (_stream, bytes) => void this.process.ambient.print?.(Buffer.from(bytes).toString()),
      });
    return this.#files;
  }

  /** A module of Node's source, over the clock and files of this process. */
  source(name: string): Readonly<Record<string, unknown>> {
    this.#sources ??= nodeSources({ fs: this.files });
    return this.#sources(name);
  }

  /** A program has its own module `worker_threads`. */
  get threads(): FunctionThreads {
    this.#threads ??= new FunctionThreads(this.process, this.testFiles?.showTo(this.process) ?? usualSurroundings(), agentsWith({}));
    return this.#threads;
  }

  get sockets(): WebFetch {
    this.#sockets ??= webSockets();
    return this.#sockets;
  }
}

type Provided = (own: NodeProcess, call: Call) => unknown;

/** Works on what is simulated below it. */
const original: Provided = (_own, { original: call, receiver, args, newTarget }) => through(call, receiver, args, newTarget);

const request =
  (agent: (agents: Agents) => http.Agent): Provided =>
  ({ agents, log }, call) =>
    logged(log, through(call.original, call.receiver, withAgent(agent(agents), call.args), call.newTarget) as http.ClientRequest);

const each = (names: readonly string[], provided: Provided): Readonly<Record<string, Provided>> =>
  Object.fromEntries(names.map((name) => [name, provided]));

/** Logs the requests of an HTTP server, and limits their time. Also logs the commands of the stand-ins for other servers. */
function serves({ log, process, isPinned }: NodeProcess, server: net.Server): () => void {
  const handles = (socket: net.Socket, body: string, description: EventDescription<Handled>): void =>
    log.handles(peerOf(process, socket), body, description);
  const requested = ({ socket, method = '', url = '', httpVersionMajor }: http.IncomingMessage): void => {
    if (httpVersionMajor !== 2) handles(socket, `${method} ${url}`, HTTP_REQUEST);
  };
  // A server may listen again after it was closed.
  if (server.listenerCount('service-command') === 0) {
    if (!isHttp2Server(server) || server.listenerCount('request') > 0) server.prependListener('request', requested);
    server.prependListener('service-command', handles);
    if (isPinned) server.prependListener('request', separateChunks);
  }
  if (isHttp2Server(server)) warnOfNoServiceFaults(process);
  injectServiceFaults(process, server);
  return limitRequests(server);
}

/** Characters of a body that the log of requests shows. */
const LOGGED_BODY_MAX = 60;

const fetched: Provided = async (own, { args, original: ofThread }) => {
  const { log } = own;
  const web = own.sharesWeb ? fetchOfThread(ofThread) : own.web;
  const [resource, init] = args as Parameters<typeof fetch>;
  // Undici rejects it, and says why.
  if (typeof resource === 'string' && !URL.canParse(resource)) return web.fetch(resource, init);
  const method = init?.method ?? (resource as Partial<Request>).method ?? 'GET';
  const url = new URL(typeof resource === 'object' && 'url' in resource ? resource.url : resource);
  const body = typeof init?.body === 'string' && init.body.length <= LOGGED_BODY_MAX ? ` ${init.body}` : '';
  const isAwaited = (): boolean => init?.signal?.aborted !== true;
  const settle = log.asks(url.host, `${method} ${url.pathname}${url.search}${body}`, isAwaited, () => nameOfFetch(method, url, init));
  try {
    const response = await web.fetch(resource, init);
    settle({ answer: `${response.status} ${response.statusText}`.trim() });
    return response;
  } catch (error) {
    settle({ failed: error });
    throw error;
  }
};

const webClass =
  (name: keyof WebFetch): Provided =>
  (own) =>
    own.sharesWeb ? NOT_PROVIDED : own.web[name];

/** Lets `instanceof` with the global class accept an object of a process's own class. */
function instanceOfGlobal(Own: WebFetch['WebSocket'], { original: Global, args }: Call): object {
  const prototype: unknown = Global.prototype;
  if (prototype instanceof EventTarget) Object.setPrototypeOf(Own.prototype, prototype);
  return new Own(...args);
}

const unheardSignal = (node: string): Caveat => ({
  id: `signal/${node}`,
  text: `The host '${node}' was stopped without its listener for SIGTERM, since a host function has no process of its own. Use host.lifecycle.onStop, or start the program as a module.`,
});

/** Lets `instanceof` with Node's class accept the replacement, which has its own version of every method. A subclass would get Node's. */
function replacing(
  name: string,
  { prototype }: { readonly prototype: object },
  replacement: { readonly prototype: object },
  make: Provided,
): Provided {
  Object.setPrototypeOf(replacement.prototype, prototype);
  return (own, call) => {
    if (call.newTarget !== undefined && Reflect.get(call.newTarget, 'prototype') !== prototype)
      refuse(own.process, `a subclass of ${name}`);
    return make(own, call);
  };
}

const PROVIDED: Readonly<Record<string, Provided>> = {
  ...Object.fromEntries(Object.entries(FIGURES).map(([api, figure]): [string, Provided] => [api, ({ process }) => figure(process)])),
  'net.Socket.connect': (own, call) => connect(own, call, own.connectDefaults),
  'net.Socket.setTimeout': (_own, call) => setSocketTimeout(call),
  'net.Socket._writeGeneric': (_own, call) => writeThrough(call),
  'net.Server.listen': (own, call) => listen(own, call, () => serves(own, call.receiver as net.Server)),
  ...each(
    [
      'net.connect',
      'net.createConnection',
      'net.createServer',
      'http.createServer',
      'http._connectionListener',
      'http.setMaxIdleHTTPParsers',
    ],
    original,
  ),
  ...each(['tls.createServer', 'https.createServer'], (own, call) => simulateTls(original(own, call) as tls.Server)),
  ...each(['http2.createServer', 'http2.createSecureServer'], createHttp2Server),
  'http2.connect': connectHttp2,
  [`http2.connect.${String(promisify.custom)}`]: (_own, { args }) => connectHttp2Promised(args),
  'http2.performServerHandshake': performServerHandshake,
  ...Object.fromEntries(
    (Object.entries(CONNECT_DEFAULTS) as [keyof ConnectDefaults, string][]).flatMap(([option, name]): [string, Provided][] => [
      [`net.getDefault${name}`, (own, call) => own.connectDefaults[option] ?? original(own, call)],
      [`net.setDefault${name}`, (own, { args }) => void Object.assign(own.connectDefaults, { [option]: checkedDefault(name, args[0]) })],
    ]),
  ),
  ...Object.fromEntries(
    Object.entries({ ...NEW_KEYS, ...ATOMICS, ...ERROR_LOOKUPS }).map(([api, make]): [string, Provided] => [
      api,
      (_own, call) => make(call),
    ]),
  ),
  ...Object.fromEntries(
    Object.entries(OWN_VIEW).map(([api, view]): [string, Provided] => [api, ({ process }, call) => view(process, call)]),
  ),
  ...Object.fromEntries(
    Object.entries(NONCES).map(([api, make]): [string, Provided] => [
      api,
      ({ process }, call) => make(call, (what) => refuse(process, what)),
    ]),
  ),
  ...each(['dgram.createSocket', 'dgram.Socket'], ({ process }, call) => createSocket(process, call)),
  ...each(['dgram.Socket.bind', 'dgram.Socket.bindSync'], ({ process }, call) => bindSocket(process, call)),
  ...each(['dgram.Socket.connect', 'dgram.Socket.connectSync', 'dgram.Socket.send'], (_own, call) => socketMethod(call)),
  ...each(
    ['BroadcastChannel', 'worker_threads.BroadcastChannel'],
    replacing(
      'BroadcastChannel',
      BroadcastChannel,
      SimulatedBroadcastChannel,
      ({ process }, { args }) => new SimulatedBroadcastChannel(process, args),
    ),
  ),
  'worker_threads.Worker': replacing('Worker', Worker, SimulatedWorker, ({ threads }, { args }) =>
    threads.start(args[0], args[1] as WorkerOptions | undefined),
  ),
  'worker_threads.receiveMessageOnPort': (_own, { args }) => receiveMessageOnPort(args[0]),
  'util.debounce': (own, { args }) => Reflect.apply(own.source('internal/util/debounce') as unknown as Callable, undefined, args),
  'util.throttle': (own, { args }) => Reflect.apply(own.source('internal/util/throttle') as unknown as Callable, undefined, args),
  ...Object.fromEntries(ZIP_MEMBERS.map((name): [string, Provided] => [`zlib.${name}`, (own) => own.source('internal/zip')[name]])),
  'tls.TLSSocket': ({ process }, call) => wrapSecurely(process, call),
  'tls.connect': (own, { args }) => secureConnect(own, args, ownProcessOf(own.process)?.object.env),
  'tls.getCACertificates': (own, { args }) => getCACertificates(own, args[0], ownProcessOf(own.process)?.object.env),
  'tls.setDefaultCACertificates': (own, { args }) => setDefaultCACertificates(own, args[0]),
  'tls.createSecureContext': (own, call) => noteContext(original(own, call) as object, call.args[0]),
  'http.request': request(({ http: agent }) => agent),
  'http.get': request(({ http: agent }) => agent),
  'http.ClientRequest': request(({ http: agent }) => agent),
  'http.globalAgent': ({ agents }) => agents.http,
  'http.OutgoingMessage._storeHeader': (own, call) => {
    const [firstLine, given] = call.args;
    storeHeader(call.receiver as http.OutgoingMessage, given, (headers) => void original(own, { ...call, args: [firstLine, headers] }));
  },
  'https.request': request(({ https: agent }) => agent),
  'https.get': request(({ https: agent }) => agent),
  'https.globalAgent': ({ agents }) => agents.https,
  'a listener of the process': ({ process }, { receiver, args }) => {
    if (args[0] === 'SIGTERM') process.platform.lifecycle.onStop(async () => process.caveat(unheardSignal(process.platform.node)));
    return receiver;
  },
  'a zlib stream': (own, call) => {
    computeHere(own.process, call.receiver as object);
    return original(own, call);
  },
  [DISPATCHER]: (own, { receiver, args }) => own.dispatcher(args[0] as symbol, receiver as object),
  [REFUSAL]: ({ process, program }, { args }) => (program === undefined ? NOT_PROVIDED : refusalOf(process, String(args[0]))),
  [CURRENT_PROCESS]: ({ process }) => process,
  'navigator.locks': ({ process }) => locksOf(process),
  'process.pid': ({ process }) => process.pid,
  fetch: fetched,
  Request: webClass('Request'),
  Response: webClass('Response'),
  Headers: webClass('Headers'),
  FormData: webClass('FormData'),
  WebSocket: ({ sockets }, call) => instanceOfGlobal(sockets.WebSocket, call),
  EventSource: ({ web }, call) => instanceOfGlobal(web.EventSource, call),
};

const FILE_FUNCTION = /^fs(\/promises)?\.(\w+)$/;

/** Serves `fs` and `fs/promises` from the disk of the host. */
function fileFunction(api: string): Provided | undefined {
  const [, promises, name = ''] = FILE_FUNCTION.exec(api) ?? [];
  if (name === '') return undefined;
  return ({ files, program }, { args }) => {
    const module = promises === undefined ? files : files.promises;
    return Reflect.apply(
      Reflect.get(module, name) as (...given: unknown[]) => unknown,
      module,
      program === undefined ? withLinuxFlags(name, args) : args,
    );
  };
}

const DNS_FUNCTION = /^dns(\/promises)?\.(\w+)$/;

function dnsFunction(api: string): Provided | undefined {
  const [, promises, name] = DNS_FUNCTION.exec(api) ?? [];
  return name === undefined ? undefined : ({ dns }, call) => dns.call(name, promises !== undefined, call);
}

/** Entry modules and the functions of the guard share what they keep for a process. */
const processes = new Attached<RunningProcess, NodeProcess>();

function ownOf(process: RunningProcess): NodeProcess {
  const known = processes.get(process);
  if (known !== undefined) return known;
  freeEndedProcesses();
  const own = new NodeProcess(process);
  processes.set(process, own);
  return own;
}

function agentsWith(options: ProgramOptions): Program['agentsOf'] {
  return (process) => Object.assign(ownOf(process), { program: options }).agents;
}

const entries = new Attached<EntryProgram, EntryFile>();

const programStarter =
  (pinned: Pick<Program, 'version'>): Environment['program'] =>
  (path, options, called) => {
    const file = entryFile(path, options, called);
    const agentsOf = agentsWith(options);
    const run: EntryProgram = (process, watch, provided) =>
      runProgram({ entry: file, options: { ...options, env: { ...provided, ...options.env } }, agentsOf, watch, ...pinned }, process);
    const sharedWith = (current: EntryProgram): readonly string[] => sharedPackages(file, entries.get(current) ?? file);
    entries.set(run, file);
    return Object.assign(run, { sharedPackages: sharedWith });
  };

export const nodeEnvironment: Environment = {
  program: programStarter({}),
  callSite,
  placeOf,
  show: shownValue,
  assertionOf,
  isOfPlatform,
  watchCaught,
  watchAssertions,
  attach(process) {
    const own = ownOf(process);
    return (api, call) => {
      const provided = Object.hasOwn(PROVIDED, api) ? PROVIDED[api] : (fileFunction(api) ?? dnsFunction(api));
      return provided === undefined ? NOT_PROVIDED : provided(own, call);
    };
  },
};

/** For a scenario whose runs must not depend on the version of Node. Versions differ in `fetch`, in HTTP chunks and in `process.version`. */
export const pinnedEnvironment: Environment = {
  ...nodeEnvironment,
  program: programStarter({ version: 'v26.0.0' }),
  attach(process) {
    ownOf(process).isPinned = true;
    return nodeEnvironment.attach(process);
  },
};

/** For the function of a test, whose modules may have made or extended a `Request` before the run. Call it outside of a run. */
export function testEnvironment(files?: TestFiles, leftOpen?: LeftOpen): Environment {
  // Loads the `fetch` of the thread, so that the guard finds its dispatcher.
  void globalThis.Request.name;
  return {
    ...nodeEnvironment,
    attach(process) {
      ownOf(process).isOfTest = true;
      ownOf(process).leftOpenInTest = leftOpen;
      if (process.node === TEST_HOST) ownOf(process).testFiles = files;
      return nodeEnvironment.attach(process);
    },
  };
}
