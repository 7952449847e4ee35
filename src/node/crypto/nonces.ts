/**
 * Signatures, encryption and key exchange for which OpenSSL would draw randomness. Node's own function runs first, so that it checks the
 * arguments. Its result is then replaced by one from the seed, or the call is refused.
 */
import crypto, { constants, KeyObject, type webcrypto } from 'node:crypto';
import { types } from 'node:util';
import { createRequire } from 'node:module';
import type { Call } from '../../core/ambient.js';
import type { Random } from '../../core/ports.js';
import { loading, NOT_PROVIDED, through, unguarded } from '../../sim/guard/gate.js';
import { SIGNATURE_MICROS, throughPool } from '../../sim/guard/pool.js';
import { algorithmOf, hashOf, keyObjectOf } from './new-keys.js';
import { digestBytes, oaep, pkcs1, pss } from './padding.js';

/** A key with its options, in any form that Node accepts. */
interface KeyOptions {
  readonly key?: unknown;
  readonly padding?: number;
  readonly saltLength?: number | undefined;
  readonly dsaEncoding?: string;
  readonly oaepHash?: string;
  readonly oaepLabel?: unknown;
}

type Nist = typeof import('@noble/curves/nist.js');

const require = createRequire(import.meta.url);
const NIST_CURVES: Readonly<Record<string, 'p256' | 'p384' | 'p521'>> = { prime256v1: 'p256', secp384r1: 'p384', secp521r1: 'p521' };
const ENTROPY_BYTES = 32;

const nodes = ({ original, receiver, args, newTarget }: Call): unknown => through(original, receiver, args, newTarget);

function bytesOf(data: unknown = '', encoding?: unknown): Buffer {
  if (typeof data === 'string') return Buffer.from(data, encoding as BufferEncoding | undefined);
  return Buffer.from(
    ArrayBuffer.isView(data) ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength) : new Uint8Array(data as ArrayBuffer),
  );
}

function keyOf(given: KeyOptions, create: (given: never) => KeyObject): KeyObject {
  const key = given.key ?? given;
  if (key instanceof KeyObject) return key;
  return Object.prototype.toString.call(key) === '[object CryptoKey]' ? keyObjectOf(key as webcrypto.CryptoKey) : create(given as never);
}

function curveOf(name = ''): Nist['p256'] | undefined {
  if (name === 'secp256k1') return (require('@noble/curves/secp256k1.js') as typeof import('@noble/curves/secp256k1.js')).secp256k1;
  const nist = NIST_CURVES[name];
  return nist === undefined ? undefined : (require('@noble/curves/nist.js') as Nist)[nist];
}

/** @param real Node's signature, which stays if it has no randomness */
function signature(random: Random, algorithm: unknown, data: Uint8Array, given: KeyOptions, real: Buffer): Buffer | typeof NOT_PROVIDED {
  const key = keyOf(given, crypto.createPrivateKey);
  const { asymmetricKeyType: type = '', asymmetricKeyDetails: details } = key;
  if (type.startsWith('ed') || (type === 'rsa' && given.padding !== constants.RSA_PKCS1_PSS_PADDING)) return real;
  const hash = typeof algorithm === 'string' ? algorithm.replace(/^ecdsa-with-/i, '') : 'sha256';
  if (type === 'rsa') {
    const { saltLength = constants.RSA_PSS_SALTLEN_MAX_SIGN } = given;
    const saltBytes = saltLength === constants.RSA_PSS_SALTLEN_DIGEST ? digestBytes(hash) : saltLength < 0 ? undefined : saltLength;
    return crypto.privateEncrypt(
      { key, padding: constants.RSA_NO_PADDING },
      pss(random, details?.modulusLength ?? 0, hash, data, saltBytes),
    );
  }
  const curve = type === 'ec' ? loading(() => curveOf(details?.namedCurve)) : undefined;
  if (curve === undefined) return NOT_PROVIDED;
  const secret = Buffer.from(key.export({ format: 'jwk' }).d ?? '', 'base64url');
  const format = given.dsaEncoding === 'ieee-p1363' ? 'compact' : 'der';
  const options = { prehash: false, format, extraEntropy: random.bytes(ENTROPY_BYTES) } as const;
  // Its first use draws real randomness, against timing attacks. The signature does not depend on that.
  return Buffer.from(loading(() => curve.sign(crypto.createHash(hash).update(data).digest(), secret, options)));
}

/** A `Sign` keeps its data, since OpenSSL does not hand out the digest. */
function createSign(call: Call, refuse: (api: string) => never): crypto.Sign {
  const signer = nodes(call) as crypto.Sign;
  const inherited = (name: string, args: readonly unknown[]): unknown =>
    Reflect.apply(Reflect.get(Object.getPrototypeOf(signer) as object, name) as () => unknown, signer, args);
  const parts: Buffer[] = [];
  return Object.assign(signer, {
    update(data: unknown, encoding: unknown) {
      inherited('update', [data, encoding]);
      parts.push(bytesOf(data, encoding));
      return signer;
    },
    sign(given: KeyOptions, encoding?: BufferEncoding | 'buffer') {
      const real = inherited('sign', [given]) as Buffer;
      const made = signature(call.ambient.random, call.args[0], Buffer.concat(parts), given, real);
      if (made === NOT_PROVIDED) refuse('crypto.Sign with this kind of key');
      return encoding === undefined || encoding === 'buffer' ? made : made.toString(encoding);
    },
  });
}

function encrypted(random: Random, given: KeyOptions, data: Uint8Array): Buffer {
  const key = keyOf(given, crypto.createPublicKey);
  const length = Math.ceil((key.asymmetricKeyDetails?.modulusLength ?? 0) / 8);
  const { padding = constants.RSA_PKCS1_OAEP_PADDING, oaepHash = 'sha1', oaepLabel } = given;
  const isOaep = padding === constants.RSA_PKCS1_OAEP_PADDING;
  const padded = isOaep
    ? oaep(random, length, oaepHash, data, bytesOf(oaepLabel))
    : data.length < length
      ? pkcs1(random, length, data)
      : data;
  return unguarded(() => crypto.publicEncrypt({ key, padding: constants.RSA_NO_PADDING }, padded));
}

/** `subtle.sign` and `subtle.encrypt`, whose arguments Node checks in another thread. */
function web(call: Call, make: (key: webcrypto.CryptoKey, options: KeyOptions, data: Buffer, real: Buffer) => unknown): unknown {
  const { ambient, args } = call;
  const [given, key, data] = args as [unknown, webcrypto.CryptoKey, unknown];
  const { name, saltLength, label } = algorithmOf(given);
  if (ambient.inRealTime === undefined || !/^(?:ECDSA|RSA-)/i.test(name)) return NOT_PROVIDED;
  // The caller may reuse its buffers at once. Node rejects anything else.
  const copyOf = (value: unknown): unknown => (ArrayBuffer.isView(value) || types.isAnyArrayBuffer(value) ? bytesOf(value) : value);
  const input = copyOf(data);
  const options = { key, saltLength, oaepLabel: copyOf(label), dsaEncoding: 'ieee-p1363' };
  const made = ambient
    .inRealTime(() => nodes(call) as Promise<ArrayBuffer>)
    .then((real) => Uint8Array.from(make(key, options, bytesOf(input), Buffer.from(real)) as Buffer).buffer);
  return throughPool(ambient, SIGNATURE_MICROS, made);
}

function ecdhKeys(call: Call): unknown {
  const exchange = call.receiver as crypto.ECDH;
  nodes(call);
  const secret = call.ambient.random.bytes((exchange.getPublicKey().length - 1) / 2);
  // It must be below the order of the curve.
  for (let bit = 0; ; bit++) {
    try {
      exchange.setPrivateKey(secret);
      return Reflect.apply(Reflect.get(exchange, 'getPublicKey'), exchange, call.args);
    } catch (error) {
      if (bit >= 8 * secret.length) throw error;
      secret[bit >> 3] = (secret[bit >> 3] ?? 0) & (0x7f >> (bit & 7));
    }
  }
}

/** Node draws only if no private key is set. */
function diffieHellmanKeys(call: Call): unknown {
  const exchange = call.receiver as crypto.DiffieHellman;
  // A named group shares this method, and takes no private key.
  if (!Reflect.has(exchange, 'setPrivateKey')) return NOT_PROVIDED;
  try {
    exchange.getPrivateKey();
  } catch {
    exchange.setPrivateKey(call.ambient.random.bytes(exchange.getPrime().length - 1));
  }
  return nodes(call);
}

/** By the names of their rules in the guard. */
export const NONCES: Readonly<Record<string, (call: Call, refuse: (api: string) => never) => unknown>> = {
  'crypto.sign'(call) {
    const real = nodes(call) as Buffer;
    return signature(call.ambient.random, call.args[0], bytesOf(call.args[1]), call.args[2] as KeyOptions, real);
  },
  'crypto.createSign': createSign,
  'crypto.publicEncrypt'(call) {
    nodes(call);
    const given = call.args[0] as KeyOptions & { readonly encoding?: string };
    return encrypted(call.ambient.random, given, bytesOf(call.args[1], given.encoding));
  },
  'crypto.subtle.sign': (call) =>
    web(call, (key, options, data, real) => {
      const hash = hashOf(key.algorithm.name === 'ECDSA' ? algorithmOf(call.args[0]) : key.algorithm);
      return signature(call.ambient.random, hash, data, { ...options, padding: constants.RSA_PKCS1_PSS_PADDING }, real);
    }),
  'crypto.subtle.encrypt': (call) =>
    web(call, (key, options, data) => encrypted(call.ambient.random, { ...options, oaepHash: hashOf(key.algorithm) }, data)),
  'ECDH.generateKeys': ecdhKeys,
  'DiffieHellman.generateKeys': diffieHellmanKeys,
};
