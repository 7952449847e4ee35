/** Directories that survive a crash. A file name is durable only after a sync of its directory, and so for every parent. */
import { type Disk, PortError } from '../../core/ports.js';

/** Creates the directory and its missing parents, and makes their names durable. Errors: those of the disk. */
export async function makeDurableDirectory(disk: Disk, path: string): Promise<void> {
  await disk.makeDirectory(path);
  const names = path.split('/');
  for (let depth = 0; depth < names.length; depth++) {
    await disk.syncDirectory(depth === 0 ? '.' : names.slice(0, depth).join('/'));
  }
}

/** Removes a file if it exists. The removal is durable after a sync of the directory. Errors: those of the disk. */
export async function removeIfThere(disk: Disk, path: string): Promise<void> {
  try {
    await disk.remove(path);
  } catch (error) {
    if (!(error instanceof PortError) || error.code !== 'ENOENT') throw error;
  }
}
