/** Functions on open files and whole contents, as steps that run at once or in simulated time. */
import type { Micros } from '../../core/ports.js';
import type { Call, Status, SystemCalls } from '../../sim/disk/system-calls.js';
import {
  boolean,
  bufferOf,
  buffersOf,
  bytesOf,
  dataOf,
  descriptor,
  flagsOf,
  integer,
  isDescriptor,
  modeOf,
  type Options,
  optionsOf,
  pathOf,
  timeOf,
} from './arguments.js';
import { AbortError, systemError, wrongValue } from './errors.js';
import { statsOf } from './stats.js';
import { ask, type Steps } from './steps.js';

/** What file functions need of their process. */
export interface Context {
  readonly calls: SystemCalls;
  /** The path from the root, for one that may be relative to the working directory. */
  absolute(path: string): string;
  wallMicros(): Micros;
  /** Permission bits that new files do not get. */
  umask(): number;
  /** Takes bytes from the standard input. Undefined while more may come and none is there. */
  readInput(lengthMax: number): Uint8Array | undefined;
  /** Serves `/dev/urandom`. */
  randomBytes(length: number): Uint8Array;
  /** Takes what is written to the standard streams. */
  print(stream: 'stdout' | 'stderr', bytes: Uint8Array): void;
}

/** The mask with which a process starts. */
export const UMASK = 0o022;

/** Reads and writes of whole files move at most this much in one call, as in Node. */
const CHUNK_BYTES_MAX = 512 * 1024;
/** For files whose length says nothing. */
const CHUNK_BYTES = 64 * 1024;

/** Descriptors below this number are standard input, output and errors. */
const STANDARD_STREAMS = 3;
/** The descriptor of `/dev/null`, far above those of files. */
const NULL_DEVICE = 2 ** 30;
const RANDOM_DEVICE = NULL_DEVICE + 1;
export const DEVICES: ReadonlyMap<string, number> = new Map([
  ['/dev/stdin', 0],
  ['/dev/stdout', 1],
  ['/dev/stderr', 2],
  ['/dev/null', NULL_DEVICE],
  ['/dev/random', RANDOM_DEVICE],
  ['/dev/urandom', RANDOM_DEVICE],
]);

const isOnDisk = (fd: number): boolean => fd >= STANDARD_STREAMS && fd < NULL_DEVICE;

export function deviceStatus(fd: number, now: Micros): Status {
  const times = { accessed: now, modified: now, changed: now, created: now };
  return { ...times, kind: 'file', number: fd, permissions: 0o600, user: 0, group: 0, length: 0, bytesUsed: 0, names: 1 };
}

/** A call that never reaches the disk. */
export const local = <T>(path: string, effect: () => T): Call<T> => ({ request: { operation: 'stat', path }, effect });

/** The position in a file, or undefined for the current one. */
function positionOf(value: unknown): number | undefined {
  if (value === undefined || value === null) return undefined;
  const position = integer(typeof value === 'bigint' ? Number(value) : value, 'position', -1);
  return position < 0 ? undefined : position;
}

export function checkSignal({ signal }: Options): void {
  const aborted = signal as AbortSignal | undefined; // optionsOf has checked it
  if (aborted?.aborted === true) throw new AbortError(aborted);
}

/** The options of `appendFile` as those of `writeFile`. */
export function appending(given: unknown): Options {
  const options = optionsOf(given);
  return { ...options, flag: (options.flag ?? '') === '' ? 'a' : options.flag };
}

/** The content of a file, in the memory that the option `buffer` of `readFile` names. */
function intoGivenBuffer(content: Buffer, { buffer }: Options): Buffer {
  if (buffer === undefined) return content;
  const name = typeof buffer === 'function' ? 'options.buffer()' : 'options.buffer';
  const view = bufferOf(typeof buffer === 'function' ? (buffer as (size: number) => unknown)(content.length) : buffer, name);
  if (content.length > view.byteLength)
    throw wrongValue(`${name}.byteLength`, view.byteLength, `is smaller than the file size of ${content.length} bytes`);
  const given = Buffer.from(view.buffer, view.byteOffset, content.length);
  content.copy(given);
  return given;
}

export type ContentFunctions = ReturnType<typeof contentFunctions>;

export function contentFunctions({ calls, absolute, wallMicros, print, umask, readInput, randomBytes }: Context) {
  function* open(path: unknown, flags?: unknown, mode?: unknown): Steps<number> {
    const name = pathOf(path);
    const device = DEVICES.get(name);
    if (device !== undefined)
      return yield* ask(
        local(name, () => device),
        'open',
        name,
      );
    return yield* ask(calls.open(absolute(name), flagsOf(flags), modeOf(mode, 0o666) & ~umask()), 'open', name);
  }

  function* close(fd: unknown): Steps<void> {
    const number = descriptor(fd);
    if (isOnDisk(number)) yield* ask(calls.close(number), 'close');
  }

  /** Fills the bytes from their start, and ends with how many were read. */
  function* read(fd: number, into: Uint8Array, position: unknown): Steps<number> {
    if (into.length === 0 || fd === NULL_DEVICE) return 0;
    const from = positionOf(position);
    const readDevice = fd === 0 ? readInput : fd === RANDOM_DEVICE ? randomBytes : undefined;
    const bytes = readDevice !== undefined ? readDevice(into.length) : yield* ask(calls.read(fd, into.length, from), 'read');
    // As on a pipe that does not block.
    if (bytes === undefined) throw systemError('EAGAIN', 'read');
    into.set(bytes);
    return bytes.length;
  }

  /** Ends with how many bytes were written, which may be fewer than given. */
  function* write(fd: number, bytes: Uint8Array, position: unknown): Steps<number> {
    if (fd === NULL_DEVICE || fd === RANDOM_DEVICE) return bytes.length;
    if (fd !== 1 && fd !== 2) return yield* ask(calls.write(fd, bytes, positionOf(position)), 'write');
    const own = new Uint8Array(bytes);
    const printing = local(`standard stream ${fd}`, () => print(fd === 1 ? 'stdout' : 'stderr', own));
    yield* ask(printing, 'write');
    return own.length;
  }

  function* writeAll(fd: number, bytes: Uint8Array, options: Options): Steps<void> {
    for (let done = 0; done < bytes.length; ) {
      checkSignal(options);
      done += yield* write(fd, bytes.subarray(done, done + CHUNK_BYTES_MAX), null);
    }
  }

  function* readv(fd: unknown, buffers: unknown, position: unknown): Steps<number> {
    const parts = buffersOf(buffers).map(bytesOf);
    const whole = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
    const count = yield* read(descriptor(fd), whole, typeof position === 'number' ? position : null);
    let at = 0;
    for (const part of parts) {
      part.set(whole.subarray(at, Math.min(at + part.length, count)));
      at = Math.min(at + part.length, count);
    }
    return count;
  }

  function* writev(fd: unknown, buffers: unknown, position: unknown): Steps<number> {
    const whole = Buffer.concat(buffersOf(buffers).map(bytesOf));
    const number = descriptor(fd);
    return whole.length === 0 ? 0 : yield* write(number, whole, typeof position === 'number' ? position : null);
  }

  /** Opens a path for the steps in between. A file that is already open stays so. */
  function* within<T>(target: unknown, flag: unknown, mode: unknown, use: (fd: number) => Steps<T>): Steps<T> {
    if (isDescriptor(target)) return yield* use(target);
    const fd = yield* open(target, flag, mode);
    let result: T;
    try {
      result = yield* use(fd);
    } catch (error) {
      yield* close(fd);
      throw error;
    }
    yield* close(fd);
    return result;
  }

  function* readFile(target: unknown, given?: unknown): Steps<Buffer | string> {
    const options = optionsOf(given);
    if (options.buffer !== undefined && typeof options.buffer !== 'function') bufferOf(options.buffer, 'options.buffer');
    checkSignal(options);
    const content = yield* within(target, options.flag ?? 'r', 0o666, function* (fd) {
      // It has no end. Node reads until it runs out of memory.
      if (fd === RANDOM_DEVICE) throw systemError('EINVAL', 'read');
      const { length } = yield* statusOf(fd);
      const chunks: Uint8Array[] = [];
      let total = 0;
      for (;;) {
        checkSignal(options);
        const chunk = new Uint8Array(length === 0 ? CHUNK_BYTES : Math.min(length - total, CHUNK_BYTES_MAX));
        const count = yield* read(fd, chunk, null);
        total += count;
        chunks.push(chunk.subarray(0, count));
        if (count === 0 || total === length) return intoGivenBuffer(Buffer.concat(chunks, total), options);
      }
    });
    const { encoding } = options;
    return typeof encoding === 'string' && encoding !== '' && encoding !== 'buffer'
      ? content.toString(encoding as BufferEncoding)
      : content;
  }

  function* writeFile(target: unknown, data: unknown, given?: unknown): Steps<void> {
    const options = optionsOf(given);
    const flush = boolean(options.flush ?? false, 'options.flush');
    const bytes = dataOf(data, options.encoding);
    checkSignal(options);
    yield* within(target, options.flag ?? 'w', options.mode, function* (fd) {
      yield* writeAll(fd, bytes, options);
      if (flush) yield* fsync(fd);
    });
  }

  function* appendFile(target: unknown, data: unknown, given?: unknown): Steps<void> {
    yield* writeFile(target, data, appending(given));
  }

  function* statusOf(fd: number): Steps<Status> {
    return isOnDisk(fd) ? yield* ask(calls.statOf(fd), 'fstat') : deviceStatus(fd, wallMicros());
  }

  function* fstat(fd: unknown, options?: unknown) {
    return statsOf(yield* statusOf(descriptor(fd)), optionsOf(options).bigint === true);
  }

  function* sync(fd: unknown, syscall: string): Steps<void> {
    const number = descriptor(fd);
    // A pipe or device cannot be synced.
    if (!isOnDisk(number)) throw systemError('EINVAL', syscall);
    yield* ask(calls.sync(number), syscall);
  }

  const fsync = (fd: unknown): Steps<void> => sync(fd, 'fsync');
  const fdatasync = (fd: unknown): Steps<void> => sync(fd, 'fdatasync');

  function* ftruncate(fd: unknown, length: unknown = 0): Steps<void> {
    const number = descriptor(fd);
    yield* ask(calls.truncate(number, Math.max(0, integer(length, 'len'))), 'ftruncate');
  }

  function* truncate(path: unknown, length: unknown = 0): Steps<void> {
    integer(length, 'len');
    yield* within(pathOf(path), 'r+', 0o666, (fd) => ftruncate(fd, length));
  }

  function* fchmod(fd: unknown, mode: unknown): Steps<void> {
    yield* ask(calls.setAttributes(descriptor(fd), { permissions: modeOf(mode) & 0o7777 }), 'fchmod');
  }

  function* fchown(fd: unknown, user: unknown, group: unknown): Steps<void> {
    yield* ask(calls.setAttributes(descriptor(fd), ownerOf(user, group)), 'fchown');
  }

  function* futimes(fd: unknown, accessed: unknown, modified: unknown): Steps<void> {
    const change = { accessed: timeOf(accessed, wallMicros(), 'atime'), modified: timeOf(modified, wallMicros(), 'mtime') };
    yield* ask(calls.setAttributes(descriptor(fd), change), 'futime');
  }

  return {
    open,
    close,
    read,
    write,
    readv,
    writev,
    readFile,
    writeFile,
    appendFile,
    fstat,
    fsync,
    fdatasync,
    ftruncate,
    truncate,
    fchmod,
    fchown,
    futimes,
    within,
  };
}

const USER_MAX = 2 ** 32 - 1;

/** The change of owner and group. -1 leaves one as it is. */
export function ownerOf(user: unknown, group: unknown): { user?: number; group?: number } {
  const uid = integer(user, 'uid', -1, USER_MAX);
  const gid = integer(group, 'gid', -1, USER_MAX);
  return { ...(uid === -1 ? {} : { user: uid }), ...(gid === -1 ? {} : { group: gid }) };
}
