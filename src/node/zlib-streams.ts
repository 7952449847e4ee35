/** Streams of `zlib`, which Node computes in its thread pool. Here they compute at once, and call back after the time of that work. */
import zlib from 'node:zlib';
import type { RunningProcess } from '../core/environment.js';
import { afterWork } from '../sim/guard/chance.js';
import { unguarded } from '../sim/guard/gate.js';
import { zlibMicros } from '../sim/guard/pool.js';
import { writeUnixHeader } from './linux/gzip-header.js';

/** The part of Node's native stream that its own class uses. */
interface ZlibHandle {
  init(...args: readonly unknown[]): unknown;
  write(...args: readonly unknown[]): void;
  writeSync(...args: readonly unknown[]): void;
  reset(this: ZlibHandle): void;
}

const handleOf = (stream: object): ZlibHandle | null => (stream as { readonly _handle: ZlibHandle | null })._handle;

let answered: ((this: ZlibHandle) => void) | undefined;

/** Node's function that takes the result of a write. Every native stream gets it when it is made. */
export function nodesCallback(): (this: ZlibHandle) => void {
  const prototype = Object.getPrototypeOf(handleOf(zlib.createGzip())) as ZlibHandle;
  const { init } = prototype;
  let found: unknown;
  prototype.init = function (...args) {
    found = args.find((value) => typeof value === 'function');
    return init.apply(this, [...args]);
  };
  try {
    zlib.createGzip();
  } finally {
    prototype.init = init;
  }
  if (typeof found !== 'function') throw new Error('Node has changed its streams of zlib: use the synchronous functions, such as gzipSync');
  return found as (this: ZlibHandle) => void;
}

/** Lets a stream compute in this thread. */
export function computeHere(process: RunningProcess, stream: object): void {
  const handle = handleOf(stream);
  if (handle === null || Object.hasOwn(handle, 'write')) return;
  const answer = (answered ??= unguarded(nodesCallback));
  writeUnixHeader(stream);
  const { reset } = handle;
  let isWriting = false;
  handle.write = (...args) => {
    handle.writeSync(...args);
    isWriting = true;
    // The fourth argument is the length of the input.
    afterWork(process.ambient, zlibMicros(Number(args[3])), () => {
      isWriting = false;
      answer.call(handle);
    });
  };
  handle.reset = () => {
    if (isWriting) throw new Error('Cannot reset zlib stream while a write is in progress');
    reset.call(handle);
  };
}
