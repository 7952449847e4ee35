/** `copyFile` and `cp`, as steps that run at once or in simulated time. */
import { constants, type Stats } from 'node:fs';
import { posix } from 'node:path';
import { integer, objectOf, pathOf } from './arguments.js';
import type { ContentFunctions, Context } from './contents.js';
import { fileError, isSystemCode, systemError, wrongType } from './errors.js';
import { codeOf, type NameFunctions } from './names.js';
import { settled, type Steps } from './steps.js';
import { FILE_FLAGS } from '../linux/constants.js';

const { COPYFILE_EXCL } = constants;
const COPY_MODE_MAX = 7;
const CHUNK_BYTES = 1024 * 1024;
const PERMISSIONS = 0o7777;

interface CopyOptions {
  readonly dereference: boolean;
  readonly errorOnExist: boolean;
  readonly force: boolean;
  readonly preserveTimestamps: boolean;
  readonly recursive: boolean;
  readonly verbatimSymlinks: boolean;
  readonly mode: number;
  readonly filter: ((source: string, target: string) => unknown) | undefined;
}

const isInside = (directory: string, path: string): boolean => path === directory || path.startsWith(`${directory}/`);

export function copyFunctions({ absolute }: Context, contents: ContentFunctions, names: NameFunctions) {
  function* copyFile(from: unknown, to: unknown, mode: unknown = 0): Steps<void> {
    const source = pathOf(from, 'src');
    const target = pathOf(to, 'dest');
    const exclusive = (integer(mode ?? 0, 'mode', 0, COPY_MODE_MAX) & COPYFILE_EXCL) !== 0;
    try {
      yield* contents.within(source, 'r', 0o666, (input) => copyFrom(input, target, exclusive));
    } catch (error) {
      // The operating system has one call for all of it.
      const code = codeOf(error);
      throw isSystemCode(code) ? systemError(code, 'copyfile', source, target) : error;
    }
  }

  function* copyFrom(input: number, target: string, exclusive: boolean): Steps<void> {
    const status = yield* contents.fstat(input);
    const flags = FILE_FLAGS.O_WRONLY | FILE_FLAGS.O_CREAT | (exclusive ? FILE_FLAGS.O_EXCL : 0);
    const output = yield* contents.open(target, flags, status.mode & PERMISSIONS);
    try {
      if ((yield* contents.fstat(output)).ino !== status.ino) yield* fill(output, input, status.mode & PERMISSIONS);
    } catch (error) {
      yield* contents.close(output);
      // Node removes the target after every failure, also one that existed before.
      yield* names.unlink(target);
      throw error;
    }
    yield* contents.close(output);
  }

  function* fill(output: number, input: number, permissions: number): Steps<void> {
    yield* contents.ftruncate(output, 0);
    yield* contents.fchmod(output, permissions);
    const chunk = new Uint8Array(CHUNK_BYTES);
    for (;;) {
      const count = yield* contents.read(input, chunk, null);
      if (count === 0) return;
      for (let done = 0; done < count; ) done += yield* contents.write(output, chunk.subarray(done, count), null);
    }
  }

  function* cp(from: unknown, to: unknown, given?: unknown): Steps<void> {
    const source = pathOf(from, 'src');
    const target = pathOf(to, 'dest');
    const { filter, ...options } = objectOf(given);
    if (filter !== undefined && typeof filter !== 'function') throw wrongType('options.filter', 'of type function', filter);
    yield* copy(source, target, {
      dereference: false,
      errorOnExist: false,
      force: true,
      preserveTimestamps: false,
      recursive: false,
      verbatimSymlinks: false,
      mode: 0,
      ...options,
      filter: filter as CopyOptions['filter'],
    });
  }

  function* copy(source: string, target: string, options: CopyOptions): Steps<void> {
    if (options.filter !== undefined && !(yield* settled(options.filter(source, target)))) return;
    const stat = options.dereference ? names.stat : names.lstat;
    const status = yield* stat(source);
    const replaced = yield* unlessMissing(stat(target));
    if (replaced?.ino === status.ino) throw fileError('ERR_FS_CP_EINVAL', 'EINVAL', 'cp', 'src and dest cannot be the same', target);
    if (status.isDirectory()) {
      yield* copyDirectory(source, target, status, replaced, options);
      return;
    }
    if (replaced?.isDirectory() === true) {
      const message = `cannot overwrite directory ${target} with non-directory ${source}`;
      throw fileError('ERR_FS_CP_NON_DIR_TO_DIR', 'ENOTDIR', 'cp', message, target);
    }
    yield* names.mkdir(posix.dirname(target), { recursive: true });
    if (replaced !== undefined) {
      if (!options.force) {
        if (options.errorOnExist) throw fileError('ERR_FS_CP_EEXIST', 'EEXIST', 'cp', `${target} already exists`, target);
        return;
      }
      yield* names.unlink(target);
    }
    if (status.isSymbolicLink()) {
      const linked = String(yield* names.readlink(source));
      const kept = options.verbatimSymlinks || posix.isAbsolute(linked);
      yield* names.symlink(kept ? linked : posix.join(posix.dirname(absolute(source)), linked), target);
      return;
    }
    yield* copyFile(source, target, options.mode);
    if (options.preserveTimestamps) yield* names.utimes(target, status.atime, status.mtime);
  }

  function* copyDirectory(source: string, target: string, status: Stats, replaced: Stats | undefined, options: CopyOptions): Steps<void> {
    if (replaced?.isDirectory() === false) {
      const message = `cannot overwrite non-directory ${target} with directory ${source}`;
      throw fileError('ERR_FS_CP_DIR_TO_NON_DIR', 'EISDIR', 'cp', message, target);
    }
    if (isInside(posix.normalize(absolute(source)), posix.normalize(absolute(target)))) {
      throw fileError('ERR_FS_CP_EINVAL', 'EINVAL', 'cp', `cannot copy ${source} to a subdirectory of self ${target}`, target);
    }
    if (!options.recursive) throw fileError('ERR_FS_EISDIR', 'EISDIR', 'cp', `${source} is a directory (not copied)`, source);
    if (replaced === undefined) yield* names.mkdir(target, { recursive: true });
    for (const { name } of yield* names.listed(source, 'opendir')) {
      yield* copy(posix.join(source, name), posix.join(target, name), options);
    }
    if (replaced === undefined) yield* names.chmod(target, status.mode & PERMISSIONS);
  }

  return { copyFile, cp };
}

function* unlessMissing(steps: Steps<Stats>): Steps<Stats | undefined> {
  try {
    return yield* steps;
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw error;
  }
}
