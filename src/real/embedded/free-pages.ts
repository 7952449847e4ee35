/**
 * Counts the free pages that LMDB can reuse now. Its statistics do not say which of them a snapshot still holds, so this reads its tree of free
 * pages from the data file. A key there is the transaction that has freed the pages, and the value lists them.
 */
import { readSync } from 'node:fs';
import { endianness } from 'node:os';
import type { RootDatabase } from 'lmdb';
import { newestMeta } from './file-header.js';
import { HAS_OVERFLOW, IS_BRANCH, NO_PAGE, NODE, PAGE } from './used-pages.js';

const ENTRY_BYTES = 8;
/** More than any reserve. */
const COUNTED_PAGES_MAX = 16_384;

/** Call it at the start of a write transaction, before LMDB itself looks for the oldest snapshot. It may return too few, never too many. */
export function reusablePages(file: number, pageBytes: number, root: Pick<RootDatabase, 'readerList'>): number {
  const meta = newestMeta(file, pageBytes);
  if (meta === undefined || endianness() !== 'LE') return 0;
  // A line has a process, a thread, and the transaction of a snapshot.
  const snapshots = Array.from(root.readerList().matchAll(/^ *\d+ [\da-f]+ (\d+)$/gm), ([, transaction]) => Number(transaction));
  const oldest = Math.min(Number(meta.transaction), ...snapshots);
  let pages = 0;
  for (const { transaction, list } of recordsBelow(file, pageBytes, meta.roots[0] ?? NO_PAGE)) {
    if (transaction >= oldest || pages >= COUNTED_PAGES_MAX) break;
    pages += pagesIn(list);
  }
  return pages;
}

function bytesAt(file: number, at: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  readSync(file, bytes, 0, length, at);
  return bytes;
}

/** In the order of their keys. */
function* recordsBelow(
  file: number,
  pageBytes: number,
  number: bigint,
): Generator<{ readonly transaction: number; readonly list: Buffer }> {
  if (number === NO_PAGE) return;
  const page = bytesAt(file, Number(number) * pageBytes, pageBytes);
  for (let pointer = 0; pointer < page.readUInt16LE(PAGE.lower); pointer += 2) {
    const node = PAGE.header + page.readUInt16LE(PAGE.header + pointer);
    if ((page.readUInt16LE(PAGE.flags) & IS_BRANCH) !== 0) {
      yield* recordsBelow(file, pageBytes, BigInt(page.readUIntLE(node, NODE.keyBytes)));
      continue;
    }
    const value = node + NODE.key + page.readUInt16LE(node + NODE.keyBytes);
    const length = page.readUInt32LE(node);
    const list =
      (page.readUInt16LE(node + NODE.flags) & HAS_OVERFLOW) === 0
        ? page.subarray(value, value + length)
        : bytesAt(file, Number(page.readBigUInt64LE(value)) * pageBytes + PAGE.header, length);
    yield { transaction: Number(page.readBigUInt64LE(node + NODE.key)), list };
  }
}

/** A list begins with its length. An entry is empty (0), a page, or the negated length of a run whose first page follows. */
function pagesIn(list: Buffer): number {
  const entries = Number(list.readBigInt64LE(0));
  let pages = 0;
  for (let index = 1; index <= entries; index++) {
    const entry = Number(list.readBigInt64LE(index * ENTRY_BYTES));
    if (entry > 0) pages++;
    else if (entry < 0 && index < entries) {
      pages -= entry;
      index++;
    }
  }
  return pages;
}
