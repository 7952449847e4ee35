/** Which machine a name or an IP address means. */
import net from 'node:net';
import type { RunningProcess } from '../../core/environment.js';
import type { NodeId } from '../../core/ports.js';

/** A socket for IPv6 shows IPv4 addresses in this form. */
export const MAPPED = '::ffff:';

export const isLoopback = (address: string): boolean => address === '::1' || (address.startsWith('127.') && net.isIPv4(address));

export const isWildcard = (address: string): boolean => address === '::' || address === '0.0.0.0';

/** The one way to write an IP address. */
export function canonical(address: string): string {
  if (!net.isIPv6(address)) return address;
  const short = new net.SocketAddress({ address, family: 'ipv6' }).address;
  return short.startsWith(MAPPED) && short.includes('.') ? short.slice(MAPPED.length) : short;
}

/** The machine with this IP address, in its canonical form. */
export const machineAt = (process: RunningProcess, address: string): NodeId | undefined =>
  isLoopback(address) || isWildcard(address) ? process.node : process.names.find(address);

/** The machine at the other end of a socket. */
export const peerOf = (process: RunningProcess, { remoteAddress = '' }: Pick<net.Socket, 'remoteAddress'>): NodeId =>
  process.names.find(remoteAddress.replace(MAPPED, '')) ?? process.node;
