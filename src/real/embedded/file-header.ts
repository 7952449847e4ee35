/**
 * Checks LMDB's data file before LMDB maps it. The binding would crash the process (segmentation fault, bus error) on a foreign or
 * truncated file. Layout: `MDB_meta` on the first two pages.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { endianness } from 'node:os';
import { DatabaseError, databaseErrorCode } from '../../core/ports.js';
import { hasUsedPages, NO_PAGE, ROOT_AT } from './used-pages.js';

const MAGIC = 0xbeefc0de;
const DATA_VERSION = 2;
const MAGIC_AT = 24;
const VERSION_AT = 28;
const PAGE_BYTES_AT = 48;
/** The records of the tree of free pages and of the main tree. */
const TREES_AT = [48, 96];
const LAST_PAGE_AT = 144;
const TRANSACTION_AT = 152;
const META_BYTES = 160;
/** Of a complete file, so that a large store starts quickly. */
const CHECKED_PAGES_MAX = 8_192;

export interface Meta {
  readonly pageBytes: number;
  readonly lastPage: number;
  readonly transaction: bigint;
  readonly roots: readonly bigint[];
}

/** Undefined if the file is missing. */
function opened(path: string): number | undefined {
  try {
    return openSync(path, 'r');
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Whether the file has other contents than the header of a store without a commit. Its pages have the size of the system's. */
export function isDamagedEmptyStore(path: string): boolean {
  const file = opened(path);
  if (file === undefined) return false;
  try {
    const { size } = fstatSync(file);
    const pageBytes = readMeta(file, 0)?.pageBytes ?? 0;
    const isEmpty = (meta: Meta | undefined): boolean =>
      meta?.pageBytes === pageBytes && meta.lastPage === 1 && meta.roots.every((root) => root === NO_PAGE);
    const isIntact = pageBytes > 0 && size >= 2 * pageBytes && [0, pageBytes].every((at) => isEmpty(readMeta(file, at)));
    return size > 0 && !isIntact;
  } finally {
    closeSync(file);
  }
}

/** Throws `fileCorrupt` if the file exists and is not a complete data file with pages of this size. */
export function refuseDamagedFile(path: string, pageBytes: number): void {
  const file = opened(path);
  if (file === undefined) return;
  try {
    const metas = [0, pageBytes].map((at) => readMeta(file, at));
    // Read after the header: another process may be writing, and the file grows before its header changes.
    const size = fstatSync(file).size;
    if (size === 0) return;
    const [first, second] = metas;
    if (first === undefined || second === undefined || first.pageBytes !== pageBytes || second.pageBytes !== pageBytes) {
      throw corrupt(path, `it is not an LMDB data file of version ${DATA_VERSION} with pages of ${pageBytes} bytes`);
    }
    const newest = first.transaction > second.transaction ? first : second;
    const expected = (newest.lastPage + 1) * pageBytes;
    // LMDB counts the pages that a transaction took and freed again, but does not write them.
    const isComplete = size >= expected;
    if (isComplete && endianness() !== 'LE') return;
    if (hasUsedPages(file, size, pageBytes, newest.roots, isComplete ? CHECKED_PAGES_MAX : Number.POSITIVE_INFINITY)) return;
    // A process that is writing may have reused pages during the walk. It has checked the file itself.
    if ([0, pageBytes].some((at) => (readMeta(file, at)?.transaction ?? 0n) > newest.transaction)) return;
    if (isComplete) throw corrupt(path, 'a page that holds data is damaged');
    throw corrupt(path, `it has ${size} bytes, its header says ${expected}: it was truncated, or copied while in use`);
  } finally {
    closeSync(file);
  }
}

/** Of the last commit. Undefined if the header is damaged. */
export function newestMeta(file: number, pageBytes: number): Meta | undefined {
  const first = readMeta(file, 0);
  const second = readMeta(file, pageBytes);
  if (first === undefined || second === undefined) return undefined;
  return first.transaction > second.transaction ? first : second;
}

function readMeta(file: number, at: number): Meta | undefined {
  const bytes = Buffer.alloc(META_BYTES);
  if (readSync(file, bytes, 0, META_BYTES, at) < META_BYTES) return undefined;
  const little = endianness() === 'LE';
  const int = (offset: number): number => (little ? bytes.readUInt32LE(offset) : bytes.readUInt32BE(offset));
  const long = (offset: number): bigint => (little ? bytes.readBigUInt64LE(offset) : bytes.readBigUInt64BE(offset));
  if (int(MAGIC_AT) !== MAGIC || (int(VERSION_AT) & 0xffff) !== DATA_VERSION) return undefined;
  const roots = TREES_AT.map((tree) => long(tree + ROOT_AT));
  return { pageBytes: int(PAGE_BYTES_AT), lastPage: Number(long(LAST_PAGE_AT)), transaction: long(TRANSACTION_AT), roots };
}

const corrupt = (path: string, why: string): DatabaseError =>
  new DatabaseError(
    databaseErrorCode.fileCorrupt,
    `${path} cannot be used: ${why}; restore the store from a copy, or name another directory`,
  );
