/** The errors of a versionstamp that was requested in vain. Programs need not handle them, so `databaseErrorCode` does not list them. */

/** The commit has failed. */
export const TRANSACTION_INVALID_VERSION = 2020;
/** The transaction was reset or retried before its commit. */
export const BROKEN_PROMISE = 1100;
