/** `listen` of Node's servers. Node's own method runs, on a simulated handle. */
import { AsyncResource } from 'node:async_hooks';
import { errorMonitor, type EventEmitter } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';
import type { Call } from '../../core/ambient.js';
import type { ListenOptions, TcpConnection, TcpHandler, TcpListener, TcpPort } from '../../core/tcp.js';
import { NOT_PROVIDED } from '../../sim/guard/guard.js';
import { through } from '../../sim/guard/gate.js';
import { ownProcessOf } from '../process/own-process.js';
import { canonical, machineAt } from './addresses.js';
import { errorNumber, normalized, override, type SocketAddress, socketAddress } from './internals.js';
import { createSocketFile, findSocketFile, removeSocketFile } from './socket-files.js';
import type { Closable } from './left-open.js';
import { SocketHandle, type SocketHost } from './socket-handle.js';
import { simulateTls } from './tls/server.js';
import { TEST_HOST } from '../../simulation-api/discovery.js';
import { SYSTEM_ERRORS } from '../linux/system-errors.js';

/** Flags of `uv_tcp_bind`. */
const [IPV6_ONLY, REUSE_PORT] = [1, 2];
/** Flags of `uv_pipe_chmod`. */
const [READABLE, WRITABLE] = [1, 2];

/** Node calls it when the name of the host is resolved. For a path, `port` is -1. */
type SetUpHandle = (
  this: net.Server,
  address: string | null,
  port: number,
  family: number,
  backlog: number,
  fd?: number,
  flags?: number,
) => void;

const nodesSetUp = (net.Server.prototype as unknown as { readonly _listen2: SetUpHandle })._listen2;

/** The server of another host may be one of this package, such as `postgres()`, which must not run after its run. */
const leftOpenBy = ({ process, leftOpen }: SocketHost): SocketHost['leftOpen'] => (process.node === TEST_HOST ? leftOpen : undefined);

/** The handle of a `net.Server`. */
class ServerHandle {
  /** Set by Node. */
  onconnection: ((error: number, client: SocketHandle) => void) | undefined;
  /** Called when it closes. */
  closed: (() => void) | undefined;
  /** Adds permissions to its file. */
  changeMode: ((bits: number) => void) | undefined;
  /** Node asks a handle for its address only if it has this method. */
  readonly getsockname: ((out: SocketAddress) => number) | undefined;
  readonly #host: SocketHost;
  readonly #listener: TcpListener;
  readonly #context = new AsyncResource('SimulatedServer');
  #release: (() => void) | undefined;

  /** Throws PortError `in-use`. */
  constructor(host: SocketHost, port: TcpPort, address: string, flags: number, given: ListenOptions) {
    const { process } = host;
    const options = { ...given, address, isV6Only: (flags & IPV6_ONLY) !== 0, isShared: (flags & REUSE_PORT) !== 0 };
    const listener = process.tcp.listen(port, (connection) => this.#accept(connection, address === '::'), options);
    this.#host = host;
    this.#listener = listener;
    const getsockname = (out: SocketAddress): number => {
      Object.assign(out, socketAddress(address, Number(listener.port)));
      return 0;
    };
    this.getsockname = typeof port === 'string' ? undefined : getsockname;
    this.ref();
  }

  #accept(connection: TcpConnection, isMapped: boolean): TcpHandler {
    return this.#context.runInAsyncScope(() => {
      const handle = new SocketHandle(this.#host);
      handle.accept(connection, isMapped);
      leftOpenBy(this.#host)?.add(handle);
      this.onconnection?.(0, handle);
      return handle.link;
    });
  }

  listen(): number {
    return 0;
  }

  /** Lets everybody read or write a Unix socket. */
  fchmod(flags: number): number {
    this.changeMode?.(((flags & READABLE) === 0 ? 0 : 0o444) | ((flags & WRITABLE) === 0 ? 0 : 0o222));
    return 0;
  }

  getAsyncId(): number {
    return this.#context.asyncId();
  }

  close(): void {
    this.#listener.close();
    this.closed?.();
    // As in libuv, closing takes a turn of the loop.
    this.#host.process.ambient.after(0, () => undefined, 'close');
    this.unref();
  }

  ref(): void {
    this.#release ??= this.#host.process.hold('TCPServerWrap');
  }

  unref(): void {
    this.#release?.();
    this.#release = undefined;
  }
}

function listenError(code: string, address: string, port: number): Error {
  const errno = errorNumber(code);
  const message = `listen ${code}: ${SYSTEM_ERRORS.get(errno)?.[1] ?? ''} ${address}${port > 0 ? `:${port}` : ''}`;
  return Object.assign(new Error(message), { code, errno, syscall: 'listen', address }, port === 0 ? {} : { port });
}

/** @param listening called when the server is about to say that it listens. What it returns is called when it no longer does. */
export function listen(host: SocketHost, call: Call, listening: () => () => void): unknown {
  const { process } = host;
  const server = call.receiver as net.Server;
  const [{ fd, handle, _handle, exclusive }] = normalized<Readonly<Record<string, unknown>>>(call.args);
  // Descriptors and handles of the real machine.
  if ((typeof fd === 'number' && fd >= 0) || handle !== undefined || _handle !== undefined) return NOT_PROVIDED;
  if (server instanceof tls.Server) simulateTls(server);
  const options = { isSecure: server instanceof tls.Server, isExclusive: exclusive === true };
  let isResolving = true;
  let resolved: (() => void) | undefined;
  const setUp: SetUpHandle = (given, port, family, backlog, _fd, flags = 0) => {
    isResolving = false;
    resolved?.();
    const isPath = port === -1;
    const address = given ?? '::';
    const fail = (code: string): void => globalThis.process.nextTick(() => server.emit('error', listenError(code, address, port)));
    if (!isPath && machineAt(process, canonical(address)) !== process.node) return fail('EADDRNOTAVAIL');
    // The workers of a cluster share one socket.
    const found =
      isPath && !options.isExclusive && ownProcessOf(process)?.listens !== undefined ? findSocketFile(host.files, address) : undefined;
    const file = !isPath ? undefined : found !== undefined && 'name' in found ? found : createSocketFile(host.files, address);
    if (file !== undefined && 'code' in file) return fail(file.code);
    let made: ServerHandle;
    try {
      made = new ServerHandle(host, file?.name ?? port, isPath ? '' : canonical(address), flags, options);
    } catch {
      return fail('EADDRINUSE');
    }
    Reflect.set(server, '_handle', made);
    const stopped = listening();
    const closable: Closable = { abandon: () => void server.close() };
    leftOpenBy(host)?.add(closable);
    made.closed = () => {
      host.leftOpen?.delete(closable);
      stopped();
      if (file !== undefined && found === undefined) removeSocketFile(host.files, file.name);
    };
    if (file !== undefined) made.changeMode = (bits) => host.files.chmodSync(file.name, host.files.statSync(file.name).mode | bits);
    if (!options.isExclusive) ownProcessOf(process)?.listens?.(server);
    nodesSetUp.call(server, address, port, given === null ? 6 : family, backlog);
  };
  override(server, '_listen2', setUp);
  through(call.original, server, call.args, undefined);
  // A host function may return before the name of its address is resolved.
  if (isResolving && host.program === undefined) {
    resolved = process.tcp.expectListener();
    (server as EventEmitter).once(errorMonitor, resolved).once('close', resolved);
  }
  return server;
}
