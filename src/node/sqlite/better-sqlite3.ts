/** The native addon of better-sqlite3 for one process. The package's JavaScript runs unchanged on top of it. */
import type fs from 'node:fs';
import { createRequire } from 'node:module';
import type { RunningProcess } from '../../core/environment.js';
import { loading, running } from '../../sim/guard/gate.js';
import { refusalOf } from '../refusals.js';
import { absolutePath, databaseFile } from './database-files.js';
import { refuseRealFiles, simulateFunctions, WITHOUT_SYNC } from './sql-functions.js';

type ErrorClass = new (message: string, code: string) => Error;

interface Statement {
  safeIntegers(): Statement;
  pluck(): Statement;
  get(...args: unknown[]): unknown;
}

interface Connection {
  close(): void;
  exec(sql: string): void;
  function(call: unknown, name: string, count: number, safeIntegers: number, isDeterministic: boolean, isDirectOnly: boolean): void;
  prepare(sql: string, owner: object, isPragma: boolean, explains: boolean): Statement;
}

type Opening = [path: string, name: string, isMemory: boolean, isReadOnly: boolean, mustExist: boolean, timeoutMs: number, ...unknown[]];

/** The package hands over its error class by `initialize` since version 13, and by `setErrorConstructor` before. */
interface Addon extends Partial<Record<(typeof SETUPS)[number], (errors: ErrorClass, ...others: unknown[]) => void>> {
  readonly Database: new (...args: Opening) => Connection;
}

const SETUPS = ['initialize', 'setErrorConstructor'] as const;
/** The position of the file descriptor among the arguments that follow the timeout. */
const DESCRIPTOR = 2;

const require = createRequire(import.meta.url);
/** The addon knows one error class for the whole thread, and each process has its own. */
const errorClasses = new WeakMap<object, ErrorClass>();

export function betterSqlite(real: string, process: RunningProcess, files: typeof fs): object {
  const addon = loading(() => require(real) as Addon);
  let calendar: Connection | undefined;
  const refuse = (api: string) => (): never => {
    throw refusalOf(process, api);
  };

  function Database(...[path, name, isMemory, isReadOnly, mustExist, , ...others]: Opening): Connection {
    if (typeof others[DESCRIPTOR] === 'number') refuse('SQLite on a file descriptor')();
    const own = absolutePath(process, path);
    if (!isMemory && (isReadOnly || mustExist) && !files.existsSync(own))
      throw new (errorClasses.get(process.ambient) as ErrorClass)('unable to open database file', 'SQLITE_CANTOPEN');
    const file = isMemory ? undefined : databaseFile(process, files, own);
    // A wait for a lock would take real time, and nothing else runs meanwhile.
    const database = new addon.Database(file?.real ?? path, name, isMemory, isReadOnly, mustExist, 0, ...others);
    file?.opened(database);
    database.exec(WITHOUT_SYNC);
    simulateFunctions(
      {
        define: (one, isPure, call) => database.function(call, one, isPure ? -1 : call.length, 1, isPure, false),
        evaluate(sql, args) {
          calendar ??= new addon.Database(':memory:', ':memory:', true, false, false, 0, null, null, null, null);
          return calendar
            .prepare(sql, {}, false, false)
            .safeIntegers()
            .pluck()
            .get(...args);
        },
      },
      process,
    );
    refuseRealFiles(database, process);
    return Object.defineProperties(database, {
      backup: { value: refuse("SQLite's backup") },
      loadExtension: { value: refuse("SQLite's extensions") },
    });
  }

  const setUp =
    (name: (typeof SETUPS)[number]) =>
    (errors: ErrorClass, ...others: unknown[]): void => {
      errorClasses.set(process.ambient, errors);
      function OwnError(message: string, code: string): Error {
        return new (errorClasses.get(running() ?? process.ambient) ?? errors)(message, code);
      }
      addon[name]?.(OwnError as unknown as ErrorClass, ...others);
    };
  return { ...addon, isInitialized: false, Database, ...Object.fromEntries(SETUPS.map((name) => [name, setUp(name)])) };
}
