/** Messages for the error codes of FoundationDB, the same wherever an error is thrown. */
import { DatabaseError, databaseErrorCode as code } from '../core/ports.js';

/** The commit has failed, so it has no versionstamp. Programs need not handle this and the next, so `databaseErrorCode` does not list them. */
export const TRANSACTION_INVALID_VERSION = 2020;
/** The transaction was reset or retried before its commit. */
export const BROKEN_PROMISE = 1100;

const MESSAGES: Readonly<Record<number, string>> = {
  [code.transactionTooOld]: 'the read version is more than five seconds old, so its data is gone',
  [code.futureVersion]: 'the read version is ahead of the database',
  [code.notCommitted]: 'not committed, because another transaction wrote what this one read',
  [code.commitUnknownResult]: 'the connection was lost during the commit, which may or may not have happened',
  [code.transactionCancelled]: 'the transaction was cancelled or reset',
  [code.transactionTimedOut]: 'the transaction took longer than its time-out; a commit under way may still happen',
  [code.tooManyWatches]: 'too many watches; cancel some first',
  [code.accessedUnreadable]: 'the key waits for its versionstamp and cannot be read before the commit',
  [code.processBehind]: 'the storage process has fallen behind',
  [code.databaseLocked]: 'the database is locked',
  [code.clusterVersionChanged]: 'the cluster has been upgraded',
  [code.commitProxyMemoryLimitExceeded]: 'a commit proxy has no memory left for more transactions',
  [code.batchTransactionThrottled]: 'transactions of batch priority are throttled',
  [code.grvProxyMemoryLimitExceeded]: 'a proxy has no memory left for more read versions',
  [code.operationCancelled]: 'the watch was cancelled',
  [code.tagThrottled]: 'the transaction is throttled',
  [code.proxyTagThrottled]: 'the transaction is throttled by its proxy',
  [code.clientInvalidOperation]: 'an invalid operation',
  [code.keyOutsideLegalRange]: 'a key outside the ordinary key space, which ends before 0xFF',
  [code.invertedRange]: 'a range whose begin is above its end',
  [code.invalidOptionValue]: 'an option with an impossible value',
  [code.usedDuringCommit]: 'the transaction was used while or after it committed, which fails a commit under way; reset it first',
  [code.transactionTooLarge]: 'the transaction is above its size limit',
  [code.keyTooLarge]: 'a key above 10,000 bytes',
  [code.valueTooLarge]: 'a value above 100,000 bytes',
  [code.exactModeWithoutLimits]: 'streaming mode exact needs a limit',
  [code.readVersionAlreadySet]: 'the transaction has a read version already',
  [code.versionInvalid]: 'a read version is a positive integer',
  [TRANSACTION_INVALID_VERSION]: 'the transaction did not commit, so it has no versionstamp',
  [BROKEN_PROMISE]: 'the transaction was reset or retried, so it has no versionstamp',
  [code.noCommitVersion]: 'the transaction wrote nothing, so it has no versionstamp',
};

/** The error with this code. `detail` says what exactly was wrong. */
export function databaseError(number: number, detail?: string): DatabaseError {
  const message = MESSAGES[number] ?? 'the database failed';
  return new DatabaseError(number, detail === undefined ? message : `${message}: ${detail}`);
}

/** Creates its error on first use. Most attempts are abandoned when nothing waits for them, and an error costs a stack trace. */
export class LazyError {
  readonly #number: number;
  readonly #detail: string | undefined;
  #error: DatabaseError | undefined;

  constructor(number: number, detail?: string) {
    this.#number = number;
    this.#detail = detail;
  }

  get error(): DatabaseError {
    this.#error ??= databaseError(this.#number, this.#detail);
    return this.#error;
  }
}
