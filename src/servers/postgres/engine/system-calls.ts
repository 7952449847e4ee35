/**
 * What PostgreSQL imports from JavaScript. A call that depends on the world or changes it is an effect: it happens once, and a replay gets its
 * recorded result. Time, randomness, signals and waiting come from the simulation.
 */
import { HOST_CALL, HOST_IMPORT } from '../binary/edits.js';
import type { Files } from './files.js';
import type { Heaps } from './heaps.js';
import type { Libraries } from './libraries.js';
import type { Memory } from './memory.js';

export type Range = readonly [at: number, length: number];

/** The operating system of the running process. */
export interface System {
  /** @param outputs the memory that the work has written to. */
  effect<T>(name: string, work: () => T, outputs?: (result: T) => readonly Range[]): T;
  /** Since 1970. */
  nowMicros(): number;
  randomBytes(length: number): Uint8Array;
  /** Returns when the process is woken (false), or when the time is over (true). A negative time has no end. */
  wait(ms: number): boolean;
  kill(pid: number, signal: number): void;
  /** Sends SIGALRM after this time, in place of an earlier alarm. 0 sends none. */
  setAlarm(ms: number): void;
  /** The address of a segment of shared memory, which is also its id. Without a size, the segment must exist. Negative for an errno. */
  segment(key: number, bytes: number | undefined): number;
  segmentBytes(address: number): number;
  removeSegment(address: number): void;
}

/** What the calls work on. It exists only after the module is instantiated. */
export interface CallContext {
  readonly system: System;
  readonly memory: Memory;
  readonly heaps: Heaps;
  readonly files: Files;
  readonly libraries: Libraries;
  setErrno(errno: number): void;
  allocatePages(bytes: number): number;
}

/** The process has called `exit`. */
export class Exit extends Error {
  readonly status: number;

  constructor(status: number) {
    super(`a process of PostgreSQL exited with ${status}`);
    this.status = status;
  }
}

/** Emscripten's numbers, which are those of WASI. */
export const ERRNO = { EBADF: 8, EEXIST: 20, ENOENT: 44, ENOMEM: 48, ENOSYS: 52 } as const;
const [IPC_CREAT, IPC_RMID, IPC_STAT, SEGMENT_SIZE_OFFSET] = [0o1000, 0, 2, 36];
const [STAT_BYTES, STATFS_BYTES, FDSTAT_BYTES, TM_BYTES] = [96, 88, 24, 44];
/** Where `struct dso` has the path of its library. */
const LIBRARY_PATH_OFFSET = 36;
/** C truncates the milliseconds to microseconds, and must not lose one to rounding. */
const ROUNDING_MICROS = 0.5;

type Import = ((...args: number[]) => unknown) & { sig?: string };
type Implementation = (context: CallContext, ...args: number[]) => unknown;

const vectors = (memory: Memory, at: number, count: number): Range[] =>
  Array.from({ length: count }, (_, nth) => [memory.word(at + 8 * nth), memory.word(at + 8 * nth + 4)]);

/** The memory that Emscripten's calls write to. */
const OUTPUTS: Readonly<Record<string, (memory: Memory, ...args: number[]) => readonly Range[]>> = {
  fd_read: (memory, _file, at, count, done) => [...vectors(memory, at, count), [done, 4]],
  fd_pread: (memory, _file, at, count, _offset, done) => [...vectors(memory, at, count), [done, 4]],
  fd_write: (_memory, _file, _at, _count, done) => [[done, 4]],
  fd_pwrite: (_memory, _file, _at, _count, _offset, done) => [[done, 4]],
  fd_seek: (_memory, _file, _offset, _whence, position) => [[position, 8]],
  fd_fdstat_get: (_memory, _file, at) => [[at, FDSTAT_BYTES]],
  __syscall_fstat64: (_memory, _file, at) => [[at, STAT_BYTES]],
  __syscall_stat64: (_memory, _path, at) => [[at, STAT_BYTES]],
  __syscall_lstat64: (_memory, _path, at) => [[at, STAT_BYTES]],
  __syscall_newfstatat: (_memory, _directory, _path, at) => [[at, STAT_BYTES]],
  __syscall_statfs64: (_memory, _path, _size, at) => [[at, STATFS_BYTES]],
  __syscall_getcwd: (_memory, at, length) => [[at, length]],
  __syscall_getdents64: (_memory, _file, at, length) => [[at, length]],
  __syscall_readlinkat: (_memory, _directory, _path, at, length) => [[at, length]],
};

const now = ({ system }: CallContext): number => system.effect('now', () => system.nowMicros());

function exit(_context: CallContext, status: number): never {
  throw new Exit(status);
}

const HOST_CALLS: Readonly<Record<number, Implementation>> = {
  [HOST_CALL.kill]: ({ system }, pid, signal) => {
    system.kill(pid, signal);
    return 0;
  },
  // A positive result without events makes PostgreSQL look at its latch again.
  [HOST_CALL.poll]: ({ system }, ms) => (ms === 0 || system.wait(ms) ? 0 : 1),
  [HOST_CALL.sleep]: ({ system, memory }, time) => {
    system.wait(memory.word(time) * 1_000 + memory.word(time + 8) / 1_000_000);
    return 0;
  },
  [HOST_CALL.shmget]: (context, key, bytes, flags) => {
    const { system } = context;
    const result = system.effect('shmget', () => system.segment(key, (flags & IPC_CREAT) === 0 ? undefined : bytes));
    if (result < 0) context.setErrno(-result);
    return Math.max(result, -1);
  },
  [HOST_CALL.shmat]: (_context, id) => id,
  [HOST_CALL.shmdt]: () => 0,
  [HOST_CALL.shmctl]: ({ system, memory }, id, command, status) => {
    if (command === IPC_RMID) system.effect('shmctl', () => system.removeSegment(id));
    if (command === IPC_STAT) {
      const bytes = system.effect('shmctl', () => system.segmentBytes(id));
      memory.setWord(status + SEGMENT_SIZE_OFFSET, bytes);
    }
    return 0;
  },
};

/** These take the place of Emscripten's functions. */
const OWN: Readonly<Record<string, Implementation>> = {
  [HOST_IMPORT]: (context, call, ...args) => HOST_CALLS[call]?.(context, ...args),
  exit,
  proc_exit: exit,
  emscripten_date_now: (context) => (now(context) + ROUNDING_MICROS) / 1_000,
  emscripten_get_now: (context) => now(context) / 1_000,
  clock_time_get: (context, _clock, _precision, at) => {
    context.memory.write(at, new Uint8Array(BigInt64Array.of(BigInt(now(context)) * 1_000n).buffer));
    return 0;
  },
  random_get: ({ system, memory }, at, length) => {
    const bytes = system.effect('random', () => system.randomBytes(length));
    memory.write(at, bytes);
    return 0;
  },
  _setitimer_js: ({ system }, _timer, ms) => {
    system.effect('alarm', () => system.setAlarm(ms));
    return 0;
  },
  // The machine is in UTC.
  _tzset_js: ({ memory }, _offset, _hasSummerTime, ...names) => {
    for (const name of names) memory.write(name, Buffer.from('UTC\0'));
  },
  _dlopen_js: ({ libraries, memory }, handle) => Number(libraries.open(memory.string(handle + LIBRARY_PATH_OFFSET))),
  _dlsym_js: ({ libraries, memory }, handle, symbol) =>
    libraries.addressOf(memory.string(handle + LIBRARY_PATH_OFFSET), memory.string(symbol)),
  // Only ICU maps a file, to read it.
  _mmap_js: (context, length, _protection, _flags, file, offset, isAllocated, address) => {
    const { system, files, memory } = context;
    const content = system.effect('mmap', () => files.contentOfOpen(file));
    if (content === undefined) return -ERRNO.EBADF;
    const at = context.allocatePages(length);
    // The offset has 64 bits, and arrives as a BigInt.
    memory.write(at, content.subarray(Number(BigInt(offset))).subarray(0, length));
    memory.setWord(isAllocated, 1);
    memory.setWord(address, at);
    return 0;
  },
  _munmap_js: () => 0,
  // A process writes to a pipe to end its own poll(). Here the signal does that.
  __syscall_pipe2: ({ system, files, memory }, ends) => {
    for (const at of [ends, ends + 4]) {
      const file = system.effect('pipe', () => files.openNull());
      memory.setWord(at, file);
    }
    return 0;
  },
  __syscall_poll: () => 0,
  __syscall_poll_nonblocking: () => 0,
  // Emscripten would open a real WebSocket.
  __syscall_socket: () => -ERRNO.ENOSYS,
};

/** Replaces the functions in the imports of the module. */
export function takeOverImports(imports: Record<string, Import>, context: () => CallContext): void {
  const utc = imports['_gmtime_js'];
  const inUtc: Implementation = ({ memory }, time, at) => {
    memory.touch(at, TM_BYTES);
    return utc?.(time, at);
  };
  const growMemory = imports['emscripten_resize_heap'];
  const growHeap: Implementation = ({ memory, heaps }, signedEnd) => {
    const end = signedEnd >>> 0;
    if (end > memory.bytes.length && !growMemory?.(end)) return false;
    heaps.growTo(end);
    return true;
  };
  const own: typeof OWN = { ...OWN, _gmtime_js: inUtc, _localtime_js: inUtc, emscripten_resize_heap: growHeap };
  for (const [name, original] of Object.entries(imports)) {
    const implementation = own[name] ?? (/^(?:__syscall|fd)_/.test(name) ? asEffect(name, original) : undefined);
    if (implementation === undefined) continue;
    imports[name] = Object.assign(
      (...args: number[]) => implementation(context(), ...args),
      original.sig === undefined ? {} : { sig: original.sig },
    );
  }
}

function asEffect(name: string, original: Import): Implementation {
  const outputs = OUTPUTS[name];
  return ({ system, memory }, ...args) => system.effect(name, () => original(...args), outputs && (() => outputs(memory, ...args)));
}
