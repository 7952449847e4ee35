/**
 * Transactions of the runtime itself. Their bodies may run again after any failure, so they first check whether an earlier attempt was
 * applied.
 */
import {
  type Bytes,
  DatabaseError,
  databaseErrorCode,
  keySelector,
  type KeyValue,
  type Platform,
  type ReadTransaction,
  type Transaction,
} from '../../core/ports.js';
import { KelpieError } from '../values/errors.js';
import { RESERVE_SHARE } from './reserve.js';
import type { KelpieConfig } from '../settings/config.js';

/** What a transaction uses of the runtime. */
interface StoreAccess {
  readonly platform: Platform;
  readonly config: KelpieConfig;
}

/** The result of the body, and the version of the commit; -1 when nothing was written. */
export interface Committed<T> {
  readonly value: T;
  readonly version: number;
}

/**
 * Runs the body until it commits, for at most `storeMicros`. The body must work correctly even if an earlier attempt was applied. `what`
 * names the transaction in errors. Errors: `store-unavailable` when the database does not answer in time or refuses (it may have been
 * applied), and those of the body.
 */
export async function inTransaction<T>(
  runtime: StoreAccess,
  what: string,
  body: (transaction: Transaction) => Promise<T>,
): Promise<Committed<T>> {
  const transaction = newTransaction(runtime, what);
  transaction.useReserve?.(RESERVE_SHARE.runtime);
  for (;;) {
    try {
      const value = await body(transaction);
      await transaction.commit();
      return { value, version: transaction.committedVersion() };
    } catch (error) {
      if (!(error instanceof DatabaseError)) throw error;
      try {
        await transaction.onError(error);
      } catch (last) {
        throw storeError(last, what);
      }
    }
  }
}

/** Errors: `store-unavailable` if the database is closed, which a node sees whose stop has exceeded its time limit. */
export function newTransaction({ platform, config }: StoreAccess, what: string): Transaction {
  try {
    return platform.database.transaction({ timeoutMicros: config.storeMicros });
  } catch (error) {
    throw storeError(error, what);
  }
}

/** Converts errors of the database to `KelpieError`. */
function storeError(error: unknown, what: string): unknown {
  if (!(error instanceof DatabaseError)) return error;
  return new KelpieError('store-unavailable', `${what}: ${error.message}`, { cause: error });
}

/**
 * Whether a failed `commit` may have been applied, or may still be. An unknown code counts as maybe, because a time-out or a cancellation
 * may come while the commit is under way. Codes from 2000 are errors of the caller, which are found before the commit is sent, except for
 * 2017: the transaction was used meanwhile.
 */
export function mayHaveCommitted(error: DatabaseError): boolean {
  if (error.retryable) return error.maybeCommitted;
  return error.code < 2_000 || error.code === databaseErrorCode.usedDuringCommit;
}

/** Reads up to `limit` items of `[begin, end)`, with as many requests as the database needs. */
export async function readRange(transaction: ReadTransaction, begin: Bytes, end: Bytes, limit: number): Promise<readonly KeyValue[]> {
  const first = await transaction.getRange(begin, end, { limit, mode: 'want-all' });
  if (!first.more || first.items.length >= limit) return first.items;
  const items = [...first.items];
  for (;;) {
    const last = items[items.length - 1];
    const from = last === undefined ? keySelector.firstGreaterOrEqual(begin) : keySelector.firstGreaterThan(last.key);
    const next = await transaction.getRange(from, keySelector.firstGreaterOrEqual(end), { limit: limit - items.length, mode: 'want-all' });
    items.push(...next.items);
    if (!next.more || items.length >= limit) return items;
  }
}
