/**
 * The code of the thread that runs one WebAssembly program with WASI preview 1. It is a string, because a thread cannot load TypeScript, and tests
 * run from the sources. The program gets its home as `/`, and neither sockets nor links. Standard streams are passed on as messages.
 */
export const WASM_THREAD = `
const { openSync } = require('node:fs');
const { devNull } = require('node:os');
const { runInNewContext } = require('node:vm');
const { WASI } = require('node:wasi');
const { parentPort, workerData: { module, args, home, input, stop, endNanos, outputBytesMax, writtenBytesMax } } = require('node:worker_threads');

const SUCCESS = 0;
const NOT_SUPPORTED = 58;
const TOO_BIG = 22;
const INVALID = 28;
const CLOCK = 0;
const ABSOLUTE = 1;
const SUBSCRIPTION_BYTES = 48;
const EVENT_BYTES = 32;
const HOME = 3;
// Node closes what openSync has opened when the thread ends, but not what WASI has opened.
const wasi = new WASI({
  version: 'preview1',
  args,
  env: {},
  preopens: { '/': home },
  returnOnExit: true,
  stdin: openSync(devNull, 'r+'),
  stdout: openSync(devNull, 'r+'),
  stderr: openSync(devNull, 'r+'),
});
const { wasi_snapshot_preview1: system } = wasi.getImportObject();
let memory;
let read = 0;
let output = 0;
let written = 0;
let highestFd = HOME;

/** The parts of memory that a list of buffers names. */
function buffers(list, count) {
  const view = new DataView(memory.buffer);
  return Array.from({ length: count }, (_, i) => {
    const at = list + 8 * i;
    return new Uint8Array(memory.buffer, view.getUint32(at, true), view.getUint32(at + 4, true));
  });
}
const answer = (at, count) => {
  new DataView(memory.buffer).setUint32(at, count, true);
  return SUCCESS;
};

const imports = { ...system };
// Links could lead out of the home, and signals would reach the node.
for (const name of Object.keys(system)) {
  if (/^(?:sock_|path_link$|path_symlink$|proc_raise$|fd_allocate$)/.test(name)) imports[name] = () => NOT_SUPPORTED;
}
imports.path_open = (...given) => {
  const error = system.path_open(...given);
  if (error === SUCCESS) highestFd = Math.max(highestFd, new DataView(memory.buffer).getUint32(given.at(-1) >>> 0, true));
  return error;
};
// The standard streams stay open. Node would close their descriptors a second time, when they may belong to another thread.
const isStream = (fd) => fd >>> 0 < HOME;
imports.fd_close = (fd) => (isStream(fd) ? SUCCESS : system.fd_close(fd));
imports.fd_renumber = (from, to) => {
  if (isStream(from)) return NOT_SUPPORTED;
  return isStream(to) ? system.fd_close(from) : system.fd_renumber(from, to);
};
imports.fd_read = (fd, list, count, to) => {
  if (fd !== 0) return system.fd_read(fd, list, count, to);
  const before = read;
  for (const buffer of buffers(list, count)) {
    const part = input.subarray(read, read + buffer.length);
    buffer.set(part);
    read += part.length;
  }
  return answer(to, read - before);
};
const size = (list, count) => buffers(list, count).reduce((sum, { length }) => sum + length, 0);
imports.fd_write = (fd, list, count, to) => {
  const bytes = size(list, count);
  if (fd !== 1 && fd !== 2) {
    written += bytes;
    return written > writtenBytesMax ? TOO_BIG : system.fd_write(fd, list, count, to);
  }
  output += bytes;
  if (output > outputBytesMax) {
    parentPort.postMessage({ kind: 'too-large' });
    throw new Error('too much output');
  }
  for (const buffer of buffers(list, count)) parentPort.postMessage({ kind: 'written', fd, bytes: buffer.slice() });
  return answer(to, bytes);
};
imports.fd_pwrite = (fd, list, count, offset, to) => {
  written += size(list, count);
  return written > writtenBytesMax ? TOO_BIG : system.fd_pwrite(fd, list, count, offset, to);
};
imports.fd_filestat_set_size = (fd, length) => (length > BigInt(writtenBytesMax) ? TOO_BIG : system.fd_filestat_set_size(fd, length));

function throwIfStopped() {
  if (Atomics.load(stop, 0) !== 0) throw new Error('stopped');
}

// A thread that sleeps in the system's poll_oneoff cannot be ended, but one in Atomics.wait can.
imports.poll_oneoff = (subscriptions, events, count, to) => {
  if (count <= 0) return INVALID;
  const view = new DataView(memory.buffer);
  const begin = process.hrtime.bigint();
  const waits = Array.from({ length: count }, (_, i) => {
    const at = (subscriptions >>> 0) + SUBSCRIPTION_BYTES * i;
    const type = view.getUint8(at + 8);
    return {
      userData: view.getBigUint64(at, true),
      type,
      error: SUCCESS,
      // Files and the standard streams are always ready.
      nanos: type === CLOCK ? view.getBigUint64(at + 24, true) : 0n,
      absoluteOn: type === CLOCK && view.getUint16(at + 40, true) & ABSOLUTE ? view.getUint32(at + 16, true) : undefined,
    };
  });
  for (const wait of waits) {
    if (wait.absoluteOn === undefined) continue;
    // The place of the events is free until they are written.
    wait.error = system.clock_time_get(wait.absoluteOn, 0n, events);
    wait.nanos = wait.error === SUCCESS ? wait.nanos - view.getBigUint64(events >>> 0, true) : 0n;
  }
  const first = waits.reduce((least, { nanos }) => (nanos < least ? nanos : least), waits[0].nanos);
  let waited;
  while ((waited = process.hrtime.bigint() - begin) < first) {
    Atomics.wait(stop, 0, 0, Math.min(Number(first - waited) / 1e6, 1e6));
    throwIfStopped();
  }
  const due = waits.filter(({ nanos }) => nanos <= waited);
  for (const [i, { userData, type, error }] of due.entries()) {
    const at = (events >>> 0) + EVENT_BYTES * i;
    new Uint8Array(memory.buffer, at, EVENT_BYTES).fill(0);
    view.setBigUint64(at, userData, true);
    view.setUint16(at + 8, error, true);
    view.setUint8(at + 10, type);
  }
  return answer(to >>> 0, due.length);
};

for (const [name, call] of Object.entries(imports)) {
  imports[name] = (...given) => {
    throwIfStopped();
    return call(...given);
  };
}

function run() {
  let instance;
  try {
    instance = new WebAssembly.Instance(module, { wasi_snapshot_preview1: imports });
  } catch (error) {
    return { kind: 'not-started', why: String(error) };
  }
  memory = instance.exports.memory;
  if (!(memory instanceof WebAssembly.Memory)) return { kind: 'trap', why: 'the module must export its memory as "memory"' };
  try {
    // This timeout interrupts a program that only computes, and leaves the thread alive to close its files.
    const timeout = Math.max(1, Math.ceil(Number(endNanos - process.hrtime.bigint()) / 1e6));
    const start = () => wasi.start(instance);
    return { kind: 'exit', exitCode: runInNewContext('start()', { start }, { timeout }) ?? 0 };
  } catch (error) {
    if (error?.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return { kind: 'timeout' };
    return { kind: 'trap', why: String(error) };
  }
}

const result = run();
try {
  // WASI rejects every call until it has a memory.
  wasi.initialize({ exports: { memory: new WebAssembly.Memory({ initial: 1 }) } });
} catch (error) {
  if (error.code !== 'ERR_WASI_ALREADY_STARTED') throw error;
}
// The timeout may have interrupted path_open before it noted the next descriptor.
for (let fd = HOME; fd <= highestFd + 1; fd++) system.fd_close(fd);
parentPort.postMessage(result);
`;
