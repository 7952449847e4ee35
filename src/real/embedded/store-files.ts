/** The files in the directory of a store, and what is checked before LMDB opens them. Its binding crashes the process if an open fails. */
import { accessSync, constants, lstatSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseError, databaseErrorCode } from '../../core/ports.js';
import { messageOf } from '../../core/values.js';
import { makePrivate } from '../private-files.js';
import { DiskFullError, freeBytesOf } from './disk-space.js';
import { isDamagedEmptyStore, refuseDamagedFile } from './file-header.js';
import { allocateLockFile } from './lock-files.js';
import { NOTE_FILE } from './lock-holder.js';
import { READERS_MAX } from './snapshots.js';

export const DATA_FILE = 'data.mdb';
export const GATE_FILE = 'gate.mdb';
/** The binding's default. */
const GATE_READERS = 126;
const LOCK_SLOTS: ReadonlyMap<string, number> = new Map([
  ['gate.mdb-lock', GATE_READERS],
  ['lock.mdb', READERS_MAX],
]);
/** LMDB rewrites its lock files when the first process opens the store, whatever they contain. */
const WITHOUT_DATA = [GATE_FILE, ...LOCK_SLOTS.keys()];
/** What LMDB writes into a new store before its first commit, and some more. */
const NEW_STORE_BYTES = 256 * 1024;

/** @param ifNoFile the remedy if something else is in its place */
function refuseUnusable(path: string, ifNoFile: string): void {
  const refuse = (why: string): never => {
    throw new DatabaseError(databaseErrorCode.ioError, `${path} cannot be used: ${why}`);
  };
  const found = statSync(path, { throwIfNoEntry: false });
  const isBrokenLink = found === undefined && lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  if (isBrokenLink || found?.isFile() === false) refuse(`it is not a regular file; ${ifNoFile}`);
  try {
    accessSync(found === undefined ? dirname(path) : path, constants.R_OK | constants.W_OK);
  } catch (error) {
    // Another process may be replacing the gate.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
    refuse(`${messageOf(error)}; let the user of this process read and write the store`);
  }
}

/** Throws DatabaseError for a file that LMDB cannot open. A damaged gate is deleted, since it has no data, and its lock is in another file. */
export function prepareFiles(directory: string, pageBytes: number): void {
  refuseUnusable(join(directory, DATA_FILE), 'restore the store from a copy, or name another directory');
  for (const name of WITHOUT_DATA) refuseUnusable(join(directory, name), 'remove it, since it holds no data');
  refuseLostData(directory);
  makePrivate(directory, [DATA_FILE, NOTE_FILE, ...WITHOUT_DATA]);
  refuseDamagedFile(join(directory, DATA_FILE), pageBytes);
  if (isDamagedEmptyStore(join(directory, GATE_FILE))) rmSync(join(directory, GATE_FILE), { force: true });
}

/** Takes the space that LMDB needs to open the store. Throws DatabaseError if the disk does not have it. */
export function allocateFiles(directory: string): void {
  const isNew = [DATA_FILE, GATE_FILE].some((name) => sizeOf(directory, name) === 0);
  for (const [name, slots] of LOCK_SLOTS) {
    try {
      allocateLockFile(join(directory, name), slots);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
      // An existing store can still be read. Without commits, each process needs only one slot, and the first block is always there.
      if (isNew || sizeOf(directory, name) === 0) throw new DiskFullError(directory, messageOf(error));
    }
  }
  if (isNew && freeBytesOf(directory) < NEW_STORE_BYTES) throw new DiskFullError(directory, 'a new store does not fit');
}

export function sizeOf(directory: string, name: string): number {
  try {
    return statSync(join(directory, name)).size;
  } catch {
    return 0;
  }
}

function refuseLostData(directory: string): void {
  if (sizeOf(directory, NOTE_FILE) === 0 || sizeOf(directory, DATA_FILE) > 0) return;
  throw new DatabaseError(
    databaseErrorCode.ioError,
    `${join(directory, DATA_FILE)} cannot be used: it is missing or empty, although the store has had commits; restore the store from a copy. ` +
      `To begin with an empty store on purpose, delete ${directory} and the dataDirectory of each node`,
  );
}
