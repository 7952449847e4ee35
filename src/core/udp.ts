/** UDP as a simulated process sees it. `src/sim/network/udp.ts` implements it, and Node's `dgram` is built on it. */
import type { NodeId } from './ports.js';

export interface UdpAddress {
  /** An IP address in its canonical form. */
  readonly address: string;
  readonly port: number;
}

/** The multicast group that every machine is in. */
export const ALL_HOSTS = '224.0.0.1';

export interface UdpOptions extends UdpAddress {
  /** SO_REUSEADDR: sockets that all have it share their port. Each gets broadcasts and multicasts, and the latest of the most specific ones the rest. */
  readonly isShared: boolean;
  /** SO_REUSEPORT: the same, but senders are spread over the sockets. */
  readonly isBalanced: boolean;
  /** Whether a worker of a cluster wants a socket of its own. */
  readonly isExclusive: boolean;
  /** Such a socket also gets IPv4, but only if no socket for IPv4 is as specific. */
  readonly isV6: boolean;
  /** Each names a multicast group that it has joined, and the interface. */
  readonly memberships: ReadonlySet<string>;
  /** With `::`, leaves out IPv4. */
  readonly isV6Only: boolean;
  /** Both are called in events of the socket's process. */
  received(bytes: Uint8Array, from: UdpAddress): void;
  /** The machine to which a connected socket has sent has nothing at that port. */
  refused(): void;
}

/** Which machines a broadcast or a multicast reaches. */
interface Reach {
  readonly includesOwn: boolean;
  readonly includesOthers: boolean;
}

export type UdpTarget = UdpAddress &
  (
    | { readonly kind: 'unicast'; readonly machine: NodeId }
    | ({ readonly kind: 'broadcast' } & Reach)
    | ({ readonly kind: 'multicast'; readonly membership: string } & Reach)
  );

export interface UdpSocket {
  readonly port: number;
  /** Once connected, it receives only from there, and only at its own address of that route. */
  peer: (UdpAddress & { readonly source: string }) | undefined;
  /**
   * Returns false if the datagram is for its own machine, and no socket takes it.
   * @param source the address that receivers see
   */
  send(bytes: Uint8Array, source: string, to: UdpTarget): boolean;
  close(): void;
}

/** UDP of one process. */
export interface UdpStack {
  /** Port 0 selects a free one. Throws PortError `in-use`. */
  bind(options: UdpOptions): UdpSocket;
  /** Without a port, a socket counts only if the program has chosen its port. A client's socket gets a free one. */
  isListening(port?: number): boolean;
}
