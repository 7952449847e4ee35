/** `node:dgram` on simulated UDP. Node's own class makes a real handle in its constructor, so this one replaces it. */
import { AsyncResource } from 'node:async_hooks';
import dns from 'node:dns';
import { EventEmitter } from 'node:events';
import net from 'node:net';
import type { RunningProcess } from '../../core/environment.js';
import { PortError } from '../../core/ports.js';
import type { UdpAddress, UdpSocket, UdpTarget } from '../../core/udp.js';
import { Hold } from '../children/family.js';
import { stateError, typeError, wrongType } from '../fs/errors.js';
import { refuse } from '../refusals.js';
import { systemError } from '../system-error.js';
import { canonical, isLoopback, isWildcard, MAPPED, machineAt } from './addresses.js';
import { errorAt, isConnected, notConnected, notRunning, portOf, type Sending, sendingOf } from './dgram-arguments.js';
import { type SocketAddress, socketAddress } from './internals.js';

type Found = (error: Error | null, address: string) => void;

interface SocketOptions {
  readonly type?: unknown;
  readonly reuseAddr?: boolean;
  readonly reusePort?: boolean;
  readonly ipv6Only?: boolean;
  readonly recvBufferSize?: number;
  readonly sendBufferSize?: number;
  readonly lookup?: (host: string, family: number, found: Found) => void;
  readonly signal?: AbortSignal;
  readonly receiveBlockList?: net.BlockList;
  readonly sendBlockList?: net.BlockList;
}

/** What fits into an IP packet. */
const BYTES_MAX = { v4: 65_507, v6: 65_527 } as const;
/** Linux's default. It doubles a size that a program sets. */
const BUFFER_BYTES = 212_992;
const TTL_MAX = 255;

const isMulticast = (address: string): boolean => /^(?:22[4-9]|23\d)\./.test(address);
/** The last two are those of the interfaces in `os.networkInterfaces()`. */
const BROADCASTS = { any: '255.255.255.255', network: '10.0.255.255', loopback: '127.255.255.255' } as const;
const isBroadcast = (address: string): boolean => Object.values<string>(BROADCASTS).includes(address);
const membershipOf = (group: string, onLoopback: boolean): string => `${group} ${onLoopback ? 'loopback' : 'network'}`;
const blocks = (list: net.BlockList | undefined, address: string): boolean =>
  list?.check(address, net.isIPv6(address) ? 'ipv6' : 'ipv4') === true;

export class DatagramSocket extends EventEmitter {
  readonly type: 'udp4' | 'udp6';
  readonly #process: RunningProcess;
  readonly #options: SocketOptions;
  readonly #context = new AsyncResource('SimulatedDatagrams');
  readonly #buffers = { receive: BUFFER_BYTES, send: BUFFER_BYTES };
  #state: 'new' | 'binding' | 'bound' | 'closed' = 'new';
  #socket: UdpSocket | undefined;
  #address = '';
  /** What was asked of the socket while it was binding. */
  #queued: (() => void)[] = [];
  #isConnecting = false;
  #mayBroadcast = false;
  #loopsBack = true;
  #multicastTtl = 1;
  /** Undefined if the address of the socket decides. */
  #multicastInterface: string | undefined;
  #isUnreferenced = false;
  #hold: Hold | undefined;
  #stopServing: (() => void) | undefined;

  constructor(process: RunningProcess, given: unknown, listener: unknown) {
    super();
    const options: SocketOptions = typeof given === 'object' && given !== null ? given : { type: given };
    if (options.type !== 'udp4' && options.type !== 'udp6')
      throw typeError('ERR_SOCKET_BAD_TYPE', 'Bad socket type specified. Valid types are: udp4, udp6');
    this.type = options.type;
    this.#process = process;
    this.#options = options;
    if (typeof listener === 'function') this.on('message', listener as () => void);
    const abort = (): void => void (this.#state !== 'closed' && this.close());
    if (options.signal?.aborted === true) abort();
    else options.signal?.addEventListener('abort', abort, { once: true });
  }

  /** `bind([port][, address][, callback])` or `bind(options[, callback])` */
  bind(...args: readonly unknown[]): this {
    this.#checkOpen();
    if (this.#state !== 'new') throw stateError('ERR_SOCKET_ALREADY_BOUND', 'Socket is already bound');
    const [first, second] = args.filter((one) => typeof one !== 'function');
    const given: { port?: unknown; address?: unknown; fd?: unknown } =
      typeof first === 'object' && first !== null ? first : { port: first, address: second };
    if (given.fd !== undefined) refuse(this.#process, 'dgram.Socket.bind to a descriptor');
    const callback = args.at(-1);
    if (typeof callback === 'function') this.once('listening', callback as () => void);
    // Like a server, it keeps the function of a host up.
    this.#stopServing ??= this.#process.tcp.expectListener();
    this.#bindLater(Number(given.port ?? 0) & 0xffff, typeof given.address === 'string' ? given.address : '');
    return this;
  }

  send(...args: readonly unknown[]): void {
    const { parts, to, callback } = sendingOf(args, this.#socket?.peer !== undefined);
    this.#checkOpen();
    this.#whenBound(() => {
      const peer = this.#socket?.peer;
      if (to === undefined) return peer && this.#send(parts, peer, peer.address, callback);
      this.#lookup(to.host || this.#loopback, (error, address) => {
        if (error === null) this.#send(parts, { address, port: to.port }, to.host || address, callback);
        else if (callback === undefined) this.emit('error', error);
        else callback(error);
      });
    });
  }

  sendto(...args: readonly unknown[]): void {
    this.send(...args);
  }

  connect(givenPort: unknown, ...rest: readonly unknown[]): void {
    const port = portOf(givenPort);
    const [host = ''] = rest.filter((one) => typeof one !== 'function');
    const callback = rest.find((one) => typeof one === 'function') as ((error?: Error) => void) | undefined;
    if (typeof host !== 'string') throw wrongType('address', 'of type string', host);
    if (this.#isConnecting || this.#socket?.peer !== undefined) throw isConnected();
    this.#checkOpen();
    this.#isConnecting = true;
    this.#whenBound(() =>
      this.#lookup(host || this.#loopback, (error, address) => {
        this.#isConnecting = false;
        if (error !== null) return void (callback === undefined ? this.emit('error', error) : callback(error));
        this.#bound('connect').peer = { address, port };
        if (callback !== undefined) this.once('connect', callback);
        process.nextTick(() => this.emit('connect'));
      }),
    );
  }

  disconnect(): void {
    if (this.#socket?.peer === undefined) throw notConnected();
    this.#socket.peer = undefined;
  }

  close(callback?: unknown): this {
    if (typeof callback === 'function') this.on('close', callback as () => void);
    if (this.#queued.length > 0) {
      this.#queued.push(() => void (this.#state !== 'closed' && this.close()));
      return this;
    }
    this.#checkOpen();
    this.#state = 'closed';
    this.#socket?.close();
    this.#hold?.end();
    this.#stopServing?.();
    process.nextTick(() => this.emit('close'));
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#state !== 'closed') await new Promise((resolve) => this.close(resolve));
  }

  address(): SocketAddress {
    const { port, peer } = this.#bound('getsockname');
    return socketAddress(peer === undefined ? this.#address : this.#shown(this.#sourceFor(peer.address)), port);
  }

  remoteAddress(): SocketAddress {
    this.#checkOpen();
    const peer = this.#socket?.peer;
    if (peer === undefined) throw notConnected();
    return socketAddress(this.#shown(peer.address), peer.port);
  }

  setBroadcast(flag: unknown): void {
    this.#bound('setBroadcast');
    this.#mayBroadcast = Boolean(flag);
  }

  setMulticastLoopback<Flag>(flag: Flag): Flag {
    this.#bound('setMulticastLoopback');
    this.#loopsBack = Boolean(flag);
    return flag;
  }

  /** All machines are one hop apart, so only a TTL of 0 changes anything. */
  setTTL(ttl: unknown): number {
    return this.#checkedTtl('setTTL', ttl, 1);
  }

  setMulticastTTL(ttl: unknown): number {
    this.#multicastTtl = this.#checkedTtl('setMulticastTTL', ttl, 0);
    return this.#multicastTtl;
  }

  setMulticastInterface(address: unknown): void {
    if (typeof address !== 'string') throw wrongType('interfaceAddress', 'of type string', address);
    this.#bound('setMulticastInterface');
    if (net.isIP(address) === 0) throw systemError('EINVAL', 'setMulticastInterface');
    if (net.isIPv6(address)) return;
    if (!this.#isOwn(address)) throw systemError('EADDRNOTAVAIL', 'setMulticastInterface');
    this.#multicastInterface = isWildcard(address) ? undefined : address;
  }

  addMembership(group: unknown, interfaceAddress?: unknown): void {
    const membership = this.#membership('addMembership', group, interfaceAddress);
    const { memberships } = this.#bound('addMembership');
    if (membership === undefined) throw systemError('ENODEV', 'addMembership');
    if (memberships.has(membership)) throw systemError('EADDRINUSE', 'addMembership');
    memberships.add(membership);
  }

  dropMembership(group: unknown, interfaceAddress?: unknown): void {
    const membership = this.#membership('dropMembership', group, interfaceAddress);
    if (!this.#bound('dropMembership').memberships.delete(membership ?? '')) throw systemError('EADDRNOTAVAIL', 'dropMembership');
  }

  addSourceSpecificMembership(): never {
    refuse(this.#process, 'dgram.Socket.addSourceSpecificMembership');
  }

  dropSourceSpecificMembership(): never {
    refuse(this.#process, 'dgram.Socket.dropSourceSpecificMembership');
  }

  setRecvBufferSize(bytes: number): void {
    this.#buffers.receive = 2 * Math.min(bytes, BUFFER_BYTES);
  }

  setSendBufferSize(bytes: number): void {
    this.#buffers.send = 2 * Math.min(bytes, BUFFER_BYTES);
  }

  getRecvBufferSize(): number {
    return this.#buffers.receive;
  }

  getSendBufferSize(): number {
    return this.#buffers.send;
  }

  /** A datagram leaves at once. */
  getSendQueueSize(): number {
    return 0;
  }

  getSendQueueCount(): number {
    return 0;
  }

  ref(): this {
    this.#isUnreferenced = false;
    this.#hold?.ref();
    return this;
  }

  unref(): this {
    this.#isUnreferenced = true;
    this.#hold?.unref();
    return this;
  }

  get #loopback(): string {
    return this.type === 'udp4' ? '127.0.0.1' : '::1';
  }

  get #wildcard(): string {
    return this.type === 'udp4' ? '0.0.0.0' : '::';
  }

  #shown(address: string): string {
    return this.type === 'udp6' && net.isIPv4(address) ? MAPPED + address : address;
  }

  #checkOpen(): void {
    if (this.#state === 'closed') throw notRunning();
  }

  #bound(syscall: string): UdpSocket {
    this.#checkOpen();
    if (this.#socket === undefined) throw systemError('EBADF', syscall);
    return this.#socket;
  }

  #checkedTtl(syscall: string, ttl: unknown, least: number): number {
    if (typeof ttl !== 'number') throw wrongType('ttl', 'of type number', ttl);
    if (ttl < least || ttl > TTL_MAX) throw systemError('EINVAL', syscall);
    this.#bound(syscall);
    return ttl;
  }

  #isOwn(address: string): boolean {
    return machineAt(this.#process, address) === this.#process.node;
  }

  /** Undefined if the machine has no such interface. */
  #membership(syscall: string, group: unknown, interfaceAddress: unknown): string | undefined {
    this.#checkOpen();
    if (!group) throw typeError('ERR_MISSING_ARGS', 'The "multicastAddress" argument must be specified');
    if (typeof group !== 'string') throw systemError('EINVAL', syscall);
    if (net.isIPv6(group)) refuse(this.#process, 'dgram.Socket with multicast of IPv6');
    if (!net.isIPv4(group) || !isMulticast(group)) throw systemError('EINVAL', syscall);
    const address = interfaceAddress ?? '0.0.0.0';
    if (typeof address !== 'string' || !net.isIPv4(address)) throw systemError('EINVAL', syscall);
    if (this.#state === 'new') this.#open(0, this.#wildcard);
    return this.#isOwn(address) ? membershipOf(group, isLoopback(address)) : undefined;
  }

  #lookup(host: string, found: Found): void {
    const { lookup = dns.lookup } = this.#options;
    lookup(host, this.type === 'udp4' ? 4 : 6, (error, address) => {
      if (this.#state !== 'closed') found(error ?? null, error ? '' : canonical(address));
    });
  }

  #whenBound(action: () => void): void {
    if (this.#state === 'bound') return action();
    this.#queued.push(action);
    if (this.#state === 'new') this.#bindLater(0, '');
  }

  #bindLater(port: number, host: string): void {
    this.#state = 'binding';
    this.#lookup(host || this.#wildcard, (unknown, address) => {
      const error = unknown ?? this.#open(port, address);
      if (error !== undefined) {
        [this.#state, this.#queued] = ['new', []];
        this.#stopServing?.();
        this.#stopServing = undefined;
        return void this.emit('error', error);
      }
      this.emit('listening');
      for (const action of this.#queued.splice(0)) action();
    });
  }

  #open(port: number, address: string): Error | undefined {
    const { udp } = this.#process;
    const { reuseAddr, reusePort, ipv6Only, recvBufferSize, sendBufferSize } = this.#options;
    if (net.isIPv6(address) && this.type === 'udp4') return errorAt('EINVAL', 'bind', address, port);
    if (!this.#isOwn(address) && !isMulticast(address) && !isBroadcast(address)) return errorAt('EADDRNOTAVAIL', 'bind', address, port);
    try {
      this.#socket = udp.bind({
        port,
        address,
        isShared: Boolean(reuseAddr) || Boolean(reusePort),
        isV6Only: Boolean(ipv6Only),
        received: (bytes, from) => this.#received(bytes, from),
        refused: () => this.#emitInContext('error', systemError('ECONNREFUSED', 'recvmsg')),
      });
    } catch (error) {
      if (error instanceof PortError) return errorAt('EADDRINUSE', 'bind', address, port);
      throw error;
    }
    [this.#state, this.#address] = ['bound', address];
    this.#hold = new Hold(this.#process, 'UDPWrap');
    if (this.#isUnreferenced) this.#hold.unref();
    if (recvBufferSize !== undefined) this.setRecvBufferSize(recvBufferSize);
    if (sendBufferSize !== undefined) this.setSendBufferSize(sendBufferSize);
    return undefined;
  }

  #received(bytes: Uint8Array, from: UdpAddress): void {
    if (blocks(this.#options.receiveBlockList, from.address)) return;
    this.#emitInContext('message', Buffer.from(bytes), { ...socketAddress(this.#shown(from.address), from.port), size: bytes.length });
  }

  /** For events of the network, which have the async context in which the socket was made. */
  #emitInContext(event: string, ...args: readonly unknown[]): void {
    if (this.#state !== 'closed') this.#context.runInAsyncScope(() => this.emit(event, ...args));
  }

  /** Whether a datagram leaves through the loopback interface. For the two kinds without a route, Linux takes that of the socket's address. */
  #usesLoopback(to: string): boolean {
    if (isMulticast(to)) return isLoopback(this.#multicastInterface ?? this.#address);
    return to === BROADCASTS.any ? isLoopback(this.#address) : isLoopback(to) || isWildcard(to);
  }

  #sourceFor(to: string): string {
    const { names, node } = this.#process;
    if (!isWildcard(this.#address) && !isMulticast(this.#address) && !isBroadcast(this.#address)) return this.#address;
    if (!this.#usesLoopback(to)) return names.addressOf(node);
    return net.isIPv6(to) ? '::1' : '127.0.0.1';
  }

  /** Undefined if no machine has the address. */
  #targetOf(to: UdpAddress): UdpTarget | undefined {
    const onLoopback = this.#usesLoopback(to.address);
    if (isBroadcast(to.address)) return { ...to, kind: 'broadcast', includesOwn: true, includesOthers: !onLoopback };
    if (isMulticast(to.address)) {
      const reach = { includesOwn: this.#loopsBack || onLoopback, includesOthers: !onLoopback && this.#multicastTtl > 0 };
      return { ...to, kind: 'multicast', membership: membershipOf(to.address, onLoopback), ...reach };
    }
    if (/^ff..:/i.test(to.address)) refuse(this.#process, 'dgram.Socket with multicast of IPv6');
    const machine = machineAt(this.#process, to.address);
    if (machine === undefined) this.#process.names.missed(to.address);
    return machine === undefined
      ? undefined
      : { address: isWildcard(to.address) ? this.#loopback : to.address, port: to.port, kind: 'unicast', machine };
  }

  #whyUnsent(bytes: number, { address, port }: UdpAddress, host: string): Error | undefined {
    if (blocks(this.#options.sendBlockList, address)) return stateError('ERR_IP_BLOCKED', `IP(${address}) is blocked by net.BlockList`);
    if (bytes > BYTES_MAX[net.isIPv6(address) ? 'v6' : 'v4']) return errorAt('EMSGSIZE', 'send', host, port);
    const leavesLoopback = isLoopback(this.#address) && !this.#usesLoopback(address) && !this.#isOwn(address);
    if (leavesLoopback || (this.type === 'udp4' && net.isIPv6(address))) return errorAt('EINVAL', 'send', host, port);
    return isBroadcast(address) && !this.#mayBroadcast ? errorAt('EACCES', 'send', host, port) : undefined;
  }

  /** As in Node, only a callback learns of an error. */
  #send(parts: Sending['parts'], to: UdpAddress, host: string, callback: Sending['callback']): void {
    const bytes = Buffer.concat(parts);
    const error = this.#whyUnsent(bytes.length, to, host);
    const target = error === undefined ? this.#targetOf(to) : undefined;
    if (target !== undefined) this.#socket?.send(bytes, this.#sourceFor(to.address), target);
    if (callback !== undefined) process.nextTick(() => (error === undefined ? callback(null, bytes.length) : callback(error)));
  }
}
