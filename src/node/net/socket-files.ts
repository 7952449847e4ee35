/** The files of Unix sockets. Each is an empty file on the disk of the machine, and stays there if its process is killed. */
import type fs from 'node:fs';
import { posix } from 'node:path';

/** `sun_path` without its last zero. */
const PATH_BYTES_MAX = 107;
/** Every Linux has them, and a simulated disk gets them when they are used. */
const USUAL_DIRECTORIES = ['/run', '/var/run', '/tmp'];

/** Linux keeps such a name outside of the file system. */
const isAbstract = (path: string): boolean => path.startsWith('\0');

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? 'EINVAL';

/** The name of a socket within its machine, or the code of an error. */
export type SocketName = { readonly name: string } | { readonly code: string };

export function createSocketFile(files: typeof fs, path: string): SocketName {
  if (Buffer.byteLength(path) > PATH_BYTES_MAX) return { code: 'EINVAL' };
  if (isAbstract(path)) return { name: path };
  try {
    if (USUAL_DIRECTORIES.includes(posix.dirname(path))) files.mkdirSync(posix.dirname(path), { recursive: true });
    files.closeSync(files.openSync(path, 'wx', 0o777));
    return { name: files.realpathSync(path) };
  } catch (error) {
    // libuv reports a missing directory as EACCES.
    return { code: { EEXIST: 'EADDRINUSE', ENOENT: 'EACCES' }[codeOf(error)] ?? codeOf(error) };
  }
}

export function findSocketFile(files: typeof fs, path: string): SocketName {
  if (Buffer.byteLength(path) > PATH_BYTES_MAX) return { code: 'EINVAL' };
  try {
    return { name: isAbstract(path) ? path : files.realpathSync(path) };
  } catch (error) {
    return { code: codeOf(error) };
  }
}

export function removeSocketFile(files: typeof fs, name: string): void {
  try {
    if (!isAbstract(name)) files.unlinkSync(name);
  } catch {
    // libuv ignores it too.
  }
}
