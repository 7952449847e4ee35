/** Options of databases and transactions, by their codes in FoundationDB's `fdb.options`. */
import type { RunningProcess } from '../../core/environment.js';
import { DatabaseError, databaseErrorCode, type TransactionOptions } from '../../core/ports.js';
import { checkedOptions } from '../../database-client/transaction-options.js';
import { refuse } from '../refusals.js';

export const NEXT_WRITE_NO_WRITE_CONFLICT_RANGE = 30;

/** A database has the same codes for the defaults of its transactions. */
const LIMITS: Readonly<Record<number, readonly [name: keyof TransactionOptions, factor: number]>> = {
  500: ['timeoutMicros', 1_000],
  501: ['retryLimit', 1],
  502: ['retryDelayMicrosMax', 1_000],
  503: ['sizeLimit', 1],
};

/** Priorities, caches, placement, logging and tags, and options that only name a default. They change no result. */
const HINTS = {
  transaction: new Set([10, 20, 21, 52, 110, 120, 200, 201, 401, 402, 403, 404, 405, 406, 600, 800, 801, 900]),
  database: new Set([10, 21, 22, 26, 405, 504]),
};

const optionOf =
  (owner: keyof typeof HINTS) =>
  (running: RunningProcess, code: number, value: unknown): TransactionOptions => {
    if (HINTS[owner].has(code)) return {};
    const [name, factor] = LIMITS[code] ?? refuse(running, `the FoundationDB ${owner} option ${code}`);
    const options = { [name]: Number(value) * factor };
    if (checkedOptions(options)[name] === options[name]) return options;
    throw new DatabaseError(databaseErrorCode.invalidOptionValue, `the option ${code} cannot be as large as ${Number(value)}`);
  };

/** Both throw 2006 for a value that is out of range, and refuse an option that is not simulated. */
export const transactionOption = optionOf('transaction');
export const databaseOption = optionOf('database');
