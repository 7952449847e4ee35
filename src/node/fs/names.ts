/** Functions on paths and directories, as steps that run at once or in simulated time. */
import { constants, type Dirent, type Stats } from 'node:fs';
import { posix } from 'node:path';
import type { Follow } from '../../sim/disk/paths.js';
import type { Call, Entry, Status } from '../../sim/disk/system-calls.js';
import { boolean, encoded, integer, modeOf, objectOf, optionsOf, pathOf, timeOf } from './arguments.js';
import { checkSignal, type Context, DEVICES, deviceStatus, local, ownerOf } from './contents.js';
import { fileError, systemError, wrongValue } from './errors.js';
import { direntOf, statsOf } from './stats.js';
import { ask, type Steps } from './steps.js';
import { namesToFollow } from './realpath-names.js';

const { X_OK } = constants;
const BLOCK_BYTES = 4096;
/** Of ext4. */
const FILE_SYSTEM_TYPE = 0xef53;
const PERMISSIONS = 0o7777;
const EXECUTABLE = 0o111;

export const codeOf = (error: unknown): unknown => (error instanceof Error && 'code' in error ? error.code : undefined);

export type NameFunctions = ReturnType<typeof nameFunctions>;

export function nameFunctions({ calls, absolute, umask, wallMicros }: Context) {
  function statusAt(name: string, follow: Follow): Call<Status> {
    const device = DEVICES.get(name);
    return device === undefined ? calls.stat(absolute(name), follow) : local(name, () => deviceStatus(device, wallMicros()));
  }

  function* stat(path: unknown, options?: unknown): Steps<Stats> {
    const name = pathOf(path);
    checkSignal(optionsOf(options));
    return statsOf(yield* ask(statusAt(name, 'always'), 'stat', name), optionsOf(options).bigint === true);
  }

  function* lstat(path: unknown, options?: unknown): Steps<Stats> {
    const name = pathOf(path);
    checkSignal(optionsOf(options));
    return statsOf(yield* ask(statusAt(name, 'before-slash'), 'lstat', name), optionsOf(options).bigint === true);
  }

  function* statfs(path: unknown, options?: unknown): Steps<object> {
    const name = pathOf(path);
    yield* ask(calls.stat(absolute(name), 'always'), 'statfs', name);
    const { bytesMax, bytesUsed } = yield* ask(calls.space(), 'statfs', name);
    const blocks = Math.floor(bytesMax / BLOCK_BYTES);
    const free = Math.max(0, Math.floor((bytesMax - bytesUsed) / BLOCK_BYTES));
    const fields = {
      type: FILE_SYSTEM_TYPE,
      bsize: BLOCK_BYTES,
      frsize: BLOCK_BYTES,
      blocks,
      bfree: free,
      bavail: free,
      files: blocks,
      ffree: free,
    };
    if (optionsOf(options).bigint !== true) return fields;
    return Object.fromEntries(Object.entries(fields).map(([key, value]) => [key, BigInt(value)]));
  }

  /** Nothing restricts reading and writing, as for the root user. Only files that nobody may execute are refused. */
  function* access(path: unknown, mode: unknown = 0): Steps<void> {
    const name = pathOf(path);
    const wanted = integer(mode ?? 0, 'mode', 0, 7);
    const { kind, permissions } = yield* ask(statusAt(name, 'always'), 'access', name);
    if ((wanted & X_OK) !== 0 && kind === 'file' && (permissions & EXECUTABLE) === 0) throw systemError('EACCES', 'access', name);
  }

  function* exists(path: unknown): Steps<boolean> {
    try {
      yield* access(path);
      return true;
    } catch (error) {
      if (codeOf(error) === undefined) throw error;
      return false;
    }
  }

  function* chmod(path: unknown, mode: unknown): Steps<void> {
    const name = pathOf(path);
    yield* ask(calls.setAttributes(absolute(name), { permissions: modeOf(mode) & PERMISSIONS }), 'chmod', name);
  }

  function* chown(path: unknown, user: unknown, group: unknown): Steps<void> {
    const name = pathOf(path);
    yield* ask(calls.setAttributes(absolute(name), ownerOf(user, group)), 'chown', name);
  }

  function* lchown(path: unknown, user: unknown, group: unknown): Steps<void> {
    const name = pathOf(path);
    yield* ask(calls.setAttributes(absolute(name), ownerOf(user, group), 'before-slash'), 'lchown', name);
  }

  function* setTimes(path: unknown, accessed: unknown, modified: unknown, follow: Follow): Steps<void> {
    const name = pathOf(path);
    const change = { accessed: timeOf(accessed, wallMicros()), modified: timeOf(modified, wallMicros()) };
    yield* ask(calls.setAttributes(absolute(name), change, follow), follow === 'always' ? 'utime' : 'lutime', name);
  }

  const utimes = (path: unknown, accessed: unknown, modified: unknown): Steps<void> => setTimes(path, accessed, modified, 'always');
  const lutimes = (path: unknown, accessed: unknown, modified: unknown): Steps<void> => setTimes(path, accessed, modified, 'before-slash');

  /** Ends with the first directory that it created, if it is recursive. */
  function* mkdir(path: unknown, given?: unknown): Steps<string | undefined> {
    const options = typeof given === 'number' || typeof given === 'string' ? { mode: given } : objectOf(given ?? undefined);
    const name = pathOf(path);
    const recursive = boolean(options.recursive ?? false, 'options.recursive');
    const permissions = modeOf(options.mode, 0o777) & ~umask() & PERMISSIONS;
    if (recursive) return yield* makeParents(name, permissions);
    yield* ask(calls.makeDirectory(absolute(name), permissions), 'mkdir', name);
    return undefined;
  }

  function* makeParents(path: string, permissions: number): Steps<string | undefined> {
    const pending = [path];
    let first: string | undefined;
    for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
      try {
        yield* ask(calls.makeDirectory(absolute(next), permissions), 'mkdir', path);
        first ??= next;
      } catch (error) {
        const code = codeOf(error);
        const parent = next.includes('/') ? next.slice(0, next.lastIndexOf('/')) : next;
        if (code === 'ENOENT' && parent !== next && parent !== '') pending.push(next, parent);
        else if (code !== 'EEXIST') throw error;
        else if (!(yield* isDirectory(next, path))) throw pending.length > 0 ? systemError('ENOTDIR', 'mkdir', path) : error;
      }
    }
    return first;
  }

  function* isDirectory(path: string, asked: string): Steps<boolean> {
    return (yield* ask(calls.stat(absolute(path), 'always'), 'mkdir', asked)).kind === 'directory';
  }

  function* mkdtemp(prefix: unknown, options?: unknown): Steps<string | Buffer> {
    const start = pathOf(prefix, 'prefix');
    const { encoding } = optionsOf(options);
    for (;;) {
      const path = start + calls.temporaryLetters();
      try {
        yield* ask(calls.makeDirectory(absolute(path), 0o700), 'mkdtemp', `${start}XXXXXX`);
        return encoded(path, encoding);
      } catch (error) {
        if (codeOf(error) !== 'EEXIST') throw error;
      }
    }
  }

  const listed = (path: string, syscall = 'scandir'): Steps<readonly Entry[]> => ask(calls.list(absolute(path)), syscall, path);

  function* readdir(path: unknown, given?: unknown): Steps<(string | Buffer | Dirent)[]> {
    const options = optionsOf(given);
    const root = pathOf(path);
    const recursive = boolean(options.recursive ?? false, 'options.recursive');
    const found: (string | Buffer | Dirent)[] = [];
    const pending = [root];
    for (const directory of pending) {
      for (const entry of yield* listed(directory)) {
        const inner = posix.join(directory, entry.name);
        // Node follows links to directories when it lists only names.
        const isLinked = recursive && entry.kind === 'link' && options.withFileTypes !== true && (yield* exists(`${inner}/`));
        if (isLinked || (recursive && entry.kind === 'directory')) pending.push(inner);
        if (options.withFileTypes === true) found.push(direntOf(entry, encoded(entry.name, options.encoding), directory));
        else found.push(encoded(recursive ? posix.relative(root, inner) : entry.name, options.encoding));
      }
    }
    return found;
  }

  function* unlink(path: unknown): Steps<void> {
    const name = pathOf(path);
    yield* ask(calls.remove(absolute(name)), 'unlink', name);
  }

  function* rmdir(path: unknown, given?: unknown): Steps<void> {
    const name = pathOf(path);
    const { recursive } = objectOf(given);
    if (recursive !== undefined) throw wrongValue('options.recursive', recursive, 'is no longer supported');
    yield* ask(calls.removeDirectory(absolute(name)), 'rmdir', name);
  }

  function* rm(path: unknown, given?: unknown): Steps<void> {
    const name = pathOf(path);
    const options = objectOf(given);
    const recursive = boolean(options.recursive ?? false, 'options.recursive');
    const force = boolean(options.force ?? false, 'options.force');
    integer(options.retryDelay ?? 0, 'options.retryDelay', 0, 2 ** 31 - 1);
    integer(options.maxRetries ?? 0, 'options.maxRetries', 0, 2 ** 32 - 1);
    try {
      if (!recursive && (yield* lstat(name)).isDirectory()) {
        throw fileError('ERR_FS_EISDIR', 'EISDIR', 'rm', 'is a directory', name);
      }
      if (recursive && !force) yield* lstat(name);
    } catch (error) {
      if (force && codeOf(error) === 'ENOENT') return;
      throw error;
    }
    yield* removeTree(name);
  }

  /** Removes a file, or a directory with its content. Something that another has removed in the meantime is no error. */
  function* removeTree(path: string): Steps<void> {
    try {
      if (!(yield* lstat(path)).isDirectory()) {
        yield* unlink(path);
        return;
      }
      for (const { name } of yield* listed(path)) yield* removeTree(`${path}/${name}`);
      yield* rmdir(path);
    } catch (error) {
      if (codeOf(error) !== 'ENOENT') throw error;
    }
  }

  function* rename(from: unknown, to: unknown): Steps<void> {
    const source = pathOf(from, 'oldPath');
    const target = pathOf(to, 'newPath');
    yield* ask(calls.rename(absolute(source), absolute(target)), 'rename', source, target);
  }

  function* link(from: unknown, to: unknown): Steps<void> {
    const source = pathOf(from, 'existingPath');
    const target = pathOf(to, 'newPath');
    yield* ask(calls.link(absolute(source), absolute(target)), 'link', source, target);
  }

  function* symlink(to: unknown, path: unknown): Steps<void> {
    const target = pathOf(to, 'target');
    const name = pathOf(path);
    yield* ask(calls.symbolicLink(target, absolute(name)), 'symlink', target, name);
  }

  function* readlink(path: unknown, options?: unknown): Steps<string | Buffer> {
    const { encoding } = optionsOf(options);
    const name = pathOf(path, 'oldPath');
    return encoded(yield* ask(calls.readLink(absolute(name)), 'readlink', name), encoding);
  }

  /** As the operating system answers, for `realpath.native` and the promise. */
  function* nativeRealpath(path: unknown, options?: unknown): Steps<string | Buffer> {
    const { encoding } = optionsOf(options);
    const name = pathOf(path);
    return encoded(yield* ask(calls.realPath(absolute(name)), 'realpath', name), encoding);
  }

  /** As Node's own code does it: it looks at one name after the other. */
  function* realpath(path: unknown, options?: unknown): Steps<string | Buffer> {
    const { encoding } = optionsOf(options);
    let pending = namesToFollow(absolute(pathOf(path)));
    let done = '';
    for (let name = pending.shift(); name !== undefined; name = pending.shift()) {
      const next = `${done}/${name}`;
      if (name === '..') {
        done = done.slice(0, done.lastIndexOf('/'));
      } else if ((yield* lstat(next)).isSymbolicLink()) {
        // A link that leads nowhere fails here.
        yield* stat(next);
        const target = String(yield* readlink(next));
        pending = [...namesToFollow(target.startsWith('/') ? target : `${done}/${target}`), ...pending];
        done = '';
      } else {
        done = next;
      }
    }
    return encoded(done === '' ? '/' : done, encoding);
  }

  return {
    stat,
    lstat,
    statfs,
    access,
    exists,
    chmod,
    chown,
    lchown,
    utimes,
    lutimes,
    mkdir,
    mkdtemp,
    readdir,
    listed,
    unlink,
    rmdir,
    rm,
    rename,
    link,
    symlink,
    readlink,
    nativeRealpath,
    realpath,
  };
}
