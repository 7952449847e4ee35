/** What libuv and Linux do for one `dgram.Socket`. Node calls these methods, and most return 0 or the number of an error. */
import { AsyncResource } from 'node:async_hooks';
import net from 'node:net';
import type { RunningProcess } from '../../core/environment.js';
import { PortError } from '../../core/ports.js';
import type { UdpAddress, UdpSocket } from '../../core/udp.js';
import { Hold } from '../children/family.js';
import { refuse } from '../refusals.js';
import { canonical, isLoopback, isWildcard, MAPPED } from './addresses.js';
import { errorNumber, type SocketAddress, socketAddress } from './internals.js';
import { isBroadcast, isMulticast, membershipOf, UdpRoutes } from './udp-routes.js';
import { SYSTEM_ERRORS } from '../linux/system-errors.js';

type Found = (error: Error | null, address: string) => void;
export type Lookup = (host: string, family: number, found: Found) => void;

/** The flags of `uv_udp_bind`. Node passes only one more, whatever its number is in its libuv. */
const FLAGS = { ipv6Only: 1, reuseAddress: 4, reusePort: ~(1 | 4) } as const;
/** What fits into an IP packet. */
const BYTES_MAX = { v4: 65_507, v6: 65_527 } as const;
/** Linux's default and limit. It doubles a size that a program sets. */
const BUFFER_BYTES = 212_992;
const BUFFER_BYTES_MIN = { recv: 2_304, send: 4_608 } as const;
const INT32_MAX = 2 ** 31 - 1;
const TTL_MAX = 255;
const PARTS_MAX = 1_024;
const MEMBERSHIPS_MAX = 20;

const resultOf = (error: string | undefined): number => (error === undefined ? 0 : errorNumber(error));

export class UdpHandle {
  /** Node sets it. A negative length is an error. */
  onmessage: ((length: number, handle: this, bytes?: Buffer, from?: SocketAddress) => void) | undefined;
  isClosed = false;
  readonly #process: RunningProcess;
  readonly #isV6: boolean;
  readonly #lookup: Lookup;
  readonly #routes: UdpRoutes;
  /** Events of the network have the async context in which the socket was made. */
  readonly #context = new AsyncResource('SimulatedDatagrams');
  readonly #buffers = { recv: BUFFER_BYTES, send: BUFFER_BYTES };
  readonly #memberships = new Set<string>();
  /** libuv makes the descriptor at the first bind, even if that fails. */
  #hasDescriptor = false;
  /** Undefined while it has no port. */
  #socket: UdpSocket | undefined;
  #flags = 0;
  #hasChosenPort = false;
  #isExclusive = false;
  /** Its own machine has refused a datagram, and the program has not learned that yet. */
  #hasPendingError = false;
  #isReferenced = true;
  #hold: Hold | undefined;
  #stopServing: (() => void) | undefined;

  constructor(process: RunningProcess, type: 'udp4' | 'udp6', lookup: Lookup) {
    this.#process = process;
    this.#isV6 = type === 'udp6';
    this.#lookup = lookup;
    this.#routes = new UdpRoutes(process);
    this.#routes.address = this.#wildcard;
  }

  /** Called before Node looks up the address. Like a server, a socket that the program binds keeps the function of a host up. */
  expectBind({ isServer, isExclusive }: { readonly isServer: boolean; readonly isExclusive: boolean }): void {
    if (this.isClosed || this.#hold !== undefined) return;
    this.#isExclusive = isExclusive;
    if (isServer) this.#stopServing ??= this.#process.tcp.expectListener();
  }

  lookup(host: string | undefined, found: Found): void {
    const lookup = this.#lookup;
    lookup(host || (this.#isV6 ? '::1' : '127.0.0.1'), this.#isV6 ? 6 : 4, (error, address) => {
      if (error && this.#hold === undefined) this.#endServing();
      found(error, address);
    });
  }

  bind(ip: string, port: number | string, flags: number): number {
    const address = this.#parsed(ip);
    const error = address === undefined ? 'EINVAL' : this.#bind(address, Number(port) & 0xffff, flags);
    if (error !== undefined) this.#endServing();
    return resultOf(error);
  }

  recvStart(): number {
    this.#hold = new Hold(this.#process, 'UDPWrap');
    if (!this.#isReferenced) this.#hold.unref();
    return 0;
  }

  recvStop(): number {
    this.#hold?.end();
    return 0;
  }

  close(): void {
    this.isClosed = true;
    this.#socket?.close();
    this.#endServing();
  }

  connect(ip: string, port: number): number {
    const parsed = this.#parsed(ip);
    if (parsed === undefined) return errorNumber('EINVAL');
    const address = this.#routes.destinationOf(parsed);
    const error = this.#routes.whyUnroutable(address);
    if (error === undefined) this.#withPort().peer = { address, port, source: this.#routes.sourceFor(address) };
    return resultOf(error);
  }

  /** Linux also takes back a port that it has chosen itself. */
  disconnect(): number {
    if (this.#socket !== undefined) this.#socket.peer = undefined;
    if (this.#hasChosenPort) return 0;
    this.#socket?.close();
    this.#socket = undefined;
    return 0;
  }

  /** Returns one more than the bytes that it has sent. A connected socket gives no port and no address. */
  send(_request: object, parts: readonly ArrayBufferView[], _count: number, port: number | boolean, ip?: string): number {
    const peer = this.#socket?.peer;
    let to: UdpAddress | undefined = peer;
    if (typeof port === 'number') {
      const address = this.#parsed(ip ?? '');
      if (address === undefined) return errorNumber('EINVAL');
      if (peer !== undefined) return errorNumber('EISCONN');
      to = { address: this.#routes.destinationOf(address), port };
    }
    if (to === undefined) return errorNumber('EDESTADDRREQ');
    const bytes = Buffer.concat(parts.map(({ buffer, byteOffset, byteLength }) => new Uint8Array(buffer, byteOffset, byteLength)));
    const isTooLarge = bytes.length > BYTES_MAX[net.isIPv6(to.address) ? 'v6' : 'v4'] || parts.length > PARTS_MAX;
    const error = this.#routes.whyUnroutable(to.address) ?? (isTooLarge ? 'EMSGSIZE' : this.#takePendingError());
    if (error !== undefined) return errorNumber(error);
    const target = this.#routes.targetOf(to);
    const isTaken = target === undefined || this.#withPort().send(bytes, this.#routes.sourceFor(to.address), target);
    this.#hasPendingError = !isTaken && peer !== undefined;
    return bytes.length + 1;
  }

  getsockname(result: SocketAddress): number {
    if (!this.#hasDescriptor) return errorNumber('EBADF');
    Object.assign(result, this.#shown({ address: this.#socket?.peer?.source ?? this.#routes.address, port: this.#socket?.port ?? 0 }));
    return 0;
  }

  getpeername(result: SocketAddress): number {
    const peer = this.#socket?.peer;
    if (peer === undefined) return errorNumber('ENOTCONN');
    Object.assign(result, this.#shown(peer));
    return 0;
  }

  setBroadcast(flag: number): number {
    return this.#setOption(() => (this.#routes.mayBroadcast = flag !== 0));
  }

  setMulticastLoopback(flag: number): number {
    return this.#setOption(() => (this.#routes.loopsBack = flag !== 0));
  }

  /** All machines are one hop apart, so only a TTL of 0 changes anything. */
  setTTL(given: number): number {
    const ttl = given | 0;
    if (ttl < 1 || ttl > TTL_MAX) return errorNumber('EINVAL');
    return resultOf(this.#hasDescriptor ? undefined : 'EBADF');
  }

  setMulticastTTL(given: number): number {
    const ttl = given | 0;
    return ttl < 0 || ttl > TTL_MAX ? errorNumber('EINVAL') : this.#setOption(() => (this.#routes.multicastTtl = ttl));
  }

  setMulticastInterface(address: string): number {
    if (net.isIP(address) === 0) return errorNumber('EINVAL');
    if (!this.#hasDescriptor) return errorNumber('EBADF');
    if (net.isIPv6(address)) return resultOf(this.#isV6 ? undefined : 'ENOPROTOOPT');
    if (!this.#routes.isOwn(address)) return errorNumber('EADDRNOTAVAIL');
    this.#routes.multicastInterface = isWildcard(address) ? undefined : address;
    return 0;
  }

  addMembership(group: unknown, interfaceAddress: unknown): number {
    return this.#withGroup(String(group), interfaceAddress, (membership) => {
      if (!isMulticast(String(group))) return 'EINVAL';
      if (membership === undefined) return 'ENODEV';
      if (this.#memberships.has(membership)) return 'EADDRINUSE';
      if (this.#memberships.size >= MEMBERSHIPS_MAX) return 'ENOBUFS';
      this.#memberships.add(membership);
      return undefined;
    });
  }

  dropMembership(group: unknown, interfaceAddress: unknown): number {
    return this.#withGroup(String(group), interfaceAddress, (membership) =>
      this.#memberships.delete(membership ?? '') ? undefined : 'EADDRNOTAVAIL',
    );
  }

  addSourceSpecificMembership(): never {
    refuse(this.#process, 'dgram.Socket.addSourceSpecificMembership');
  }

  dropSourceSpecificMembership(): never {
    refuse(this.#process, 'dgram.Socket.dropSourceSpecificMembership');
  }

  /** The size 0 only reads. Returns undefined after it has described an error in `failure`. */
  bufferSize(bytes: number, isForReceiving: boolean, failure: object): number | undefined {
    const name = isForReceiving ? 'recv' : 'send';
    if (bytes > INT32_MAX || !this.#hasDescriptor) {
      const errno = errorNumber(bytes > INT32_MAX ? 'EINVAL' : 'EBADF');
      const [code, message] = SYSTEM_ERRORS.get(errno) ?? [];
      Object.assign(failure, { errno, code, message, syscall: `uv_${name}_buffer_size` });
      return undefined;
    }
    if (bytes > 0) this.#buffers[name] = Math.max(BUFFER_BYTES_MIN[name], 2 * Math.min(bytes, BUFFER_BYTES));
    return this.#buffers[name];
  }

  /** A datagram leaves at once. */
  getSendQueueSize(): number {
    return 0;
  }

  getSendQueueCount(): number {
    return 0;
  }

  ref(): void {
    this.#isReferenced = true;
    this.#hold?.ref();
  }

  unref(): void {
    this.#isReferenced = false;
    this.#hold?.unref();
  }

  get #wildcard(): string {
    return this.#isV6 ? '::' : '0.0.0.0';
  }

  /** The canonical form. Undefined if it is no address of the socket's family. */
  #parsed(ip: string): string | undefined {
    return net.isIP(ip) === (this.#isV6 ? 6 : 4) ? canonical(ip) : undefined;
  }

  #shown({ address, port }: UdpAddress): SocketAddress {
    return socketAddress(this.#isV6 && net.isIPv4(address) ? MAPPED + address : address, port);
  }

  #endServing(): void {
    this.#stopServing?.();
    this.#stopServing = undefined;
  }

  #takePendingError(): string | undefined {
    const error = this.#hasPendingError ? 'ECONNREFUSED' : undefined;
    this.#hasPendingError = false;
    return error;
  }

  #setOption(set: () => unknown): number {
    if (!this.#hasDescriptor) return errorNumber('EBADF');
    set();
    return 0;
  }

  /** libuv binds a new socket first. @param change gets undefined if the machine has no such interface */
  #withGroup(group: string, interfaceAddress: unknown, change: (membership: string | undefined) => string | undefined): number {
    if (net.isIP(group) === 0) return errorNumber('EINVAL');
    if (net.isIPv6(group) && !this.#isV6 && this.#hasDescriptor) return errorNumber('ENOPROTOOPT');
    if (net.isIPv6(group)) refuse(this.#process, 'dgram.Socket with multicast of IPv6');
    if (!this.#hasDescriptor) this.#bind(this.#wildcard, 0, FLAGS.reuseAddress);
    const address = interfaceAddress ?? '0.0.0.0';
    if (typeof address !== 'string' || !net.isIPv4(address)) return errorNumber('EINVAL');
    return resultOf(change(this.#routes.isOwn(address) ? membershipOf(group, isLoopback(address)) : undefined));
  }

  #bind(address: string, port: number, flags: number): string | undefined {
    const isV6Only = (flags & FLAGS.ipv6Only) !== 0;
    this.#hasDescriptor = true;
    if (this.#socket !== undefined || (isV6Only && net.isIPv4(address))) return 'EINVAL';
    if (!this.#routes.isOwn(address) && !isMulticast(address) && !isBroadcast(address)) return 'EADDRNOTAVAIL';
    this.#flags = flags;
    try {
      this.#socket = this.#opened(address, port);
    } catch (error) {
      if (error instanceof PortError) return 'EADDRINUSE';
      throw error;
    }
    Object.assign(this.#routes, { address, isV6Only });
    this.#hasChosenPort = port !== 0;
    return undefined;
  }

  /** A socket without a port gets a free one when it needs one. */
  #withPort(): UdpSocket {
    this.#socket ??= this.#opened(this.#routes.address, 0);
    return this.#socket;
  }

  #opened(address: string, port: number): UdpSocket {
    const has = (flag: number): boolean => (this.#flags & flag) !== 0;
    return this.#process.udp.bind({
      address,
      port,
      isShared: has(FLAGS.reuseAddress),
      isBalanced: has(FLAGS.reusePort),
      isV6Only: has(FLAGS.ipv6Only),
      isV6: this.#isV6,
      isExclusive: this.#isExclusive,
      memberships: this.#memberships,
      // Each message has a whole `ArrayBuffer` to itself.
      received: (bytes, from) => this.#report(bytes.length, Buffer.from(new Uint8Array(bytes).buffer), this.#shown(from)),
      refused: () => this.#refused(),
    });
  }

  /** The error of its own machine is reported once: here, or by a `send` that came before. */
  #refused(): void {
    const peer = this.#socket?.peer;
    if (peer === undefined || (this.#routes.isOwn(peer.address) && this.#takePendingError() === undefined)) return;
    this.#report(errorNumber('ECONNREFUSED'));
  }

  #report(length: number, bytes?: Buffer, from?: SocketAddress): void {
    if (!this.isClosed) this.#context.runInAsyncScope(() => this.onmessage?.(length, this, bytes, from));
  }
}
