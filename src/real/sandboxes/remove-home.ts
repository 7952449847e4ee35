/** Removes the files of a sandbox. Programs leave read-only folders, such as caches of packages, which only root can empty as they are. */
import { chmod, lstat, readdir, rm } from 'node:fs/promises';

/** Does nothing if there is no such folder. Errors: those of the file system. */
export async function removeHome(home: string): Promise<void> {
  const remove = (): Promise<void> => rm(home, { recursive: true, force: true });
  try {
    await remove();
  } catch {
    await unlock(Buffer.from(home));
    await remove();
  }
}

/** Follows no link. Paths are bytes, because names need not be UTF-8. */
async function unlock(path: Buffer): Promise<void> {
  try {
    if (!(await lstat(path)).isDirectory()) return;
    await chmod(path, 0o700);
    for (const name of await readdir(path, 'buffer')) await unlock(Buffer.concat([path, Buffer.from('/'), name]));
  } catch (error) {
    // A removal that has failed in one folder may still be at work in others.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}
