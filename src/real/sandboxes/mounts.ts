/**
 * Which files of the machine a `bubblewrap` sandbox sees: those of `readable`, without the node's own. An application is often installed in one of
 * the readable directories, as in `/usr/src/app`. Where the two overlap, the longer path decides.
 */
import { realpathSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import type { OwnPaths } from '../own-paths.js';

export interface Mount {
  readonly path: string;
  readonly kind: 'readable' | 'hidden-directory' | 'hidden-file';
}

/** Hiding one of these would leave no program that runs. Only the private files of an application that lies directly in one are hidden. */
const SYSTEM_DIRECTORIES: readonly string[] = ['/usr/bin', '/usr/lib', '/usr/lib64', '/usr/share', '/usr/local/bin', '/usr/local/lib'];

const contains = (directory: string, path: string): boolean => `${path}/`.startsWith(join(directory, '/'));

/** Empty for a path that does not exist. */
function realPathsOf(path: string): readonly string[] {
  try {
    return [realpathSync(path)];
  } catch {
    return [];
  }
}

/**
 * The mounts of one command, in the order in which they must be made. Links are followed each time, since a renewed certificate may be a new file.
 * @param programFiles the paths in the command line of the program, which stay visible inside the application
 */
export function mountsOf(readable: readonly string[], own: OwnPaths, programFiles: readonly string[]): readonly Mount[] {
  const listed = readable.map((path) => resolve(path));
  /** A directory can be readable under several names, as `/usr/lib` is under `/lib`. */
  const namesOf = (real: string): readonly string[] =>
    listed.flatMap((path) => realPathsOf(path).flatMap((root) => (contains(root, real) ? [join(path, relative(root, real))] : [])));
  const hidden = (real: string): readonly Mount[] =>
    namesOf(real).map((path) => ({ path, kind: statSync(real).isDirectory() ? 'hidden-directory' : 'hidden-file' }));
  const shown = (path: string): Mount => ({ path, kind: 'readable' });

  const application = own.application.flatMap(realPathsOf).filter((real) => !SYSTEM_DIRECTORIES.some((system) => contains(real, system)));
  const programs = programFiles.flatMap(realPathsOf).filter((real) => application.some((root) => real !== root && contains(root, real)));
  // Of two mounts at one path, the later one counts.
  const wanted = [
    ...application.flatMap(hidden),
    ...listed.map(shown),
    ...programs.flatMap(namesOf).map(shown),
    ...own.private.flatMap(realPathsOf).flatMap(hidden),
  ];
  const byLength = [...new Map(wanted.map((mount) => [mount.path, mount])).values()].sort((a, b) => a.path.length - b.path.length);
  // A mount inside a hidden directory would only show its name.
  const isInReadable = (mount: Mount): boolean =>
    byLength.findLast((outer) => outer !== mount && contains(outer.path, mount.path))?.kind === 'readable';
  return byLength.filter((mount) => mount.kind === 'readable' || isInReadable(mount));
}

/** The arguments of bubblewrap. A hidden directory is writable until it is mounted again as read-only. */
export function mountOptions({ path, kind }: Mount): readonly string[] {
  switch (kind) {
    case 'readable':
      // Bubblewrap would create the directories above a mount for its own user alone.
      return ['--dir', dirname(path), '--ro-bind-try', path, path];
    case 'hidden-directory':
      return ['--tmpfs', path];
    case 'hidden-file':
      return ['--ro-bind', '/dev/null', path];
  }
}
