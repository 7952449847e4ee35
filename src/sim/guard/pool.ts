/**
 * Functions that the platform runs on other threads, whose results arrive when the machine is ready and not at a simulated time. Where a
 * synchronous counterpart exists, it computes the result, which arrives as an event. Streams and the keys of Web Crypto have none and are
 * refused.
 */
import { later } from './chance.js';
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
  type Serve,
} from './gate.js';
import type { Section } from './swap.js';
import type { Callable } from '../../core/ambient.js';

/** A function with a callback, served by its synchronous counterpart. */
function byCounterpart(moduleName: string, name: string, counterpart: string): Rule {
  return {
    kind: 'served',
    api: `${moduleName}.${name}`,
    remedy: `use ${moduleName}.${counterpart} without a callback, which does not wait for the machine's thread pool`,
    passes: (args) => typeof args.at(-1) !== 'function',
    serve: ({ ambient, args }) => {
      const module = builtin(moduleName);
      const compute = memberOf(module, counterpart) as Callable;
      const callback = args.at(-1);
      let result: unknown;
      try {
        result = Reflect.apply(compute, module, args.slice(0, -1));
      } catch (error) {
        // Like the original, this throws an error about an argument immediately and passes other errors to the callback.
        const isArgument = error instanceof TypeError || error instanceof RangeError;
        if (isArgument && (error as { code?: unknown }).code !== 'ERR_BUFFER_TOO_LARGE') throw error;
        later(ambient, callback, error);
        return;
      }
      later(ambient, callback, null, result);
    },
  };
}

/** Without a callback, these compute synchronously. */
const POOL_WITH_CALLBACK = ['sign', 'verify', 'diffieHellman', 'decapsulate'] as const;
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

const subtleDigest: Rule = {
  kind: 'served',
  api: 'crypto.subtle.digest',
  remedy: SUBTLE_REMEDY,
  passes: ([, data]) => !(ArrayBuffer.isView(data) || data instanceof ArrayBuffer),
  serve: async ({ args: [algorithm, data] }) => {
    const { createHash } = builtin('crypto') as unknown as HashLike;
    const digest = createHash(digestName(algorithm)).update(bytesOf(data)).digest();
    return digest.buffer.slice(digest.byteOffset, digest.byteOffset + digest.byteLength);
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
    return ambient.inRealTime === undefined ? NOT_PROVIDED : ambient.inRealTime(work);
  };
  return { kind: 'served', api, remedy: SUBTLE_REMEDY, serve };
}

function subtleRules(target: object): Record<string, Rule> {
  const names = Object.getOwnPropertyNames(target).filter((name) => name !== 'constructor');
  const served = eachRule(names, subtle);
  // Only Node can compute a digest synchronously.
  return builtin('crypto') === undefined ? served : { ...served, digest: subtleDigest };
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
