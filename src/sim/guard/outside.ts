/**
 * What both modes refuse: files, network, child processes, threads, the tool's own process, and figures of the machine. Modules of Node are
 * guarded as a whole, so functions that later versions add are refused too. Only names that are known to touch nothing outside pass. The
 * basic methods below all use of network and processes are guarded as well, because programs may have references to functions from before
 * the guard was installed.
 */
import {
  asObject,
  builtin,
  classPrototype,
  eachRule,
  functionKeys,
  globalObject,
  memberOf,
  NOT_PROVIDED,
  prototypeOf,
  REFUSED_IMPORT,
  type Rule,
  rules,
  standIn,
} from './gate.js';
import type { Section } from './swap.js';
import type { Callable } from '../../core/ambient.js';

interface OutsideModule {
  readonly name: string;
  readonly remedy: string;
  /** Exports that touch nothing outside: pure functions, and classes that only contain data. */
  readonly harmless: readonly string[];
  /** Functions with which Node finds and reads modules. */
  readonly forLoader?: { readonly names: readonly string[]; readonly gets: NonNullable<Rule['forLoader']> };
}

const NETWORK = 'use platform.transport to other nodes, platform.services to peers outside';
const DISK = 'use platform.disk';
const PROCESSES = "start the program as a module, as in sim.host(name, './main.js'): a function cannot start processes";

const outsideModules: readonly OutsideModule[] = [
  {
    name: 'fs',
    remedy: DISK,
    harmless: ['Stats', 'Dirent', '_toUnixTimestamp'],
    forLoader: {
      names: ['existsSync', 'lstatSync', 'readFileSync', 'realpathSync', 'statSync', 'openSync', 'readSync', 'closeSync'],
      gets: 'original',
    },
  },
  { name: 'fs/promises', remedy: DISK, harmless: [], forLoader: { names: ['readFile'], gets: REFUSED_IMPORT } },
  {
    name: 'net',
    remedy: NETWORK,
    harmless: ['isIP', 'isIPv4', 'isIPv6', 'BlockList', 'SocketAddress', 'Socket', 'Stream', 'Server', '_normalizeArgs'],
  },
  {
    name: 'tls',
    remedy: NETWORK,
    harmless: ['getCiphers', 'convertALPNProtocols', 'checkServerIdentity', 'createSecureContext', 'SecureContext', 'TLSSocket', 'Server'],
  },
  { name: 'dgram', remedy: NETWORK, harmless: [] },
  { name: 'dns', remedy: NETWORK, harmless: [] },
  { name: 'dns/promises', remedy: NETWORK, harmless: [] },
  {
    name: 'http',
    remedy: NETWORK,
    harmless: [
      'Agent',
      'IncomingMessage',
      'OutgoingMessage',
      'ServerResponse',
      'Server',
      'validateHeaderName',
      'validateHeaderValue',
      'isValidHeaderName',
      'isValidHeaderValue',
      'websocketMask',
      'websocketUnmask',
      'CloseEvent',
      'MessageEvent',
    ],
  },
  { name: 'https', remedy: NETWORK, harmless: ['Agent', 'Server'] },
  {
    name: 'http2',
    remedy: NETWORK,
    harmless: ['getDefaultSettings', 'getPackedSettings', 'getUnpackedSettings', 'Http2ServerRequest', 'Http2ServerResponse'],
  },
  { name: 'node:sqlite', remedy: 'use platform.database', harmless: [] },
  { name: 'child_process', remedy: PROCESSES, harmless: [] },
  { name: 'cluster', remedy: PROCESSES, harmless: [] },
  {
    name: 'worker_threads',
    remedy:
      "start the program as a module, as in sim.host(name, './main.js'): a function can only create a Worker and exchange messages with it",
    // MessageChannel has its own rule.
    harmless: [
      'MessageChannel',
      'MessagePort',
      'markAsUncloneable',
      'markAsUntransferable',
      'isMarkedAsUntransferable',
      'getEnvironmentData',
    ],
  },
];

function refusedAll(prefix: string, names: readonly string[], remedy: string): Record<string, Rule> {
  return eachRule(names, (name) => ({ kind: 'refused', api: `${prefix}${name}`, remedy }));
}

function wholeModule({ name, remedy, harmless, forLoader = { names: [], gets: 'original' } }: OutsideModule): Section {
  return {
    name,
    locate: () => builtin(name),
    entries: (target) => {
      const names = functionKeys(target).filter((key) => !harmless.includes(key));
      const loaders = eachRule(forLoader.names, (key) => ({ kind: 'refused', api: `${name}.${key}`, remedy, forLoader: forLoader.gets }));
      return rules(name, () => target, { ...refusedAll(`${name}.`, names, remedy), ...loaders }).entries(target);
    },
  };
}

function methods(moduleName: string, className: string, names: readonly string[], remedy: string): Section {
  const prefix = `${moduleName}.${className}.`;
  return rules(`${prefix}prototype`, () => classPrototype(moduleName, className), refusedAll(prefix, names, remedy));
}

const GLOBAL_NETWORK = [
  'fetch',
  'WebSocket',
  'EventSource',
  'XMLHttpRequest',
  'WebTransport',
  'RTCPeerConnection',
  'BroadcastChannel',
] as const;
/** What an environment may replace. Without one, the original cannot reach anything outside by itself. */
function provided(api: string, reads = false): Rule {
  return { kind: 'provided', api, remedy: NETWORK, ...(reads ? { reads } : {}) };
}

const providedAll = (owner: string, locate: () => object | undefined, names: readonly string[]): Section =>
  rules(
    owner,
    locate,
    eachRule(names, (name) => provided(`${owner}.${name}`)),
  );

/** The classes that belong to `fetch`. An object of one copy is nothing to another. */
const FETCH_CLASSES = ['Request', 'Response', 'Headers', 'FormData'] as const;
const GLOBAL_THREADS = ['Worker', 'SharedWorker'] as const;
const GLOBAL_FRAMES = ['requestAnimationFrame', 'cancelAnimationFrame', 'requestIdleCallback', 'cancelIdleCallback'] as const;
const GLOBAL_STORES = ['localStorage', 'indexedDB', 'caches', 'cookieStore'] as const;

/** Simulated processes have no lasting browser storage, like Node without its flag. Programs that check for it find none. */
function absent(api: string): Rule {
  return { kind: 'served', api, remedy: DISK, reads: true, serve: () => undefined };
}

const sessionStorage: Rule = {
  ...absent('sessionStorage'),
  kind: 'served',
  serve(call) {
    const own = call.ambient.provide?.('sessionStorage', call);
    return own === NOT_PROVIDED ? undefined : own;
  },
};

/**
 * `Atomics.wait` and its asynchronous counterpart. Only calls that would wait are refused. Calling the original with a time-out of 0 shows
 * which these are.
 */
const atomicsWait = (name: string): Rule => {
  const ask = Reflect.get(Atomics, name) as ((...args: unknown[]) => unknown) | undefined;
  return {
    kind: 'refused',
    api: `Atomics.${name}`,
    remedy: 'use platform.clock.sleep: no other thread will wake a simulated process',
    passes: (args) => {
      if (ask === undefined || (args[3] !== undefined && Number(args[3]) <= 0)) return true;
      const answer = Reflect.apply(ask, Atomics, [args[0], args[1], args[2], 0]);
      return (typeof answer === 'object' && answer !== null ? (answer as { value?: unknown }).value : answer) === 'not-equal';
    },
  };
};

const MACHINE = 'use a setting of the program: the figures of this machine differ from those of the next';
const OWN_PROCESS = 'use a return from the program, or platform.lifecycle.onStop: this is the process of the tool, not of the node';

const processRules: Record<string, Rule> = {
  ...refusedAll(
    'process.',
    ['cpuUsage', 'threadCpuUsage', 'resourceUsage', 'memoryUsage', 'constrainedMemory', 'availableMemory', 'getActiveResourcesInfo'],
    MACHINE,
  ),
  ...refusedAll('process.', ['exit', 'reallyExit', 'abort', 'kill', '_kill', 'execve', 'chdir', 'umask', 'loadEnvFile'], OWN_PROCESS),
};

/** A listener for a signal or the exit would wait for that of the tool's process, and outlive the run. `once` calls these methods too. */
const processListeners: Section = {
  name: 'process',
  locate: () => globalObject('process'),
  entries: (target) =>
    ['on', 'addListener', 'prependListener'].map((key) => {
      const rule: Rule = {
        ...provided('a listener of the process'),
        passes: ([event]) => !/^(?:SIG|exit$|beforeExit$)/.test(String(event)),
      };
      const guarded = (value: unknown): PropertyDescriptor => ({
        value: standIn(value as Callable, rule),
        writable: true,
        configurable: true,
      });
      let inherited: PropertyDescriptor | undefined;
      return { key, replace: ({ value }) => guarded(value), cover: () => (inherited ??= guarded(Reflect.get(target, key))) };
    }),
};

/** Each simulated node counts as a machine, with the name of the node. */
const hostname: Rule = {
  kind: 'served',
  api: 'os.hostname',
  remedy: 'use platform.node',
  serve: ({ ambient }) => ambient.machine ?? ambient.node,
};

const MACHINE_FIGURES = [
  'availableParallelism',
  'cpus',
  'freemem',
  'totalmem',
  'loadavg',
  'networkInterfaces',
  'userInfo',
  'getPriority',
  'setPriority',
];

/** They read the clock, the time zone and files. */
export const ZIP_MEMBERS = [
  'ZipEntry',
  'ZipFile',
  'ZipBuffer',
  'createZipArchive',
  'createZipArchiveSync',
  'zipFiles',
  'getMaxZipContentSize',
  'setMaxZipContentSize',
] as const;

const HEAP_FIGURES = [
  'getHeapStatistics',
  'getHeapSpaceStatistics',
  'getHeapCodeStatistics',
  'getCppHeapStatistics',
  'getHeapSnapshot',
  'writeHeapSnapshot',
  'queryObjects',
  'setHeapSnapshotNearHeapLimit',
  'setHeapProfileNearHeapLimit',
  'startCpuProfile',
  'startHeapProfile',
  'GCProfiler',
  'takeCoverage',
  'stopCoverage',
];

/** OpenSSL would open such a URL on the real machine. */
const keyFromUrl = (name: string): Rule => ({
  kind: 'refused',
  api: `crypto.${name} with a URL`,
  remedy: 'read the file, and pass its content',
  passes: ([key]) => !(key instanceof URL || memberOf(key, 'key') instanceof URL),
});

export const outsideSections: readonly Section[] = [
  rules('globalThis', () => globalThis, {
    ...refusedAll('', GLOBAL_NETWORK, NETWORK),
    ...refusedAll('', GLOBAL_THREADS, 'use a node of the scenario'),
    ...refusedAll('', GLOBAL_FRAMES, 'use platform.clock.after'),
    ...eachRule(GLOBAL_STORES, absent),
    sessionStorage,
    ...eachRule(FETCH_CLASSES, (name) => provided(name, true)),
  }),
  ...outsideModules.map(wholeModule),
  methods('net', 'Socket', ['connect'], NETWORK),
  methods('net', 'Server', ['listen'], NETWORK),
  rules('net.Socket.prototype', () => classPrototype('net', 'Socket'), {
    setTimeout: provided('net.Socket.setTimeout'),
    _writeGeneric: provided('net.Socket._writeGeneric'),
  }),
  rules('http.OutgoingMessage.prototype', () => classPrototype('http', 'OutgoingMessage'), {
    _storeHeader: provided('http.OutgoingMessage._storeHeader'),
  }),
  providedAll('tls', () => builtin('tls'), ['TLSSocket', 'createSecureContext']),
  rules('http', () => builtin('http'), { globalAgent: provided('http.globalAgent', true) }),
  rules('https', () => builtin('https'), { globalAgent: provided('https.globalAgent', true) }),
  methods('dgram', 'Socket', ['bind', 'bindSync', 'connect', 'connectSync', 'send'], NETWORK),
  methods('child_process', 'ChildProcess', ['spawn'], PROCESSES),
  rules('Atomics', () => globalObject('Atomics'), {
    wait: atomicsWait('wait'),
    waitAsync: atomicsWait('waitAsync'),
    notify: provided('Atomics.notify'),
  }),
  rules('process', () => globalObject('process'), processRules),
  processListeners,
  rules('os', () => builtin('os'), { hostname, ...refusedAll('os.', MACHINE_FIGURES, MACHINE) }),
  // These read the tool's process, its machine, or its clock by ways that the guard does not replace.
  providedAll('process', () => globalObject('process'), ['emitWarning']),
  rules('process', () => globalObject('process'), {
    pid: provided('process.pid', true),
    stdout: provided('process.stdout', true),
    stderr: provided('process.stderr', true),
  }),
  providedAll('os', () => builtin('os'), ['tmpdir', 'homedir', 'release', 'version']),
  rules(
    'Navigator.prototype',
    () => prototypeOf(globalObject('navigator')),
    eachRule(['hardwareConcurrency', 'language', 'languages', 'locks', 'platform'], (name) => provided(`navigator.${name}`, true)),
  ),
  rules('worker_threads', () => builtin('worker_threads'), { locks: provided('navigator.locks', true) }),
  providedAll('util', () => builtin('util'), ['parseArgs', 'deprecate', 'debuglog', 'debug']),
  providedAll('util', () => builtin('util'), ['getSystemErrorMap', 'getSystemErrorName', 'getSystemErrorMessage']),
  providedAll('util', () => builtin('util'), ['debounce', 'throttle']),
  providedAll('zlib', () => builtin('zlib'), ['gzipSync']),
  rules(
    'zlib',
    () => builtin('zlib'),
    eachRule(ZIP_MEMBERS, (name) => provided(`zlib.${name}`, true)),
  ),
  providedAll('vm', () => builtin('vm'), ['createContext']),
  providedAll('vm.Script', () => classPrototype('vm', 'Script'), ['runInContext']),
  providedAll('URL', () => globalObject('URL'), ['createObjectURL', 'revokeObjectURL']),
  providedAll('buffer', () => builtin('buffer'), ['resolveObjectURL', 'File']),
  providedAll('perf_hooks', () => builtin('perf_hooks'), ['PerformanceMark']),
  rules('globalThis', () => globalThis, { File: provided('buffer.File'), PerformanceMark: provided('perf_hooks.PerformanceMark') }),
  rules('Event.prototype', () => asObject(memberOf(globalObject('Event'), 'prototype')), { timeStamp: provided('Event.timeStamp', true) }),
  providedAll('FinalizationRegistry', () => FinalizationRegistry.prototype, ['register']),
  rules('globalThis', () => globalThis, { WeakRef: provided('WeakRef') }),
  rules('v8', () => builtin('v8'), refusedAll('v8.', HEAP_FIGURES, MACHINE)),
  rules('vm', () => builtin('vm'), refusedAll('vm.', ['measureMemory'], MACHINE)),
  rules('util', () => builtin('util'), refusedAll('util.', ['setTraceSigInt'], OWN_PROCESS)),
  rules('crypto', () => builtin('crypto'), {
    ...refusedAll('crypto.', ['setEngine', 'setFips', 'secureHeapUsed'], 'leave the call out in tests: all hosts share one OpenSSL'),
    ...eachRule(['createPrivateKey', 'createPublicKey'], keyFromUrl),
  }),
];
