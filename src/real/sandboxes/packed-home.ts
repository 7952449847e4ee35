/**
 * Packs the files and folders of a sandbox into bytes, and unpacks them. The format is a gzipped JSON list of `[path, mode, content]`, with the
 * content in base64 and null for a folder. Links and devices are refused, so that unpacked files cannot lead out of a sandbox.
 */
import { createHash } from 'node:crypto';
import { constants, type Dirent } from 'node:fs';
import { mkdir, open, readdir, writeFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { z } from 'zod';
import { type PackedFiles, SandboxError } from '../../core/ports.js';

const ENTRIES_MAX = 10_000;
/** Largest content of packed files, so that a few bytes cannot fill the disk. */
const UNPACKED_BYTES_MAX = 256 * 1_048_576;
const FILE_MODE = 0o600;
const PROGRAM_MODE = 0o700;

const zip = promisify(gzip);
const unzip = promisify(gunzip);

const isInside = (path: string): boolean => path !== '' && path === posix.normalize(path) && !/^(?:\/|\.\.?(?:\/|$))|\0|\/$/.test(path);

const packed = z
  .array(z.tuple([z.string().refine(isInside), z.union([z.literal(FILE_MODE), z.literal(PROGRAM_MODE)]), z.union([z.base64(), z.null()])]))
  .max(ENTRIES_MAX);
type Entry = z.infer<typeof packed>[number];

/** A program can cause these: by a mode, by a name that is not UTF-8, and by deep folders. */
const OF_THE_PROGRAM: readonly unknown[] = ['EACCES', 'ENOENT', 'ENAMETOOLONG'];

function failToPack(path: string, error: unknown): never {
  if (error instanceof SandboxError) throw error;
  const { code } = error as NodeJS.ErrnoException;
  if (!OF_THE_PROGRAM.includes(code)) throw new SandboxError('unavailable', `${path} could not be packed: ${String(error)}`);
  throw new SandboxError('invalid-argument', `${path} cannot be kept (${code}); it must be readable, with a short path in UTF-8`);
}

/** Errors: `too-large`, `invalid-argument` for anything but readable files and folders, `unavailable`. */
export async function packHome(home: string, bytesMax: number): Promise<Omit<PackedFiles, 'commands'>> {
  const entries: Entry[] = [];
  let left = UNPACKED_BYTES_MAX;
  const add = async (folder: string, entry: Dirent): Promise<void> => {
    const path = posix.join(folder, entry.name);
    if (entries.length >= ENTRIES_MAX) throw new SandboxError('too-large', `there are more than ${ENTRIES_MAX} files and folders`);
    if (entry.isDirectory()) {
      entries.push([path, PROGRAM_MODE, null]);
      return addAll(path);
    }
    if (!entry.isFile()) throw new SandboxError('invalid-argument', `${path} is neither a file nor a folder and cannot be kept; remove it`);
    // A program that still runs could replace the file by a link.
    const file = await open(join(home, path), constants.O_RDONLY | constants.O_NOFOLLOW);
    try {
      const { mode, size } = await file.stat();
      left -= size;
      if (left < 0) throw new SandboxError('too-large', `the files take more than ${UNPACKED_BYTES_MAX} bytes`);
      entries.push([path, (mode & 0o100) === 0 ? FILE_MODE : PROGRAM_MODE, (await file.readFile()).toString('base64')]);
    } finally {
      await file.close();
    }
  };
  const addAll = async (folder: string): Promise<void> => {
    const found = await readdir(join(home, folder), { withFileTypes: true });
    for (const entry of found.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      await add(folder, entry).catch((error: unknown) => failToPack(posix.join(folder, entry.name), error));
    }
  };
  await addAll('').catch((error: unknown) => failToPack('.', error));
  const bytes = await zip(JSON.stringify(entries));
  if (bytes.length > bytesMax) {
    throw new SandboxError(
      'too-large',
      `the packed files take ${bytes.length} bytes, more than the ${bytesMax} that are kept; remove some`,
    );
  }
  return { bytes: new Uint8Array(bytes), sha256: createHash('sha256').update(bytes).digest('hex') };
}

/** Writes packed files into an empty folder. Errors: `damaged`. */
export async function unpackHome(home: string, bytes: Uint8Array): Promise<void> {
  let entries: readonly Entry[];
  try {
    entries = packed.parse(JSON.parse((await unzip(bytes, { maxOutputLength: 2 * UNPACKED_BYTES_MAX })).toString('utf8')));
  } catch (error) {
    const why = error instanceof z.ZodError ? 'an entry is no file or folder inside of the sandbox' : String(error);
    throw new SandboxError('damaged', `these bytes are no packed files: ${why}`);
  }
  for (const [path, mode, content] of entries) {
    if (content === null) await mkdir(join(home, path), { recursive: true });
    else await writeFile(join(home, path), Buffer.from(content, 'base64'), { mode, flag: 'wx' });
  }
}
