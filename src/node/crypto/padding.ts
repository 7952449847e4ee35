/** The random paddings of RSA (RFC 8017), with randomness from the seed. OpenSSL then computes without padding. */
import { createHash } from 'node:crypto';
import type { Random } from '../../core/ports.js';

const digestOf = (hash: string, ...parts: readonly Uint8Array[]): Buffer => createHash(hash).update(Buffer.concat(parts)).digest();

export const digestBytes = (hash: string): number => digestOf(hash).length;

/** The bytes, masked with MGF1 of the seed. */
function masked(hash: string, bytes: Uint8Array, seed: Uint8Array): Uint8Array {
  const counter = Buffer.alloc(4);
  const blocks = Array.from({ length: Math.ceil(bytes.length / digestBytes(hash)) }, (_, index) => {
    counter.writeUInt32BE(index);
    return digestOf(hash, seed, counter);
  });
  const mask = Buffer.concat(blocks);
  return bytes.map((byte, at) => byte ^ (mask[at] ?? 0));
}

/** Section 9.1.1. @param saltBytes as many as fit if undefined */
export function pss(random: Random, bits: number, hash: string, data: Uint8Array, saltBytes: number | undefined): Buffer {
  const length = Math.ceil((bits - 1) / 8);
  const free = length - digestBytes(hash) - 2;
  const salt = random.bytes(saltBytes ?? free);
  const digest = digestOf(hash, Buffer.alloc(8), digestOf(hash, data), salt);
  const block = masked(hash, Buffer.concat([Buffer.alloc(free - salt.length), Buffer.of(1), salt]), digest);
  block[0] = (block[0] ?? 0) & (0xff >> (8 * length - bits + 1));
  return Buffer.concat([Buffer.alloc(Math.ceil(bits / 8) - length), block, digest, Buffer.of(0xbc)]);
}

/** Section 7.1.1. */
export function oaep(random: Random, length: number, hash: string, data: Uint8Array, label: Uint8Array): Buffer {
  const seed = random.bytes(digestBytes(hash));
  const zeros = Buffer.alloc(length - data.length - 2 * seed.length - 2);
  const block = masked(hash, Buffer.concat([digestOf(hash, label), zeros, Buffer.of(1), data]), seed);
  return Buffer.concat([Buffer.of(0), masked(hash, seed, block), block]);
}

/** Section 7.2.1. */
export function pkcs1(random: Random, length: number, data: Uint8Array): Buffer {
  const filling = Uint8Array.from({ length: length - data.length - 3 }, () => random.between(1, 0xff));
  return Buffer.concat([Buffer.of(0, 2), filling, Buffer.of(0), data]);
}
