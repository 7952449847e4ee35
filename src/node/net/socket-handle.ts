/**
 * The handle of a `net.Socket`: what libuv is to Node. Node's own class stays as it is, with its states, events and buffers, and so does all
 * that is built on it: http, its agents, upgrades.
 */
import { AsyncResource } from 'node:async_hooks';
import net from 'node:net';
import type { RunningProcess } from '../../core/environment.js';
import { afterRun } from '../previous-run.js';
import { systemError } from '../system-error.js';
import type { TcpAddress, TcpConnection, TcpFailure, TcpHandler } from '../../core/tcp.js';

/** A parser of Node keeps its socket, and with that the whole program, until it is closed. */
function closeParser(socket: net.Socket): void {
  const own = socket as { parser?: { socket: unknown; incoming: unknown; outgoing: unknown; close(): void } | null };
  const { parser } = own;
  if (parser === null || parser === undefined) return;
  own.parser = null;
  Object.assign(parser, { socket: null, incoming: null, outgoing: null });
  parser.close();
}

/** Fields of `net.Socket` that Node's types hide. */
export interface SocketInside {
  connecting: boolean;
  timeout: number | undefined;
  _handle: SocketHandle | null;
  _peername: object | null;
  _sockname: object | null;
  _host: string | null;
  _server: object | null;
  server: object | null;
  _pendingData: unknown;
  _reset(): void;
  _undestroy(): void;
  _unrefTimer(): void;
  _onTimeout(): void;
}

/** An address as `socket.address()` returns it. */
export interface SocketAddress {
  address?: string;
  family?: string;
  port?: number;
}

type WriteCallback = (error?: Error | null) => void;
type WriteGeneric = (this: net.Socket, isMany: boolean, data: unknown, encoding: BufferEncoding, callback: WriteCallback) => void;

const inside = (socket: net.Socket): SocketInside => socket as unknown as SocketInside;
const nodesWrite = (net.Socket.prototype as unknown as { readonly _writeGeneric: WriteGeneric })._writeGeneric;

/** Bytes of their own, because the program may use its buffer again. */
const bytesOf = (chunk: unknown, encoding: BufferEncoding): Uint8Array =>
  typeof chunk === 'string' ? Buffer.from(chunk, encoding) : new Uint8Array(chunk as Uint8Array);

/** The bytes of one write, or of several that waited. */
function written(isMany: boolean, data: unknown, encoding: BufferEncoding): Uint8Array {
  if (!isMany) return bytesOf(data, encoding);
  const chunks = data as readonly { readonly chunk: unknown; readonly encoding: BufferEncoding }[];
  return Buffer.concat(chunks.map((one) => bytesOf(one.chunk, one.encoding)));
}

/** Replaces the method with which a socket writes to its handle, which takes only handles of Node. */
const simulatedWrite: WriteGeneric = function (isMany, data, encoding, callback) {
  const own = inside(this);
  const handle = own._handle;
  if (own.connecting || handle === null) return nodesWrite.call(this, isMany, data, encoding, callback);
  own._pendingData = null;
  own._unrefTimer();
  handle.write(written(isMany, data, encoding), callback);
};

/** Node's own method accepts only its own handles. */
function resetAndDestroy(this: net.Socket): net.Socket {
  const own = inside(this);
  if (own._handle !== null && own.connecting) this.once('connect', () => own._reset());
  else if (own._handle !== null) own._reset();
  else this.destroy(Object.assign(new Error('Socket is closed'), { code: 'ERR_SOCKET_CLOSED' }));
  return this;
}

export class SocketHandle implements TcpHandler {
  /** Set by Node. */
  reading = false;
  bytesRead = 0;
  bytesWritten = 0;
  /** What arrives continues the program where it opened the socket, also for `AsyncLocalStorage`. */
  readonly #context = new AsyncResource('SimulatedSocket');
  readonly #process: RunningProcess;
  #connection: TcpConnection | undefined;
  #socket: net.Socket | undefined;
  /** Called when the peer has accepted or refused. */
  #opened: ((failure: TcpFailure | undefined) => void) | undefined;
  /** The write that the connection has not taken yet. */
  #writing: WriteCallback | undefined;
  #hasEnded = false;
  #isBroken = false;
  #release: (() => void) | undefined;

  constructor(process: RunningProcess) {
    this.#process = process;
    this.#release = process.hold();
  }

  /** Binds the handle to its socket. */
  serve(socket: net.Socket): void {
    this.#socket = socket;
    afterRun(this.#process.names, () => closeParser(socket));
    Object.defineProperty(socket, '_writeGeneric', { value: simulatedWrite, writable: true, configurable: true });
    Object.defineProperty(socket, 'resetAndDestroy', { value: resetAndDestroy, writable: true, configurable: true });
  }

  accept(connection: TcpConnection): void {
    this.#connection = connection;
  }

  connect(to: TcpAddress, opened: (failure: TcpFailure | undefined) => void): void {
    this.#opened = opened;
    this.#connection = this.#process.tcp.connect(to, this);
  }

  connected(): void {
    const opened = this.#opened;
    this.#opened = undefined;
    if (opened !== undefined) this.#context.runInAsyncScope(opened, undefined, undefined);
  }

  data(bytes: Uint8Array): void {
    this.#context.runInAsyncScope(() => this.#push(bytes));
  }

  #push(bytes: Uint8Array): void {
    const socket = this.#socket;
    if (socket === undefined || socket.destroyed) return;
    this.bytesRead += bytes.length;
    inside(socket)._unrefTimer();
    if (socket.push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))) return;
    this.reading = false;
    this.readStop();
  }

  ended(): void {
    const socket = this.#socket;
    if (socket === undefined || socket.destroyed) return;
    this.#hasEnded = true;
    this.#context.runInAsyncScope(() => {
      socket.push(null);
      socket.read(0);
    });
  }

  failed(why: TcpFailure): void {
    const opened = this.#opened;
    this.#opened = undefined;
    this.#context.runInAsyncScope(() => {
      // After the end nobody reads, so only a write notices.
      if (this.#hasEnded) this.#break();
      else if (opened === undefined) this.#socket?.destroy(systemError(why === 'timeout' ? 'ETIMEDOUT' : 'ECONNRESET', 'read'));
      else opened(why);
    });
  }

  write(bytes: Uint8Array, callback: WriteCallback): void {
    this.#writing = callback;
    if (this.#isBroken) return this.#break();
    this.bytesWritten += bytes.length;
    this.#connection?.send(bytes, () => {
      this.#writing = undefined;
      callback();
    });
  }

  #break(): void {
    const writing = this.#writing;
    this.#isBroken = true;
    this.#writing = undefined;
    if (writing !== undefined) this.#process.ambient.after(0, () => writing(systemError('EPIPE', 'write')));
  }

  // The rest is called by Node. Numbers are error codes, and 0 is none.

  readStart(): number {
    this.#connection?.resume();
    return 0;
  }

  readStop(): number {
    this.#connection?.pause();
    return 0;
  }

  shutdown(request: { readonly callback: () => void }): number {
    this.#connection?.end();
    this.#process.ambient.after(0, () => request.callback());
    return 0;
  }

  close(closed?: () => void): void {
    this.#connection?.close();
    this.#closed(closed);
  }

  reset(closed?: () => void): number {
    this.#connection?.reset();
    this.#closed(closed);
    return 0;
  }

  #closed(closed: (() => void) | undefined): void {
    this.#opened = undefined;
    if (closed !== undefined) this.#process.ambient.after(0, closed);
    this.unref();
  }

  ref(): void {
    this.#release ??= this.#process.hold();
  }

  unref(): void {
    this.#release?.();
    this.#release = undefined;
  }

  getAsyncId(): number {
    return this.#context.asyncId();
  }

  hasRef(): boolean {
    return this.#release !== undefined;
  }

  setNoDelay(): number {
    return 0;
  }

  setKeepAlive(): number {
    return 0;
  }

  getsockname(out: SocketAddress): number {
    return this.#address(this.#connection?.local, out);
  }

  getpeername(out: SocketAddress): number {
    return this.#address(this.#connection?.remote, out);
  }

  #address(of: TcpAddress | undefined, out: SocketAddress): number {
    // A socket in the file system has no address.
    if (of !== undefined && typeof of.port === 'number') {
      Object.assign(out, { address: this.#process.names.addressOf(of.node), family: 'IPv4', port: of.port } satisfies SocketAddress);
    }
    return 0;
  }
}
