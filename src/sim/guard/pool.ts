/**
 * Functions that the platform runs on other threads, whose results arrive when the machine is ready and not at a simulated time. Here they are
 * computed at once, by a synchronous counterpart where one exists. The result arrives after the time that the work would take.
 */
import { afterWork, later } from './chance.js';
import {
  builtin,
  classPrototype,
  eachRule,
  globalObject,
  memberOf,
  NOT_PROVIDED,
  prototypeOf,
  type Rule,
  rules,
  running,
  type Serve,
} from './gate.js';
import { hashCall, keepHash, knownHash } from './known-hashes.js';
import type { Section } from './swap.js';
import type { Ambient, Callable } from '../../core/ambient.js';

const MICROS_PER_HASH_ROUND = 0.3;
const PASSWORD_HASHES: ReadonlySet<string> = new Set(['pbkdf2', 'scrypt', 'argon2']);
const ZLIB_BYTES_PER_MICRO = 50;
export const SIGNATURE_MICROS = 300;
const numberIn = (options: unknown, ...names: string[]): number | undefined =>
  names.map((name) => memberOf(options, name)).find((value) => typeof value === 'number');

export const zlibMicros = (bytes: number): number => bytes / ZLIB_BYTES_PER_MICRO;

/** About how long a call takes on a current CPU, from its arguments and Node's defaults. */
function estimatedMicros(moduleName: string, name: string, args: readonly unknown[]): number {
  if (moduleName === 'zlib') return zlibMicros(typeof args[0] === 'string' ? args[0].length : (numberIn(args[0], 'byteLength') ?? 0));
  if (name === 'pbkdf2') return Number(args[2]) * MICROS_PER_HASH_ROUND;
  if (name === 'argon2') return (numberIn(args[1], 'memory') ?? 0) * (numberIn(args[1], 'passes') ?? 0);
  if (name !== 'scrypt') return SIGNATURE_MICROS;
  const [cost = 16_384, blocks = 8] = [numberIn(args[3], 'N', 'cost'), numberIn(args[3], 'r', 'blockSize')];
  return cost * blocks * (numberIn(args[3], 'p', 'parallelization') ?? 1) * MICROS_PER_HASH_ROUND;
}

/** Settles like the work, after the time of the thread pool. */
export function throughPool<T>(ambient: Ambient, micros: number, work: Promise<T>): Promise<T> {
  const waited = (): Promise<T> => new Promise<void>((resolve) => void ambient.after(micros, resolve, 'pool')).then(() => work);
  return work.then(waited, waited);
}

const hasCallback = (args: readonly unknown[]): boolean => typeof args.at(-1) === 'function';

/** A function with a callback, served by its synchronous counterpart. */
function byCounterpart(moduleName: string, name: string, counterpart: string): Extract<Rule, { readonly kind: 'served' }> {
  return {
    kind: 'served',
    api: `${moduleName}.${name}`,
    remedy: `use ${moduleName}.${counterpart} without a callback, which does not wait for the machine's thread pool`,
    passes: (args) => !hasCallback(args),
    serve: ({ ambient, args }) => {
      const module = builtin(moduleName);
      const compute = memberOf(module, counterpart) as Callable;
      const callback = args.at(-1);
      const inputs = args.slice(0, -1);
      const call = PASSWORD_HASHES.has(name) ? hashCall(name, inputs) : undefined;
      let result: unknown;
      try {
        result = knownHash(call) ?? keepHash(call, Reflect.apply(compute, module, inputs));
      } catch (error) {
        // Like the original, this throws an error about an argument immediately and passes other errors to the callback.
        const isArgument = error instanceof TypeError || error instanceof RangeError;
        if (isArgument && (error as { code?: unknown }).code !== 'ERR_BUFFER_TOO_LARGE') throw error;
        later(ambient, callback, error);
        return;
      }
      afterWork(ambient, estimatedMicros(moduleName, name, args), callback, null, result);
    },
  };
}

const signInPool = byCounterpart('crypto', 'sign', 'sign');
/** An environment makes the signatures that have a nonce. */
const serveSign: Serve = (call) => (hasCallback(call.args) ? signInPool.serve(call) : NOT_PROVIDED);

/** Without a callback, these compute synchronously. */
const POOL_WITH_CALLBACK = ['verify', 'diffieHellman', 'decapsulate'] as const;
const POOL_CRYPTO = ['pbkdf2', 'scrypt', 'hkdf', 'checkPrime', 'argon2'] as const;
const POOL_ZLIB = [
  'deflate',
  'gzip',
  'deflateRaw',
  'unzip',
  'inflate',
  'gunzip',
  'inflateRaw',
  'brotliCompress',
  'brotliDecompress',
  'zstdCompress',
  'zstdDecompress',
] as const;
interface HashLike {
  createHash(algorithm: string): { update(data: Uint8Array): { digest(): Uint8Array } };
}

/** The bytes of a buffer source. */
function bytesOf(source: unknown): Uint8Array {
  return ArrayBuffer.isView(source)
    ? new Uint8Array(source.buffer, source.byteOffset, source.byteLength)
    : new Uint8Array(source as ArrayBuffer);
}

/** The name of `node:crypto` for a digest of Web Crypto: `SHA-256` is `sha256`, `SHA3-256` is `sha3-256`. */
function digestName(algorithm: unknown): string {
  const name = String(typeof algorithm === 'object' && algorithm !== null ? (algorithm as { name?: unknown }).name : algorithm);
  if (!/^sha3?-\d+$/i.test(name)) throw new DOMException(`Unrecognized algorithm name: ${name}`, 'NotSupportedError');
  return name.toLowerCase().replace(/^sha-/, 'sha');
}

const SUBTLE_REMEDY =
  'make the key before the run, or use an algorithm without randomness of its own, such as HMAC: no seed can repeat this one';

const isShared = (view: unknown): boolean => Object.prototype.toString.call(memberOf(view, 'buffer')) === '[object SharedArrayBuffer]';

const subtleDigest: Rule = {
  kind: 'served',
  api: 'crypto.subtle.digest',
  remedy: SUBTLE_REMEDY,
  passes: ([, data]) => !(ArrayBuffer.isView(data) || Object.prototype.toString.call(data) === '[object ArrayBuffer]') || isShared(data),
  serve: async ({ ambient, args: [algorithm, data] }) => {
    const { createHash } = builtin('crypto') as unknown as HashLike;
    const digest = createHash(digestName(algorithm)).update(bytesOf(data)).digest();
    return throughPool(ambient, 0, Promise.resolve(digest.buffer.slice(digest.byteOffset, digest.byteOffset + digest.byteLength)));
  },
};

/** Algorithms that draw a nonce or padding for each signature or message. */
const RANDOM_ALGORITHM = /^(?:ECDSA|RSA-PSS|RSA-OAEP|ML-(?:DSA|KEM)-\d+)$/i;
const KEEP_RANDOMNESS_OUT = new Set(['encrypt', 'sign', 'wrapKey']);
const nameOfAlgorithm = (algorithm: unknown): string => String(memberOf(algorithm, 'name') ?? algorithm);

/** Computed by another thread, for which simulated time waits. */
function subtle(name: string): Rule {
  const api = `crypto.subtle.${name}`;
  if (/^(?:generateKey|encapsulate)/.test(name)) return { kind: 'refused', api, remedy: SUBTLE_REMEDY };
  const serve: Serve = ({ ambient, original, receiver, args }) => {
    const algorithm = name === 'wrapKey' ? args[3] : args[0];
    if (KEEP_RANDOMNESS_OUT.has(name) && RANDOM_ALGORITHM.test(nameOfAlgorithm(algorithm))) return NOT_PROVIDED;
    const work = (): Promise<unknown> => Reflect.apply(original, receiver, args) as Promise<unknown>;
    const rounds = numberIn(algorithm, 'iterations');
    const micros = rounds === undefined ? SIGNATURE_MICROS : rounds * MICROS_PER_HASH_ROUND;
    if (ambient.inRealTime === undefined) return NOT_PROVIDED;
    // Node imports and exports keys in the calling thread.
    return /^(?:im|ex)portKey$/.test(name) ? ambient.inRealTime(work) : throughPool(ambient, micros, ambient.inRealTime(work));
  };
  return { kind: 'served', api, remedy: SUBTLE_REMEDY, serve };
}

function subtleRules(target: object): Record<string, Rule> {
  const names = Object.getOwnPropertyNames(target).filter((name) => name !== 'constructor');
  return { ...eachRule(names, subtle), digest: subtleDigest };
}

/** All streams of `zlib` and `CompressionStream` use the thread pool in this method. */
function zlibStreamPrototype(): object | undefined {
  let prototype = classPrototype('zlib', 'Gzip');
  while (prototype !== undefined && !Object.hasOwn(prototype, '_transform')) prototype = prototypeOf(prototype);
  return prototype;
}

/** The synchronous part of `WebAssembly`. */
interface WebAssemblyLike {
  readonly Module: Callable;
  readonly Instance: Callable;
}

function webAssembly(name: string, serve: Serve): Rule {
  return {
    kind: 'served',
    api: `WebAssembly.${name}`,
    remedy: 'use new WebAssembly.Module and new WebAssembly.Instance, which do not wait for another thread',
    serve,
  };
}

const webAssemblyRules: Record<string, Rule> = {
  compile: webAssembly('compile', async ({ args: [bytes] }) => {
    const { Module } = globalObject('WebAssembly') as unknown as WebAssemblyLike;
    return Reflect.construct(Module, [bytes]);
  }),
  instantiate: webAssembly('instantiate', async ({ args: [source, imports] }) => {
    const { Module, Instance } = globalObject('WebAssembly') as unknown as WebAssemblyLike;
    if (source instanceof Module) return Reflect.construct(Instance, [source, imports]);
    const module: unknown = Reflect.construct(Module, [source]);
    return { module, instance: Reflect.construct(Instance, [module, imports]) };
  }),
  ...eachRule(['compileStreaming', 'instantiateStreaming'], (name) => ({
    kind: 'refused',
    api: `WebAssembly.${name}`,
    remedy: 'use WebAssembly.compile of bytes that are there',
  })),
};

export const poolSections: readonly Section[] = [
  rules('crypto', () => builtin('crypto'), {
    ...eachRule(POOL_CRYPTO, (name) => byCounterpart('crypto', name, `${name}Sync`)),
    ...eachRule(POOL_WITH_CALLBACK, (name) => byCounterpart('crypto', name, name)),
    sign: { ...signInPool, passes: (args) => !hasCallback(args) && running()?.provide === undefined, serve: serveSign },
    ...eachRule(['createSign', 'Sign'], () => ({ kind: 'provided', api: 'crypto.createSign', remedy: signInPool.remedy })),
  }),
  {
    name: 'SubtleCrypto.prototype',
    locate: () => prototypeOf(memberOf(globalObject('crypto'), 'subtle')),
    entries: (target) => rules('', () => target, subtleRules(target)).entries(target),
  },
  rules(
    'zlib',
    () => builtin('zlib'),
    eachRule(POOL_ZLIB, (name) => byCounterpart('zlib', name, `${name}Sync`)),
  ),
  rules('zlib streams', zlibStreamPrototype, {
    _transform: { kind: 'refused', api: 'a zlib stream', remedy: 'use the synchronous functions of zlib, such as gzipSync' },
  }),
  rules('WebAssembly', () => globalObject('WebAssembly'), webAssemblyRules),
];
