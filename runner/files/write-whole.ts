/** Writes files whole or not at all, also on a disk that fills up. */
import { randomUUID } from 'node:crypto';
import { renameSync, rmSync, type Stats, writeFileSync } from 'node:fs';
import { open, realpath, rename, stat, unlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { UsageError } from '../../src/core/usage-error.js';
import { exact } from '../../src/core/secrets/exact-text.js';
import { PLUG_AND_PLAY_TEXT } from '../../src/core/optional-package.js';

export type FileContent = string | Uint8Array | Iterable<string | Uint8Array>;

/** The mode of a file that may hold a password. */
export const OWNER_ONLY = 0o600;

/** Beside the file, because a rename is atomic only within one file system. */
const temporaryFor = (path: string): string => join(dirname(path), `.${randomUUID()}.tmp`);

/** A pipe or a device, such as /dev/stdout. A rename would put a file in its place. */
const isStream = (stats: Stats | undefined): boolean => stats !== undefined && !stats.isFile() && !stats.isDirectory();

/** Files that are being written. A second Ctrl-C ends the process without running `finally`. */
const unfinished = new Set<string>();

function removeUnfinished(): void {
  for (const path of unfinished) rmSync(path, { force: true });
}

/**
 * Replaces the file, or rejects with the error of the system and leaves the file as it was. Follows a link, keeps the permissions, and creates
 * no folder. The package write-file-atomic does not notice a short write, and ends the process when `ulimit -f` is reached.
 */
export async function writeWhole(path: string, content: FileContent): Promise<void> {
  const target = await realpath(exact(path)).catch(() => path);
  const before = await stat(target).catch(() => undefined);
  if (isStream(before)) return writeFile(path, content);
  const temporary = temporaryFor(target);
  const file = await open(temporary, 'wx', before?.mode);
  if (unfinished.size === 0) process.on('exit', removeUnfinished);
  unfinished.add(temporary);
  try {
    try {
      await writeFile(file, content);
      if (before !== undefined) {
        // Only root may give a file away, and some file systems have neither owners nor permissions.
        await file.chown(before.uid, before.gid).catch(() => {});
        await file.chmod(before.mode).catch(() => {});
      }
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(temporary, target);
  } finally {
    rmSync(temporary, { force: true });
    unfinished.delete(temporary);
    if (unfinished.size === 0) process.off('exit', removeUnfinished);
  }
}

/** Replaces a file of the tool's own, or throws and leaves it as it was. */
export function writeWholeSync(path: string, text: string, mode?: number): void {
  const temporary = temporaryFor(path);
  try {
    writeFileSync(temporary, text, { flush: true, ...(mode !== undefined && { mode }) });
    renameSync(temporary, path);
  } finally {
    rmSync(temporary, { force: true });
  }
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
export async function errorOf(writing: Promise<unknown>): Promise<UsageError | undefined> {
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
  // The reader of a pipe would take the close after a probe for the end.
  if (isStream(await stat(path).catch(() => undefined))) return;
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
  new UsageError(`the ${what} cannot be written to '${exact(path)}': ${(error as Error).message}; ${remedyOf(error)}`, { cause: error });

const FULL = 'free some space, or name a file on another disk';
const TOO_LARGE = "raise the limit on file sizes with 'ulimit -f', or name a file on another disk";
const TOO_MANY = "close other programs, or raise the limit on open files with 'ulimit -n'";
/** The file handles of Yarn lack methods. */
const OTHER = process.versions['pnp'] === undefined ? 'name a file in a writable directory' : PLUG_AND_PLAY_TEXT;
const REMEDIES: Readonly<Record<string, string>> = { ENOSPC: FULL, EDQUOT: FULL, EFBIG: TOO_LARGE, EMFILE: TOO_MANY, ENFILE: TOO_MANY };

/** What to do about an error of the system. */
export const remedyOf = (error: unknown): string => REMEDIES[(error as NodeJS.ErrnoException).code ?? ''] ?? OTHER;

/** Whether `unwritten` has made this error for a lack of space. */
export const isOutOfSpace = (error: Error): boolean => [FULL, TOO_LARGE].includes(remedyOf(error.cause ?? {}));
