/** Closes the files that a terminated WASI thread has left open. `node:wasi` does not show their descriptors, so all of the process are examined. */
import { type BigIntStats, closeSync, existsSync, fstatSync, lstatSync, readdirSync, readlinkSync, realpathSync } from 'node:fs';
import { join } from 'node:path';

const LINKS = '/proc/self/fd';

/** Nothing else in the process may have a file of `home` open, which holds while its sandbox runs a command. Windows cannot list descriptors. */
export function closeFilesIn(home: string, hasLinks = existsSync(LINKS)): void {
  const real = attempt(() => realpathSync(home)) ?? home;
  const isInHome = hasLinks ? byPath(real) : byInode(real);
  const descriptors = attempt(() => readdirSync(hasLinks ? LINKS : '/dev/fd')) ?? [];
  for (const fd of descriptors.map(Number)) {
    // Other threads may have closed it since the listing.
    if (attempt(() => isInHome(fd)) === true) attempt(() => closeSync(fd));
  }
}

function byPath(home: string): (fd: number) => boolean {
  return (fd) => `${readlinkSync(`${LINKS}/${fd}`)}/`.startsWith(`${home}/`);
}

/** For macOS, where a descriptor has no link. It misses files that were deleted while open. */
function byInode(home: string): (fd: number) => boolean {
  const inodeOf = ({ dev, ino }: BigIntStats): string => `${dev} ${ino}`;
  const inodes = new Set<string>();
  const visit = (path: string): void => {
    const stats = lstatSync(path, { bigint: true });
    inodes.add(inodeOf(stats));
    if (stats.isDirectory()) for (const name of readdirSync(path)) attempt(() => visit(join(path, name)));
  };
  attempt(() => visit(home));
  return (fd) => inodes.has(inodeOf(fstatSync(fd, { bigint: true })));
}

function attempt<T>(call: () => T): T | undefined {
  try {
    return call();
  } catch {
    return undefined;
  }
}
