/**
 * Packs the files and directories of a sandbox into bytes. The format is a gzipped JSON list of `[path, mode, content]` without white space,
 * with the content in base64 and null for a directory. Links and devices are refused, so that unpacked files cannot lead out of a sandbox.
 *
 * A program makes large files at no cost to itself, so only one block of a file is in memory at a time.
 */
import { createHash } from 'node:crypto';
import { constants, type Dirent } from 'node:fs';
import { type FileHandle, open, opendir } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { type PackedFiles, SandboxError } from '../../core/ports.js';

export const ENTRIES_MAX = 10_000;
/** Largest content of packed files, so that a few bytes cannot fill the disk. */
export const UNPACKED_BYTES_MAX = 256 * 1_048_576;
export const FILE_MODE = 0o600;
export const PROGRAM_MODE = 0o700;
/** A multiple of 3, so that the base64 of a file is that of its blocks in a row. */
const BLOCK_BYTES = 3 * 65_536;

const zip = promisify(gzip);
let zeros: { readonly block: Buffer; readonly zipped: Promise<Buffer> } | undefined;

/** Compresses a long string piece by piece. Gzip allows several members in a row, and reads them as one stream. */
class Zipped {
  readonly #bytesMax: number;
  readonly #members: Buffer[] = [];
  #bytes = 0;
  #pending = '';

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  async add(piece: string): Promise<void> {
    this.#pending += piece;
    if (this.#pending.length >= 4 * BLOCK_BYTES) await this.#flush();
  }

  /** Adds a block as base64. The holes of sparse files are compressed only once. */
  async addBlock(block: Buffer): Promise<void> {
    zeros ??= { block: Buffer.alloc(BLOCK_BYTES), zipped: zip(Buffer.alloc(BLOCK_BYTES).toString('base64')) };
    if (!block.equals(zeros.block)) return this.add(block.toString('base64'));
    await this.#flush();
    this.#keep(await zeros.zipped);
  }

  async end(): Promise<Uint8Array> {
    await this.#flush();
    return new Uint8Array(Buffer.concat(this.#members));
  }

  async #flush(): Promise<void> {
    if (this.#pending === '') return;
    this.#keep(await zip(this.#pending));
    this.#pending = '';
  }

  #keep(member: Buffer): void {
    this.#members.push(member);
    this.#bytes += member.length;
    if (this.#bytes <= this.#bytesMax) return;
    throw new SandboxError('too-large', `the packed files take more than the ${this.#bytesMax} bytes that are kept; remove some`);
  }
}

/** A program can cause these: by a mode, by a name that is not UTF-8, and by deep directories. */
const OF_THE_PROGRAM: readonly unknown[] = ['EACCES', 'ENOENT', 'ENAMETOOLONG'];

function failToPack(path: string, error: unknown): never {
  if (error instanceof SandboxError) throw error;
  const { code } = error as NodeJS.ErrnoException;
  if (!OF_THE_PROGRAM.includes(code)) throw new SandboxError('unavailable', `${path} could not be packed: ${String(error)}`);
  throw new SandboxError('invalid-argument', `${path} cannot be kept (${code}); it must be readable, with a short path in UTF-8`);
}

/** Errors: `too-large`, `invalid-argument` for anything but readable files and directories, `unavailable`. */
export async function packHome(home: string, bytesMax: number): Promise<Omit<PackedFiles, 'commands'>> {
  const zipped = new Zipped(bytesMax);
  const block = Buffer.allocUnsafe(BLOCK_BYTES);
  let listed = 0;
  let separator = '';
  let left = UNPACKED_BYTES_MAX;
  const begin = async (path: string, mode: number): Promise<void> => {
    await zipped.add(`${separator}[${JSON.stringify(path)},${mode},`);
    separator = ',';
  };
  const addContent = async (file: FileHandle, size: number): Promise<void> => {
    for (let at = 0; at < size; at += BLOCK_BYTES) {
      const { bytesRead } = await file.read(block, 0, Math.min(BLOCK_BYTES, size - at), at);
      await zipped.addBlock(block.subarray(0, bytesRead));
      if (bytesRead < BLOCK_BYTES) return;
    }
  };
  const add = async (path: string, entry: Dirent): Promise<void> => {
    if (entry.isDirectory()) {
      await begin(path, PROGRAM_MODE);
      await zipped.add('null]');
      return addAll(path);
    }
    if (!entry.isFile())
      throw new SandboxError('invalid-argument', `${path} is neither a file nor a directory and cannot be kept; remove it`);
    // A program that still runs could replace the file by a link.
    const file = await open(join(home, path), constants.O_RDONLY | constants.O_NOFOLLOW);
    try {
      const { mode, size } = await file.stat();
      left -= size;
      if (left < 0) throw new SandboxError('too-large', `the files take more than ${UNPACKED_BYTES_MAX} bytes`);
      await begin(path, (mode & 0o100) === 0 ? FILE_MODE : PROGRAM_MODE);
      await zipped.add('"');
      await addContent(file, size);
      await zipped.add('"]');
    } finally {
      await file.close();
    }
  };
  const addAll = async (directory: string): Promise<void> => {
    const found: Dirent[] = [];
    for await (const entry of await opendir(join(home, directory))) {
      if (++listed > ENTRIES_MAX) throw new SandboxError('too-large', `there are more than ${ENTRIES_MAX} files and directories`);
      found.push(entry);
    }
    for (const entry of found.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const path = posix.join(directory, entry.name);
      await add(path, entry).catch((error: unknown) => failToPack(path, error));
    }
  };
  await zipped.add('[');
  await addAll('').catch((error: unknown) => failToPack('.', error));
  await zipped.add(']');
  const bytes = await zipped.end();
  return { bytes, sha256: createHash('sha256').update(bytes).digest('hex') };
}
