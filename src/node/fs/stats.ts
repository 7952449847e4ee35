/** Node's `Stats`, `BigIntStats`, `Dirent` and `StatFs` of simulated files. */
import { Dirent, Stats, statSync } from 'node:fs';
import type { Micros } from '../../core/ports.js';
import type { Entry, FileKind, Status } from '../../sim/disk/system-calls.js';
import { FILE_MODES } from '../linux/constants.js';

const { S_IFMT, S_IFREG, S_IFDIR, S_IFLNK, S_IFIFO, S_IFCHR, S_IFBLK, S_IFSOCK } = FILE_MODES;
const TYPE_BITS: Readonly<Record<FileKind, number>> = { file: S_IFREG, directory: S_IFDIR, link: S_IFLNK };
/** `UV_DIRENT_FILE` and its neighbours. */
const ENTRY_TYPES: Readonly<Record<FileKind, number>> = { file: 1, directory: 2, link: 3 };

const BLOCK_BYTES = 4096;
/** The unit of `blocks` on every system. */
const STAT_BLOCK_BYTES = 512;

function fieldsOf(status: Status): Record<string, number> {
  return {
    dev: 1,
    mode: TYPE_BITS[status.kind] | status.permissions,
    nlink: status.names,
    uid: status.user,
    gid: status.group,
    rdev: 0,
    blksize: BLOCK_BYTES,
    ino: status.number,
    size: status.length,
    blocks: Math.ceil(status.bytesUsed / STAT_BLOCK_BYTES),
  };
}

const timesOf = ({ accessed, modified, changed, created }: Status): readonly (readonly [string, Micros])[] => [
  ['atime', accessed],
  ['mtime', modified],
  ['ctime', changed],
  ['birthtime', created],
];

/** The keys under which Node keeps the nanoseconds within the second of each time, from which it makes `mtimeInstant` and the others. */
const PARTIAL_NANOS = Object.getOwnPropertySymbols(statSync(process.execPath));

export function statsOf(status: Status, bigint = false): Stats {
  const times = timesOf(status);
  if (bigint) return new BigIntStats(fieldsOf(status), times) as unknown as Stats; // as Node's own type of `stat` has it
  // The constructor is deprecated, and warns.
  const stats = Object.assign(Object.create(Stats.prototype) as Stats, fieldsOf(status));
  for (const [name, micros] of times) Object.assign(stats, { [`${name}Ms`]: micros / 1_000 });
  for (const [at, key] of PARTIAL_NANOS.entries()) Object.assign(stats, { [key]: ((times[at]?.[1] ?? 0) % 1_000_000) * 1_000 });
  return stats;
}

class BigIntStats {
  declare readonly mode: bigint;
  declare readonly atimeNs: bigint;
  declare readonly mtimeNs: bigint;
  declare readonly ctimeNs: bigint;
  declare readonly birthtimeNs: bigint;

  constructor(fields: Readonly<Record<string, number>>, times: readonly (readonly [string, Micros])[]) {
    const values: Record<string, unknown> = {};
    for (const [name, value] of Object.entries(fields)) values[name] = BigInt(value);
    for (const [name, micros] of times) values[`${name}Ms`] = BigInt(micros) / 1_000n;
    for (const [name, micros] of times) values[`${name}Ns`] = BigInt(micros) * 1_000n;
    for (const [name, micros] of times) values[name] = new Date(Math.floor(micros / 1_000));
    Object.assign(this, values);
  }

  get atimeInstant(): Temporal.Instant {
    return new Temporal.Instant(this.atimeNs);
  }
  get mtimeInstant(): Temporal.Instant {
    return new Temporal.Instant(this.mtimeNs);
  }
  get ctimeInstant(): Temporal.Instant {
    return new Temporal.Instant(this.ctimeNs);
  }
  get birthtimeInstant(): Temporal.Instant {
    return new Temporal.Instant(this.birthtimeNs);
  }

  isFile(): boolean {
    return this.#is(S_IFREG);
  }
  isDirectory(): boolean {
    return this.#is(S_IFDIR);
  }
  isSymbolicLink(): boolean {
    return this.#is(S_IFLNK);
  }
  isFIFO(): boolean {
    return this.#is(S_IFIFO);
  }
  isCharacterDevice(): boolean {
    return this.#is(S_IFCHR);
  }
  isBlockDevice(): boolean {
    return this.#is(S_IFBLK);
  }
  isSocket(): boolean {
    return this.#is(S_IFSOCK);
  }

  #is(type: number): boolean {
    return (Number(this.mode) & S_IFMT) === type;
  }
}

/** The types of Node do not describe the constructor. */
const NodeDirent = Dirent as unknown as new (name: string | Buffer, type: number, directory: string) => Dirent;

export const direntOf = ({ kind }: Entry, name: string | Buffer, directory: string): Dirent =>
  new NodeDirent(name, ENTRY_TYPES[kind], directory);
