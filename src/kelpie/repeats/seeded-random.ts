/** Random values that a seed determines: SHA-256 of the seed and a counter. Without the seed, no value says anything about another. */
import { sha256 } from '@noble/hashes/sha2.js';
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
