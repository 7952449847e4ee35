/**
 * `node:sqlite` for one process. It is the real SQLite, which has no hook for files, so a database lies in memory that belongs to its host.
 * What was committed survives a restart, and faults of the disk do not act on it. Time and randomness are those of the process.
 */
import type fs from 'node:fs';
import { posix } from 'node:path';
import { threadId } from 'node:worker_threads';
import type { RunningProcess } from '../core/environment.js';
import { unguarded } from '../sim/guard/gate.js';
import { pathOf } from './loader/commonjs.js';
import { WORKING_DIRECTORY } from './loader/places.js';
import { atEndOfRun } from './process/patches.js';
import { refusalOf } from './refusals.js';

/** What is used of the module. The types of Node 20 do not have it. */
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

/** The file of a database. SQLite frees its memory when the last connection closes, so one stays open. */
interface Stored {
  readonly address: string;
  readonly keeper: DatabaseSync;
  /** The process that opened it last, with its connections. */
  user: { readonly process: RunningProcess; readonly connections: DatabaseSync[] };
}

/** Each with the number of its arguments before the time, which is the present when left out. */
const DATE_FUNCTIONS = { date: 0, time: 0, datetime: 0, julianday: 0, unixepoch: 0, strftime: 1 } as const;
const KEYWORDS = { current_date: [0, 10], current_time: [11, 19], current_timestamp: [0, 19] } as const;
const OPENS_FILE = /(?:^|;|\*\/)\s*(?:attach\b|vacuum\b[^;]*\binto\b)/im;

/** The files of this run, by host and path. */
const stored = new Map<string, Stored>();
let filesMade = 0;
/** Has SQLite's own date functions. */
let calendar: DatabaseSync | undefined;

function close(connection: DatabaseSync): void {
  try {
    connection.close();
  } catch {
    // The program has closed it.
  }
}

function closeAll(): void {
  for (const { keeper, user } of stored.values()) for (const connection of [...user.connections, keeper]) close(connection);
  stored.clear();
}

function simulateFunctions(database: DatabaseSync, plain: DatabaseSync, { ambient }: RunningProcess): void {
  const now = (): string => new Date(Math.floor(ambient.wallMicros() / 1_000)).toISOString().replace('T', ' ').slice(0, -1);
  database.function('random', {}, () => Buffer.from(ambient.random.bytes(8)).readBigInt64BE());
  database.function('randomblob', {}, (length) => ambient.random.bytes(Math.max(1, Number(length))));
  for (const [name, [from, to]] of Object.entries(KEYWORDS)) database.function(name, {}, () => now().slice(from, to));
  for (const [name, at] of Object.entries(DATE_FUNCTIONS)) {
    // As SQLite's own, they may stand in an index.
    database.function(name, { varargs: true, deterministic: true, useBigIntArguments: true }, (...args: unknown[]) => {
      if (/^subsec(?:ond)?$/i.test(String(args[at]))) args.splice(at, 0, 'now');
      if (args.length === at || /^now$/i.test(String(args[at]))) args[at] = now();
      const statement = plain.prepare(`select ${name}(${args.map(() => '?').join()}) as result`);
      statement.setReadBigInts(true);
      return statement.get(...args)?.['result'] ?? null;
    });
  }
}

export function sqliteOf(sqlite: Sqlite, process: RunningProcess, files: typeof fs): object {
  const connect = (address: string, options: DatabaseSyncOptions = {}, kind: object = sqlite.DatabaseSync): DatabaseSync =>
    unguarded(() => Reflect.construct(sqlite.DatabaseSync, [address, options], kind as () => void) as DatabaseSync);

  function fileAt(path: string): Stored {
    const key = `${process.node} ${path}`;
    const size = files.statSync(path, { throwIfNoEntry: false })?.size;
    if (size !== undefined && size > 0) throw refusalOf(process, `node:sqlite.DatabaseSync on the existing file ${path}`);
    // The program finds an empty file there, and may remove the database with it.
    if (size === undefined) createDurably(files, path);
    let file = stored.get(key);
    if (file !== undefined && (size === undefined || file.user.process !== process)) {
      // This also rolls back the transactions of a process that has died.
      for (const connection of file.user.connections) close(connection);
      file.user = { process, connections: [] };
    }
    if (file === undefined || size === undefined) {
      if (file !== undefined) close(file.keeper);
      const address = `file:/kelpie-dst-${threadId}-${++filesMade}?vfs=memdb`;
      file = { address, keeper: connect(address), user: { process, connections: [] } };
      stored.set(key, file);
      atEndOfRun(closeAll);
    }
    return file;
  }

  function OwnDatabaseSync(location: string | URL, options: DatabaseSyncOptions = {}): DatabaseSync {
    if (options.open === false || options.allowExtension === true)
      throw refusalOf(process, "node:sqlite.DatabaseSync with 'open' or 'allowExtension'");
    const name = pathOf(location);
    const file = name === ':memory:' || name === '' ? undefined : fileAt(posix.resolve(WORKING_DIRECTORY, name));
    // A wait for a lock would take real time, and nothing else runs meanwhile.
    const database = connect(file?.address ?? ':memory:', { ...options, timeout: 0 }, new.target);
    file?.user.connections.push(database);
    calendar ??= connect(':memory:');
    simulateFunctions(database, calendar, process);
    // ATTACH and VACUUM INTO would open real files.
    for (const method of ['exec', 'prepare'] as const) {
      const original = database[method].bind(database) as (...args: unknown[]) => unknown;
      const value = (...args: unknown[]): unknown => {
        if (OPENS_FILE.test(String(args[0]))) throw refusalOf(process, 'node:sqlite.ATTACH or VACUUM INTO');
        return original(...args);
      };
      Object.defineProperty(database, method, { value, writable: true, configurable: true });
    }
    return database;
  }
  OwnDatabaseSync.prototype = sqlite.DatabaseSync.prototype as object;
  return { ...sqlite, DatabaseSync: OwnDatabaseSync };
}

function createDurably(files: typeof fs, path: string): void {
  for (const [name, flags] of [
    [path, 'w'],
    [posix.dirname(path), 'r'],
  ] as const) {
    const descriptor = files.openSync(name, flags);
    files.fsyncSync(descriptor);
    files.closeSync(descriptor);
  }
}
