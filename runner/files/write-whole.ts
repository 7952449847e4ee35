/** Writes files whole or not at all, also on a disk that fills up. */
import { open, unlink, writeFile } from 'node:fs/promises';
import { UsageError } from '../../src/core/usage-error.js';

export type FileContent = string | Uint8Array | Iterable<string | Uint8Array>;

/**
 * Node ignores SIGXFSZ, so that a write beyond `ulimit -f` fails with EFBIG. write-file-atomic would end the process on that signal, or restore
 * the default that does, unless there is another listener.
 */
function keepRunning(): void {}

/** Replaces the file, or rejects with the error of the system and leaves the file as it was. Creates no folder. */
export async function writeWhole(path: string, content: FileContent): Promise<void> {
  if (!process.listeners('SIGXFSZ').includes(keepRunning)) process.on('SIGXFSZ', keepRunning);
  // Loaded only here: most threads write nothing.
  const { default: writeFileAtomic } = await import('write-file-atomic');
  // write-file-atomic asks the system only once to write, and does not notice when it has written only a part. `writeFile` asks until
  // everything is written or an error says why not.
  const fill = (temporary: string): unknown => writeFile(temporary, content, { flag: 'r+' });
  await writeFileAtomic(path, '', { tmpfileCreated: fill });
}

/** `writeWhole` for a result of a command. Throws UsageError; `what` names the result in the message. */
export async function writeResult(path: string, what: string, content: FileContent): Promise<void> {
  try {
    await writeWhole(path, content);
  } catch (error) {
    throw unwritten(path, what, error);
  }
}

/** The error of a result that could not be written, for commands that print their findings before they end with it. */
export async function errorOf(writing: Promise<void>): Promise<UsageError | undefined> {
  try {
    await writing;
    return undefined;
  } catch (error) {
    if (error instanceof UsageError) return error;
    throw error;
  }
}

/** Checks before long work whether its result can be written. Throws UsageError if not. Changes nothing. */
export async function probeWritable(path: string, what: string): Promise<void> {
  const neighbour = `${path}.${process.pid}.probe`;
  try {
    // Permissions are not reliable (root, read-only mounts), so this creates a file.
    const file = await open(neighbour, 'wx');
    await file.close();
    await unlink(neighbour);
    // Detects a directory or a protected file with this name.
    await openExisting(path);
  } catch (error) {
    throw unwritten(path, what, error);
  }
}

async function openExisting(path: string): Promise<void> {
  try {
    const file = await open(path, 'r+');
    await file.close();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

/** What happened, why, and what to do. */
export const unwritten = (path: string, what: string, error: unknown): UsageError =>
  new UsageError(`the ${what} cannot be written to '${path}': ${(error as Error).message}; ${remedyOf(error)}`);

const FULL = 'free some space, or name a file on another disk';
const TOO_LARGE = "raise the limit on file sizes with 'ulimit -f', or name a file on another disk";
const TOO_MANY = "close other programs, or raise the limit on open files with 'ulimit -n'";
const REMEDIES: Readonly<Record<string, string>> = { ENOSPC: FULL, EDQUOT: FULL, EFBIG: TOO_LARGE, EMFILE: TOO_MANY, ENFILE: TOO_MANY };

/** What to do about an error of the system. */
export const remedyOf = (error: unknown): string =>
  REMEDIES[(error as NodeJS.ErrnoException).code ?? ''] ?? 'name a file in a writable folder';
