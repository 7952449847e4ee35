/**
 * The handle of a `net.Socket`: what libuv is to Node. Node's own class stays as it is, with its options, states, events and buffers, and so does
 * all that is built on it: http, its agents, upgrades.
 */
import { AsyncResource } from 'node:async_hooks';
import type fs from 'node:fs';
import net from 'node:net';
import type { Call } from '../../core/ambient.js';
import { Attached } from '../../core/attached.js';
import type { ProgramOptions, RunningProcess } from '../../core/environment.js';
import type { KeepAlive, TcpAddress, TcpConnection, TcpFailure, TcpHandler, TlsHello, WriteFailure } from '../../core/tcp.js';
import type { SettleRequest } from '../../core/workload-audit.js';
import { afterProcess, afterRun } from '../previous-run.js';
import { systemError } from '../system-error.js';
import { canonical, isLoopback, isWildcard, MAPPED, machineAt } from './addresses.js';
import { AwaitedReplies, isRead } from './awaited-replies.js';
import { HandleLink } from './handle-link.js';
import { errorNumber, inside, keyOf, override, type SocketAddress, socketAddress } from './internals.js';
import type { LeftOpen } from './left-open.js';
import { findSocketFile } from './socket-files.js';
import { NOT_PROVIDED, running } from '../../sim/guard/gate.js';

const SECOND = 1_000_000;
/** What libuv sets besides the delay. */
const LIBUV_PROBES = { intervalSeconds: 1, count: 10 } as const;
/** Linux rejects a delay of 0, and keeps its defaults (tcp(7)). */
const LINUX_KEEP_ALIVE: KeepAlive = { idleMicros: 7_200 * SECOND, intervalMicros: 75 * SECOND, probes: 9 };
const CODES = { refused: 'ECONNREFUSED', reset: 'ECONNRESET', timeout: 'ETIMEDOUT', closed: 'EPIPE' } as const;

type WriteCallback = (error?: NodeJS.ErrnoException | null) => void;
type WriteGeneric = (this: net.Socket, isMany: boolean, data: unknown, encoding: BufferEncoding, callback: WriteCallback) => void;

interface ConnectRequest {
  /** Node removes it when it has given up on an address. */
  readonly oncomplete?: (status: number, handle: object, request: object, readable: boolean, writable: boolean) => void;
}

/** The parts of a process that its sockets use. */
export interface SocketHost {
  readonly process: RunningProcess;
  readonly program: Pick<ProgramOptions, 'ports'> | undefined;
  readonly files: typeof fs;
  /** Only in a test runner, and not for a program, which has its own modules. */
  readonly leftOpen?: LeftOpen | undefined;
}

/** Takes what arrives instead of the socket's stream. */
export interface Consumer {
  data(bytes: Uint8Array): void;
  ended(): void;
}

/** What waits for the peer's part of a TLS handshake. It gets data instead if the peer does not use TLS. */
export type Greeted = (first: TlsHello | Uint8Array) => void;

const handles = new Attached<object, SocketHandle>();

/** Undefined for a stream that is no simulated socket. */
export const handleOf = (socket: object): SocketHandle | undefined => handles.get(socket);

/** A parser of Node keeps its socket, and with that the whole program, until it is closed. */
function closeParser(socket: net.Socket): void {
  const own = socket as { parser?: { remove(): void; close(): void } | null };
  const { parser } = own;
  if (parser === null || parser === undefined) return;
  own.parser = null;
  // The server's list of connections has a raw pointer to it.
  parser.remove();
  parser.close();
  // Node reuses parsers, so the closed sockets of other processes may still refer to this one.
  for (const key of Reflect.ownKeys(parser)) Reflect.set(parser, key, null);
}

/** During a run, the global class keeps its targets alive. */
const RealWeakRef = WeakRef;

/** Detaches a socket from what outlives its process: its parser and its connection. A socket that has neither is collected before that. */
function releaseOf(socket: net.Socket): () => void {
  const weak = new RealWeakRef(socket);
  return () => release(weak.deref());
}

function release(socket: net.Socket | undefined): void {
  if (socket === undefined) return;
  closeParser(socket);
  const handle = handles.get(socket);
  if (handle !== undefined) handle.link.handle = undefined;
}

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
  if (own.connecting || !(handle instanceof SocketHandle)) return nodesWrite.call(this, isMany, data, encoding, callback);
  own._pendingData = null;
  own._pendingEncoding = '';
  own._unrefTimer();
  handle.write(written(isMany, data, encoding), callback);
};

/** Serves Node's own method, which a library that mocks HTTP calls for the requests that it lets through. */
export function writeThrough({ receiver, args }: Call): unknown {
  const { connecting, _handle: handle } = inside(receiver as net.Socket);
  return connecting || !(handle instanceof SocketHandle) ? NOT_PROVIDED : Reflect.apply(simulatedWrite, receiver, args);
}

/** Node's own method accepts only its own handles. */
function resetAndDestroy(this: net.Socket): net.Socket {
  const own = inside(this);
  if (own._handle === null || handleOf(this)?.isPipe === true) return net.Socket.prototype.resetAndDestroy.call(this);
  if (own.connecting) this.once('connect', () => own._reset());
  else own._reset();
  return this;
}

export class SocketHandle implements TcpHandler {
  /** Set by Node. */
  reading = false;
  onread: (() => void) | undefined;
  bytesRead = 0;
  bytesWritten = 0;
  readonly fd = -1;
  /** Whether it is a Unix socket. */
  isPipe = false;
  consumer: Consumer | undefined;
  greeted: Greeted | undefined;
  readonly process: RunningProcess;
  /** The handler of its connection. */
  readonly link: HandleLink = new HandleLink(this);
  readonly #host: SocketHost;
  /** What arrives continues the program where it opened the socket, also for `AsyncLocalStorage`. */
  readonly #context = new AsyncResource('SimulatedSocket');
  #connection: TcpConnection | undefined;
  #socket: net.Socket | undefined;
  /** Only of a client. */
  #replies: AwaitedReplies | undefined;
  #endLookup: SettleRequest | undefined;
  #bound: Omit<TcpAddress, 'node'> | undefined;
  /** Whether it shows IPv4 addresses as IPv6. */
  #isMapped = false;
  #keepAlive: KeepAlive | undefined;
  #connecting: ConnectRequest | undefined;
  /** The write that the send buffer has not taken yet. */
  #writing: WriteCallback | undefined;
  #held: (readonly [bytes: Uint8Array, callback: WriteCallback])[] | undefined;
  /** What did not fit into the buffer of the option `onread`. */
  #rest: Uint8Array | undefined;
  #isReading = false;
  /** Nothing more arrives. */
  #isOver = false;
  #isClosed = false;
  #isAbandoned = false;
  #isReferenced = true;
  #release: (() => void) | undefined;

  constructor(host: SocketHost) {
    this.process = host.process;
    this.#host = host;
    Object.defineProperty(this, keyOf('owner'), OWNER);
  }

  /** Undefined before `connect`. */
  get connection(): TcpConnection | undefined {
    return this.#connection;
  }

  /** The handle at the other end, unless its process has been freed. */
  get peer(): SocketHandle | undefined {
    const link = this.#connection?.peerHandler;
    return link instanceof HandleLink && link.handle instanceof SocketHandle ? link.handle : undefined;
  }

  get socket(): net.Socket | undefined {
    return this.#socket;
  }

  /** Called when Node binds the handle to its socket. */
  serve(socket: net.Socket): void {
    if (socket === this.#socket) return;
    this.#socket = socket;
    handles.set(socket, this);
    const cleanup = releaseOf(socket);
    afterProcess(this.process, cleanup);
    // Functions share their modules, so another host may still give the socket a parser.
    if (this.#host.program === undefined) afterRun(this.process.names, cleanup);
    // Libraries that mock HTTP take the writes of a socket in this way too.
    if (!Object.hasOwn(socket, '_writeGeneric')) override(socket, '_writeGeneric', simulatedWrite);
    override(socket, 'resetAndDestroy', resetAndDestroy);
  }

  /** Node resolves this name before it calls `connect`. */
  looksUp(to: string): void {
    this.#endLookup = this.process.work?.requests({ to, level: 'connection' });
  }

  abandon(): void {
    this.#isAbandoned = true;
    [this.#connection, this.#replies, this.#endLookup] = [undefined, undefined, undefined];
    this.#socket?.destroy();
  }

  accept(connection: TcpConnection, isMapped: boolean): void {
    this.#connection = connection;
    this.#isMapped = isMapped;
    this.isPipe = typeof connection.local.port === 'string';
  }

  /** Sends nothing until `releaseWrites`. */
  holdWrites(): void {
    this.#held = [];
  }

  releaseWrites(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const [bytes, callback] of held) this.write(bytes, callback);
  }

  write(bytes: Uint8Array, callback: WriteCallback): void {
    const connection = this.#connection;
    if (this.#held !== undefined) return void this.#held.push([bytes, callback]);
    if (connection === undefined || this.#isClosed) return callback(systemError(this.#isClosed ? 'EBADF' : 'EPIPE', 'write'));
    this.bytesWritten += bytes.length;
    this.#replies?.expect();
    this.#writing = callback;
    connection.send(bytes, (failure) => this.#context.runInAsyncScope(this.#wrote, this, failure));
    // Node's timer does not count a large write as idle while this number falls.
    if (this.#writing === callback && this.#socket !== undefined)
      inside(this.#socket)[keyOf('lastWriteQueueSize')] = connection.waitingBytes;
    this.#updateHold();
  }

  #wrote(failure: WriteFailure | undefined): void {
    const callback = this.#writing;
    this.#writing = undefined;
    this.#updateHold();
    if (this.#socket !== undefined && inside(this.#socket)[keyOf('lastWriteQueueSize')] !== 0) {
      inside(this.#socket)[keyOf('lastWriteQueueSize')] = 0;
      inside(this.#socket)._unrefTimer();
    }
    callback?.(failure === undefined ? null : systemError(CODES[failure], 'write'));
  }

  /** As in libuv, a process waits for requests, and for referenced handles that read. */
  #updateHold(): void {
    const isActive = this.#isReferenced && this.#isReading && !this.#isOver;
    if (isActive || this.#connecting !== undefined || this.#writing !== undefined) this.#release ??= this.process.hold('TCPSocketWrap');
    else {
      this.#release?.();
      this.#release = undefined;
    }
  }

  // Called by the connection.

  connected(): void {
    this.#replies?.connected();
    this.#connection?.keepAlive(this.#keepAlive);
    this.#opened(0);
  }

  hello(hello: TlsHello): void {
    this.#context.runInAsyncScope(this.#greet, this, hello);
  }

  data(bytes: Uint8Array): void {
    this.#replies?.received(bytes);
    this.#context.runInAsyncScope(this.#push, this, bytes);
  }

  ended(): void {
    this.#isOver = true;
    this.#updateHold();
    this.#context.runInAsyncScope(() => {
      if (this.consumer !== undefined) return this.consumer.ended();
      this.#socket?.push(null);
      this.#socket?.read(0);
    });
  }

  failed(why: TcpFailure): void {
    if (this.#connecting !== undefined) return this.#opened(errorNumber(CODES[why]));
    this.#context.runInAsyncScope(() => this.#socket?.destroy(systemError(CODES[why], 'read')));
  }

  hasReader(): boolean {
    const socket = this.#socket;
    if (socket === undefined || this.consumer !== undefined || this.greeted !== undefined) return true;
    return isRead(socket) || inside(socket)[keyOf('buffer')] instanceof Uint8Array;
  }

  error(): unknown {
    return this.#socket?.errored ?? undefined;
  }

  #opened(status: number): void {
    const request = this.#connecting;
    this.#connecting = undefined;
    this.#updateHold();
    this.#context.runInAsyncScope(() => request?.oncomplete?.(status, this, request, status === 0, status === 0));
  }

  #greet(first: TlsHello | Uint8Array): void {
    const { greeted } = this;
    this.greeted = undefined;
    greeted?.(first);
  }

  #push(bytes: Uint8Array): void {
    this.#greet(bytes);
    const socket = this.#socket;
    if (socket === undefined || socket.destroyed) return;
    // An agent of http drops an idle connection that gets data, so that no later request takes it for its response.
    if (this.onread?.name === 'freeSocketOnReadGuard') return void socket.destroy();
    const own = inside(socket);
    own._unrefTimer();
    const buffer = own[keyOf('buffer')];
    if (this.consumer === undefined && buffer instanceof Uint8Array) return this.#fill(socket, buffer, bytes);
    this.bytesRead += bytes.length;
    if (this.consumer !== undefined) return this.consumer.data(bytes);
    if (socket.push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))) return;
    this.reading = false;
    this.readStop();
  }

  /** Reads into the buffer of the option `onread`. */
  #fill(socket: net.Socket, buffer: Uint8Array, bytes: Uint8Array): void {
    const own = inside(socket);
    const part = bytes.subarray(0, buffer.length);
    buffer.set(part);
    this.bytesRead += part.length;
    this.#rest = part.length < bytes.length ? bytes.subarray(part.length) : undefined;
    const wantsMore = Reflect.apply(own[keyOf('bufferCallback')] as () => unknown, socket, [part.length, buffer]) !== false;
    const next = (own[keyOf('bufferMaker')] as (() => unknown) | null)?.();
    if (next instanceof Uint8Array) own[keyOf('buffer')] = next;
    if (!wantsMore) this.reading = false;
    if (!this.reading) this.readStop();
    else if (this.#rest !== undefined) this.readStart();
  }

  // The rest is called by Node. Numbers are error codes, and 0 is none.

  get writeQueueSize(): number {
    return this.#connection?.waitingBytes ?? 0;
  }

  bind(given: string, port = 0): number {
    const address = canonical(given);
    if (machineAt(this.process, address) !== this.process.node) return errorNumber('EADDRNOTAVAIL');
    try {
      this.#bound = { address, port: this.process.tcp.bind(port, address) };
      return 0;
    } catch {
      return errorNumber('EADDRINUSE');
    }
  }

  bind6(address: string, port?: number): number {
    return this.bind(address, port);
  }

  /** Without a port, the address is a path. */
  connect(request: ConnectRequest, given: string, port?: number): number {
    const { tcp, node, work } = this.process;
    const to = port === undefined ? this.#findPath(given) : (this.#route(canonical(given), port) ?? 'EHOSTUNREACH');
    this.isPipe = port === undefined;
    this.#connecting = request;
    this.#host.leftOpen?.add(this);
    this.#endLookup?.('withdrawn');
    this.#updateHold();
    if (typeof to === 'string') this.process.ambient.after(0, () => this.#opened(errorNumber(to)));
    else {
      const own =
        to.address === '::1' || to.node === node ? to.address.replace(/^127\..*/, '127.0.0.1') : this.process.names.addressOf(node);
      const { address = own, port: from = tcp.bind(0, own) } = this.#bound ?? {};
      this.#connection = tcp.connect({ address: isWildcard(address) ? own : address, port: from }, to, this.link);
      if (work !== undefined && this.#socket !== undefined) this.#replies = new AwaitedReplies(work, this.#socket, to.node);
      // A closed port of its own machine has a caveat of its own.
      if (to.node !== node) this.#replies?.expect();
    }
    return 0;
  }

  connect6(request: ConnectRequest, address: string, port: number): number {
    this.#isMapped = true;
    return this.connect(request, address, port);
  }

  /** Returns the code of an error if there is no such file. */
  #findPath(path: string): TcpAddress | string {
    const file = findSocketFile(this.#host.files, path);
    return 'code' in file ? file.code : { node: this.process.node, port: file.name, address: '' };
  }

  /** Where a connection leads, after the option `ports` of the host. */
  #route(given: string, port: number): TcpAddress | undefined {
    const { names } = this.process;
    const address = given === '::' ? '::1' : given === '0.0.0.0' ? '127.0.0.1' : given;
    const [host, otherPort = port] = (isLoopback(address) ? this.#host.program?.ports?.[port] : undefined)?.split(':') ?? [];
    const node = host === undefined ? machineAt(this.process, address) : names.find(host);
    if (node === undefined) {
      names.missed(host ?? address);
      return undefined;
    }
    return { node, port: Number(otherPort), address: host === undefined ? address : names.addressOf(node) };
  }

  readStart(): number {
    this.#isReading = true;
    this.#updateHold();
    if (this.#rest === undefined) this.#connection?.resume();
    else {
      this.#connection?.pause();
      this.process.ambient.after(0, () => {
        const rest = this.#rest;
        if (!this.#isReading || rest === undefined) return;
        this.data(rest);
        if (this.#isReading && this.#rest === undefined) this.#connection?.resume();
      });
    }
    return 0;
  }

  readStop(): number {
    this.#isReading = false;
    this.#updateHold();
    this.#connection?.pause();
    return 0;
  }

  useUserBuffer(): void {}

  shutdown(request: { readonly callback: () => void }): number {
    this.#connection?.end();
    this.process.ambient.after(0, () => this.#context.runInAsyncScope(() => request.callback()));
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
    const writing = this.#writing ?? this.#held?.[0]?.[1];
    this.#isClosed = true;
    this.#held = undefined;
    this.#host.leftOpen?.delete(this);
    this.#endLookup?.('withdrawn');
    this.#replies?.closed();
    [this.#connecting, this.#writing, this.#rest, this.#isOver] = [undefined, undefined, undefined, true];
    this.#updateHold();
    if (closed === undefined && writing === undefined) return;
    const finish = (): void => {
      writing?.(systemError('ECANCELED', 'write'));
      closed?.();
    };
    (this.#isAbandoned ? running() : this.process.ambient)?.after(0, () => this.#context.runInAsyncScope(finish), 'close');
  }

  ref(): void {
    this.#isReferenced = true;
    this.#updateHold();
  }

  unref(): void {
    this.#isReferenced = false;
    this.#updateHold();
  }

  hasRef(): boolean {
    return this.#isReferenced;
  }

  getAsyncId(): number {
    return this.#context.asyncId();
  }

  /** The seed decides which writes travel together, with or without Nagle's algorithm. */
  setNoDelay(): number {
    return 0;
  }

  /** Times are in seconds. */
  setKeepAlive(isOn: boolean, delay = 0, interval: number = LIBUV_PROBES.intervalSeconds, probes: number = LIBUV_PROBES.count): number {
    const given = { idleMicros: delay * SECOND, intervalMicros: Math.max(1, interval) * SECOND, probes };
    this.#keepAlive = !isOn ? undefined : delay > 0 ? given : LINUX_KEEP_ALIVE;
    if (this.#connecting === undefined) this.#connection?.keepAlive(this.#keepAlive);
    return 0;
  }

  getsockname(out: SocketAddress): number {
    return this.#address(this.#connection?.local ?? this.#bound, out);
  }

  getpeername(out: SocketAddress): number {
    return this.#address(this.#connection?.remote, out);
  }

  #address(of: Omit<TcpAddress, 'node'> | undefined, out: SocketAddress): number {
    // A Unix socket has no address.
    if (of === undefined || this.isPipe) return 0;
    Object.assign(out, socketAddress(this.#isMapped && !of.address.includes(':') ? MAPPED + of.address : of.address, Number(of.port)));
    return 0;
  }
}

/** Node assigns the socket to this property of its handle. */
const OWNER: PropertyDescriptor & ThisType<SocketHandle> = {
  get() {
    return this.socket;
  },
  set(socket: net.Socket) {
    this.serve(socket);
  },
};
