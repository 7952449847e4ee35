/** The Random port on the host's cryptographic generator. It has no seed, and a fork is as independent as any two draws. */
import { randomFillSync } from 'node:crypto';
import { ByteRandom } from '../core/byte-random.js';

/** Random bytes that are fetched at once, because a system call for every draw would take a microsecond. */
const POOL_BYTES = 4_096;

export class RealRandom extends ByteRandom {
  constructor() {
    super((bytes) => randomFillSync(bytes), POOL_BYTES);
  }
}
