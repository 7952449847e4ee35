/** `path` and `url` for a simulated process, whose working directory is not that of the tool. */
import path from 'node:path';
import url from 'node:url';
import { pathToFileURL } from '../linux/file-urls.js';

const DRIVE = /^[a-z]:/i;

const ownPlatform = (original: typeof path, directory: () => string): typeof path => {
  const resolve = (...parts: string[]): string => {
    const resolved = original.resolve(directory(), ...parts);
    // On Windows, `path.win32` adds the real drive.
    return DRIVE.test(resolved) && !parts.some((part) => DRIVE.test(part)) ? resolved.replace(DRIVE, '') : resolved;
  };
  return { ...original, resolve, relative: (from, to) => original.relative(resolve(from), resolve(to)) };
};

/** The module `path`. Simulated machines have POSIX paths. */
export function pathsFrom(directory: () => string): typeof path {
  const posix = ownPlatform(path.posix, directory);
  const win32 = ownPlatform(path.win32, directory);
  const toNamespacedPath = (name: string): string => {
    if (typeof name !== 'string' || name === '') return name;
    const resolved = win32.resolve(name);
    return DRIVE.test(resolved) || resolved.startsWith('\\\\') ? path.win32.toNamespacedPath(resolved) : resolved;
  };
  Object.assign(win32, { posix, win32, toNamespacedPath });
  return Object.assign(posix, { posix, win32 });
}

type FromUrl = (address: string | URL, options?: url.FileUrlToPathOptions) => unknown;

/** `fileURLToPath`, and `fileURLToPathBuffer` where Node has it. */
const FROM_URLS = Object.entries(url)
  .filter(([name]) => name.startsWith('fileURLToPath'))
  .map(([name, convert]): [string, FromUrl] => [
    name,
    (address, options) => (convert as FromUrl)(address, { windows: options?.windows ?? false }),
  ]);

export const urlsFrom = (directory: () => string): typeof url => ({
  ...url,
  ...Object.fromEntries(FROM_URLS),
  pathToFileURL(name, options) {
    if (options?.windows === true) return url.pathToFileURL(name, options);
    return pathToFileURL(path.posix.resolve(directory(), name) + (name.endsWith('/') ? '/' : ''));
  },
});
