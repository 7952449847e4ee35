/** New keys whose randomness comes from the seed. They are valid, and as secret as the seed. */
import { checkPrimeSync, createECDH, createPrivateKey, type KeyObject } from 'node:crypto';
import type { Random } from '../../core/ports.js';

interface Curve {
  /** In JWK and Web Crypto. */
  readonly name: string;
  readonly openssl: string;
  readonly bytes: number;
}

const CURVES: readonly Curve[] = [
  { name: 'P-256', openssl: 'prime256v1', bytes: 32 },
  { name: 'P-384', openssl: 'secp384r1', bytes: 48 },
  { name: 'P-521', openssl: 'secp521r1', bytes: 66 },
  { name: 'secp256k1', openssl: 'secp256k1', bytes: 32 },
];

/** A private key in PKCS #8 is this header and random bytes (RFC 8410). */
const PLAIN_KEYS: Readonly<Record<string, readonly [header: string, bytes: number]>> = {
  ed25519: ['302e020100300506032b657004220420', 32],
  x25519: ['302e020100300506032b656e04220420', 32],
  ed448: ['3047020100300506032b6571043b0439', 57],
  x448: ['3046020100300506032b656f043a0438', 56],
};

const RSA_BITS_MIN = 512;

const curveOf = (name: unknown): Curve | undefined => CURVES.find((curve) => curve.name === name || curve.openssl === name);

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url');
const numberOf = (bytes: Uint8Array): bigint => BigInt(`0x${Buffer.from(bytes).toString('hex')}`);

function textOfNumber(value: bigint): string {
  const hex = value.toString(16);
  return text(Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex'));
}

function curveKey(random: Random, { name, openssl, bytes }: Curve): KeyObject {
  const secret = random.bytes(bytes);
  // Below the order of each curve, and not zero.
  secret[0] = name === 'P-521' ? 0 : (secret[0] ?? 0) >> 1;
  secret[1] = (secret[1] ?? 0) | 1;
  const agreement = createECDH(openssl);
  agreement.setPrivateKey(secret);
  const point = agreement.getPublicKey();
  const key = { kty: 'EC', crv: name, d: text(secret), x: text(point.subarray(1, 1 + bytes)), y: text(point.subarray(1 + bytes)) };
  return createPrivateKey({ key, format: 'jwk' });
}

/** Undefined if there is none. */
function inverse(value: bigint, modulus: bigint): bigint | undefined {
  let [rest, next, factor, nextFactor] = [modulus, value % modulus, 0n, 1n];
  while (next !== 0n) {
    const times = rest / next;
    [rest, next, factor, nextFactor] = [next, rest - times * next, nextFactor, factor - times * nextFactor];
  }
  return rest === 1n ? (factor + modulus) % modulus : undefined;
}

function prime(random: Random, bits: number, exponent: bigint): bigint {
  // With the two highest bits set, a product of two has all its bits.
  let candidate = BigInt.asUintN(bits, numberOf(random.bytes(Math.ceil(bits / 8)))) | (3n << BigInt(bits - 2)) | 1n;
  while (!checkPrimeSync(candidate) || inverse(exponent, candidate - 1n) === undefined) candidate += 2n;
  return candidate;
}

function rsaKey(random: Random, bits: number, e: bigint): KeyObject {
  const [p, q] = [prime(random, Math.ceil(bits / 2), e), prime(random, Math.floor(bits / 2), e)];
  const d = inverse(e, (p - 1n) * (q - 1n)) ?? 0n;
  const numbers = { n: p * q, e, d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi: inverse(q, p) ?? 0n };
  const key = Object.fromEntries(Object.entries(numbers).map(([name, value]) => [name, textOfNumber(value)]));
  return createPrivateKey({ key: { kty: 'RSA', ...key }, format: 'jwk' });
}

export interface KeyShape {
  readonly namedCurve?: unknown;
  readonly modulusLength?: unknown;
  /** Bytes in Web Crypto. */
  readonly publicExponent?: number | Uint8Array;
}

/** Undefined for a kind of key that is not made here. @param type as `generateKeyPair` names it */
export function privateKey(
  random: Random,
  type: string,
  { namedCurve, modulusLength, publicExponent = 65_537 }: KeyShape,
): KeyObject | undefined {
  const plain = Object.hasOwn(PLAIN_KEYS, type) ? PLAIN_KEYS[type] : undefined;
  if (plain !== undefined) {
    return createPrivateKey({ key: Buffer.concat([Buffer.from(plain[0], 'hex'), random.bytes(plain[1])]), format: 'der', type: 'pkcs8' });
  }
  const curve = type === 'ec' ? curveOf(namedCurve) : undefined;
  if (curve !== undefined) return curveKey(random, curve);
  const exponent = typeof publicExponent === 'number' ? BigInt(publicExponent) : numberOf(publicExponent);
  const isRsa = type === 'rsa' && Number.isInteger(modulusLength) && Number(modulusLength) >= RSA_BITS_MIN && exponent % 2n === 1n;
  return isRsa ? rsaKey(random, Number(modulusLength), exponent) : undefined;
}
