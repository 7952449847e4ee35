/** Where a datagram goes, and from which address, on a Linux machine with the two interfaces of `os.networkInterfaces()`. */
import net from 'node:net';
import type { RunningProcess } from '../../core/environment.js';
import type { UdpAddress, UdpTarget } from '../../core/udp.js';
import { refuse } from '../refusals.js';
import { isLoopback, isWildcard, machineAt } from './addresses.js';

const BROADCASTS = { any: '255.255.255.255', network: '10.0.255.255', loopback: '127.255.255.255' } as const;

export const isMulticast = (address: string): boolean => /^(?:22[4-9]|23\d)\./.test(address);
export const isBroadcast = (address: string): boolean => Object.values<string>(BROADCASTS).includes(address);
export const membershipOf = (group: string, onLoopback: boolean): string => `${group} ${onLoopback ? 'loopback' : 'network'}`;

/** The settings of one socket that decide its routes. All addresses are canonical. */
export class UdpRoutes {
  /** The address to which the socket is bound. */
  address = '0.0.0.0';
  isV6Only = false;
  mayBroadcast = false;
  loopsBack = true;
  multicastTtl = 1;
  /** Undefined if the address of the socket decides. */
  multicastInterface: string | undefined;
  readonly #process: RunningProcess;

  constructor(process: RunningProcess) {
    this.#process = process;
  }

  isOwn(address: string): boolean {
    return machineAt(this.#process, address) === this.#process.node;
  }

  /** A wildcard means the socket's own machine. */
  destinationOf(to: string): string {
    if (!isWildcard(to)) return to;
    if (net.isIPv4(this.address) && this.#hasOwnAddress) return this.address;
    return to === '::' ? '::1' : '127.0.0.1';
  }

  /** The error with which Linux refuses to send or connect. */
  whyUnroutable(to: string): string | undefined {
    const isFromV6 = net.isIPv6(this.address) && (this.isV6Only || !isWildcard(this.address));
    if (isFromV6 && net.isIPv4(to)) return 'ENETUNREACH';
    if (net.isIPv4(this.address) && net.isIPv6(to)) return 'EAFNOSUPPORT';
    if (isLoopback(this.address) && !this.#usesLoopback(to) && !this.isOwn(to)) return 'EINVAL';
    return isBroadcast(to) && !this.mayBroadcast ? 'EACCES' : undefined;
  }

  sourceFor(to: string): string {
    const { names, node } = this.#process;
    if (this.#hasOwnAddress) return this.address;
    if (isMulticast(to) && this.multicastInterface !== undefined) return this.multicastInterface;
    if (!this.#usesLoopback(to)) return names.addressOf(node);
    return net.isIPv6(to) ? '::1' : '127.0.0.1';
  }

  /** Undefined if no machine has the address. */
  targetOf(to: UdpAddress): UdpTarget | undefined {
    const { address, port } = to;
    const onLoopback = this.#usesLoopback(address);
    if (isBroadcast(address)) return { address, port, kind: 'broadcast', includesOwn: true, includesOthers: !onLoopback };
    if (isMulticast(address)) {
      const reach = { includesOwn: this.loopsBack || onLoopback, includesOthers: !onLoopback && this.multicastTtl > 0 };
      return { address, port, kind: 'multicast', membership: membershipOf(address, onLoopback), ...reach };
    }
    if (/^ff..:/i.test(address)) refuse(this.#process, 'dgram.Socket with multicast of IPv6');
    const machine = machineAt(this.#process, address);
    if (machine === undefined) this.#process.names.missed(address);
    return machine === undefined ? undefined : { address, port, kind: 'unicast', machine };
  }

  get #hasOwnAddress(): boolean {
    return !isWildcard(this.address) && !isMulticast(this.address) && !isBroadcast(this.address);
  }

  /** Whether a datagram leaves through the loopback interface. For the two kinds without a route, Linux takes that of the socket's address. */
  #usesLoopback(to: string): boolean {
    if (isMulticast(to)) return isLoopback(this.multicastInterface ?? this.address);
    return isLoopback(to === BROADCASTS.any ? this.address : to);
  }
}
