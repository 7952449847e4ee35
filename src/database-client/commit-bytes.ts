/** The size of a transaction: on the network, and as FoundationDB counts it against its limit. */
import { MUTATION_BYTES, RANGE_BYTES } from './sizes.js';
import type { WriteBuffer } from './write-buffer.js';

export interface CommitBytes {
  /** Bytes of keys and values, including the ends of conflict ranges. */
  readonly sent: number;
  /** What counts against the size limit. */
  readonly counted: number;
}

export function commitBytes(
  { mutations }: WriteBuffer,
  points: ReadonlySet<string>,
  readRanges: readonly (readonly [string, string])[],
  writeRanges: readonly (readonly [string, string])[],
): CommitBytes {
  let bytes = 0;
  let conflicts = points.size + readRanges.length + writeRanges.length;
  for (const mutation of mutations) {
    const { length } = mutation.key;
    // The conflict range of a key is the key and the next possible one.
    const range = mutation.kind === 'clear-range' ? length + mutation.end.length : 2 * length + 1;
    if (mutation.conflicts) {
      bytes += range;
      conflicts++;
    }
    switch (mutation.kind) {
      case 'set':
        bytes += mutation.value === undefined ? range : length + mutation.value.length;
        break;
      case 'clear-range':
        bytes += range;
        break;
      case 'atomic':
        bytes += length + mutation.operand.length;
        break;
      case 'stamped-key':
      case 'stamped-value':
        bytes += length + mutation.value.length;
        break;
    }
  }
  for (const key of points) bytes += 2 * key.length + 1;
  for (const [begin, end] of readRanges) bytes += begin.length + end.length;
  for (const [begin, end] of writeRanges) bytes += begin.length + end.length;
  return { sent: bytes, counted: bytes + MUTATION_BYTES * mutations.length + RANGE_BYTES * conflicts };
}
