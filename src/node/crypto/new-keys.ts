/** The functions of `node:crypto` and Web Crypto that make keys. Each returns `NOT_PROVIDED` for other kinds. */
import crypto, { createPublicKey, createSecretKey, KeyObject, type webcrypto } from 'node:crypto';
import type { Call } from '../../core/ambient.js';
import { later } from '../../sim/guard/chance.js';
import { loading, NOT_PROVIDED, unwatched } from '../../sim/guard/gate.js';
import { callbackOf } from '../fs/arguments.js';
import { codeOf } from '../fs/names.js';
import { type KeyShape, privateKey } from './key-material.js';

interface PairOptions extends KeyShape {
  readonly publicKeyEncoding?: never;
  readonly privateKeyEncoding?: { readonly cipher?: string };
}

interface Pair {
  readonly publicKey: unknown;
  readonly privateKey: unknown;
}

interface WebAlgorithm extends KeyShape {
  readonly name: string;
  readonly length?: number;
  readonly saltLength?: number;
  readonly label?: unknown;
  readonly hash?: string | { readonly name: string };
}

/** The types of `generateKeyPair` for the algorithms of Web Crypto. */
const WEB_TYPES: readonly (readonly [names: RegExp, type: string])[] = [
  [/^ECD(?:SA|H)$/i, 'ec'],
  [/^RSA/i, 'rsa'],
];
const PUBLIC_USAGES: ReadonlySet<string> = new Set(['verify', 'encrypt', 'wrapKey']);
/** Node warns when a key that is not extractable is read. */
const madeFrom = new WeakMap<webcrypto.CryptoKey, KeyObject>();

function pair({ ambient, args: [type, given] }: Call): Pair | undefined {
  const options = (typeof given === 'object' && given !== null ? given : {}) as PairOptions;
  // An encrypted key has a salt that OpenSSL draws.
  const key =
    options.privateKeyEncoding?.cipher === undefined ? loading(() => privateKey(ambient.random, String(type), options)) : undefined;
  if (key === undefined) return undefined;
  const encoded = (one: KeyObject, encoding: unknown): unknown => (encoding === undefined ? one : one.export(encoding as never));
  return { publicKey: encoded(createPublicKey(key), options.publicKeyEncoding), privateKey: encoded(key, options.privateKeyEncoding) };
}

function secret({ ambient, args: [type, options] }: Call): KeyObject | undefined {
  const { length = 0 } = (options ?? {}) as { readonly length?: number };
  const isValid =
    type === 'aes' ? [128, 192, 256].includes(length) : type === 'hmac' && Number.isInteger(length) && length >= 8 && length < 2 ** 31;
  return isValid ? createSecretKey(ambient.random.bytes(Math.floor(length / 8))) : undefined;
}

export const keyObjectOf = (key: webcrypto.CryptoKey): KeyObject => madeFrom.get(key) ?? KeyObject.from(key);
export const algorithmOf = (given: unknown): WebAlgorithm => (typeof given === 'string' ? { name: given } : (given as WebAlgorithm));
/** By its name in `node:crypto`. */
export const hashOf = ({ hash }: WebAlgorithm): string => (typeof hash === 'string' ? hash : (hash?.name ?? '')).replace(/^sha-/i, 'sha');

function webKey({ ambient, receiver, args }: Call): unknown {
  const subtle = receiver as webcrypto.SubtleCrypto;
  const [given, isExtractable, usages] = args as [unknown, boolean, readonly webcrypto.KeyUsage[]];
  const algorithm = algorithmOf(given);
  if (/^(?:AES-|HMAC$)/i.test(algorithm.name)) {
    // The usual key of HMAC is one block of its hash.
    const bits = algorithm.length ?? (/384|512/.test(hashOf(algorithm)) ? 1_024 : 512);
    // Newer algorithms take only the newer name of this format.
    const format = /^AES-OCB$/i.test(algorithm.name) ? ('raw-secret' as 'raw') : 'raw';
    return subtle.importKey(format, Buffer.from(ambient.random.bytes(bits / 8)), algorithm, isExtractable, [...usages]);
  }
  const type = WEB_TYPES.find(([names]) => names.test(algorithm.name))?.[1] ?? algorithm.name.toLowerCase();
  const key = loading(() => privateKey(ambient.random, type, algorithm));
  if (key === undefined) return NOT_PROVIDED;
  const usagesOf = (isPublic: boolean): webcrypto.KeyUsage[] => usages.filter((usage) => PUBLIC_USAGES.has(usage) === isPublic);
  return Promise.all([
    subtle.importKey('spki', createPublicKey(key).export({ type: 'spki', format: 'der' }), algorithm, true, usagesOf(true)),
    subtle.importKey('pkcs8', key.export({ type: 'pkcs8', format: 'der' }), algorithm, isExtractable, usagesOf(false)),
  ]).then(([publicKey, own]) => {
    madeFrom.set(own, key);
    return { publicKey, privateKey: own };
  });
}

/** For arguments from which no key is made here: throws Node's own error if they are wrong. */
function unlessWrong({ original, args }: Call): typeof NOT_PROVIDED {
  unwatched(() => Reflect.apply(original, undefined, args));
  return NOT_PROVIDED;
}

/** The asynchronous form of a function that makes keys. */
function inPool({ ambient, args }: Call, make: (...given: never[]) => object, resultsOf: (made: never) => readonly unknown[]): void {
  const callback = callbackOf(args.at(-1), 'callback');
  try {
    later(ambient, callback, null, ...resultsOf(Reflect.apply(make, undefined, args.slice(0, -1)) as never));
  } catch (error) {
    // Node throws an error about an argument, and passes one of OpenSSL to the callback.
    if (!String(codeOf(error)).startsWith('ERR_OSSL')) throw error;
    later(ambient, callback, error);
  }
}

/** By the names under which the guard refuses them. */
export const NEW_KEYS: Readonly<Record<string, (call: Call) => unknown>> = {
  'crypto.generateKeyPairSync': (call) => pair(call) ?? unlessWrong(call),
  'crypto.generateKeyPair': (call) => inPool(call, crypto.generateKeyPairSync, (made: Pair) => [made.publicKey, made.privateKey]),
  'crypto.generateKeySync': (call) => secret(call) ?? unlessWrong(call),
  'crypto.generateKey': (call) => inPool(call, crypto.generateKeySync, (made: KeyObject) => [made]),
  'crypto.subtle.generateKey': webKey,
};
