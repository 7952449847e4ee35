/** `node:sqlite` for one process. */
import type fs from 'node:fs';
import type { RunningProcess } from '../../core/environment.js';
import { unguarded } from '../../sim/guard/gate.js';
import { pathOf } from '../loader/commonjs.js';
import { refusalOf } from '../refusals.js';
import { absolutePath, databaseFile } from './database-files.js';
import { refuseRealFiles, simulateFunctions, WITHOUT_SYNC } from './sql-functions.js';

/** What is used of the module. */
export interface Sqlite {
  readonly DatabaseSync: new (location: string, options: DatabaseSyncOptions) => DatabaseSync;
}

interface DatabaseSyncOptions {
  readonly open?: boolean;
  readonly allowExtension?: boolean;
  readonly timeout?: number;
}

interface DatabaseSync {
  close(): void;
  exec(sql: string): void;
  function(name: string, options: object, call: (...args: unknown[]) => unknown): void;
  prepare(sql: string): { setReadBigInts(reads: boolean): void; get(...args: unknown[]): Readonly<Record<string, unknown>> | undefined };
}

/** Has SQLite's own date functions. */
let calendar: DatabaseSync | undefined;

export function sqliteOf(sqlite: Sqlite, process: RunningProcess, files: typeof fs): object {
  const connect = (address: string, options: DatabaseSyncOptions = {}, kind: object = sqlite.DatabaseSync): DatabaseSync =>
    unguarded(() => Reflect.construct(sqlite.DatabaseSync, [address, options], kind as () => void) as DatabaseSync);

  function OwnDatabaseSync(location: string | URL, options: DatabaseSyncOptions = {}): DatabaseSync {
    if (options.open === false || options.allowExtension === true)
      throw refusalOf(process, "SQLite with the option 'open' or 'allowExtension'");
    const name = pathOf(location);
    const file = name === ':memory:' || name === '' ? undefined : databaseFile(process, files, absolutePath(process, name));
    // A wait for a lock would take real time, and nothing else runs meanwhile.
    const database = connect(file?.real ?? ':memory:', { ...options, timeout: 0 }, new.target);
    file?.opened(database);
    database.exec(WITHOUT_SYNC);
    simulateFunctions(
      {
        define: (one, isPure, call) => database.function(one, { varargs: isPure, deterministic: isPure, useBigIntArguments: true }, call),
        evaluate(sql, args) {
          calendar ??= connect(':memory:');
          const statement = calendar.prepare(sql);
          statement.setReadBigInts(true);
          return statement.get(...args)?.['result'];
        },
      },
      process,
    );
    refuseRealFiles(database, process);
    return database;
  }
  OwnDatabaseSync.prototype = sqlite.DatabaseSync.prototype as object;
  const backup = (): never => {
    throw refusalOf(process, "SQLite's backup");
  };
  // The class has two names.
  const members = Object.entries(sqlite).map(([name, member]) => [name, member === sqlite.DatabaseSync ? OwnDatabaseSync : member]);
  return { ...Object.fromEntries(members), backup };
}
