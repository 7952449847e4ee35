/** `path` and `url` for a simulated process, whose working directory is not that of the tool. */
import path from 'node:path';
import url from 'node:url';

const ownPlatform = (original: path.PlatformPath, directory: () => string): path.PlatformPath => {
  const resolve = (...parts: string[]): string => original.resolve(directory(), ...parts);
  return { ...original, resolve, relative: (from, to) => original.relative(resolve(from), resolve(to)) };
};

/** The module `path`. Simulated machines have POSIX paths. */
export function pathsFrom(directory: () => string): path.PlatformPath {
  const posix = ownPlatform(path.posix, directory);
  return Object.assign(posix, { posix, win32: path.win32 });
}

export const urlsFrom = (directory: () => string): typeof url => ({
  ...url,
  pathToFileURL: (name, ...options) => url.pathToFileURL(path.posix.resolve(directory(), name), ...options),
});
