/** Checks the arguments of `dgram`, and makes its errors as Node does. */
import { stateError, wrongType } from '../fs/errors.js';
import { systemError } from '../system-error.js';

const PORTS = 65_536;
const BUFFER = 'of type string or an instance of Buffer, TypedArray, or DataView';

export const notRunning = (): Error => stateError('ERR_SOCKET_DGRAM_NOT_RUNNING', 'Not running');
export const isConnected = (): Error => stateError('ERR_SOCKET_DGRAM_IS_CONNECTED', 'Already connected');
export const notConnected = (): Error => stateError('ERR_SOCKET_DGRAM_NOT_CONNECTED', 'Not connected');

export function errorAt(code: Parameters<typeof systemError>[0], syscall: string, address: string, port: number): Error {
  const message = `${syscall} ${code} ${address}${port > 0 ? `:${port}` : ''}`;
  return Object.assign(systemError(code, syscall), { message, address }, port > 0 ? { port } : {});
}

export function portOf(given: unknown): number {
  const port = typeof given === 'number' || typeof given === 'string' ? Number(given) : Number.NaN;
  if (Number.isInteger(port) && port > 0 && port < PORTS) return port;
  throw Object.assign(new RangeError(`Port should be > 0 and < ${PORTS}. Received ${String(given)}.`), { code: 'ERR_SOCKET_BAD_PORT' });
}

function bufferOf(part: unknown): Buffer {
  if (typeof part === 'string') return Buffer.from(part);
  if (ArrayBuffer.isView(part)) return Buffer.from(part.buffer, part.byteOffset, part.byteLength);
  throw wrongType('buffer', BUFFER, part);
}

function slice(message: unknown, offset: unknown, length: unknown): Buffer {
  const buffer = bufferOf(message);
  const start = Number(offset) >>> 0;
  const count = Number(length) >>> 0;
  if (start + count <= buffer.length) return buffer.subarray(start, start + count);
  const name = start > buffer.length ? 'offset' : 'length';
  throw Object.assign(new RangeError(`"${name}" is outside of buffer bounds`), { code: 'ERR_BUFFER_OUT_OF_BOUNDS' });
}

export interface Sending {
  /** Still the program's own memory. */
  readonly parts: readonly Buffer[];
  /** Undefined on a connected socket. */
  readonly to: { readonly port: number; readonly host: string | undefined } | undefined;
  readonly callback: ((error: Error | null, bytes?: number) => void) | undefined;
}

/** `send(message[, offset, length][, port][, address][, callback])` */
export function sendingOf([message, ...args]: readonly unknown[], hasPeer: boolean): Sending {
  const callback = args.find((one) => typeof one === 'function') as Sending['callback'];
  const given = args.filter((one) => one !== callback);
  const hasRange = hasPeer ? typeof given[1] === 'number' : Boolean(given[2]) || Boolean(given[3]);
  const parts = hasRange ? [slice(message, given[0], given[1])] : Array.isArray(message) ? message.map(bufferOf) : [bufferOf(message)];
  const [port, host] = hasRange ? given.slice(2) : given;
  if (hasPeer) {
    if (hasRange && (Boolean(port) || Boolean(host))) throw isConnected();
    return { parts, to: undefined, callback };
  }
  const to = { port: portOf(port), host: (host ?? undefined) as string | undefined };
  if (to.host !== undefined && typeof to.host !== 'string') throw wrongType('address', 'of type string', host);
  return { parts, to, callback };
}
