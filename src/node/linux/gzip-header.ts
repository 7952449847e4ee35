/** zlib writes the operating system into the header of gzip (RFC 1952, 2.3.1). No checksum covers that byte. */
import zlib from 'node:zlib';

const SYSTEM_OFFSET = 9;
const UNIX = 3;

/** For the result of `gzipSync`, which is an object with the option `info`. */
export function withUnixHeader(result: Buffer | { readonly buffer: Buffer }): unknown {
  const bytes = Buffer.isBuffer(result) ? result : result.buffer;
  bytes[SYSTEM_OFFSET] = UNIX;
  return result;
}

/** Call it before the stream has any output. Its first chunk has the whole header, since `chunkSize` is at least 64. */
export function writeUnixHeader(stream: object): void {
  if (!(stream instanceof (Reflect.get(zlib, 'Gzip') as new () => zlib.Gzip))) return;
  const push = stream.push.bind(stream);
  let isFirst = true;
  const value = (chunk: Buffer | null): boolean => {
    if (isFirst && chunk !== null) withUnixHeader(chunk);
    isFirst = false;
    return push(chunk);
  };
  Object.defineProperty(stream, 'push', { value, writable: true, configurable: true });
}
