/** A new file or directory is certain to exist after a power failure only when the directory that contains its name was synced. */
import { closeSync, fsyncSync, mkdirSync, openSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { DIRECTORY_MODE } from '../private-files.js';

/**
 * Creates the directory with its parents, lets `create` make files in it, and syncs every directory that has got a new name. The directory
 * itself is always synced, because a process that made the files before may have been killed before it synced them.
 */
export function withNewNames<T>(directory: string, create: () => T, sync: (directory: string) => void = syncDirectory): T {
  const firstMade = mkdirSync(directory, { recursive: true, mode: DIRECTORY_MODE });
  const created = create();
  for (const changed of changedDirectories(directory, firstMade)) sync(changed);
  return created;
}

/** The directory itself, and those above it in which one was made. */
function changedDirectories(directory: string, firstMade: string | undefined): readonly string[] {
  const changed = [resolve(directory)];
  const top = firstMade === undefined ? changed[0] : dirname(resolve(firstMade));
  for (let at = resolve(directory); at !== top && at !== dirname(at); ) {
    at = dirname(at);
    changed.push(at);
  }
  return changed;
}

function syncDirectory(directory: string): void {
  // Windows cannot open directories, and keeps their changes in a journal.
  if (process.platform === 'win32') return;
  const handle = openSync(directory, 'r');
  try {
    fsyncSync(handle);
  } finally {
    closeSync(handle);
  }
}
