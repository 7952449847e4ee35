/** Only the user of a node may read what it stores, whatever the umask is. */
import { chmodSync, statSync } from 'node:fs';
import { join } from 'node:path';

export const FILE_MODE = 0o600;
export const DIRECTORY_MODE = 0o700;
const OF_OTHERS = 0o077;

/** Takes all rights from other users for those of the entries that this user owns. The directory itself may have other uses, as `/var/lib` has. */
export function makePrivate(directory: string, names: readonly string[]): void {
  for (const path of names.map((name) => join(directory, name))) {
    const found = statSync(path, { throwIfNoEntry: false });
    if (found !== undefined && found.uid === process.geteuid?.() && (found.mode & OF_OTHERS) !== 0)
      chmodSync(path, found.mode & ~OF_OTHERS);
  }
}
