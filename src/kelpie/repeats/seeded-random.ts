/** Random values that a seed determines: SHA-256 of the seed and a counter. Without the seed, no value says anything about another. */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import { ByteRandom } from '../../core/byte-random.js';
import type { Random } from '../../core/ports.js';
import { utf8 } from '../values/json.js';

const BLOCK_BYTES = 32;

/** A later release may continue an operation, so it must derive the same values. */
export function seededRandom(seed: string): Random {
  let blocks = 0;
  return new ByteRandom((bytes) => {
    for (let at = 0; at < bytes.length; at += BLOCK_BYTES)
      bytes.set(sha256(utf8(`${seed} ${blocks++}`)).subarray(0, bytes.length - at), at);
  }, BLOCK_BYTES);
}

/** Version 4 of RFC 9562. */
export function uuid(random: Random): string {
  const bytes = random.bytes(16).map((byte, at) => (at === 6 ? 0x40 | (byte & 0x0f) : at === 8 ? 0x80 | (byte & 0x3f) : byte));
  return bytesToHex(bytes).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}
