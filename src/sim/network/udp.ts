/** UDP between simulated machines, which are all on one local network. A broadcast is one datagram for each machine, so faults act on each copy. */
import { type NodeId, PortError } from '../../core/ports.js';
import { ALL_HOSTS, type UdpAddress, type UdpOptions, type UdpSocket, type UdpStack, type UdpTarget } from '../../core/udp.js';
import type { Kernel } from '../kernel/kernel.js';
import type { Process } from '../kernel/process.js';
import { covers, FIRST_FREE_PORT, overlap, PORTS } from './tcp/bound-addresses.js';

/** Gets a datagram on the machine at which it has arrived. Returns false if no socket takes it. */
export type UdpArrival = (machine: NodeId, bytes: Uint8Array) => boolean;

type Carry = (sender: Process, machine: NodeId, bytes: Uint8Array, arrived: UdpArrival) => void;

interface Bound extends UdpOptions, UdpSocket {
  readonly owner: Process;
  readonly hasChosenPort: boolean;
  /** The scheduler may reorder the events of one moment, but not what a socket has received. */
  readonly inbox: { readonly bytes: Uint8Array; readonly from: UdpAddress; readonly cause: number }[];
}

/** Linux drops datagrams when a socket's buffer is full, as while its process is paused. By default, it takes about this many small ones. */
const INBOX_MAX = 256;

/** Linux prefers a socket with an address of its own, which a connected one has too, then a connected one, then one for IPv4. */
function rankOf({ address, peer, isV6 }: Bound): number {
  const hasAddress = peer !== undefined || (address !== '0.0.0.0' && address !== '::');
  return 4 * Number(hasAddress) + 2 * Number(peer !== undefined) + Number(!isV6);
}

/** The one socket that gets a unicast datagram. */
function chosenOf(matching: readonly Bound[], from: UdpAddress): readonly Bound[] {
  const rank = Math.max(...matching.map(rankOf));
  const best = matching.filter((socket) => rankOf(socket) === rank);
  if (!best.every(({ isBalanced }) => isBalanced)) return best.slice(-1);
  const sender = from.address.split('.').reduce((sum, part) => sum + (Number(part) || 0), from.port);
  return best.filter((_, at) => at === sender % best.length);
}

export class SimUdp {
  /** Called when a process has bound a socket. */
  onBind: ((node: NodeId) => void) | undefined;
  readonly #kernel: Kernel;
  readonly #carry: Carry;
  /** In the order of their binding. */
  #sockets: Bound[] = [];
  readonly #lastPorts = new Map<NodeId, number>();

  constructor(kernel: Kernel, carry: Carry) {
    this.#kernel = kernel;
    this.#carry = carry;
  }

  attach(owner: Process, hasPower: (machine: NodeId) => boolean): UdpStack {
    return {
      bind: (options) => this.#bind(owner, options, hasPower),
      isListening: (port) =>
        this.#sockets.some((one) => one.owner === owner && (port === undefined ? one.hasChosenPort : one.port === port)),
    };
  }

  #on(machine: NodeId): readonly Bound[] {
    return this.#sockets.filter(({ owner }) => owner.alive && owner.machine === machine);
  }

  #bind(owner: Process, options: UdpOptions, hasPower: (machine: NodeId) => boolean): UdpSocket {
    const others = this.#on(owner.machine);
    // The workers of a cluster share one socket.
    const mayShare = (other: Bound): boolean =>
      (other.isShared && options.isShared) ||
      (other.isBalanced && options.isBalanced) ||
      (owner.cluster !== undefined &&
        !options.isExclusive &&
        !other.isExclusive &&
        other.owner !== owner &&
        other.owner.cluster === owner.cluster);
    if (others.some((other) => other.port === options.port && overlap(other, options) && !mayShare(other)))
      throw new PortError('in-use', `UDP port ${options.port} of ${owner.machine} is in use`);
    const socket: Bound = {
      ...options,
      port: options.port === 0 ? this.#freePort(owner.machine, others) : options.port,
      owner,
      hasChosenPort: options.port !== 0,
      inbox: [],
      peer: undefined,
      send: (bytes, source, to) => this.#send(socket, bytes, source, to, hasPower),
      close: () => {
        socket.inbox.length = 0;
        this.#sockets = this.#sockets.filter((other) => other !== socket);
      },
    };
    this.#sockets = [...this.#sockets.filter((other) => other.owner.alive), socket];
    this.onBind?.(owner.node);
    return socket;
  }

  #freePort(machine: NodeId, others: readonly Bound[]): number {
    let port = this.#lastPorts.get(machine) ?? FIRST_FREE_PORT - 1;
    for (let left = PORTS - FIRST_FREE_PORT; left > 0; left--) {
      port = port + 1 < PORTS ? port + 1 : FIRST_FREE_PORT;
      this.#lastPorts.set(machine, port);
      if (others.every((other) => other.port !== port)) return port;
    }
    throw new PortError('in-use', `all UDP ports of ${machine} are in use`);
  }

  #send(socket: Bound, bytes: Uint8Array, source: string, to: UdpTarget, hasPower: (machine: NodeId) => boolean): boolean {
    const { owner } = socket;
    const from = { address: source, port: socket.port };
    // Within a machine, Linux delivers during the call. A socket that is bound after it gets nothing.
    const local = this.#receivers(owner.machine, from, to);
    const arrived: UdpArrival = (machine, payload) => {
      const receivers =
        machine === owner.machine ? this.#on(machine).filter((one) => local.includes(one)) : this.#receivers(machine, from, to);
      for (const receiver of receivers) this.#deliver(receiver, payload, from, owner.machine);
      if (receivers.length === 0 && to.kind === 'unicast' && socket.peer !== undefined && hasPower(machine))
        this.#kernel.after(0, owner, 'message', () => socket.refused());
      return receivers.length > 0;
    };
    if (to.kind === 'unicast') {
      this.#carry(owner, to.machine, bytes, arrived);
      return to.machine !== owner.machine || local.length > 0;
    }
    for (const machine of new Set(this.#sockets.map((other) => other.owner.machine))) {
      if ((machine === owner.machine ? to.includesOwn : to.includesOthers) && this.#receivers(machine, from, to).length > 0)
        this.#carry(owner, machine, bytes, arrived);
    }
    return true;
  }

  /** As on Linux, a machine is in a group if any of its sockets has joined, and then all sockets at that port get the group's datagrams. */
  #receivers(machine: NodeId, from: UdpAddress, to: UdpTarget): readonly Bound[] {
    const sockets = this.#on(machine);
    if (to.kind === 'multicast' && to.address !== ALL_HOSTS && !sockets.some(({ memberships }) => memberships.has(to.membership)))
      return [];
    const hears = ({ peer }: Bound): boolean =>
      peer === undefined || (peer.address === from.address && peer.port === from.port && peer.source === to.address);
    const matching = sockets.filter((socket) => socket.port === to.port && covers(socket, to.address) && hears(socket));
    return to.kind === 'unicast' ? chosenOf(matching, from) : matching;
  }

  #deliver(socket: Bound, bytes: Uint8Array, from: UdpAddress, machine: NodeId): void {
    const kernel = this.#kernel;
    const { owner, inbox } = socket;
    if (inbox.length >= INBOX_MAX) return;
    inbox.push({ bytes, from, cause: kernel.cause });
    kernel.steps?.message(owner, 'receive', machine);
    kernel.after(0, owner, 'message', () => {
      const first = inbox.shift();
      if (first === undefined) return;
      kernel.cause = first.cause;
      socket.received(first.bytes, first.from);
    });
  }
}
