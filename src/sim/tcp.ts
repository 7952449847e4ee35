/**
 * TCP between simulated machines: listeners, connections, and what a peer notices when a process ends or a machine loses power. Its segments
 * travel on the streams of the network, which keep their order and send lost ones again, so faults act on them as on any other message.
 */
import { type Micros, type NodeId, PortError, type Random } from '../core/ports.js';
import type { Host, Incarnation, StreamLink } from './host.js';
import type { TcpFailure, TcpPort, TcpAddress, TcpHandler, TcpConnection, TcpListener, TcpStack } from '../core/tcp.js';

export interface TcpOptions {
  readonly host: Host;
  readonly link: StreamLink;
  /** Whether the machine runs, with or without a process. One without power answers nothing. */
  readonly hasPower: (node: NodeId) => boolean;
  /** Called when a process starts to listen on a port. */
  readonly onListen?: (node: NodeId) => void;
}

const SEGMENT_BYTES_MAX = 65_536;
/** What one end may have sent before the program at the other end reads it. */
const WINDOW_BYTES = 262_144;
/** One of so many writes arrives in two parts, as on any real connection. */
const SPLIT_ONE_IN = 16;
const FIRST_FREE_PORT = 49_152;
const PORTS = 65_536;
/** How long, and how often, a connection tries to reach a machine without power. */
const SILENCE_MICROS_MAX: Micros = 6_000_000;
const RETRY_MICROS: Micros = 1_000_000;

type Segment =
  | { readonly kind: 'data'; readonly bytes: Uint8Array }
  | { readonly kind: 'end' }
  | { readonly kind: 'reset' }
  /** The program has read this many bytes more. */
  | { readonly kind: 'read'; readonly bytes: number };

interface Listening extends TcpListener {
  readonly owner: Incarnation;
  readonly isLocal: boolean;
  readonly accept: (connection: TcpConnection) => TcpHandler;
}

export class SimTcp {
  readonly host: Host;
  readonly hasPower: TcpOptions['hasPower'];
  readonly #link: StreamLink;
  readonly #onListen: TcpOptions['onListen'];
  readonly #listeners = new Map<NodeId, Map<TcpPort, Listening>>();
  readonly #ends = new Map<Incarnation, Set<End>>();
  readonly #lastPorts = new Map<NodeId, number>();
  readonly #random = new Map<NodeId, Random>();
  #segments = 0;

  constructor({ host, link, hasPower, onListen }: TcpOptions) {
    this.#onListen = onListen;
    this.host = host;
    this.#link = link;
    this.hasPower = hasPower;
  }

  attach(owner: Incarnation): TcpStack {
    return {
      isListening: (port) =>
        [...(this.#listeners.get(owner.node) ?? [])].some(([at, listener]) => listener.owner === owner && (port ?? at) === at),
      listen: (port, accept, isLocal = typeof port === 'string') => this.#listen(owner, port, accept, isLocal),
      connect: (to, handler) => {
        const end = new End(this, owner, { node: owner.node, port: this.#freePort(owner.node) }, to, handler);
        this.opened(end);
        this.#reach(end, 0);
        return end;
      },
    };
  }

  /** A process has ended. Its machine closes what it left open, unless that lost power too. */
  ended(owner: Incarnation): void {
    const ports = this.#listeners.get(owner.node);
    for (const [port, listener] of ports ?? []) if (listener.owner === owner) ports?.delete(port);
    const ends = this.#ends.get(owner);
    this.#ends.delete(owner);
    if (ends === undefined || !this.hasPower(owner.node)) return;
    for (const end of ends) end.abandoned();
  }

  opened(end: End): void {
    const ends = this.#ends.get(end.owner);
    if (ends === undefined) this.#ends.set(end.owner, new Set([end]));
    else ends.add(end);
  }

  closed(end: End): void {
    this.#ends.get(end.owner)?.delete(end);
  }

  /** Whether this write arrives in two parts, and where it is cut. */
  cut(from: NodeId, length: number): number {
    let random = this.#random.get(from);
    if (random === undefined) {
      random = this.host.random(`tcp/${from}`);
      this.#random.set(from, random);
    }
    return length > 1 && random.chance(1, SPLIT_ONE_IN) ? random.between(1, length - 1) : length;
  }

  /** Carries a segment to the peer. `sender` is undefined when the machine itself sends it, for a process that has ended. */
  carry(from: End, to: End, segment: Segment, number: number, sender: Incarnation | undefined): void {
    const bytes = segment.kind === 'data' ? segment.bytes : undefined;
    const { cause } = this.host;
    if (bytes !== undefined) {
      const { node, port } = to.local;
      this.host.emit(sender, { type: 'send', to: node, port, message: ++this.#segments, bytes: bytes.length, sum: sumOf(bytes) });
    }
    this.#link.send({
      from: from.local.node,
      to: to.local.node,
      bytes: bytes?.length ?? 0,
      sender,
      receiver: to.owner,
      what: bytes === undefined ? undefined : 'data',
      content: bytes,
      arrived: () => to.received(segment, number),
      broken: () => from.lost(to),
    });
    // What the process does next does not follow from this segment.
    if (cause !== undefined) this.host.cause = cause;
  }

  #listen(owner: Incarnation, asked: TcpPort, accept: Listening['accept'], isLocal: boolean): TcpListener {
    const port = asked === 0 ? this.#freePort(owner.node) : asked;
    const ports = this.#listeners.get(owner.node) ?? new Map<TcpPort, Listening>();
    this.#listeners.set(owner.node, ports);
    if (ports.has(port)) throw new PortError('in-use', `port ${port} of ${owner.node} is in use`);
    const listener: Listening = {
      port,
      owner,
      isLocal,
      accept,
      close: () => {
        if (ports.get(port) === listener) ports.delete(port);
      },
    };
    ports.set(port, listener);
    this.#onListen?.(owner.node);
    return listener;
  }

  #freePort(node: NodeId): number {
    const taken = this.#listeners.get(node);
    let port = this.#lastPorts.get(node) ?? FIRST_FREE_PORT - 1;
    do port = port + 1 < PORTS ? port + 1 : FIRST_FREE_PORT;
    while (taken?.has(port) === true);
    this.#lastPorts.set(node, port);
    return port;
  }

  /** Asks the machine of the peer for a connection. */
  #reach(client: End, waitedMicros: Micros): void {
    const { local, remote, owner } = client;
    this.#link.send({
      from: local.node,
      to: remote.node,
      bytes: 0,
      sender: owner,
      receiver: undefined,
      arrived: () => {
        if (this.hasPower(remote.node)) this.#answer(client);
        else if (waitedMicros >= SILENCE_MICROS_MAX) this.host.after(0, owner, 'connection', () => client.fail('timeout'));
        else this.host.after(RETRY_MICROS, owner, 'connection', () => this.#reach(client, waitedMicros + RETRY_MICROS));
      },
      broken: () => client.fail('timeout'),
    });
  }

  #answer(client: End): void {
    const { local, remote } = client;
    if (!client.owner.alive) return;
    const listener = this.#listeners.get(remote.node)?.get(remote.port);
    const isOpen = listener !== undefined && (!listener.isLocal || local.node === remote.node);
    const server = isOpen ? new End(this, listener.owner, remote, local) : undefined;
    this.#link.send({
      from: remote.node,
      to: local.node,
      bytes: 0,
      sender: undefined,
      receiver: client.owner,
      arrived: () => (server === undefined ? client.fail('refused') : client.connected()),
      broken: () => {
        this.host.after(0, client.owner, 'connection', () => client.fail('timeout'));
        if (server !== undefined) this.host.after(0, server.owner, 'connection', () => server.lost(client));
      },
    });
    if (server === undefined || listener === undefined) return;
    server.peer = client;
    client.peer = server;
    this.opened(server);
    this.host.after(0, listener.owner, 'connection', () => {
      if (!server.isClosed) server.handler = listener.accept(server);
    });
  }
}

class End implements TcpConnection {
  readonly #tcp: SimTcp;
  readonly owner: Incarnation;
  readonly local: TcpAddress;
  readonly remote: TcpAddress;
  /** Undefined until the program has accepted the connection. */
  handler: TcpHandler | undefined;
  /** Undefined until the machine of the peer has answered. */
  peer: End | undefined;
  /** Received, and not yet read by the program. */
  readonly #inbox: { readonly item: Uint8Array | 'end'; readonly cause: number | undefined }[] = [];
  /** Writes that wait until the peer has read more. */
  readonly #waiting: { readonly bytes: Uint8Array; readonly accepted: () => void }[] = [];
  #isReading = false;
  #isDelivering = false;
  #isConnected: boolean;
  /** The program sends nothing more. */
  #hasEnded = false;
  #isEndSent = false;
  #isClosed = false;
  /** A fault has reset it. Nothing more is sent. */
  #isBroken = false;
  /** Bytes that the peer has not read. */
  #unreadThere = 0;
  /** Bytes read here that the peer does not know of. */
  #readHere = 0;
  #sent = 0;
  #received = 0;
  readonly #isServer: boolean;
  /** Whether the program has read something since it last wrote. */
  #hasRead = false;

  constructor(tcp: SimTcp, owner: Incarnation, local: TcpAddress, remote: TcpAddress, handler?: TcpHandler) {
    this.#tcp = tcp;
    this.owner = owner;
    this.local = local;
    this.remote = remote;
    this.handler = handler;
    this.#isServer = handler === undefined;
    this.#isConnected = this.#isServer;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  connected(): void {
    // It was given up meanwhile.
    if (this.#isClosed) return this.#transmit({ kind: 'end' });
    this.#isConnected = true;
    this.handler?.connected?.();
    this.#sendWaiting();
  }

  send(bytes: Uint8Array, accepted: () => void): void {
    const client = this.#isServer ? this.remote : this.local;
    this.#tcp.host.calls?.writes(`${client.node}:${client.port}`, this.#isServer, bytes);
    this.#tcp.host.steps?.message(this.owner, 'send', this.remote.node, bytes);
    if (!this.owner.alive) return;
    if (this.#isBrokenByFault()) return accepted();
    this.#waiting.push({ bytes, accepted });
    this.#sendWaiting();
  }

  end(): void {
    if (this.#hasEnded || this.#isClosed) return;
    this.#hasEnded = true;
    this.#sendWaiting();
  }

  close(): void {
    if (this.#isClosed) return;
    if (this.#hasUnread()) return this.reset();
    this.#waiting.length = 0;
    this.#hasEnded = true;
    this.#sendWaiting();
    this.#close();
  }

  reset(): void {
    if (this.#isClosed) return;
    this.#transmit({ kind: 'reset' });
    this.#close();
  }

  pause(): void {
    this.#isReading = false;
  }

  resume(): void {
    this.#isReading = true;
    this.#deliverLater();
  }

  /** The process has ended, and its machine closes the connection. */
  abandoned(): void {
    if (this.#hasUnread()) this.#transmit({ kind: 'reset' }, 'machine');
    else if (!this.#isEndSent) this.#transmit({ kind: 'end' }, 'machine');
    this.#isClosed = true;
  }

  received(segment: Segment, number: number): void {
    // A segment before this one got lost for good. The connection is dead, and the sender knows.
    if (number !== this.#received) return;
    this.#received++;
    if (this.#isClosed) {
      if (segment.kind === 'data') this.#transmit({ kind: 'reset' });
      return;
    }
    switch (segment.kind) {
      case 'data':
        this.#inbox.push({ item: segment.bytes, cause: this.#tcp.host.cause });
        return this.#deliver();
      case 'end':
        this.#inbox.push({ item: 'end', cause: this.#tcp.host.cause });
        return this.#deliver();
      case 'reset':
        return this.fail('reset');
      case 'read':
        this.#unreadThere -= segment.bytes;
        return this.#sendWaiting();
    }
  }

  /** A segment to the peer could not be delivered. */
  lost(to: End, waitedMicros: Micros = 0): void {
    if (this.#isClosed) return;
    if (to.owner.alive) return this.fail('timeout');
    if (this.#tcp.hasPower(to.local.node)) return this.fail('reset');
    if (waitedMicros >= SILENCE_MICROS_MAX) return this.fail('timeout');
    this.#tcp.host.after(RETRY_MICROS, this.owner, 'connection', () => this.lost(to, waitedMicros + RETRY_MICROS));
  }

  fail(why: TcpFailure): void {
    if (this.#isClosed) return;
    const { node, port } = this.remote;
    this.#tcp.host.emit(this.owner, { type: 'connection', to: node, port, outcome: why });
    this.#close();
    this.handler?.failed(why);
  }

  #close(): void {
    this.#isClosed = true;
    this.#inbox.length = 0;
    this.#waiting.length = 0;
    this.#tcp.closed(this);
  }

  #sendWaiting(): void {
    if (!this.#isConnected) return;
    while (this.#waiting[0] !== undefined && this.#unreadThere < WINDOW_BYTES) {
      const { bytes, accepted } = this.#waiting[0];
      this.#waiting.shift();
      const cut = this.#tcp.cut(this.local.node, bytes.length);
      for (const part of cut < bytes.length ? [bytes.subarray(0, cut), bytes.subarray(cut)] : [bytes]) {
        for (let from = 0; from < part.length; from += SEGMENT_BYTES_MAX) {
          this.#transmit({ kind: 'data', bytes: part.subarray(from, from + SEGMENT_BYTES_MAX) });
        }
      }
      this.#unreadThere += bytes.length;
      accepted();
    }
    if (this.#hasEnded && this.#waiting.length === 0 && !this.#isEndSent) {
      this.#isEndSent = true;
      this.#transmit({ kind: 'end' });
    }
  }

  /** Asks the faults about a write. The kernel accepts it either way, and the program learns of a reset afterwards. */
  #isBrokenByFault(): boolean {
    if (this.#isBroken) return true;
    const { host } = this.#tcp;
    const [from, to] = [this.local.node, this.remote.node];
    const operation = this.#isServer && this.#hasRead ? 'respond' : 'send';
    this.#hasRead = false;
    if (!this.#isConnected || from === to || !host.judge.active('connection')) return false;
    if (host.judge.ask({ seam: 'connection', operation, from, to }) === undefined) return false;
    this.#transmit({ kind: 'reset' });
    this.#isBroken = true;
    host.after(0, this.owner, 'connection', () => this.fail('reset'));
    return true;
  }

  #hasUnread(): boolean {
    return this.#inbox.some(({ item }) => item !== 'end');
  }

  #transmit(segment: Segment, sender: 'process' | 'machine' = 'process'): void {
    if (this.peer === undefined || this.#isBroken) return;
    this.#tcp.carry(this, this.peer, segment, this.#sent++, sender === 'process' ? this.owner : undefined);
  }

  #deliverLater(): void {
    if (this.#isDelivering || this.#inbox.length === 0) return;
    this.#isDelivering = true;
    this.#tcp.host.after(0, this.owner, 'connection', () => {
      this.#isDelivering = false;
      this.#deliver();
    });
  }

  /** Hands one item to the program, so that each is an event of its own. */
  #deliver(): void {
    if (!this.#isReading || this.#isClosed || this.#isDelivering || this.handler === undefined) return;
    const received = this.#inbox.shift();
    if (received === undefined) return;
    const { item, cause } = received;
    if (cause !== undefined) this.#tcp.host.cause = cause;
    if (item === 'end') return this.handler.ended();
    this.#hasRead = true;
    this.#readHere += item.length;
    if (this.#readHere >= WINDOW_BYTES / 2) {
      this.#transmit({ kind: 'read', bytes: this.#readHere });
      this.#readHere = 0;
    }
    this.handler.data(item);
    this.#deliverLater();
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
