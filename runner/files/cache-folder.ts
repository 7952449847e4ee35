/** The folder for files that kelpie-dst can make again: TLC, the state graphs of specs, and bundles of known bugs. */
import { homedir } from 'node:os';
import { isAbsolute, join, parse } from 'node:path';

/** Follows the XDG specification. The folder may be missing, and not writable. */
export function cacheFolder(environment: NodeJS.ProcessEnv = process.env): string {
  const cache = environment['XDG_CACHE_HOME'];
  // The XDG specification says to ignore an empty or relative path.
  return join(cache === undefined || !isAbsolute(cache) ? join(home(), '.cache') : cache, 'kelpie-dst');
}

/** The root where there is no home, as container engines set it. A relative path would put the cache in the working directory. */
function home(): string {
  const { root } = parse(process.execPath);
  try {
    const folder = homedir();
    return isAbsolute(folder) ? folder : root;
  } catch {
    // The user of the process has no entry in the list of users.
    return root;
  }
}
