/**
 * The writes of recent commits, by which a later commit finds conflicts with its reads. The log itself is in LMDB, where every process sees
 * it. `ConflictWindow` is this process's decoded copy of its end.
 */
import { type Bytes, DatabaseError, databaseErrorCode } from '../../core/ports.js';
import { compareKeys, copyOf, countBefore, holds, type KeyRange, keyAfter, meets, mergeRanges, nameOf } from './key-order.js';

/** A written range, or a single key without `end`. */
export interface WrittenKeys {
  readonly begin: Bytes;
  readonly end?: Bytes;
}

export interface LogEntry {
  readonly version: number;
  /** Wall clock of the machine at the commit. It only decides how long the entry is kept. */
  readonly wallMicros: number;
  readonly writes: readonly WrittenKeys[];
}

/**
 * Beyond this number, neighbouring writes are merged into ranges. A false conflict costs a retry, an endless entry costs disk space. A full
 * batch of claims stays below it, or nodes that claim neighbouring actors would conflict all the time.
 */
const WRITES_MAX = 2_048;

/** At most `WRITES_MAX` ranges that contain all given keys. */
export function coarsened(writes: readonly WrittenKeys[]): readonly WrittenKeys[] {
  if (writes.length <= WRITES_MAX) return writes;
  const ranges = mergeRanges(writes.map(({ begin, end }) => ({ begin, end: end ?? keyAfter(begin) })));
  if (ranges.length <= WRITES_MAX) return ranges;
  const each = Math.ceil(ranges.length / WRITES_MAX);
  const coarse: KeyRange[] = [];
  for (let i = 0; i < ranges.length; i += each) {
    const [first, last] = [ranges[i], ranges[Math.min(i + each, ranges.length) - 1]];
    if (first !== undefined && last !== undefined) coarse.push({ begin: first.begin, end: last.end });
  }
  return coarse;
}

/**
 * Format: wall clock, number of writes, then for each write the length of `begin`, the length of `end` plus one (0 for none), and the
 * bytes.
 */
export function encodeEntry({ wallMicros, writes }: LogEntry): Bytes {
  const size = writes.reduce((sum, { begin, end }) => sum + 4 + begin.length + (end?.length ?? 0), 12);
  const content = Buffer.allocUnsafe(size);
  content.writeBigUInt64LE(BigInt(wallMicros), 0);
  let at = content.writeUInt32LE(writes.length, 8);
  for (const { begin, end } of writes) {
    at = content.writeUInt16LE(begin.length, at);
    at = content.writeUInt16LE(end === undefined ? 0 : end.length + 1, at);
    content.set(begin, at);
    at += begin.length;
    if (end === undefined) continue;
    content.set(end, at);
    at += end.length;
  }
  return content;
}

/** Time of the commit, without decoding the writes. */
export function wallMicrosOf(content: Bytes): number {
  return Number(Buffer.from(content.buffer, content.byteOffset, content.length).readBigUInt64LE(0));
}

export function decodeEntry(version: number, content: Bytes): LogEntry {
  const view = Buffer.from(content.buffer, content.byteOffset, content.length);
  const writes: WrittenKeys[] = [];
  let at = 12;
  for (let left = view.readUInt32LE(8); left > 0; left--) {
    const [beginLength, endMark] = [view.readUInt16LE(at), view.readUInt16LE(at + 2)];
    const begin = copyOf(content.subarray(at + 4, at + 4 + beginLength));
    at += 4 + beginLength;
    if (endMark === 0) {
      writes.push({ begin });
      continue;
    }
    writes.push({ begin, end: copyOf(content.subarray(at, at + endMark - 1)) });
    at += endMark - 1;
  }
  if (at !== content.length) {
    throw new DatabaseError(
      databaseErrorCode.fileCorrupt,
      `commit log entry ${version} has ${content.length} bytes, its fields end at ${at}`,
    );
  }
  return { version, wallMicros: wallMicrosOf(content), writes };
}

/** Whether the range has exactly one key. */
function isOneKey({ begin, end }: KeyRange): boolean {
  if (end.length !== begin.length + 1 || end[begin.length] !== 0) return false;
  for (let i = 0; i < begin.length; i++) if (begin[i] !== end[i]) return false;
  return true;
}

/**
 * Decoded log entries up to version `newest`, without a gap. Most reads and writes are of single keys. Those meet in a map, so the time for a
 * commit does not grow with the number of commits since its reads.
 */
export class ConflictWindow {
  #entries: LogEntry[] = [];
  /** The newest version that wrote each single key, by the name of the key. */
  readonly #writtenAt = new Map<string, number>();
  /** Written ranges with their versions, oldest first. */
  #ranges: (KeyRange & { readonly version: number })[] = [];
  #newest: number;

  constructor(newest: number) {
    this.#newest = newest;
  }

  get newest(): number {
    return this.#newest;
  }

  add(entry: LogEntry): void {
    const { version } = entry;
    this.#entries.push(entry);
    this.#newest = version;
    for (const { begin, end } of entry.writes) {
      if (end === undefined) this.#writtenAt.set(nameOf(begin), version);
      else if (compareKeys(begin, end) < 0) this.#ranges.push({ version, begin, end });
    }
  }

  /** Forgets the entries up to this version. */
  dropThrough(version: number): void {
    const dropped = countBefore(this.#entries, (entry) => entry.version <= version);
    if (dropped === 0) return;
    for (const entry of this.#entries.splice(0, dropped)) {
      for (const { begin, end } of entry.writes) {
        const name = end === undefined ? nameOf(begin) : undefined;
        if (name !== undefined && this.#writtenAt.get(name) === entry.version) this.#writtenAt.delete(name);
      }
    }
    this.#ranges.splice(
      0,
      countBefore(this.#ranges, (range) => range.version <= version),
    );
  }

  /** Whether a commit after `readVersion` wrote any of the read keys. `reads` are disjoint ranges in order. */
  conflicts(readVersion: number, reads: readonly KeyRange[]): boolean {
    const wide: KeyRange[] = [];
    for (const read of reads) {
      if (!isOneKey(read)) wide.push(read);
      else if ((this.#writtenAt.get(nameOf(read.begin)) ?? readVersion) > readVersion) return true;
    }
    for (let i = this.#ranges.length - 1; i >= 0; i--) {
      const range = this.#ranges[i];
      if (range === undefined || range.version <= readVersion) break;
      if (meets(reads, range.begin, range.end)) return true;
    }
    return wide.length > 0 && this.#wroteWithin(wide, readVersion);
  }

  /** Whether a commit after `readVersion` wrote a single key in one of the ranges. */
  #wroteWithin(ranges: readonly KeyRange[], readVersion: number): boolean {
    for (let i = this.#entries.length - 1; i >= 0; i--) {
      const entry = this.#entries[i];
      if (entry === undefined || entry.version <= readVersion) return false;
      for (const { begin, end } of entry.writes) if (end === undefined && holds(ranges, begin)) return true;
    }
    return false;
  }
}
