/** Walks the B-trees in LMDB's data file, with the layout of a little-endian 64-bit machine, to see whether the file has their pages intact. */
import { readSync } from 'node:fs';

export const PAGE = { number: 0, flags: 18, lower: 20, header: 24 } as const;
export const NODE = { flags: 4, keyBytes: 6, key: 8 } as const;
export const IS_BRANCH = 0x01;
const IS_LEAF = 0x02;
export const HAS_OVERFLOW = 0x01;
const HAS_TREE = 0x02;
const OVERFLOW_COUNT_AT = 16;
/** In the record of a tree. */
export const ROOT_AT = 40;
export const NO_PAGE = 0xffff_ffff_ffff_ffffn;

/**
 * @param roots the first pages of the trees that the header names.
 * @param visitsMax the pages after so many count as intact. Those near the roots come first.
 */
export function hasUsedPages(file: number, fileBytes: number, pageBytes: number, roots: readonly bigint[], visitsMax: number): boolean {
  const count = Math.floor(fileBytes / pageBytes);
  const page = Buffer.alloc(pageBytes);
  const waiting = [...roots];
  let visits = 0;
  try {
    for (const number of waiting) {
      if (visits >= visitsMax) return true;
      if (number === NO_PAGE) continue;
      // A damaged tree may have a cycle.
      if (number >= count || ++visits > count) return false;
      readSync(file, page, 0, pageBytes, Number(number) * pageBytes);
      const isOfTree = (page.readUInt16LE(PAGE.flags) & (IS_BRANCH | IS_LEAF)) !== 0;
      if (!isOfTree || page.readBigUInt64LE(PAGE.number) !== number) return false;
      const { children, end } = referencesOf(page);
      if (end > count) return false;
      waiting.push(...children);
    }
  } catch (error) {
    // An offset leads out of its page.
    if (error instanceof RangeError) return false;
    throw error;
  }
  return true;
}

/** `end` is the page after the last one of the large values. */
function referencesOf(page: Buffer): { readonly children: readonly bigint[]; readonly end: bigint } {
  const isBranch = (page.readUInt16LE(PAGE.flags) & IS_BRANCH) !== 0;
  const children: bigint[] = [];
  let end = 0n;
  for (let pointer = 0; pointer < page.readUInt16LE(PAGE.lower); pointer += 2) {
    const node = PAGE.header + page.readUInt16LE(PAGE.header + pointer);
    const flags = page.readUInt16LE(node + NODE.flags);
    const value = node + NODE.key + page.readUInt16LE(node + NODE.keyBytes);
    // A branch keeps the number of its child where a leaf has the size and the flags.
    if (isBranch) children.push(BigInt(page.readUIntLE(node, NODE.keyBytes)));
    else if ((flags & HAS_TREE) !== 0) children.push(page.readBigUInt64LE(value + ROOT_AT));
    else if ((flags & HAS_OVERFLOW) !== 0) {
      const after = page.readBigUInt64LE(value) + page.readBigUInt64LE(value + OVERFLOW_COUNT_AT);
      if (after > end) end = after;
    } else if (value + page.readUInt32LE(node) > page.length) throw new RangeError('a value ends outside its page');
  }
  return { children, end };
}
