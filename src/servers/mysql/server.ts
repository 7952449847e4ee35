/** A real MySQL for the hosts of a simulation. */
import { dirname } from 'node:path';
import type { HostHandle } from '../../core/hosts.js';
import { checkOptions, type OptionNames } from '../../core/options.js';
import { UsageError } from '../../core/usage-error.js';
import { fileOfCaller } from '../../node/loader/entry-file.js';
import { NotReadyError, type ServerProgram } from '../../simulation-api/sim.js';
import { lockstepOf, lockstepProgram } from '../lockstep/host.js';
import type { QueryOptions } from '../postgres/server.js';
import type { Schema } from '../schema/schema.js';
import { tablesOf } from '../sql-text.js';
import type { MysqlRelay, Queried } from './contract.js';
import { product } from './product.js';
import { codeOf, literalOf, standardSql, withLiterals } from './sql-text.js';

export interface MysqlOptions {
  /** 3306 when left out. */
  readonly port?: number;
  /** What the database contains before the first client connects: SQL, SQL files, or a program. It runs once, and all seeds start from the result. */
  readonly schema?: Schema;
}

/** What the handle of a MySQL host has, besides what every host has. */
export interface MysqlMethods {
  /** Resolves when the server has started for the first time. */
  readonly ready: Promise<void>;
  /**
   * Runs SQL as root and returns its rows at once, without network or faults, even while the host is down. Each `?` stands for one of the
   * values. JSON and the numbers that JavaScript holds exactly are converted, binary values are hexadecimal, and other values are strings.
   * Throws the error of the statement, with `errno` and `sqlState`. Before `ready`, or if it would wait for a lock, it throws an error at
   * which `sim.always` skips the moment and `sim.eventually` tries again.
   */
  query<Row = Record<string, unknown>>(sql: string, values?: readonly unknown[], options?: QueryOptions): Row[];
}

const QUERY_OPTIONS: OptionNames<QueryOptions> = { database: true };
const IS_SELECT = /^\s*select\b[^;]*;?\s*$/i;
const VARIES = /\b(?:now|sysdate|curdate|curtime|current_\w+|localtime\w*|utc_\w+|unix_timestamp|rand|uuid|into)\b|@/i;

function rowsOf(queried: Queried, sql: string): unknown {
  if ('isBlocked' in queried) throw new NotReadyError(`query() would wait for a lock: ${sql}`);
  if ('error' in queried) throw Object.assign(new Error(queried.error.message), queried.error);
  return queried.rows;
}

function methodsOf(handle: HostHandle<unknown>): Pick<MysqlMethods, 'query'> {
  // `sim.always` asks after every event, and most events do not reach the server.
  const answers = new Map<string, string>();
  let answeredAtStep = -1;

  function answerTo(sql: string, database: string | null): Queried {
    const lockstep = lockstepOf<MysqlRelay>(handle);
    lockstep.process.calls?.readsData?.(() => tablesOf(standardSql(sql)).reads);
    const code = codeOf(sql);
    const isRepeatable = IS_SELECT.test(code) && !VARIES.test(code);
    if (answeredAtStep !== lockstep.steps || !IS_SELECT.test(code)) answers.clear();
    answeredAtStep = lockstep.steps;

    const key = JSON.stringify([sql, database]);
    const answer = answers.get(key) ?? JSON.stringify(lockstep.ask('query', sql, database, lockstep.moment('checks')));
    const queried = JSON.parse(answer) as Queried;
    if (isRepeatable && !('rows' in queried && queried.isIndirect)) answers.set(key, answer);
    return queried;
  }

  return {
    query<Row>(sql: string, values: readonly unknown[] = [], options: QueryOptions = {}): Row[] {
      checkOptions('query()', options, QUERY_OPTIONS);
      if (typeof sql !== 'string' || !Array.isArray(values)) throw new UsageError("query() takes SQL and an array: query('select ?', [5])");
      return rowsOf(answerTo(withLiterals(sql, values.map(literalOf)), options.database ?? null), sql) as Row[];
    },
  };
}

/**
 * A program for `sim.host` that is a MySQL server: `sim.host('db', mysql())`. A private real server runs its statements, one at a time.
 * What was committed survives a crash. Needs `mysqld` on `PATH`, or its path in `KELPIE_DST_MYSQLD`.
 * @example
 * const db = sim.host('db', mysql({ schema: 'create table accounts (id int primary key, balance int)' }));
 * await db.ready;
 * sim.always('nobody is overdrawn', () => db.query('select id from accounts where balance < ?', [0]).length === 0);
 */
export function mysql(options: MysqlOptions = {}): ServerProgram<MysqlMethods> {
  const directory = typeof options?.schema === 'object' ? dirname(fileOfCaller(mysql) ?? '.') : '.';
  return lockstepProgram(product, options, directory, methodsOf);
}
