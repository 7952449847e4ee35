/** LMDB's lock files are sparse and mapped into memory. On a full disk, the first use of one of their pages would end the process (SIGBUS). */
import { closeSync, constants, fstatSync, openSync, type Stats, statSync, writeSync } from 'node:fs';
import { FILE_MODE } from '../private-files.js';

/** A lock file is a short header and a table of slots. The last byte of a slot is padding, so it can be written while others use the file. */
const SLOT_BYTES = 64;
/** The smallest block of a file system. */
const BLOCK_BYTES = 1_024;
/** The unit of `Stats.blocks`. */
const SECTOR_BYTES = 512;

/** Closing a file releases the locks that LMDB holds on it for this process, and a file system that compresses always reports holes. */
const allocated = new Set<string>();
const identityOf = ({ dev, ino }: Stats): string => `${dev} ${ino}`;

/** Gives the file its blocks, and creates it if it is missing. Call it before the process opens the store. */
export function allocateLockFile(path: string, slots: number): void {
  const bytes = Math.floor((slots * SLOT_BYTES) / BLOCK_BYTES) * BLOCK_BYTES;
  const found = statSync(path, { throwIfNoEntry: false });
  if (found !== undefined && (found.blocks * SECTOR_BYTES >= bytes || allocated.has(identityOf(found)))) return;
  const file = openSync(path, constants.O_WRONLY | constants.O_CREAT, FILE_MODE);
  try {
    const zero = Buffer.alloc(1);
    for (let end = BLOCK_BYTES; end <= bytes; end += BLOCK_BYTES) writeSync(file, zero, 0, 1, end - 1);
    allocated.add(identityOf(fstatSync(file)));
  } finally {
    closeSync(file);
  }
}
