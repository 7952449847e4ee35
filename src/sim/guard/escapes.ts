/**
 * Notices work that a simulated process starts in the real world without passing the gate: through a function that a package saved before the
 * guard was installed, a native addon, or a part of Node that nothing here replaces. Its result would arrive at no simulated time, or never, and
 * the run would pass without the code that waits for it. Node reports all such work to async hooks. Kinds that are not known to be harmless fail
 * the run, so those that a later version adds do too.
 */
import { type AmbientUse, builtin, callersOf, memberOf, running, unguarded } from './gate.js';
import type { Ambient, Callable } from '../../core/ambient.js';
import { adoptTimeout, type RealTimeout } from './real-timeouts.js';
import { withRealPaths } from '../hosts/stack-paths.js';

interface Hook {
  enable(): void;
  disable(): void;
}

/** What is used of `node:async_hooks`. */
interface AsyncHooks {
  createHook(callbacks: { init(id: number, kind: string, trigger: number, resource: object): void; readonly trackPromises: false }): Hook;
  readonly AsyncResource: abstract new () => object;
}

/** Node's `Timeout` and `Immediate`. */
interface RealTimer {
  readonly _destroyed: boolean;
  readonly _onImmediate?: Callable;
  readonly _argv?: readonly unknown[];
}

/** These compute in this thread, or work on handles that are simulated. */
const HARMLESS: ReadonlySet<string> = new Set([
  'PROMISE',
  'TickObject',
  'Microtask',
  'HTTPINCOMINGMESSAGE',
  'HTTPCLIENTREQUEST',
  'JSSTREAM',
  'HTTP2STREAM',
  'HTTP2PING',
  'HTTP2SETTINGS',
  'TLSWRAP',
  'WRITEWRAP',
  'SHUTDOWNWRAP',
  'ZLIB',
  'BLOBREADER',
  'DNSCHANNEL',
  // The guard serves `MessageChannel` itself.
  'MESSAGEPORT',
]);
/** Jobs of `node:crypto`. They are created for synchronous calls too, which set no `ondone`. */
const CRYPTO_JOB = /REQUEST$/;
const IN_WORDS: readonly (readonly [kinds: RegExp, words: string])[] = [
  [/^Timeout$/, 'setTimeout'],
  [/^Immediate$/, 'setImmediate'],
  [/^(?:TCP|PIPE|UDP|HTTP2|QUIC)/, 'network'],
  [/^(?:GETADDRINFO|GETNAMEINFO|QUERY)/, 'DNS'],
  [/^(?:FS|FILEHANDLE|DIRHANDLE|STATWATCHER)/, 'file system'],
  [/^PROCESSWRAP$/, 'child_process'],
  [/^WORKER/, 'worker_threads'],
  [CRYPTO_JOB, 'thread pool'],
  // Addons that are built with napi-rs give their work no name.
  [/^undefined$/, 'thread pool through a native addon'],
];
/** The hook, Node's emitter of hooks, the constructor and `setImmediate` lie above the caller. */
const CALLER_FRAMES = 10;
const TIMER_FRAME = /^node:(?:internal\/(?:async_hooks|timers)|timers)$/;
/** These set timers on behalf of simulated sockets. */
const SOCKET_FRAME = /^node:(?:net|internal\/(?:stream_base_commons|http2\/core))$/;
const STACK_FRAMES = 30;

const asyncHooks = builtin('async_hooks') as AsyncHooks | undefined;
const timers = builtin('timers');
const [clearTimer, clearImmediateTimer] = ['clearTimeout', 'clearImmediate'].map((name) => memberOf(timers, name) as Callable);

let refused: ((use: AmbientUse) => void) | undefined;

const excused = new WeakSet<object>();

/** For a real resource that the simulation has made harmless, before the next microtask. */
export const excuse = (resource: object): void => void excused.add(resource);

let cancelsTimeout = false;

/** Cancels the first real timeout that the action sets: the limit of a test runner, which would outlive the run. */
export function withoutFirstTimeout<T>(action: () => T): T {
  cancelsTimeout = true;
  try {
    return action();
  } finally {
    cancelsTimeout = false;
  }
}

export const isCancellingTimeout = (): boolean => cancelsTimeout;

function stackHere(): string {
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = STACK_FRAMES;
  const holder: { stack?: string } = {};
  Error.captureStackTrace(holder, created);
  Error.stackTraceLimit = limit;
  const lines = unguarded(() => withRealPaths(holder.stack ?? '')).split('\n');
  return lines.filter((line, index) => index > 0 && !/\(node:|at node:/.test(line)).join('\n');
}

function remedyFor(stack: string): string {
  const [, name] = /^.*node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/.exec(stack) ?? [];
  return (
    `${name === undefined ? 'the program' : `package ${name}`} took the function before the simulation began, or uses a part of Node that is not ` +
    "simulated, such as import() in a host function. In a test, import 'kelpie-dst/vitest' first and import modules at the top of the file, or " +
    "start the program as a module: sim.host(name, './main.js')"
  );
}

/** Node's own code uses immediates to pace streams such as that of a `Blob`. They become events of the process. */
function adopt(ambient: Ambient, immediate: RealTimer): void {
  const { _onImmediate: callback, _argv: args = [] } = immediate;
  if (immediate._destroyed || callback === undefined) return;
  unguarded(() => clearImmediateTimer?.(immediate));
  ambient.after(0, () => void Reflect.apply(callback, immediate, args), 'check');
}

/** Called when the code that made a resource has finished setting it up. */
function judge(ambient: Ambient, kind: string, resource: object, stack: string): void {
  if (excused.has(resource)) return;
  if (kind === 'Timeout' || kind === 'Immediate') {
    if ((resource as RealTimer)._destroyed) return;
    // Its callback would run outside of the simulation, without the guard.
    unguarded(() => (kind === 'Timeout' ? clearTimer : clearImmediateTimer)?.(resource));
  } else if (CRYPTO_JOB.test(kind) && memberOf(resource, 'ondone') === undefined) return;
  for (const callback of ['oncomplete', 'ondone']) if (callback in resource) Reflect.set(resource, callback, () => undefined);
  const words = IN_WORDS.find(([kinds]) => kinds.test(kind))?.[1] ?? `asynchronous operation ${kind}`;
  refused?.({ node: ambient.node, api: `the real ${words}`, remedy: remedyFor(stack), stack });
}

/** An error that leaves this function ends the process. */
function created(_id: number, kind: string, _trigger: number, resource: object): void {
  if (HARMLESS.has(kind)) return;
  const ambient = running();
  if (ambient === undefined || (asyncHooks !== undefined && resource instanceof asyncHooks.AsyncResource)) return;
  if (kind === 'Timeout' && cancelsTimeout) {
    cancelsTimeout = false;
    void Promise.resolve().then(() => unguarded(() => clearTimer?.(resource)));
    return;
  }
  const caller =
    kind === 'Immediate' || kind === 'Timeout' ? callersOf(created, CALLER_FRAMES).find((file) => !TIMER_FRAME.test(file)) : undefined;
  if (kind === 'Timeout' && SOCKET_FRAME.test(caller ?? '')) {
    void Promise.resolve().then(() => adoptTimeout(ambient, resource as RealTimeout));
    return;
  }
  // It only frees a parser for which Node's pool of 1000 has no room. That pool outlives runs, so it must cause no event.
  if (kind === 'Immediate' && caller === 'node:_http_common') return;
  if (kind === 'Immediate' && caller?.startsWith('node:internal/') === true) {
    void Promise.resolve().then(() => adopt(ambient, resource as RealTimer));
    return;
  }
  // Synchronous crypto is frequent, and a stack costs more than it does.
  const stack = CRYPTO_JOB.test(kind) ? '' : stackHere();
  void Promise.resolve().then(() => judge(ambient, kind, resource, stack));
}

/** Tracking every promise would double the time of a run. */
const hook = asyncHooks?.createHook({ init: created, trackPromises: false });

/** Reports each escape of the running process until `stopWatchingEscapes`. */
export function watchEscapes(report: (use: AmbientUse) => void): void {
  refused = report;
  hook?.enable();
}

export function stopWatchingEscapes(): void {
  refused = undefined;
  hook?.disable();
}
