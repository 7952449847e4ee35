/** LMDB does not say who holds its write lock. So each writer notes its process id in a file as soon as it has the lock. */
import { closeSync, constants, openSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { FILE_MODE } from '../private-files.js';

export const NOTE_FILE = 'writer.pid';
/** Each id covers the previous one. */
const LENGTH = 12;

/** The note only serves messages, so a full disk or a missing permission must not fail a commit. */
function attempt<T>(call: () => T): T | undefined {
  try {
    return call();
  } catch {
    return undefined;
  }
}

export class LockNote {
  readonly #file: number | undefined;

  constructor(directory: string) {
    this.#file = attempt(() =>
      openSync(join(directory, NOTE_FILE), constants.O_WRONLY | constants.O_CREAT | constants.O_NONBLOCK, FILE_MODE),
    );
  }

  write(): void {
    const file = this.#file;
    if (file !== undefined) attempt(() => writeSync(file, String(process.pid).padEnd(LENGTH), 0));
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
  }
}

/** For a commit that has waited for seconds. */
export function whyStalled(directory: string): string {
  const pid = Number(attempt(() => readFileSync(join(directory, NOTE_FILE), 'utf8')));
  const waits = `commits to the store in ${directory} are waiting`;
  if (!(pid > 0) || pid === process.pid) return `${waits} for the disk, or for a process that is opening the store`;
  return `${waits} for process ${pid}, which holds its write lock. If that process is stopped, continue it (kill -CONT ${pid}) or end it`;
}
