/** `connect`, `listen` and `setTimeout` of Node's sockets and servers, on the simulated network. */
import net from 'node:net';
import tls from 'node:tls';
import type { ProgramOptions, RunningProcess } from '../../core/environment.js';
import { NOT_PROVIDED } from '../../sim/guard.js';
import type { NodeId } from '../../core/ports.js';
import { SocketHandle, type SocketAddress, type SocketInside } from './socket-handle.js';
import { systemError } from '../system-error.js';
import type { TcpAddress, TcpConnection, TcpFailure, TcpListener } from '../../core/tcp.js';

type LookupCallback = (error: Error | null, address: string | readonly { readonly address: string }[]) => void;

interface ConnectOptions {
  readonly port?: number | string;
  readonly host?: string;
  readonly path?: string | null;
  readonly lookup?: (host: string, options: object, callback: LookupCallback) => void;
}

interface ListenOptions {
  readonly port?: number | string | null;
  readonly host?: string;
  readonly path?: string;
  readonly fd?: number;
  readonly signal?: AbortSignal;
}

/** Fields of `net.Server` that Node's types hide. */
interface ServerInside {
  _handle: ServerHandle | null;
  _listeningId: number;
  _connections: number;
  _connectionKey: string;
  allowHalfOpen: boolean;
  pauseOnConnect: boolean;
  highWaterMark: number;
}

interface NetInside {
  /** Returns the options and the callback of `connect` or `listen`. */
  _normalizeArgs(args: readonly unknown[]): readonly [object, (() => void) | null];
}

const PORTS = 65_536;
const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|::1|::ffff:127(?:\.\d+){3})$/i;
const ANY_ADDRESS: ReadonlySet<string> = new Set(['', '0.0.0.0', '::']);

const inside = (socket: net.Socket): SocketInside => socket as unknown as SocketInside;

/** `net.connect` hands over arguments that are normalized already. */
const normalized = <Options>(args: readonly unknown[]): readonly [Options, (() => void) | null] =>
  (Array.isArray(args[0]) ? args[0] : (net as unknown as NetInside)._normalizeArgs(args)) as [Options, (() => void) | null];

const badPort = (port: unknown): RangeError =>
  Object.assign(new RangeError(`Port should be >= 0 and < ${PORTS}. Received ${String(port)}.`), { code: 'ERR_SOCKET_BAD_PORT' });

function portOf(port: number | string): number {
  const number = Number(port);
  if (!(Number.isInteger(number) && number >= 0 && number < PORTS) || port === '') throw badPort(port);
  return number;
}

/** The machine that a program means by a name or an address. Undefined where there is none. */
export const findHost = (process: RunningProcess, host: string): NodeId | undefined =>
  LOOPBACK.test(host) || ANY_ADDRESS.has(host) ? process.node : process.names.find(host);

/** The error of a lookup that a fault fails. Addresses and the host's own names need no resolver. */
export function lookupFailure(process: RunningProcess, host: string, call: string): Error | undefined {
  const node = net.isIP(host) === 0 ? findHost(process, host) : undefined;
  if (node === undefined || node === process.node || !process.lookupFails(node)) return undefined;
  return systemError(call === 'getaddrinfo' ? 'EAI_AGAIN' : 'ETIMEOUT', call, host, { hostname: host });
}

/** The options of a connection to `localhost`, after the option `ports` of its host. */
function forwarded(options: ConnectOptions, ports: ProgramOptions['ports']): ConnectOptions {
  const to = LOOPBACK.test(options.host ?? 'localhost') ? ports?.[Number(options.port)] : undefined;
  if (to === undefined) return options;
  const [host = '', port = options.port ?? ''] = to.split(':');
  return { ...options, host, port };
}

export function connect(process: RunningProcess, socket: net.Socket, args: readonly unknown[], ports: ProgramOptions['ports']): net.Socket {
  const [given, callback] = normalized<ConnectOptions>(args);
  const options = forwarded(given, ports);
  const own = inside(socket);
  const path = options.path ?? undefined;
  const port = path ?? portOf(options.port ?? '');
  if (callback !== null) socket.once('connect', callback);
  const handle = new SocketHandle(process);
  // A socket may connect again after it was closed.
  own._undestroy();
  socket.write = net.Socket.prototype.write;
  handle.serve(socket);
  own._handle = handle;
  own._peername = null;
  own._sockname = null;
  own.connecting = true;
  const { host = 'localhost', lookup } = options;
  own._host = path === undefined ? host : null;
  const unknownHost = (): void => {
    if (net.isIP(host) !== 0) {
      socket.destroy(systemError('EHOSTUNREACH', 'connect', `${host}:${port}`, { address: host, port }));
      return;
    }
    const error = systemError('ENOTFOUND', 'getaddrinfo', host, { hostname: host });
    socket.emit('lookup', error, undefined, undefined, host);
    socket.destroy(error);
  };
  const reach = (node: NodeId): void => open(process, socket, handle, { node, port });
  const found = path === undefined ? findHost(process, host) : process.node;
  const failure = path === undefined ? lookupFailure(process, host, 'getaddrinfo') : undefined;
  if (failure !== undefined) {
    process.ambient.after(0, () => {
      socket.emit('lookup', failure, undefined, undefined, host);
      socket.destroy(failure);
    });
    return socket;
  }
  if (lookup === undefined || found !== undefined) {
    if (found !== undefined) reach(found);
    else process.ambient.after(0, unknownHost);
    return socket;
  }
  lookup(host, { all: false }, (error, address) => {
    if (!own.connecting) return;
    const [first = ''] = typeof address === 'string' ? [address] : (address ?? []).map((one) => one.address);
    const node = findHost(process, first);
    if (error !== null && error !== undefined) socket.destroy(error);
    else if (node === undefined || first === '') unknownHost();
    else reach(node);
  });
  return socket;
}

function open(process: RunningProcess, socket: net.Socket, handle: SocketHandle, to: TcpAddress): void {
  const own = inside(socket);
  handle.connect(to, (failure) => {
    if (socket.destroyed) return;
    own.connecting = false;
    own._sockname = null;
    if (failure !== undefined) {
      socket.destroy(connectError(process, to, failure));
      return;
    }
    own._unrefTimer();
    socket.emit('connect');
    socket.emit('ready');
    // Begins to read, as Node does.
    if (!socket.isPaused()) socket.read(0);
  });
}

function connectError(process: RunningProcess, { node, port }: TcpAddress, failure: TcpFailure): Error {
  const code = failure === 'refused' ? 'ECONNREFUSED' : failure === 'reset' ? 'ECONNRESET' : 'ETIMEDOUT';
  if (typeof port === 'string') return systemError(code, 'connect', port, { address: port });
  const address = process.names.addressOf(node);
  return systemError(code, 'connect', `${address}:${port}`, { address, port });
}

/** Node hides under this name what the timer of a socket is. */
const timeoutKey = Object.getOwnPropertySymbols(new net.Socket()).find(({ description }) => description === 'timeout');

/** The timer of a socket is simulated. Node's own one is not, whatever the global functions do. */
export function setSocketTimeout(socket: net.Socket, args: readonly unknown[]): unknown {
  const [millis, callback] = args;
  // Node itself rejects invalid arguments.
  if (typeof millis !== 'number' || !(millis >= 0) || !Number.isFinite(millis) || timeoutKey === undefined) return NOT_PROVIDED;
  if (callback !== undefined && typeof callback !== 'function') return NOT_PROVIDED;
  if (socket.destroyed) return socket;
  const own = socket as unknown as Record<symbol, NodeJS.Timeout | null>;
  const listener = callback as (() => void) | undefined;
  inside(socket).timeout = millis;
  clearTimeout(own[timeoutKey] ?? undefined);
  own[timeoutKey] = null;
  if (millis > 0) {
    own[timeoutKey] = setTimeout(() => {
      if (!socket.destroyed) inside(socket)._onTimeout();
    }, millis).unref();
    if (listener !== undefined) socket.once('timeout', listener);
  } else if (listener !== undefined) socket.removeListener('timeout', listener);
  return socket;
}

/** The handle of a `net.Server`. */
class ServerHandle {
  readonly #process: RunningProcess;
  readonly #listener: TcpListener;
  readonly #address: string;
  readonly #closed: () => void;
  #release: (() => void) | undefined;

  constructor(process: RunningProcess, listener: TcpListener, address: string, closed: () => void) {
    this.#process = process;
    this.#listener = listener;
    this.#address = address;
    this.#closed = closed;
    this.#release = process.hold();
  }

  close(): void {
    this.#listener.close();
    this.#closed();
    this.unref();
  }

  ref(): void {
    this.#release ??= this.#process.hold();
  }

  unref(): void {
    this.#release?.();
    this.#release = undefined;
  }

  getsockname(out: SocketAddress): number {
    const { port } = this.#listener;
    if (typeof port === 'number') {
      Object.assign(out, { address: this.#address, family: net.isIPv4(this.#address) ? 'IPv4' : 'IPv6', port } satisfies SocketAddress);
    }
    return 0;
  }
}

/** @param listening called when the server is about to say that it listens. What it returns is called when it no longer does. */
export function listen(process: RunningProcess, server: net.Server, args: readonly unknown[], listening: () => () => void): unknown {
  const [given, callback] = normalized<ListenOptions>(args);
  const own = server as unknown as ServerInside;
  const isWithoutPort =
    args.length === 0 || typeof args[0] === 'function' || given.port === null || ('port' in given && given.port === undefined);
  const port = isWithoutPort ? 0 : given.port === undefined || given.port === null ? given.path : portOf(given.port);
  // Descriptors and handles of the real machine.
  if (port === undefined || given.fd !== undefined) return NOT_PROVIDED;
  if (own._handle !== null) {
    throw Object.assign(new Error('Listen method has been called more than once without closing.'), { code: 'ERR_SERVER_ALREADY_LISTEN' });
  }
  if (callback !== null) server.once('listening', callback);
  own._listeningId++;
  const { host = '::', signal } = given;
  const fail = (error: Error): void => void process.ambient.after(0, () => server.emit('error', error));
  const node = findHost(process, host);
  if (node === undefined) {
    fail(systemError('ENOTFOUND', 'getaddrinfo', host, { hostname: host }));
    return server;
  }
  if (node !== process.node) {
    fail(systemError('EADDRNOTAVAIL', 'listen', `address not available ${host}:${port}`, { address: host, port }));
    return server;
  }
  const isLocal = LOOPBACK.test(host);
  const address = isLocal ? '127.0.0.1' : ANY_ADDRESS.has(host) ? host : process.names.addressOf(node);
  let listener: TcpListener;
  try {
    listener = process.tcp.listen(port, (connection) => accept(process, server, connection), isLocal || typeof port === 'string');
  } catch {
    fail(
      systemError('EADDRINUSE', 'listen', `address already in use ${typeof port === 'string' ? port : `${address}:${port}`}`, {
        address,
        port,
      }),
    );
    return server;
  }
  let stopped: (() => void) | undefined;
  const handle = new ServerHandle(process, listener, address, () => stopped?.());
  own._handle = handle;
  own._connectionKey = `4:${address}:${listener.port}`;
  signal?.addEventListener('abort', () => server.close(), { once: true });
  globalThis.process.nextTick(() => {
    if (own._handle !== handle) return;
    stopped = listening();
    server.emit('listening');
  });
  return server;
}

function accept(process: RunningProcess, server: net.Server, connection: TcpConnection): SocketHandle {
  const own = server as unknown as ServerInside;
  const handle = new SocketHandle(process);
  handle.accept(connection);
  if (server.maxConnections > 0 && own._connections >= server.maxConnections) {
    handle.close();
    server.emit('drop', {});
    return handle;
  }
  const socket = new net.Socket({
    handle,
    allowHalfOpen: own.allowHalfOpen,
    pauseOnCreate: own.pauseOnConnect,
    readable: true,
    writable: true,
    readableHighWaterMark: own.highWaterMark,
    writableHighWaterMark: own.highWaterMark,
  } as net.SocketConstructorOpts);
  handle.serve(socket);
  own._connections++;
  inside(socket).server = server;
  inside(socket)._server = server;
  // A simulated connection is secure without any encryption.
  if (server instanceof tls.Server) server.emit('secureConnection', secured(socket));
  else server.emit('connection', socket);
  return handle;
}

const SUITE = { name: 'TLS_AES_256_GCM_SHA384', standardName: 'TLS_AES_256_GCM_SHA384', version: 'TLSv1.3' } as const;

/** `tls.connect`. An agent may hand over a socket that is connected already. */
export function secureConnect(args: readonly unknown[]): net.Socket {
  const [options, callback] = normalized<net.NetConnectOpts & { readonly socket?: net.Socket }>(args);
  const socket = secured(options.socket ?? net.connect(options));
  if (callback !== null) socket.once('secureConnect', callback);
  const ready = (): void => void socket.emit('secureConnect');
  if (socket.pending) socket.once('connect', ready);
  else globalThis.process.nextTick(ready);
  return socket;
}

/** Gives a socket what a `TLSSocket` has. Nothing is encrypted and no certificate is checked, so that a run depends on its seed only. */
function secured(socket: net.Socket): net.Socket {
  return Object.assign(socket, {
    encrypted: true,
    authorized: true,
    authorizationError: null,
    alpnProtocol: false,
    getCipher: () => SUITE,
    getProtocol: () => SUITE.version,
    getPeerCertificate: () => ({}),
    getCertificate: () => ({}),
    getSession: () => undefined,
    isSessionReused: () => false,
    renegotiate: () => false,
    setServername: () => undefined,
    disableRenegotiation: () => undefined,
  });
}
