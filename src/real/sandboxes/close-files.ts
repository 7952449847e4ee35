/** Closes the files that a terminated WASI thread has left open. `node:wasi` does not show their descriptors, so they are found by their paths. */
import { closeSync, readdirSync, readlinkSync, realpathSync } from 'node:fs';

const DESCRIPTORS = '/proc/self/fd';

/**
 * Nothing else in the process may have a file of `home` open, which holds while its sandbox runs a command. Does nothing on systems without
 * `/proc`.
 */
export function closeFilesIn(home: string): void {
  const real = attempt(() => realpathSync(home)) ?? home;
  for (const fd of attempt(() => readdirSync(DESCRIPTORS)) ?? []) {
    // Other threads may have closed it since the listing.
    const path = attempt(() => readlinkSync(`${DESCRIPTORS}/${fd}`));
    if (path === real || path?.startsWith(`${real}/`) === true) attempt(() => closeSync(Number(fd)));
  }
}

function attempt<T>(call: () => T): T | undefined {
  try {
    return call();
  } catch {
    return undefined;
  }
}
