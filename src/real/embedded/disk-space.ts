/**
 * Keeps LMDB from meeting a full disk, where it ends the process: version 3.5.6 prints a failed write into a buffer that is too short. The data
 * file is filled with zeros beyond LMDB's last page, and a commit is refused unless it fits into this tail and the free pages. No other
 * program can take that space, so it also serves as a reserve. A file system that copies on write, such as ZFS or Btrfs, does not keep it.
 */
import { closeSync, fstatSync, openSync, statfsSync, writeSync } from 'node:fs';
import type { RootDatabase } from 'lmdb';
import { DatabaseError, databaseErrorCode } from '../../core/ports.js';
import { messageOf } from '../../core/values.js';
import { reusablePages } from './free-pages.js';
import { diskReserveKey, readNumber, writeNumber } from './meta.js';
import type { ByteStore, Effort } from './records.js';

const MB = 1024 ** 2;
/** The reserve is this share of the store, within bounds. */
const RESERVE_SHARE = 1 / 8;
const RESERVE_BYTES_MIN = 4 * MB;
const RESERVE_BYTES_MAX = 64 * MB;
/** On a small disk, the reserve is at most this share of the largest room that the store has had. */
const ROOM_SHARE_MAX = 1 / 4;
/** Other files, such as the log that reports the full disk, are left this share of the reserve, up to a bound. */
const LEFT_SHARE = 1 / 4;
const LEFT_BYTES_MAX = 4 * MB;
const STEP_BYTES_MAX = MB;
/** With more free space, the largest commit and its reserve fit without free pages, so these are not counted. */
const TIGHT_BYTES = 4 * RESERVE_BYTES_MAX;
/** For the paths to the changed records of `meta`, of the log and of LMDB's own tables. */
const PAGES_A_COMMIT = 32;
/** In LMDB's list of free pages, for a page without free neighbours, with half-full pages. */
const BYTES_A_FREE_PAGE = 16;
/** Shares of the reserve that stay in the tail, because only there is a long record sure to find a run of pages. */
const TAIL_AFTER_PAGES = 1 / 4;
const TAIL_AFTER_LONG_RECORDS = 1 / 8;

export class DiskFullError extends DatabaseError {
  constructor(directory: string, why: string) {
    const message = `the disk of the store in ${directory} is full (${why}), so nothing was written; free some space on it, or delete data`;
    super(databaseErrorCode.ioError, message);
  }
}

/** Infinite where the file system does not say. */
export function freeBytesOf(directory: string): number {
  try {
    const { bsize, blocks, bfree, bavail } = statfsSync(directory);
    return blocks === 0 ? Number.POSITIVE_INFINITY : bsize * (process.getuid?.() === 0 ? bfree : bavail);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}

/** What the binding reports, and its types omit. */
interface TableStats {
  readonly pageSize: number;
  readonly lastPageNumber: number;
  readonly treeDepth: number;
  readonly treeBranchPageCount: number;
  readonly treeLeafPageCount: number;
  readonly overflowPages: number;
}

const statsOf = (table: ByteStore): TableStats => table.getStats() as TableStats;
const pagesOf = (stats: TableStats): number => stats.treeBranchPageCount + stats.treeLeafPageCount + stats.overflowPages;

/** Makes room for the effort of a transaction so far, or throws 1510. The share is that of `Transaction.useReserve`. */
export type MakeRoom = (effort: Effort, reserveShare: number) => void;

type Tables = Readonly<Record<'data' | 'log' | 'meta', ByteStore>> & { readonly root: RootDatabase };

export class DiskSpace {
  readonly #directory: string;
  readonly #file: number;
  readonly #tables: Tables;
  /** The error that has stopped the last extension of the file. */
  #obstacle: string | undefined;

  constructor(directory: string, dataFile: string, tables: Tables) {
    this.#directory = directory;
    this.#file = openSync(dataFile, 'r+');
    this.#tables = tables;
  }

  /** Call it at the start of a write transaction. Only the holder of the write lock changes the file. */
  begin(): MakeRoom {
    const stats = statsOf(this.#tables.data);
    const { pageSize, lastPageNumber } = stats;
    const usedBytes = (lastPageNumber + 1) * pageSize;
    const freePages = Math.max(0, lastPageNumber - pagesOf(stats) - pagesOf(statsOf(this.#tables.log)));
    let fileBytes = this.#fileBytes();
    const isTight = this.#obstacle !== undefined || freeBytesOf(this.#directory) < TIGHT_BYTES;
    const reusableBytes = isTight ? Math.min(freePages, reusablePages(this.#file, pageSize, this.#tables.root)) * pageSize : 0;
    return (effort, reserveShare) => {
      const need = needOf(effort, stats, freePages);
      const endBytes = usedBytes + need.pageBytes + need.longBytes + need.listBytes;
      if (fileBytes >= endBytes + fullReserveBytes(usedBytes)) return;
      const reserveBytes = this.#extend(usedBytes, endBytes);
      fileBytes = this.#fileBytes();
      if (fits(need, { tailBytes: fileBytes - usedBytes, reusableBytes, reserveBytes }, reserveShare)) return;
      throw new DiskFullError(this.#directory, this.#obstacle ?? 'what remains is kept for reads, deletions and other files');
    };
  }

  close(): void {
    closeSync(this.#file);
  }

  #fileBytes(): number {
    return fstatSync(this.#file).size;
  }

  /** Extends the file to `endBytes` and a reserve, as far as it can. Returns the size of the reserve, which is stored so that a restart does not lower it. */
  #extend(usedBytes: number, endBytes: number): number {
    const formerBytes = readNumber(this.#tables.meta, diskReserveKey) ?? 0;
    const reserveWithin = (limitBytes: number): number =>
      Math.floor(Math.min(fullReserveBytes(usedBytes), Math.max(formerBytes, ROOM_SHARE_MAX * (limitBytes - usedBytes))));
    const fileBytes = this.#fileBytes();
    const limitBytes = fileBytes + freeBytesOf(this.#directory);
    let reserveBytes = reserveWithin(limitBytes);
    if (fileBytes < endBytes + reserveBytes) {
      const wantedBytes = endBytes + reserveBytes + Math.min(STEP_BYTES_MAX, reserveBytes / 4);
      this.#obstacle = this.#appendZeros(
        Math.floor(Math.min(wantedBytes, limitBytes - Math.min(LEFT_BYTES_MAX, LEFT_SHARE * reserveBytes))),
      );
      // A quota, for example, is a lower limit than the free space.
      if (this.#obstacle !== undefined) reserveBytes = reserveWithin(this.#fileBytes());
    }
    if (reserveBytes > formerBytes) writeNumber(this.#tables.meta, diskReserveKey, reserveBytes);
    return reserveBytes;
  }

  /** Returns the error that has stopped it, if any. */
  #appendZeros(toBytes: number): string | undefined {
    let at = this.#fileBytes();
    const zeros = Buffer.alloc(Math.max(0, Math.min(STEP_BYTES_MAX, toBytes - at)));
    try {
      while (at < toBytes) at += writeSync(this.#file, zeros, 0, Math.min(zeros.length, toBytes - at), at);
      return undefined;
    } catch (error) {
      return messageOf(error);
    }
  }
}

const fullReserveBytes = (usedBytes: number): number => Math.min(Math.max(RESERVE_BYTES_MIN, RESERVE_SHARE * usedBytes), RESERVE_BYTES_MAX);

/** The most that a commit can take. */
interface Need {
  /** In single pages, for which any free page will do. */
  readonly pageBytes: number;
  readonly longBytes: number;
  /** For LMDB's list of free pages, which may be a long record too. */
  readonly listBytes: number;
}

/** A change copies its leaf, perhaps a neighbour, and the branches above, but each only once. */
function needOf({ places, shortBytes, longBytes, removedBytes }: Effort, stats: TableStats, freePages: number): Need {
  const copied = Math.min(2 * places, stats.treeLeafPageCount) + Math.min(2 * places * stats.treeDepth, stats.treeBranchPageCount);
  const listed = freePages + copied + removedBytes / stats.pageSize;
  return { pageBytes: (PAGES_A_COMMIT + copied) * stats.pageSize + shortBytes, longBytes, listBytes: listed * BYTES_A_FREE_PAGE };
}

interface Room {
  readonly tailBytes: number;
  readonly reusableBytes: number;
  readonly reserveBytes: number;
}

function fits({ pageBytes, longBytes, listBytes }: Need, { tailBytes, reusableBytes, reserveBytes }: Room, reserveShare: number): boolean {
  const keptBytes = (1 - Math.min(reserveShare, 1)) * reserveBytes;
  const newPageBytes = Math.max(0, pageBytes - reusableBytes);
  const tailAfter = tailBytes - newPageBytes - longBytes - listBytes;
  if (newPageBytes > 0 && tailAfter < TAIL_AFTER_PAGES * reserveBytes) return false;
  if (tailAfter < (longBytes > 0 ? TAIL_AFTER_LONG_RECORDS * keptBytes : 0)) return false;
  return tailAfter + Math.max(0, reusableBytes - pageBytes) >= keptBytes;
}
