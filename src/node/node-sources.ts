/**
 * Evaluates a module from the source of the running Node again, over the clock and the files of one process. Node's own copy has taken the
 * real ones when it was loaded. This serves modules of plain JavaScript, such as `util.throttle` and `fs.glob`, without a copy that ages.
 */
import buffer from 'node:buffer';
import events from 'node:events';
import { Dirent, type Stats } from 'node:fs';
import stream from 'node:stream';
import timers from 'node:timers';
import util from 'node:util';
import { compileFunction } from 'node:vm';
import zlib from 'node:zlib';
import { TIMER_MILLIS_MAX } from '../core/time.js';
import { loading } from '../sim/guard/gate.js';
import { changedInNode } from './net/internals.js';
import { fileURLToPath } from './linux/file-urls.js';
import { SIGNALS } from './linux/constants.js';

type Exports = Readonly<Record<string, unknown>>;
type Evaluate = (...parameters: readonly unknown[]) => void;

const PARAMETERS = ['exports', 'require', 'module', 'process', 'internalBinding', 'primordials'];

/** Undefined if this version of Node has no such module. */
export function sourceInNode(name: string): string | undefined {
  const { binding } = process as unknown as { binding(name: 'natives'): Readonly<Record<string, string>> };
  return binding('natives')[name];
}

const compiled = new Map<string, Evaluate>();

const compile = (name: string): Evaluate =>
  loading(
    () => compileFunction(sourceInNode(name) ?? changedInNode(`its module ${name}`), PARAMETERS, { filename: `node:${name}` }) as Evaluate,
  );

function DirentFromStats(name: string, stats: Stats, directory: string): Dirent {
  const entry = Reflect.construct(Dirent, [name, null, directory]) as Dirent;
  for (const test of Object.getOwnPropertyNames(Dirent.prototype).filter((key) => key.startsWith('is')))
    Object.defineProperty(entry, test, { value: () => (Reflect.get(stats, test) as () => boolean).call(stats) });
  return entry;
}

/** What those modules use of Node's native code. */
const BINDINGS: Readonly<Record<string, object>> = {
  buffer: { isUtf8: buffer.isUtf8 },
  constants: { os: { signals: SIGNALS } },
  timers: { getLibuvNow: () => Math.floor(performance.now()) },
  util: { privateSymbols: {}, markPromiseAsHandled: (promise: Promise<unknown>) => void promise.catch(() => undefined) },
  zlib: { crc32: zlib.crc32 },
};

/** Modules that need more native code, or that have no state. The guard has replaced the members of `timers` and `zlib`. */
const SHARED: Readonly<Record<string, object>> = {
  buffer,
  events,
  stream,
  timers,
  util,
  zlib,
  'internal/buffer': { FastBuffer: Reflect.get(Buffer, Symbol.species) as unknown },
  'internal/events/abort_listener': events,
  'internal/fs/utils': { DirentFromStats },
  'internal/timers': { TIMEOUT_MAX: TIMER_MILLIS_MAX },
  'internal/url': { toPathIfFileURL: (path: unknown) => (path instanceof URL ? fileURLToPath(path) : path) },
  // `sleep` waits for a busy descriptor, and the simulated disk has none.
  'internal/util': { kEmptyObject: Object.freeze({}), isWindows: false, isMacOS: false, sleep: () => undefined },
  'internal/util/inspect': util,
  'internal/util/types': util.types,
  'internal/v8/startup_snapshot': { namespace: { isBuildingSnapshot: () => false } },
};

/**
 * Returns the function that finds a module by its name in Node's source, such as `internal/fs/glob`. Call that one as the process.
 * @param own modules of the process, such as `fs`, and its object `process` if the code needs more of it than `nextTick`
 */
export function nodeSources(own: Readonly<Record<string, object>>): (name: string) => Exports {
  const loaded = new Map<string, { exports: object }>();
  const seen = own['process'] ?? { platform: 'linux', nextTick: process.nextTick };
  const binding = (name: string): object => BINDINGS[name] ?? changedInNode(`its use of the binding ${name}`);
  let primordials: object | undefined;

  function evaluate(name: string, module = { exports: {} }): void {
    compiled.getOrInsertComputed(name, compile)(module.exports, require, module, seen, binding, primordials);
  }

  function require(name: string): Exports {
    const known = own[name] ?? SHARED[name] ?? loaded.get(name)?.exports;
    if (known !== undefined) return known as Exports;
    if (primordials === undefined) {
      // Node's copies of the built-ins. These are the guarded ones.
      primordials = {};
      evaluate('internal/per_context/primordials');
    }
    const module = { exports: {} };
    loaded.set(name, module);
    evaluate(name, module);
    return module.exports;
  }

  return require;
}
