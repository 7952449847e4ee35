/** Functions of Node that would read the tool's process, the real clock or real randomness by ways of their own. */
import { randomUUID } from 'node:crypto';
import util from 'node:util';
import vm from 'node:vm';
import type { Call, Callable } from '../../core/ambient.js';
import { Attached } from '../../core/attached.js';
import type { RunningProcess } from '../../core/environment.js';
import { FORMATTING } from '../../sim/guard/console.js';
import { NOT_PROVIDED, through, unguarded } from '../../sim/guard/gate.js';
import { outputsOf } from './outputs.js';
import { type OwnProcess, ownProcessOf } from './own-process.js';
import { sessionStorageOf } from './session-storage.js';
import { withUnixHeader } from '../linux/gzip-header.js';

type View = (running: RunningProcess, call: Call) => unknown;

/** What these functions keep for a process. */
interface Kept {
  readonly blobs: Map<string, Blob>;
  /** Codes of deprecations that it has been warned of. */
  readonly warned: Set<string>;
  /** Targets of weak references. When the real collector runs depends on no seed, so here it never does. */
  readonly reachable: Set<unknown>;
  sessionStorage?: object;
}

const kept = new Attached<RunningProcess, Kept>();
const timeStamps = new Attached<object, number>();
const preparedContexts = new WeakSet<object>();

function keptFor(running: RunningProcess): Kept {
  const own: Kept = kept.get(running) ?? { blobs: new Map(), warned: new Set(), reachable: new Set() };
  kept.set(running, own);
  return own;
}

const nodes = ({ original, receiver, args, newTarget }: Call, changed = args): unknown => through(original, receiver, changed, newTarget);

/** Only for programs: a function as a host shares the process of the simulation. */
const ofProgram =
  (view: (own: OwnProcess, call: Call) => unknown): View =>
  (running, call) => {
    const own = ownProcessOf(running);
    return own === undefined ? NOT_PROVIDED : view(own, call);
  };

/** The arguments with a default for one option. Options that are no object stay, so that Node rejects them. */
function withOption(args: readonly unknown[], at: number, name: string, value: () => unknown): readonly unknown[] {
  const options = args[at] ?? {};
  if (args.length < at || typeof options !== 'object' || Reflect.get(options, name) !== undefined) return args;
  return [...args.slice(0, at), Object.create(options, { [name]: { value: value(), enumerable: true } })];
}

/** A context has built-ins of its own, which the guard does not know. It gets the guarded ones, unless the program has given it others. */
const SHARE = `(shared, isGiven) => {
  for (const name of ['Date', 'Intl', 'Temporal']) {
    if (!isGiven(name)) Object.defineProperty(globalThis, name, { value: shared[name], writable: true, configurable: true });
  }
  if (!isGiven('Math')) Math.random = shared.Math.random;
}`;

function prepared(context: unknown): unknown {
  if (typeof context !== 'object' || context === null || preparedContexts.has(context) || !vm.isContext(context)) return context;
  preparedContexts.add(context);
  const share = unguarded(() => vm.runInContext(SHARE, context) as Callable);
  // Without a sandbox, the context is the global object itself.
  share(globalThis, (name: string) => Object.prototype.propertyIsEnumerable.call(context, name));
  return context;
}

/** Node's own function remembers for the whole thread which codes it has warned of. */
function deprecate({ running, object }: OwnProcess, call: Call): unknown {
  const [subject, message, code] = call.args as [Callable, string, string | undefined];
  if (typeof subject !== 'function' || (code !== undefined && typeof code !== 'string')) return NOT_PROVIDED;
  const warned = code === undefined ? new Set<string>() : keptFor(running).warned;
  function deprecated(this: unknown, ...args: unknown[]): unknown {
    if (!warned.has(code ?? '')) object.emitWarning(message, 'DeprecationWarning', code);
    warned.add(code ?? '');
    return through(subject, this, args, new.target);
  }
  Object.defineProperty(deprecated, 'length', { value: subject.length });
  return Object.assign(Object.setPrototypeOf(deprecated, subject) as Callable, { prototype: subject.prototype as unknown });
}

function debuglog({ object }: OwnProcess, { args: [section, optimized] }: Call): unknown {
  const name = String(section).toUpperCase();
  const patterns = (object.env['NODE_DEBUG'] ?? '').split(',').map((one) => RegExp.escape(one).replaceAll('\\*', '.*'));
  const enabled = new RegExp(`^(?:${patterns.join('|')})$`, 'i').test(name);
  // A copy of `fetch` keeps its loggers for later runs, and would keep this whole run with them.
  const target = enabled ? object : undefined;
  const write = (...args: unknown[]): void => void target?.stderr.write(`${name} ${target.pid}: ${util.format(...args)}\n`);
  let tell = typeof optimized === 'function' ? (optimized as Callable) : undefined;
  const log = (...args: unknown[]): void => {
    tell?.(Object.assign(write, { enabled }));
    tell = undefined;
    write(...args);
  };
  return Object.assign(log, { enabled });
}

/** Node gives all other warnings only once in a thread, so whether a run gets them would depend on the runs before it. */
const REPEATED_WARNING = /^(?:MaxListenersExceeded|TimeoutOverflow)Warning$/;

/** By the names of their rules in the guard. */
export const OWN_VIEW: Readonly<Record<string, View>> = {
  'process.emitWarning': ofProgram(({ object }, { args }) => {
    const [warning, type] = args;
    if (REPEATED_WARNING.test(String(warning instanceof Error ? warning.name : type))) Reflect.apply(object.emitWarning, object, args);
  }),
  // Streams compare their destination with these, and do not end them.
  'process.stdout': (running) => outputsOf(running).stdout,
  'process.stderr': (running) => outputsOf(running).stderr,
  ...Object.fromEntries(
    FORMATTING.map((key): [string, View] => [
      `console.${key}`,
      (running, { args }) => (outputsOf(running).console[key] as Callable)(...args),
    ]),
  ),
  'os.tmpdir'(running) {
    const env = ownProcessOf(running)?.object.env ?? {};
    return ([env['TMPDIR'], env['TMP'], env['TEMP']].find((path) => path !== undefined && path !== '') ?? '/tmp').replace(/(?<=.)\/$/, '');
  },
  'os.homedir': (running) => ownProcessOf(running)?.object.env['HOME'] ?? '/home/node',
  'os.release': () => '6.1.0',
  'os.version': () => '#1 SMP',
  'navigator.platform': () => 'Linux x86_64',
  'zlib.gzipSync': (_running, call) => withUnixHeader(nodes(call) as Buffer),
  'util.parseArgs': ofProgram(({ object: { argv, execArgv } }, call) => {
    const isEval = execArgv.some((word) => /^(?:-e|--eval)\b/.test(word));
    return nodes(call, withOption(call.args, 0, 'args', () => argv.slice(isEval ? 1 : 2)).map(withInherited));
  }),
  'util.deprecate': ofProgram(deprecate),
  'util.debuglog': ofProgram(debuglog),
  'util.debug': ofProgram(debuglog),
  'vm.createContext': (_running, call) => prepared(nodes(call)),
  'vm.Script.runInContext'(_running, call) {
    prepared(call.args[0]);
    return nodes(call);
  },
  'URL.createObjectURL'(running, { args: [blob] }) {
    if (!(blob instanceof Blob)) return NOT_PROVIDED;
    const url = `blob:nodedata:${randomUUID()}`;
    keptFor(running).blobs.set(url, blob);
    return url;
  },
  'URL.revokeObjectURL': (running, { args }) => (keptFor(running).blobs.delete(String(args[0])) ? undefined : NOT_PROVIDED),
  'buffer.resolveObjectURL': (running, { args }) => keptFor(running).blobs.get(String(args[0])) ?? NOT_PROVIDED,
  'buffer.File': (_running, call) => nodes(call, withOption(call.args, 2, 'lastModified', Date.now)),
  'perf_hooks.PerformanceMark': (_running, call) =>
    nodes(
      call,
      withOption(call.args, 1, 'startTime', () => performance.now()),
    ),
  // The time of the first read, which is in the step that dispatches the event unless a listener keeps it.
  'Event.timeStamp'(_running, call) {
    nodes(call);
    const event = call.receiver as object;
    timeStamps.set(event, timeStamps.get(event) ?? performance.now());
    return timeStamps.get(event);
  },
  sessionStorage: (running) => (keptFor(running).sessionStorage ??= sessionStorageOf()),
  'PerformanceObserver.observe'(running, { args }) {
    const { type, entryTypes = [type] } = (args[0] ?? {}) as { readonly type?: string; readonly entryTypes?: readonly unknown[] };
    // No collection happens in simulated time, so nothing is missing there.
    for (const kind of entryTypes.filter((one) => one !== 'gc').map(String)) {
      const text = `A PerformanceObserver gets no entries of the type '${kind}', which cannot be simulated. If the run depends on them, read marks and measures with performance.getEntries.`;
      running.caveat({ id: `observer/${kind}`, text });
    }
  },
  'FinalizationRegistry.register': () => undefined,
  WeakRef(running, call) {
    keptFor(running).reachable.add(call.args[0]);
    return nodes(call);
  },
};

/** `parseArgs` reads only own properties. */
function withInherited(options: unknown): unknown {
  return typeof options === 'object' && options !== null ? { ...(Object.getPrototypeOf(options) as object), ...options } : options;
}
