/** How FoundationDB's client counts bytes: those of a transaction, and those that one call of a range read returns. */
import { DatabaseError, databaseErrorCode, type RangeOptions, type StreamingMode } from '../core/ports.js';

/**
 * Bytes that count for a mutation besides its key and value, and for a conflict range besides its ends. They are the sizes of structures in
 * memory, so they depend on the release: 28 and 24 in 7.1, 44 and 24 from 7.3.38. The strictest are used here.
 */
export const MUTATION_BYTES = 44;
export const RANGE_BYTES = 24;

/** Bytes that a storage server counts for an item besides its key and value. */
export const ITEM_BYTES = 24;
/** The client counts fewer. */
export const CLIENT_ITEM_BYTES = 8;

/** The client takes limits, offsets and options in 32 bits. */
export const INT32_MAX = 2 ** 31 - 1;
export const TRANSACTION_BYTES_MAX = 10_000_000;
/** The client drops the clearing of a longer key. It allows for the prefix of a tenant. */
export const CLEARED_KEY_BYTES_MAX = 10_008;

/** Limit on one answer of a storage server. */
export const ANSWER_BYTES_MAX = 80_000;

/** Bytes that a call in each mode returns; 0 means no limit. */
const MODE_BYTES: Readonly<Record<Exclude<StreamingMode, 'iterator'>, number>> = {
  'want-all': 0,
  exact: 0,
  small: 256,
  medium: 1_000,
  large: 4_096,
  serial: ANSWER_BYTES_MAX,
};
/** Bytes that the n-th call in mode `iterator` returns. Later calls return as much as the last of these. */
const ITERATION_BYTES = [4_096, 6_144, 9_216, 13_824, 20_736, 31_104, 46_656, 69_984, ANSWER_BYTES_MAX, 120_000];

/** Most bytes that a call with these options returns; 0 means no limit. A single item may exceed it. Errors: 2000, 2210. */
export function rangeBytesMax({ limit = 0, mode = 'want-all', iteration = 1 }: RangeOptions): number {
  if (!Number.isSafeInteger(limit) || limit < 0) {
    throw new DatabaseError(databaseErrorCode.clientInvalidOperation, `the limit of a range must be an integer of at least 0, is ${limit}`);
  }
  if (mode === 'exact' && limit === 0) {
    throw new DatabaseError(databaseErrorCode.exactModeWithoutLimits, 'streaming mode exact needs a limit');
  }
  if (mode !== 'iterator') return MODE_BYTES[mode];
  if (!Number.isSafeInteger(iteration) || iteration < 1) {
    throw new DatabaseError(databaseErrorCode.clientInvalidOperation, `iterations count from 1, not ${iteration}`);
  }
  return ITERATION_BYTES[Math.min(iteration, ITERATION_BYTES.length) - 1] ?? ANSWER_BYTES_MAX;
}
