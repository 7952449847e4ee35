/**
 * All simulated machines run in one real thread, so whatever Node offers must be simulated, refused, or known to be harmless. When a new
 * version of Node fails this test, decide that for the new name. Harmless means that it reads no clock, randomness or machine, waits for no
 * other thread, and keeps no state beyond the objects that the program has made.
 */
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { guardSections } from '../sim/guard/guard.js';

const words = (text) => text.trim().split(/\s+/);

const HARMLESS_GLOBALS = words(`
  AbortController AggregateError Array ArrayBuffer AsyncDisposableStack BigInt BigInt64Array BigUint64Array Blob Boolean Buffer
  ByteLengthQueuingStrategy CloseEvent CountQueuingStrategy Crypto CryptoKey CustomEvent DOMException DataView DisposableStack Error ErrorEvent
  EvalError EventTarget Float16Array Float32Array Float64Array Function Infinity Int16Array Int32Array Int8Array Iterator JSON Map MessageEvent
  NaN Navigator Number Object Performance PerformanceEntry PerformanceMeasure PerformanceObserverEntryList PerformanceResourceTiming Promise
  Proxy QuotaExceededError RangeError ReadableByteStreamController ReadableStream ReadableStreamBYOBReader ReadableStreamBYOBRequest
  ReadableStreamDefaultController ReadableStreamDefaultReader ReferenceError Reflect RegExp Set SharedArrayBuffer Storage String SubtleCrypto
  SuppressedError Symbol SyntaxError TextDecoder TextDecoderStream TextEncoder TextEncoderStream TransformStream
  TransformStreamDefaultController TypeError URIError URLPattern URLSearchParams Uint16Array Uint32Array Uint8Array Uint8ClampedArray WeakMap
  WeakSet WritableStream WritableStreamDefaultController WritableStreamDefaultWriter atob btoa decodeURI decodeURIComponent encodeURI
  encodeURIComponent escape eval isFinite isNaN parseFloat parseInt queueMicrotask undefined unescape`);

/** The guard leaves the name as it is, and simulates its members or what it is built on. */
const SIMULATED_BELOW = words(`
  AbortSignal Atomics CompressionStream DecompressionStream Event FinalizationRegistry Intl Math MessagePort PerformanceObserver Temporal URL
  WebAssembly console crypto global globalThis navigator performance process structuredClone`);

/** Members of the global objects that have state. Those that the guard replaces are not listed. */
const HARMLESS_MEMBERS = {
  navigator: words('platform userAgent'),
  // A simulated process reads only its own timeline, which has no resource timings.
  performance: words('clearResourceTimings markResourceTiming onresourcetimingbufferfull setResourceTimingBufferSize'),
  crypto: words('subtle'),
};

/** A program gets a copy of these, or the guard or `real-modules.ts` covers the functions that reach outside. */
const COVERED_MODULES = words(`
  async_hooks buffer child_process cluster console crypto dgram diagnostics_channel dns events ffi fs http http2 https inspector module net os
  path perf_hooks process sqlite stream test timers tls trace_events url util v8 vm wasi worker_threads zlib`);
const HARMLESS_MODULES = words('assert constants domain punycode querystring readline repl sea string_decoder sys tty');

/** From a fresh process, since the test runner adds globals. */
const offered = JSON.parse(
  execFileSync(process.execPath, ['--input-type=module'], {
    encoding: 'utf8',
    env: {},
    input: `import { builtinModules } from 'node:module';
      const membersOf = (name) => Object.keys(Object.getPrototypeOf(globalThis[name] ?? {}));
      const members = Object.fromEntries(${JSON.stringify(Object.keys(HARMLESS_MEMBERS))}.map((name) => [name, membersOf(name)]));
      console.log(JSON.stringify({ globals: Object.getOwnPropertyNames(globalThis), members, modules: builtinModules }));`,
  }),
);

const guardedIn = (target) =>
  guardSections.filter((section) => section.locate() === target).flatMap((section) => section.entries(target).map(({ key }) => key));

const unknown = (names, ...lists) => names.filter((name) => !lists.some((list) => list.includes(name)));

test('every global is simulated, refused or harmless', () => {
  expect(offered.globals).toEqual(expect.arrayContaining(['fetch', 'Date']));
  expect(unknown(offered.globals, guardedIn(globalThis), SIMULATED_BELOW, HARMLESS_GLOBALS)).toEqual([]);
});

test.each(Object.entries(HARMLESS_MEMBERS))('so is every member of %s', (name, harmless) => {
  const guarded = guardedIn(Object.getPrototypeOf(globalThis[name] ?? {}));
  expect(unknown(offered.members[name], guarded, harmless)).toEqual([]);
});

test('so is every module', () => {
  const modules = offered.modules.filter((name) => !name.startsWith('_')).map((name) => name.replace(/^node:|\/.*/g, ''));
  expect(unknown(modules, COVERED_MODULES, HARMLESS_MODULES)).toEqual([]);
});
