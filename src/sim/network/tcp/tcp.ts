/**
 * TCP between simulated machines: ports, listeners, the handshake, and what happens to connections when a process ends or a machine loses power.
 * Its packets travel on the network, so faults act on them as on any other message.
 */
import { isUsualWait } from '../../../core/observed.js';
import { type Micros, type NodeId, PortError, type Random } from '../../../core/ports.js';
import type { ListenOptions, TcpAddress, TcpConnection, TcpHandler, TcpListener, TcpPort, TcpStack } from '../../../core/tcp.js';
import type { Host, Incarnation, PacketLink } from '../../kernel/host.js';
import { type Bound, covers, FIRST_FREE_PORT, overlap, PORTS } from './bound-addresses.js';
import { ClosedPorts } from './closed-ports.js';
import { End, type Stacks } from './end.js';
import { Backoff, OPENING } from './outbox.js';
import { machineOf } from './wire.js';

export interface TcpOptions {
  readonly host: Host;
  readonly link: PacketLink;
  readonly timeoutMicros?: Micros | undefined;
  readonly hasPower: (node: NodeId) => boolean;
  /** Called when a process starts to listen on a port. */
  readonly onListen?: (node: NodeId) => void;
}

/** A shorter wait at the end of a run is ordinary traffic. */
const WAIT_MICROS_MIN: Micros = 1_000_000;
const WAITS_SHOWN = 5;

const routeOf = ({ owner, remote }: End): string => `${owner.node} ${remote.node}:${remote.port}`;

interface Listening extends TcpListener, ListenOptions {
  readonly owner: Incarnation;
  readonly address: string;
  /** The port that its program named, which may be 0. */
  readonly asked: TcpPort;
  /** The primary with whose other workers it shares the port. */
  readonly cluster: Incarnation | undefined;
  readonly accept: (connection: TcpConnection) => TcpHandler;
}

/** What one machine has. */
interface Ports {
  readonly listeners: Set<Listening>;
  /** Including those of ended processes that still have something to send. */
  readonly ends: Set<End>;
  readonly random: Random;
  lastPort: number;
}

const isOneWay = ({ wait, handler }: End): boolean => wait?.isOneWay === true || handler?.hasReader?.() === false;

/** Keeps nothing of the listener's process. */
const taking =
  ({ port, address, isV6Only = false }: Listening) =>
  (to: TcpAddress): boolean =>
    to.port === port && covers({ address, isV6Only }, to.address);

export class SimTcp implements Stacks {
  readonly host: Host;
  readonly link: PacketLink;
  readonly timeoutMicros: Micros | undefined;
  readonly hasPower: TcpOptions['hasPower'];
  readonly closedPorts = new ClosedPorts();
  readonly #onListen: TcpOptions['onListen'];
  /** By client and server: the latest long wait that has ended with a response. */
  readonly #longWaits = new Map<string, Micros>();
  readonly #machines = new Map<NodeId, Ports>();
  #segments = 0;

  constructor({ host, link, timeoutMicros, hasPower, onListen }: TcpOptions) {
    this.host = host;
    this.link = link;
    this.timeoutMicros = timeoutMicros;
    this.hasPower = hasPower;
    this.#onListen = onListen;
  }

  attach(owner: Incarnation): TcpStack {
    const node = machineOf(owner);
    const isListening = (port?: TcpPort): boolean =>
      [...(this.#machines.get(node)?.listeners ?? [])].some((one) => one.owner === owner && (port ?? one.port) === one.port);
    const expected = new Set<object>();
    return {
      isListening,
      isServing: () => expected.size > 0 || isListening(),
      expectListener: () => {
        const takeBack = (): void => void expected.delete(takeBack);
        expected.add(takeBack);
        return takeBack;
      },
      listen: (port, accept, options = {}) => this.#listen(owner, port, accept, options),
      bind: (port, address) => this.#bind(node, port, { address }),
      connect: (from, to, handler) => {
        const end = new End(this, owner, { ...from, node }, to, handler);
        // Code that still runs after the end of its process leaves nothing behind.
        if (!owner.alive) return end;
        this.#portsOf(node).ends.add(end);
        this.#open(end, new Backoff(this, node, OPENING));
        return end;
      },
    };
  }

  /** A process has ended. Its machine closes what it left open, unless that lost power too. */
  ended(owner: Incarnation): void {
    const node = machineOf(owner);
    const ports = this.#machines.get(node);
    if (ports === undefined) return;
    for (const listener of ports.listeners) if (listener.owner === owner) listener.close();
    for (const end of ports.ends) {
      if (!this.hasPower(node)) end.vanish();
      else if (end.owner === owner) end.close();
    }
  }

  responded(end: End, waitedMicros: Micros): void {
    if (waitedMicros >= WAIT_MICROS_MIN) this.#longWaits.set(routeOf(end), waitedMicros);
  }

  #isUsualWait(end: End, now: Micros): boolean {
    return isUsualWait(now - (end.wait?.since ?? now), this.#longWaits.get(routeOf(end)));
  }

  /** One sentence for each client that waits for a response, those that have waited longest first. */
  waiting(): string[] {
    const now = this.host.now();
    const waits = [...this.#machines.values()]
      .flatMap(({ ends }) => [...ends])
      .filter((end) => end.silence !== 'it has sent nothing' || !(isOneWay(end) || this.#isUsualWait(end, now)))
      .flatMap((end) => (end.isOpen && end.wait !== undefined && now - end.wait.since >= WAIT_MICROS_MIN ? [{ end, ...end.wait }] : []));
    return waits
      .sort((one, other) => one.since - other.since)
      .slice(0, WAITS_SHOWN)
      .map(({ end: { owner, remote, silence }, since, line }) => {
        const remedy = `no timeout has ended the request${line === undefined ? '' : ` of ${line}`}`;
        return `${owner.node} has waited ${Math.floor((now - since) / 1_000_000)} s for ${remote.node}:${remote.port}, and ${silence}; ${remedy}`;
      });
  }

  /** The running programs that have opened a connection whose server is gone. */
  halfOpen(): readonly { readonly node: NodeId; readonly to: string }[] {
    const ends = [...this.#machines.values()].flatMap((machine) => [...machine.ends]);
    const abandoned = ends.filter((end) => !end.isServer && end.owner.alive && end.isHalfOpen);
    // A server is not meant to exit.
    const serves = (end: End): boolean => [...this.#portsOf(end.local.node).listeners].some(({ owner }) => owner === end.owner);
    return abandoned.filter((end) => !serves(end)).map(({ owner, remote }) => ({ node: owner.node, to: `${remote.node}:${remote.port}` }));
  }

  randomOf(node: NodeId): Random {
    return this.#portsOf(node).random;
  }

  isListenedAt(address: TcpAddress): boolean {
    return this.#listenerAt(address) !== undefined;
  }

  accept(client: End): void {
    const listener = this.#listenerAt(client.remote);
    if (listener === undefined) return;
    const { listeners, ends } = this.#portsOf(client.remote.node);
    // The turn of this worker comes again after all others.
    if (listener.cluster !== undefined && listeners.delete(listener)) listeners.add(listener);
    const server = new End(this, listener.owner, client.remote, client.local);
    server.peer = client;
    client.peer = server;
    ends.add(server);
    this.host.after(0, listener.owner, 'connection', () => {
      if (listeners.has(listener)) server.accepted(listener.accept(server));
      else server.reset();
    });
  }

  forget(end: End): void {
    this.#portsOf(end.local.node).ends.delete(end);
  }

  traceSent({ owner, remote }: End, bytes: Uint8Array): void {
    const message = ++this.#segments;
    this.host.emit(owner, { type: 'send', to: remote.node, port: remote.port, message, bytes: bytes.length, sum: sumOf(bytes) });
  }

  #portsOf(node: NodeId): Ports {
    let ports = this.#machines.get(node);
    if (ports === undefined) {
      ports = { listeners: new Set(), ends: new Set(), random: this.host.random(`tcp/${node}`), lastPort: FIRST_FREE_PORT - 1 };
      this.#machines.set(node, ports);
    }
    return ports;
  }

  #listen(owner: Incarnation, asked: TcpPort, accept: Listening['accept'], options: ListenOptions): TcpListener {
    const node = machineOf(owner);
    const { listeners } = this.#portsOf(node);
    const bound = { ...options, address: options.address ?? '::' };
    const cluster = options.isExclusive === true ? undefined : owner.cluster;
    const alike = [...listeners].filter(
      (one) => cluster !== undefined && one.cluster === cluster && one.asked === asked && one.address === bound.address,
    );
    const joined = alike.find(({ port }) => !alike.some((one) => one.port === port && one.owner === owner));
    const listener: Listening = {
      ...bound,
      asked,
      cluster,
      port: joined?.port ?? this.#bind(node, asked, bound),
      owner,
      accept,
      close: () => void listeners.delete(listener),
    };
    if (owner.alive) listeners.add(listener);
    this.closedPorts.listened(node, taking(listener));
    this.#onListen?.(owner.node);
    return listener;
  }

  #bind<Port extends TcpPort>(node: NodeId, port: Port, wanted: Bound & ListenOptions): Port | number {
    const ports = this.#portsOf(node);
    const listeners = [...ports.listeners];
    if (port !== 0) {
      const conflicts = (other: Listening): boolean =>
        other.port === port && overlap(other, wanted) && !(other.isShared === true && wanted.isShared === true);
      if (listeners.some(conflicts)) throw new PortError('in-use', `port ${port} of ${node} is in use`);
      return port;
    }
    do ports.lastPort = ports.lastPort + 1 < PORTS ? ports.lastPort + 1 : FIRST_FREE_PORT;
    while (listeners.some((other) => other.port === ports.lastPort));
    return ports.lastPort;
  }

  #listenerAt({ node, port, address }: TcpAddress): Listening | undefined {
    const { listeners, random } = this.#portsOf(node);
    const found = [...listeners].filter((listener) => listener.port === port && covers(listener, address));
    return found.length > 1 && found[0]?.cluster === undefined ? random.pick(found) : found[0];
  }

  /** One attempt of the first two steps of the handshake. */
  #open(client: End, backoff: Backoff): void {
    if (!client.isOpen) return;
    const [from, to] = [client.local.node, client.remote.node];
    const dropped = (isByFault: boolean): void =>
      backoff.wait(
        isByFault,
        () => this.#open(client, backoff),
        () => client.fail('timeout'),
      );
    const arrived = (): void => {
      if (!this.hasPower(to)) return dropped(true);
      const listener = this.#listenerAt(client.remote);
      if (listener === undefined) this.closedPorts.refused(client.remote, client.isLoopback);
      client.isPeerSecure = listener?.isSecure === true;
      // On loopback the whole handshake is one system call.
      if (client.isLoopback && client.isOpen && client.peer === undefined) this.accept(client);
      const responded = (): void => {
        if (listener === undefined) client.fail('refused');
        else if (client.isOpen) client.established();
      };
      if (client.peer === undefined) this.link.carry({ from: to, to: from, bytes: 0, arrived: responded, dropped });
      else responded();
    };
    this.link.carry({ from, to, bytes: 0, arrived, dropped });
  }
}

const FNV_PRIME = 0x01000193;
const FNV_OFFSET = 0x811c9dc5;

/** FNV-1a, so that runs which send different bytes have different hashes. */
function sumOf(bytes: Uint8Array): number {
  let sum = FNV_OFFSET;
  for (const byte of bytes) sum = Math.imul(sum ^ byte, FNV_PRIME);
  return sum >>> 0;
}
