/**
 * Stands in for `require('fs')` in a simulated process: `simulatedFs({ ...platform, workingDirectory: () => '/app' })`. Its files are on the
 * simulated disk, with the page cache, the losses of a crash and the faults. Asynchronous functions take the time of the disk. Synchronous
 * ones take none.
 */
import * as nodeFs from 'node:fs';
import type { Clock, Disk, Micros } from '../../core/ports.js';
import { Session } from '../../sim/disk/session.js';
import { SystemCalls } from '../../sim/disk/system-calls.js';
import { UsageError } from '../../core/usage-error.js';
import { bufferOf, bytesOf, dataOf, descriptor, integer, optionsOf, pathOf, timeOf } from './arguments.js';
import { appending, checkSignal, type Context, contentFunctions, UMASK } from './contents.js';
import { copyFunctions } from './copies.js';
import { Dir } from './directory.js';
import { stateError } from './errors.js';
import { FileHandle } from './file-handle.js';
import { Forms, type StepsFunction } from './forms.js';
import { codeOf, nameFunctions } from './names.js';
import { addCodeOverFiles } from './over-files.js';
import { direntOf } from './stats.js';
import type { Steps } from './steps.js';
import { streamsOver } from './streams.js';
import { temporaryFunctions } from './temporary.js';
import { readTransfer, writeTransfer } from './transfers.js';
import { watchFunctions } from './watching.js';
import { FS_CONSTANTS } from '../linux/modules.js';

/** What the file functions need of their process. */
export interface FsProcess extends Partial<Pick<Context, 'umask' | 'readInput' | 'randomBytes'>> {
  /** That of its simulated platform. Events of this disk run the callbacks, as the process that owns it. */
  readonly disk: Disk;
  /** For the times of files. */
  readonly clock: Pick<Clock, 'wallMicros'>;
  /** An absolute path. Relative ones start there. */
  workingDirectory(): string;
  /**
   * Files that are on the disk before the first program runs, by their absolute paths: templates, settings, whatever a program reads from its
   * own folder. Those that exist stay as they are.
   */
  readonly installed?: Readonly<Record<string, string | Uint8Array>>;
  /** Keeps the process running, for a watcher. */
  readonly hold?: (resource: string) => () => void;
  /** Makes the error of a function that the simulated disk lacks. */
  readonly refusal?: (api: string) => Error;
  /** Takes what the program writes to the descriptors 1 and 2. When absent, it is dropped. */
  print?(stream: 'stdout' | 'stderr', bytes: Uint8Array): void;
}

/** Exists on every machine before its first program runs. */
const TEMPORARY_DIRECTORY = '/tmp';

export function simulatedFs({ disk, clock, workingDirectory, installed = {}, hold = () => () => {}, ...own }: FsProcess): typeof nodeFs {
  if (!(disk instanceof Session)) throw new UsageError('simulatedFs needs the disk of a simulated platform, and got another one');
  const wallMicros = (): Micros => clock.wallMicros();
  const calls = new SystemCalls(disk, wallMicros);
  calls.install(TEMPORARY_DIRECTORY);
  calls.install(workingDirectory());
  for (const [path, content] of Object.entries(installed)) calls.install(path, dataOf(content, 'utf8'));
  const context: Context = {
    calls,
    absolute: (path: string): string => (path === '' || path.startsWith('/') ? path : `${workingDirectory()}/${path}`),
    wallMicros,
    print: own.print ?? (() => {}),
    umask: own.umask ?? (() => UMASK),
    readInput: own.readInput ?? (() => new Uint8Array()),
    randomBytes: own.randomBytes ?? ((length) => new Uint8Array(length)),
  };
  const contents = contentFunctions(context);
  const names = nameFunctions(context);
  const copies = copyFunctions(context, contents, names);
  const forms = new Forms(disk);

  function* opendir(path: unknown, options?: unknown): Steps<Dir> {
    const name = pathOf(path);
    const { recursive, bufferSize = 1 } = optionsOf(options);
    integer(bufferSize, 'options.bufferSize', 1, 2 ** 32 - 1);
    if (recursive === true) {
      return new Dir(name, (yield* names.readdir(name, { recursive: true, withFileTypes: true })) as nodeFs.Dirent[]); // as its options say
    }
    const entries = yield* names.listed(name, 'opendir');
    return new Dir(
      name,
      entries.map((entry) => direntOf(entry, entry.name, name)),
    );
  }

  const { readFile, writeFile, appendFile, truncate, open, close, fstat, fsync, fdatasync, ftruncate, fchmod, fchown, futimes } = contents;
  const { stat, lstat, statfs, access, chmod, chown, lchown, utimes, lutimes, mkdir, mkdtemp, readdir, unlink, rmdir, rm } = names;
  const { rename, link, symlink, readlink, realpath, nativeRealpath, exists } = names;
  /** Functions with the same arguments in all forms. */
  const onPaths: Readonly<Record<string, StepsFunction>> = {
    ...{ readFile, writeFile, appendFile, truncate, opendir, ...copies },
    ...{
      stat: unlessAbsent(stat),
      lstat,
      statfs,
      access,
      chmod,
      chown,
      lchown,
      utimes,
      lutimes,
      mkdir,
      mkdtemp,
      readdir,
      unlink,
      rmdir,
      rm,
    },
    ...{ rename, link, symlink, readlink },
  };
  /** In the form of a promise, these are methods of a handle. */
  const onDescriptors: Readonly<Record<string, StepsFunction>> = {
    ...{ open, close, fstat, fsync, fdatasync, ftruncate, fchmod, fchown, futimes },
  };

  const fs = refusalsOf('fs', own.refusal);
  const promises = refusalsOf('fs.promises', own.refusal);
  for (const functions of [onPaths, onDescriptors]) {
    for (const [name, steps] of Object.entries(functions)) {
      fs[name] = forms.withCallback(steps, name === 'opendir' ? 'callback' : 'cb');
      fs[`${name}Sync`] = forms.immediate(steps);
      if (functions === onPaths) promises[name] = forms.withPromise(steps);
    }
  }

  const closeThen = forms.withCallback(close);
  const existsNow = forms.immediate(exists);
  const statNow = forms.immediate(unlessAbsent(stat));
  const { changes, ...watchers } = watchFunctions({
    disk,
    hold,
    absolute: context.absolute,
    stat: (path, options) => statNow(path, { ...options, throwIfNoEntry: false }) as nodeFs.Stats | undefined,
  });
  Object.assign(fs, {
    read: forms.transfer('bytesRead', readTransfer, contents.read),
    readSync: forms.immediate((fd, ...args) => {
      const { bytes, position } = readTransfer([bufferOf(args[0]), ...args.slice(1)]);
      return contents.read(descriptor(fd), bytes, position);
    }),
    write: forms.transfer('bytesWritten', writeTransfer, contents.write),
    writeSync: forms.immediate((fd, ...args) => {
      const { bytes, position } = writeTransfer(args);
      return contents.write(descriptor(fd), bytes, position);
    }),
    readv: forms.vector('bytesRead', contents.readv),
    readvSync: forms.immediate(contents.readv),
    writev: forms.vector('bytesWritten', contents.writev),
    writevSync: forms.immediate(contents.writev),
    close: (fd: unknown, callback: unknown = throwFailure) => closeThen(fd, callback),
    lstatSync: forms.immediate(unlessAbsent(lstat)),
    exists: forms.withAnswer(exists),
    existsSync: (path: unknown) => {
      try {
        return existsNow(path);
      } catch (error) {
        // So Node answers wrong arguments. The end of the process has no code.
        if (codeOf(error) === undefined) throw error;
        return false;
      }
    },
    realpath: Object.assign(forms.withCallback(realpath), { native: forms.withCallback(nativeRealpath) }),
    realpathSync: Object.assign(forms.immediate(realpath), { native: forms.immediate(nativeRealpath) }),
    openAsBlob: async (path: unknown, options?: { readonly type?: string }) =>
      new Blob([(await forms.run(readFile(path))) as Buffer<ArrayBuffer>], options),
    openAsBlobSync: (path: unknown, options?: { readonly type?: string }) =>
      new Blob([forms.immediate(readFile)(path) as Buffer<ArrayBuffer>], options),
    ...watchers,
    _toUnixTimestamp: (time: unknown) => timeOf(time, wallMicros()) / 1_000_000,
    ...constants,
    Dir,
    promises,
  });

  const streams = streamsOver(fs as unknown as typeof nodeFs, (value) => (value instanceof FileHandle ? value : undefined));
  const { ReadStream, WriteStream } = streams;
  const createReadStream = (path: unknown, options?: unknown): nodeFs.ReadStream => new ReadStream(path, options);
  const createWriteStream = (path: unknown, options?: unknown): nodeFs.WriteStream => new WriteStream(path, options);
  Object.assign(fs, streams, { FileReadStream: ReadStream, FileWriteStream: WriteStream, createReadStream, createWriteStream });

  /** The data may also come in pieces, from an iterable or a stream. */
  async function writePieces(target: unknown, data: unknown, options?: unknown): Promise<void> {
    if (!isPieces(data)) return forms.run(writeFile(target, data, options));
    const { flag = 'w', mode, encoding, signal, flush } = optionsOf(options);
    const given = typeof target === 'number';
    const fd = given ? target : await forms.run(open(target, flag, mode));
    try {
      checkSignal({ signal });
      for await (const piece of data) {
        await forms.run(writeFile(fd, ArrayBuffer.isView(piece) ? bytesOf(piece) : piece, { encoding, signal }));
      }
      checkSignal({ signal });
      if (flush === true) await forms.run(fsync(fd));
    } finally {
      if (!given) await forms.run(close(fd));
    }
  }
  const handleFunctions = {
    contents,
    run: <T>(steps: Steps<T>): Promise<T> => forms.run(steps),
    writeFile: writePieces,
    createReadStream: (options: unknown) => createReadStream(undefined, options),
    createWriteStream: (options: unknown) => createWriteStream(undefined, options),
  };
  const openHandle = forms.withPromise(open);
  const handleOf = (fd: number): FileHandle => new FileHandle(fd, handleFunctions);
  const temporary = temporaryFunctions({ context, contents, names, forms, handleOf });
  Object.assign(fs, temporary.fs);
  Object.assign(promises, temporary.promises, {
    open: async (...args: unknown[]) => handleOf(descriptor(await openHandle(...args))),
    readFile: forms.withPromise((target, options) => readFile(fileOf(target), options)),
    writeFile: (target: unknown, data: unknown, options?: unknown) => writePieces(fileOf(target), data, options),
    appendFile: async (target: unknown, data: unknown, options?: unknown) => writePieces(fileOf(target), data, appending(options)),
    watch: changes,
    realpath: forms.withPromise(nativeRealpath),
    constants: FS_CONSTANTS,
  });
  addCodeOverFiles(fs, promises, workingDirectory);
  return fs as unknown as typeof nodeFs;
}

/** Node's callback for `close` without one. */
const throwFailure = (error: unknown): void => {
  if (error !== null) throw error;
};

const constants = {
  constants: FS_CONSTANTS,
  // Only macOS has them.
  lchmod: undefined,
  lchmodSync: undefined,
  Stats: nodeFs.Stats,
  Dirent: nodeFs.Dirent,
};

/** Where a path is expected, functions with promises also accept a handle. */
const fileOf = (target: unknown): unknown => (target instanceof FileHandle ? target.fd : target);

const isPieces = (data: unknown): data is AsyncIterable<unknown> | Iterable<unknown> =>
  typeof data === 'object' && data !== null && !ArrayBuffer.isView(data) && (Symbol.asyncIterator in data || Symbol.iterator in data);

/** Returns undefined instead of the error that there is no file, if the options say so. */
const unlessAbsent = (stat: StepsFunction): StepsFunction =>
  function* (path, options) {
    try {
      return yield* stat(path, options);
    } catch (error) {
      const absent = ['ENOENT', 'ENOTDIR'].includes(String(codeOf(error)));
      if (absent && optionsOf(options).throwIfNoEntry === false) return undefined;
      throw error;
    }
  };

const functionsOf = (real: object): readonly string[] => Object.keys(real).filter((name) => typeof Reflect.get(real, name) === 'function');
const NODES_FUNCTIONS = { fs: functionsOf(nodeFs), 'fs.promises': functionsOf(nodeFs.promises) };

const unavailable = (api: string): Error =>
  stateError('ERR_FEATURE_UNAVAILABLE_ON_PLATFORM', `${api} is not available on the simulated disk: use other functions of fs`);

/** Functions that refuse everything that Node has. Those that the simulated disk can do replace them. */
const refusalsOf = (module: keyof typeof NODES_FUNCTIONS, refusal = unavailable): Record<string, unknown> =>
  Object.fromEntries(
    NODES_FUNCTIONS[module].map((name) => [
      name,
      // No arrow function, since some are called with `new`.
      function refused(): never {
        throw refusal(`${module}.${name}`);
      },
    ]),
  );
