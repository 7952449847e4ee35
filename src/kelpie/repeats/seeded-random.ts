/** Random values that a seed determines: SHA-256 of the seed and a counter. Without the seed, no value says anything about another. */
import { sha256 } from '@noble/hashes/sha2.js';
import { ByteRandom } from '../../core/byte-random.js';
import type { Random } from '../../core/ports.js';
import { utf8 } from '../values/json.js';

const BLOCK_BYTES = 32;

/** A later release may continue an operation, so it must derive the same values. */
export function seededRandom(seed: string): Random {
  let blocks = 0;
  let digits = 0;
  let message: Uint8Array = new Uint8Array();
  const nextBlock = (): Uint8Array => {
    const counter = String(blocks++);
    // Allocating the message takes longer than hashing it, so only its counter is replaced.
    if (counter.length > digits) {
      message = utf8(`${seed} ${counter}`);
      digits = counter.length;
    }
    for (let at = 0; at < digits; at++) message[message.length - digits + at] = counter.charCodeAt(at);
    return sha256(message);
  };
  return new ByteRandom((bytes) => {
    for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
      const block = nextBlock();
      // `subarray` would move the block out of V8's heap.
      bytes.set(bytes.length - at < BLOCK_BYTES ? block.slice(0, bytes.length - at) : block, at);
    }
  }, BLOCK_BYTES);
}

/** Version 4 of RFC 9562. */
export function uuid(random: Random): string {
  const bytes = random.bytes(16).map((byte, at) => (at === 6 ? 0x40 | (byte & 0x0f) : at === 8 ? 0x80 | (byte & 0x3f) : byte));
  return bytes.toHex().replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}
