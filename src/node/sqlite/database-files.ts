/**
 * The files of SQLite databases. The real SQLite has no hook for files, so each database lies in a temporary file that ends with the run. What
 * was committed survives a restart, and faults of the simulated disk do not act on it.
 */
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join, posix } from 'node:path';
import type { RunningProcess } from '../../core/environment.js';
import { loading } from '../../sim/guard/gate.js';
import { WORKING_DIRECTORY } from '../loader/places.js';
import { ownProcessOf } from '../process/own-process.js';
import { atEndOfRun } from '../process/patches.js';

export interface Closable {
  close(): void;
}

export interface DatabaseFile {
  /** The path for SQLite. */
  readonly real: string;
  /** Closes the connection when its process has died, which rolls back its transaction. */
  opened(connection: Closable): void;
}

interface Stored {
  readonly real: string;
  readonly connections: Set<Closable>;
}

/** The files of this run, by host and path. */
const stored = new Map<string, Stored>();
let directory: string | undefined;
let filesMade = 0;

function close(connection: Closable): void {
  try {
    connection.close();
  } catch {
    // The program has closed it.
  }
}

function removeAll(): void {
  for (const { connections } of stored.values()) for (const connection of connections) close(connection);
  stored.clear();
  if (directory !== undefined) loading(() => fs.rmSync(directory as string, { recursive: true, force: true }));
  directory = undefined;
}

/** With all directories above it: the program may just have made them, and the content is not subject to the simulated disk either. */
function createDurably(files: typeof fs, path: string): void {
  for (let name = path; ; name = posix.dirname(name)) {
    const descriptor = files.openSync(name, name === path ? 'w' : 'r');
    files.fsyncSync(descriptor);
    files.closeSync(descriptor);
    if (name === posix.dirname(name)) return;
  }
}

export const absolutePath = (process: RunningProcess, path: string): string =>
  posix.resolve(ownProcessOf(process)?.launch.surroundings.directory ?? WORKING_DIRECTORY, path);

/** A database begins with the content that the disk of the host has at its path. Where there is no file, the program then finds an empty one. */
export function databaseFile(process: RunningProcess, files: typeof fs, path: string): DatabaseFile {
  const key = `${process.node} ${path}`;
  const exists = files.existsSync(path);
  if (!exists) createDurably(files, path);
  const known = stored.get(key);
  // Without its file, the program has removed the database.
  if (!exists) for (const connection of known?.connections ?? []) close(connection);
  const file: Stored = known !== undefined && exists ? known : { real: temporaryFile(files.readFileSync(path)), connections: new Set() };
  stored.set(key, file);
  atEndOfRun(removeAll);
  return {
    real: file.real,
    opened(connection) {
      file.connections.add(connection);
      process.onEnded(() => {
        close(connection);
        file.connections.delete(connection);
      });
    },
  };
}

function temporaryFile(content: Uint8Array): string {
  return loading(() => {
    directory ??= fs.mkdtempSync(join(tmpdir(), 'kelpie-dst-sqlite-'));
    const real = join(directory, `${++filesMade}.db`);
    fs.writeFileSync(real, content);
    return real;
  });
}
