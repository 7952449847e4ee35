/** Checks the options of a transaction, for all three databases. */
import { DatabaseError, databaseErrorCode, type TransactionOptions } from '../core/ports.js';
import { INT32_MAX, TRANSACTION_BYTES_MAX } from './sizes.js';

/** The client takes milliseconds in 32 bits, which is about 25 days. */
const MICROS_MAX = INT32_MAX * 1_000;
const SIZE_LIMIT_MIN = 32;
const RETRY_DELAY_MICROS = 1_000_000;

function within(name: keyof TransactionOptions, value: number, min: number, max: number): number {
  if (Number.isSafeInteger(value) && value >= min) return Math.min(value, max);
  throw new DatabaseError(
    databaseErrorCode.invalidOptionValue,
    `transaction option ${name} must be an integer of at least ${min}, is ${value}`,
  );
}

/** With the defaults of FoundationDB's client. A value above its maximum counts as that maximum. Throws 2006 for one that is too small. */
export const checkedOptions = (options: TransactionOptions): Required<TransactionOptions> => ({
  timeoutMicros: within('timeoutMicros', options.timeoutMicros ?? 0, 0, MICROS_MAX),
  retryLimit: within('retryLimit', options.retryLimit ?? -1, -1, INT32_MAX),
  retryDelayMicrosMax: within('retryDelayMicrosMax', options.retryDelayMicrosMax ?? RETRY_DELAY_MICROS, 0, MICROS_MAX),
  sizeLimit: within('sizeLimit', options.sizeLimit ?? TRANSACTION_BYTES_MAX, SIZE_LIMIT_MIN, TRANSACTION_BYTES_MAX),
});
