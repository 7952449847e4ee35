/**
 * `fetch` and its classes, evaluated anew for each process. Node has one copy for a thread, whose connections, timers and caches would pass from
 * one host to another, and from run to run.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import type { Callable } from '../../core/ambient.js';
import type { RunningProcess } from '../../core/environment.js';
import { DISPATCHER_KEYS } from '../../sim/guard/dispatchers.js';
import { loading } from '../../sim/guard/gate.js';
import { separateGlobal } from './separate-global.js';
import { unchangedCheck } from '../process/built-ins.js';
import { afterProcess, afterRun, beginRun } from '../previous-run.js';
import { findRoot } from '../call-sites.js';
import { sourceInNode } from '../node-sources.js';

/** What Node's own copy of undici exports. */
export interface WebFetch {
  readonly fetch: typeof globalThis.fetch;
  readonly Request: unknown;
  readonly Response: unknown;
  readonly Headers: unknown;
  readonly FormData: unknown;
  readonly WebSocket: new (...args: readonly unknown[]) => object;
  readonly EventSource: new (...args: readonly unknown[]) => object;
}

type Evaluate = (...parameters: readonly unknown[]) => void;

const PARAMETERS = [
  'exports',
  'require',
  'module',
  'globalThis',
  'global',
  'WeakRef',
  'FinalizationRegistry',
  'WebAssembly',
  'performance',
  'resets',
] as const;

const require = createRequire(import.meta.url);

/** Holds its object, so that the garbage collector changes nothing in a run. It dies with the process. */
class StrongRef<T extends object> {
  readonly #target: T;
  constructor(target: T) {
    this.#target = target;
  }
  deref(): T {
    return this.#target;
  }
}

class NoFinalization {
  register(): void {}
  unregister(): boolean {
    return false;
  }
}

/** Node keeps the times of requests for the whole thread. */
const timeline = { markResourceTiming: (): void => undefined, now: (): number => performance.now() };

/** The part of `WebAssembly` that undici uses, which Node's types lack. */
interface WebAssemblyLike {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object, imports: object) => object;
}

const { Module, Instance } = (globalThis as unknown as { readonly WebAssembly: WebAssemblyLike }).WebAssembly;

/** Undici's parsers by their length, compiled once for the thread. */
const compiled = new Map<number, object>();

function compile(bytes: Uint8Array): object {
  const module = compiled.get(bytes.length) ?? new Module(bytes);
  compiled.set(bytes.length, module);
  return module;
}

/** What returns an object makes it the result of `new`. Later versions of undici compile in this way. */
function CompiledModule(bytes: Uint8Array): object {
  return compile(bytes);
}

const webAssembly = {
  Module: CompiledModule,
  Instance,
  compile: async (bytes: Uint8Array): Promise<object> => compile(bytes),
  instantiate: async (module: object, imports: object): Promise<object> => new Instance(module, imports),
};

/**
 * Undici keeps little besides its agent, and evaluating it again takes longer than a short run. So a copy serves a later process if these
 * variables could be given their first values.
 */
const RESETS: readonly (readonly [declaration: string, reset: string])[] = [
  ['var fastTimers = [];', 'fastNow = 0; fastNowTimeout = undefined; fastTimers = [];'],
  [
    'var currentBufferRef = null;',
    "currentParser = null; currentBufferRef = null; if (typeof llhttpPromise !== 'undefined' && llhttpInstance) { llhttpPromise = Promise.resolve(llhttpInstance); llhttpInstance = null; }",
  ],
];
/** Parsers of killed processes stay in the memory of a copy. */
const USES_MAX = 1_000;

/** The source of undici as it is in this version of Node. */
export function nodesSource(): string {
  const source = sourceInNode('internal/deps/undici/undici');
  if (source === undefined) throw new Error(`Node ${process.version} does not contain its source of fetch; use node:http`);
  return source;
}

const pinnedSource = (): string => readFileSync(join(findRoot(), 'dist', 'fetch.cjs'), 'utf8');

interface Source {
  readonly evaluate: Evaluate;
  readonly canReset: boolean;
}

/** The undici of the running Node, or the one that the build has bundled. */
type FetchVersion = 'node' | 'pinned';

const sources: Partial<Record<FetchVersion, Source>> = {};

const sourceOf = (version: FetchVersion): Source => (sources[version] ??= loading(() => compiledSource(version)));

function compiledSource(version: FetchVersion): Source {
  let text = version === 'node' ? nodesSource() : pinnedSource();
  let canReset = true;
  for (const [declaration, reset] of RESETS) {
    canReset &&= text.split(declaration).length === 2;
    text = text.replace(declaration, `${declaration} resets.push(() => { ${reset} });`);
  }
  return { evaluate: compileFunction(text, [...PARAMETERS], { filename: 'node:internal/deps/undici/undici' }) as Evaluate, canReset };
}

interface Dispatching {
  getGlobalDispatcher?(): { readonly constructor: new () => object };
  setGlobalDispatcher?(dispatcher: object): void;
}

/** `fetch` of one process, and what belongs to it. */
export interface OwnWeb {
  readonly exports: WebFetch;
  /** Its dispatcher under one of `DISPATCHER_KEYS`. Undefined for a version of the interface that Node does not know. */
  dispatcher(key: symbol): object | undefined;
  /** Uses the dispatcher in a program's global object, where `setGlobalDispatcher` of the package undici puts it, or puts its own there. */
  shareDispatcher(global: object): void;
}

class Copy implements OwnWeb {
  readonly exports: WebFetch & Dispatching;
  readonly #global: object;
  readonly #resets: (() => void)[] = [];
  #canReset: boolean;
  readonly #isUnpatched: () => boolean;
  #uses = 0;

  constructor({ evaluate, canReset }: Source) {
    const module = { exports: {} };
    const own = separateGlobal({ WeakRef: StrongRef, FinalizationRegistry: NoFinalization });
    evaluate(module.exports, require, module, own, own, StrongRef, NoFinalization, webAssembly, timeline, this.#resets);
    this.#global = own;
    this.exports = module.exports as WebFetch;
    const classes = [this.exports.Request, this.exports.Response, this.exports.Headers, this.exports.FormData] as readonly Callable[];
    this.#isUnpatched = unchangedCheck(classes.flatMap((one) => [one, one.prototype as object]));
    this.#canReset = canReset && this.exports.getGlobalDispatcher !== undefined && this.exports.setGlobalDispatcher !== undefined;
  }

  dispatcher(key: symbol): object | undefined {
    return Object.getOwnPropertyDescriptor(this.#global, key)?.value as object | undefined;
  }

  shareDispatcher(global: object): void {
    for (const key of DISPATCHER_KEYS) {
      const [own, given] = [this.dispatcher(key), Reflect.get(global, key) as unknown];
      if (own === undefined || given === own) continue;
      if (given === undefined) Reflect.set(global, key, own);
      else {
        Reflect.set(this.#global, key, given);
        this.#canReset = false;
      }
    }
  }

  get isWornOut(): boolean {
    return this.#uses >= USES_MAX;
  }

  /** Makes the copy as good as new. Returns false if that is not possible. */
  reset(): boolean {
    if (!this.#canReset || !this.#isUnpatched()) return false;
    this.#uses++;
    for (const reset of this.#resets) reset();
    const Agent = this.exports.getGlobalDispatcher?.().constructor;
    if (Agent !== undefined) this.exports.setGlobalDispatcher?.(new Agent());
    return true;
  }
}

/** Copies that no process has. */
const free: Readonly<Record<FetchVersion, Copy[]>> = { node: [], pinned: [] };

/** A copy for one process. */
export function webFetch(process: RunningProcess, version: FetchVersion): OwnWeb {
  beginRun(process.names);
  const copy = free[version].pop() ?? new Copy(sourceOf(version));
  afterProcess(process, () => {
    if (copy.reset()) free[version].push(copy);
  });
  afterRun(process.names, dropWornOut);
  return copy;
}

/** Only between runs, so that earlier runs do not decide whether two processes get the same classes. */
function dropWornOut(): void {
  for (const copies of Object.values(free)) copies.splice(0, copies.length, ...copies.filter((copy) => !copy.isWornOut));
}

/** A copy that is not used again: sockets of the Web keep random bytes for later. */
export function webSockets(): WebFetch {
  return new Copy(sourceOf('node')).exports;
}
