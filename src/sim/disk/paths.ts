/** Finds files as POSIX does: absolute paths with `.`, `..`, repeated slashes and symbolic links. The Disk port permits none of these. */
import type { Directory, Inode, Name } from './tree.js';
import { failure } from './tree.js';

/** Longest name in a directory, in bytes. */
const NAME_BYTES_MAX = 255;
/** Most symbolic links on one path. */
const LINKS_MAX = 40;

/** Reasons for a failure that only paths of POSIX have, beside those of `DiskErrorCode`. */
export type PathErrorCode = 'ELOOP' | 'ENAMETOOLONG' | 'EBUSY' | 'EPERM';

export class PathError extends Error {
  override readonly name = 'PathError';
  constructor(
    readonly code: PathErrorCode,
    message: string,
  ) {
    super(`${code}: ${message}`);
  }
}

/** Where a path leads. */
export interface Place extends Name {
  /** `.`, `..` or `/` if the path ends so. Such a name cannot be created, moved or removed. */
  readonly name: string;
  /** Undefined if nothing has that name. */
  readonly inode: Inode | undefined;
  /** The path ends with a slash, so only a directory fits. */
  readonly slash: boolean;
  /** The absolute path without `.`, `..` and symbolic links. */
  readonly path: string;
}

const utf8 = new TextEncoder();

/**
 * When a symbolic link at the end of a path is followed. It depends on a slash behind it. Functions that change names never follow it, and
 * those that may create a file refuse the slash.
 */
export type Follow = 'always' | 'before-slash' | 'unless-slash' | 'never';

const follows = (follow: Follow, slash: boolean): boolean => follow === 'always' || follow === (slash ? 'before-slash' : 'unless-slash');

/**
 * Follows an absolute path. Throws `PortError` or `PathError` if a directory on the way is
 * missing or none.
 */
export function lookUp(root: Directory, path: string, follow: Follow): Place {
  if (path === '') throw failure('ENOENT', 'an empty path leads nowhere');
  const pending = path.split('/').filter(Boolean).reverse();
  let slash = path.endsWith('/');
  let directory = root;
  let trail: string[] = [];
  let links = 0;
  const place = (at: Directory, name: string, inode: Inode | undefined): Place => ({
    directory: at,
    name,
    inode,
    slash,
    path: `/${trail.join('/')}`,
  });
  for (;;) {
    const name = pending.pop();
    if (name === undefined) return place(root, '/', root);
    const last = pending.length === 0;
    if (name === '.' || name === '..') {
      if (name === '..') {
        trail.pop();
        directory = directory.parent ?? directory;
      }
      if (last) return place(directory.parent ?? directory, name, directory);
      continue;
    }
    if (name.length > NAME_BYTES_MAX / 3 && utf8.encode(name).length > NAME_BYTES_MAX) {
      throw new PathError('ENAMETOOLONG', `a name on the way to ${path} has more than ${NAME_BYTES_MAX} bytes`);
    }
    const inode = directory.find(name);
    const target = inode?.attributes?.target;
    if (target !== undefined && (!last || follows(follow, slash))) {
      if (++links > LINKS_MAX) throw new PathError('ELOOP', `more than ${LINKS_MAX} symbolic links on the way to ${path}`);
      if (target.startsWith('/')) {
        directory = root;
        trail = [];
      }
      if (last && target.endsWith('/')) slash = true;
      pending.push(...target.split('/').filter(Boolean).reverse());
      continue;
    }
    trail.push(name);
    if (last) return place(directory, name, inode);
    if (inode === undefined) throw failure('ENOENT', `no directory ${name} on the way to ${path}`);
    if (inode.kind === 'file') throw failure('ENOTDIR', `${name} on the way to ${path} is a file`);
    directory = inode;
  }
}

/** The file or directory at a place. Throws `PortError` ENOENT if there is none, and ENOTDIR for a file whose path ends with a slash. */
export function existing({ inode, slash, path }: Place): Inode {
  if (inode === undefined) throw failure('ENOENT', `no file ${path}`);
  if (slash && inode.kind === 'file') throw failure('ENOTDIR', `${path} is a file`);
  return inode;
}

/** Whether the path ends with a name that can be created, moved and removed. */
export const isPlain = ({ name }: Place): boolean => name !== '.' && name !== '..' && name !== '/';
