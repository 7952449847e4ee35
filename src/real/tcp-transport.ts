/**
 * The Transport port on TCP. A node listens at one address and connects to a peer when it first sends to it. Messages wait in a bounded
 * queue while there is no connection. A full queue drops the oldest message, whose sender is the most likely to have given up. Messages are
 * never sent again, so those on a broken connection are lost.
 *
 * Nodes without a known address, such as clients, get their answers over the connections that they opened.
 */
import { createServer, connect, type Server, type Socket } from 'node:net';
import { connect as connectTls, createServer as createTlsServer, Server as TlsServer, type TLSSocket } from 'node:tls';
import { encodeFrame } from '../core/frame.js';
import {
  type Clock,
  MESSAGE_BYTES_MAX,
  type MessageHandler,
  type Micros,
  type NodeId,
  PortError,
  type Random,
  type Timer,
  type Tracer,
  type Transport,
} from '../core/ports.js';
import { CLIENT_NAME, type NodeIdentity, peerNames } from './node-identity.js';
import { trackSockets } from './open-sockets.js';
import { Connection, type ConnectionEnd, isNodeName, socketProblem } from './tcp-connection.js';

export interface PeerAddress {
  readonly host: string;
  /** 1 to 65535. */
  readonly port: number;
}

export interface TcpTransportOptions {
  readonly self: NodeId;
  /** Address to listen at; port 0 selects a free one. Without it, other nodes can only answer this one. */
  readonly listen?: PeerAddress;
  /** Address of a peer; undefined when unknown. */
  addressOf(node: NodeId): PeerAddress | undefined;
  /** Encrypts all connections, and accepts only peers with a certificate for their name. */
  readonly identity?: NodeIdentity | undefined;
  /** Accepts only peers that prove that they have the same secret. */
  readonly secret?: string | undefined;
  readonly clock: Clock;
  readonly random: Random;
  /** Gets counters `transport.*` and an event for every connection that fails. */
  readonly tracer: Tracer;
  /**
   * Called when a peer can no longer be reached, with the reason, and without one when it can be reached again. `mayNotHaveStarted`:
   * nothing listens at its address, and it has never been reached.
   */
  peerChanged?(peer: NodeId, unreachable: string | undefined, mayNotHaveStarted: boolean): void;
}

const QUEUE_MESSAGES_MAX = 10_000;
const QUEUE_BYTES_MAX = 4 * MESSAGE_BYTES_MAX;
/** Messages that have waited this long are dropped, because their senders have given up. */
const QUEUE_MICROS_MAX: Micros = 5_000_000;
const CONNECTIONS_MAX = 2_000;
const REFUSAL_EVERY_MICROS: Micros = 60_000_000;
const REFUSALS_MAX = 100;
const RECONNECT_MICROS_FIRST: Micros = 20_000;
const RECONNECT_MICROS_MAX: Micros = 2_000_000;

/**
 * Opens the transport. Errors: PortError `in-use` when the address is taken, `unavailable` when it cannot be used, `invalid-argument` for
 * an illegal node name.
 */
export async function openTcpTransport(options: TcpTransportOptions): Promise<TcpTransport> {
  if (!isNodeName(options.self)) {
    throw new PortError(
      'invalid-argument',
      `a node name must have 1 to 256 bytes of printable characters, is ${JSON.stringify(options.self)}`,
    );
  }
  const transport = new TcpTransport(options);
  if (options.listen !== undefined) await transport.bind(options.listen);
  return transport;
}

interface Queued {
  readonly frame: Uint8Array;
  readonly since: Micros;
}

export class TcpTransport implements Transport {
  readonly self: NodeId;
  readonly #options: TcpTransportOptions;
  /** Peers with an address, by name. */
  readonly #links = new Map<NodeId, OutgoingLink>();
  /** Queues to nodes without an address, which connected to this one. */
  readonly #clients = new Map<NodeId, OutgoingQueue>();
  /** Open connections that this node accepted. */
  readonly #accepted = new Set<Connection>();
  /** Why connections were refused, and until when each reason is not emitted again. */
  readonly #refusals = new Map<string, Micros>();
  #server: Server | undefined;
  #destroySockets: (() => void) | undefined;
  #identity: NodeIdentity | undefined;
  #handler: MessageHandler | undefined;
  #onUnreachable: ((peer: NodeId) => void) | undefined;
  #closed: Promise<void> | undefined;

  constructor(options: TcpTransportOptions) {
    this.self = options.self;
    this.#options = options;
    this.#identity = options.identity;
  }

  /** Replaces the identity for new connections. Open ones stay. */
  renewIdentity(identity: NodeIdentity): void {
    if (this.#server instanceof TlsServer) this.#server.setSecureContext(identity);
    this.#identity = identity;
  }

  /** The address that this node listens at, with the actual port. */
  get address(): PeerAddress | undefined {
    const address = this.#server?.address();
    return address === null || address === undefined || typeof address === 'string'
      ? undefined
      : { host: address.address, port: address.port };
  }

  /** Starts to listen. `openTcpTransport` calls it. */
  bind({ host, port }: PeerAddress): Promise<void> {
    const server = this.#newServer();
    server.maxConnections = CONNECTIONS_MAX;
    server.on('drop', () => this.#count('connections-refused'));
    this.#server = server;
    this.#destroySockets = trackSockets(server);
    return new Promise((resolve, reject) => {
      server.once('error', (error: NodeJS.ErrnoException) => {
        const code = error.code === 'EADDRINUSE' ? 'in-use' : 'unavailable';
        reject(new PortError(code, `node ${this.self} cannot listen at ${host}:${port}: ${error.message}`));
      });
      server.listen({ host, port, exclusive: true }, () => {
        server.removeAllListeners('error');
        // Accepting may fail later, for lack of file handles. Existing connections continue.
        server.on('error', (error) => this.#emit('accept', '', error.message));
        resolve();
      });
    });
  }

  #newServer(): Server {
    const identity = this.#identity;
    if (identity === undefined) return createServer((socket) => this.#accept(socket));
    const server = createTlsServer({ ...identity, requestCert: true, rejectUnauthorized: true }, (socket) => this.#accept(socket));
    server.on('tlsClientError', (error, socket) => {
      if (this.#closed === undefined) this.#refused('', socketProblem(error, socket));
    });
    return server;
  }

  send(to: NodeId, bytes: Uint8Array): void {
    this.#refuseWhenClosed();
    if (bytes.length > MESSAGE_BYTES_MAX) {
      throw new PortError('too-large', `a message may have at most ${MESSAGE_BYTES_MAX} bytes, the one to ${to} has ${bytes.length}`);
    }
    this.#count('sent');
    if (to === this.self) {
      // `slice` of a Buffer would share its bytes.
      const message = new Uint8Array(bytes);
      setImmediate(() => this.#deliver(this.self, message));
      return;
    }
    const queue = this.#queueTo(to);
    if (queue === undefined) this.#count('dropped-unknown');
    else queue.add(encodeFrame(bytes));
  }

  listen(handler: MessageHandler): void {
    this.#refuseWhenClosed();
    if (this.#handler !== undefined) throw new PortError('in-use', `node ${this.self} has a message handler already`);
    this.#handler = handler;
  }

  onUnreachable(handler: (peer: NodeId) => void): void {
    this.#onUnreachable = handler;
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    this.#handler = undefined;
    for (const link of this.#links.values()) link.close();
    for (const connection of this.#accepted) connection.end({ why: 'closed' });
    this.#destroySockets?.();
    const server = this.#server;
    if (server?.listening === true) await new Promise((resolve) => server.close(resolve));
  }

  #queueTo(node: NodeId): OutgoingQueue | undefined {
    const known = this.#links.get(node);
    if (known !== undefined) return known.queue;
    const address = this.#options.addressOf(node);
    if (address === undefined) return this.#clients.get(node);
    const link = new OutgoingLink(node, address, this.#options, {
      message: (from, bytes) => this.#deliver(from, bytes),
      count: (name) => this.#count(name),
      ended: (end) => this.#logEnd(node, end),
      unreachable: () => this.#onUnreachable?.(node),
      identity: () => this.#identity,
    });
    this.#links.set(node, link);
    return link.queue;
  }

  #accept(socket: Socket): void {
    if (this.#closed !== undefined) {
      socket.destroy();
      return;
    }
    let client: { readonly name: NodeId; readonly queue: OutgoingQueue } | undefined;
    const connection: Connection = new Connection(socket, 'acceptor', this.#options, {
      greeted: (peer) => {
        if (peer === this.self) return unexpected(peer);
        const isClient = this.#options.addressOf(peer) === undefined;
        const refusal = uncertified(this.#options, socket, peer, isClient);
        if (refusal !== undefined) return refusal;
        this.#links.get(peer)?.peerHasConnected();
        if (isClient) {
          const queue = new OutgoingQueue(
            this.#options.clock,
            (name) => this.#count(name),
            () => undefined,
          );
          queue.connection = connection;
          client = { name: peer, queue };
          this.#clients.set(peer, queue);
        }
        return undefined;
      },
      message: (peer, bytes) => {
        this.#deliver(peer, bytes);
        this.#links.get(peer)?.heardOn(connection);
      },
      drained: () => client?.queue.pump(),
      ended: (end) => {
        this.#accepted.delete(connection);
        if (end.why === 'closed') this.#links.get(connection.peer ?? '')?.peerHasClosed(connection);
        // A newer connection of the same node stays.
        if (client !== undefined && this.#clients.get(client.name) === client.queue) this.#clients.delete(client.name);
        if (end.why === 'bad-hello') this.#refused(connection.peer ?? '', end.detail);
        this.#logEnd(client?.name ?? '', end);
      },
    });
    this.#accepted.add(connection);
  }

  #deliver(from: NodeId, bytes: Uint8Array): void {
    if (this.#closed !== undefined) return;
    if (this.#handler === undefined) {
      this.#count('dropped-unheard');
      return;
    }
    this.#count('received');
    try {
      // A copy for the handler, because these bytes may be part of a larger buffer.
      this.#handler(from, new Uint8Array(bytes));
    } catch (error) {
      // Thrown outside of this call, so that an error of the handler crashes the program and does not count as a failure of the connection.
      queueMicrotask(() => {
        throw error;
      });
    }
  }

  #logEnd(peer: NodeId, end: ConnectionEnd): void {
    if (end.why === 'closed') return;
    if (end.why === 'corrupt-frame') this.#count('corrupt-frames');
    this.#emit(end.why, peer, end.detail);
  }

  /** A refused node tries again and again, so this is emitted once a minute. */
  #refused(peer: NodeId, detail: string): void {
    this.#count('connections-refused');
    const now = this.#options.clock.monotonicMicros();
    if (now < (this.#refusals.get(detail) ?? now)) return;
    if (this.#refusals.size >= REFUSALS_MAX) this.#refusals.clear();
    this.#refusals.set(detail, now + REFUSAL_EVERY_MICROS);
    this.#options.tracer.emit({ type: 'transport.refused', node: this.self, peer, detail } as const);
  }

  #emit(why: string, peer: NodeId, detail: string): void {
    const event = { type: 'transport.connection-ended', node: this.self, peer, why, detail } as const;
    this.#options.tracer.emit(event);
  }

  #count(name: string): void {
    this.#options.tracer.count(`transport.${name}`);
  }

  #refuseWhenClosed(): void {
    if (this.#closed !== undefined) throw new PortError('closed', `the transport of node ${this.self} is closed`);
  }
}

/** Messages to one node, oldest first, and its connection if there is one. */
class OutgoingQueue {
  connection: Connection | undefined;
  readonly #clock: Clock;
  readonly #count: (name: string) => void;
  /** Called when a message has to wait. */
  readonly #waits: () => void;
  #waiting: Queued[] = [];
  #bytes = 0;

  constructor(clock: Clock, count: (name: string) => void, waits: () => void) {
    this.#clock = clock;
    this.#count = count;
    this.#waits = waits;
  }

  get empty(): boolean {
    return this.#waiting.length === 0;
  }

  add(frame: Uint8Array): void {
    this.#waiting.push({ frame, since: this.#clock.monotonicMicros() });
    this.#bytes += frame.length;
    this.pump();
    while (this.#waiting.length > QUEUE_MESSAGES_MAX || this.#bytes > QUEUE_BYTES_MAX) this.#drop('dropped-queue-full');
    if (!this.empty) this.#waits();
  }

  /** Sends as much as the connection accepts. */
  pump(): void {
    const oldest = this.#clock.monotonicMicros() - QUEUE_MICROS_MAX;
    while (this.connection?.ready === true) {
      const next = this.#take();
      if (next === undefined) return;
      if (next.since < oldest) this.#count('dropped-stale');
      else this.connection.write(next.frame);
    }
  }

  /** Drops messages that have waited too long. */
  expire(): void {
    const oldest = this.#clock.monotonicMicros() - QUEUE_MICROS_MAX;
    while ((this.#waiting[0]?.since ?? oldest) < oldest) this.#drop('dropped-stale');
  }

  clear(): void {
    this.#waiting = [];
    this.#bytes = 0;
  }

  #drop(why: string): void {
    if (this.#take() !== undefined) this.#count(why);
  }

  #take(): Queued | undefined {
    const next = this.#waiting.shift();
    this.#bytes -= next?.frame.length ?? 0;
    return next;
  }
}

interface LinkHandler {
  message(from: NodeId, bytes: Uint8Array): void;
  count(name: string): void;
  ended(end: ConnectionEnd): void;
  /** An attempt to connect has failed. */
  unreachable(): void;
  identity(): NodeIdentity | undefined;
}

/** The connection to a peer with an address. It is opened for the first message and reopened after growing pauses. */
class OutgoingLink {
  readonly queue: OutgoingQueue;
  readonly #peer: NodeId;
  readonly #address: PeerAddress;
  readonly #options: TcpTransportOptions;
  readonly #handler: LinkHandler;
  #connection: Connection | undefined;
  /** The peer's connection that brought its last message, and this link's at that time. Undefined once the peer has closed it. */
  #lastHeard: { readonly incoming: Connection; readonly outgoing: Connection | undefined } | undefined;
  #pauseMicros = RECONNECT_MICROS_FIRST;
  #pause: Timer | undefined;
  #state: 'new' | 'awaited' | 'reached' | 'unreachable' = 'new';
  #closed = false;

  constructor(peer: NodeId, address: PeerAddress, options: TcpTransportOptions, handler: LinkHandler) {
    this.#peer = peer;
    this.#address = address;
    this.#options = options;
    this.#handler = handler;
    this.queue = new OutgoingQueue(options.clock, handler.count, () => this.#open());
  }

  close(): void {
    this.#closed = true;
    this.#pause?.cancel();
    this.#connection?.end({ why: 'closed' });
    this.queue.clear();
  }

  heardOn(incoming: Connection): void {
    if (this.#lastHeard?.incoming !== incoming || this.#lastHeard.outgoing !== this.#connection)
      this.#lastHeard = { incoming, outgoing: this.#connection };
  }

  peerHasClosed(incoming: Connection): void {
    if (this.#lastHeard?.incoming === incoming) this.#lastHeard = undefined;
  }

  /**
   * A peer that connects again without having closed its last connection has lost it, as in a power loss. It has then lost ours too,
   * but TCP would learn that only at its next retransmission, seconds later. The same holds for an attempt to connect.
   */
  peerHasConnected(): void {
    const lost = this.#lastHeard;
    this.#lastHeard = undefined;
    if (lost !== undefined && (this.#connection === lost.outgoing || this.#connection?.isConnecting === true))
      this.#connection?.end({ why: 'closed' });
    this.#endPause();
  }

  /** Connects at once if messages wait. A peer that has just restarted would otherwise get no response for seconds. */
  #endPause(): void {
    this.#pause?.cancel();
    this.#pause = undefined;
    this.queue.expire();
    if (!this.queue.empty) this.#open();
  }

  /** Connects, unless the link is connected, is connecting, or has just failed. */
  #open(): void {
    if (this.#closed || this.#connection !== undefined || this.#pause !== undefined) return;
    const socket = this.#newSocket();
    let hasConnected = false;
    socket.once('connect', () => (hasConnected = true));
    const connection: Connection = new Connection(socket, 'initiator', this.#options, {
      greeted: (peer) => {
        if (peer !== this.#peer) return unexpected(peer);
        const refusal = uncertified(this.#options, socket, peer, false);
        if (refusal !== undefined) return refusal;
        this.#pauseMicros = RECONNECT_MICROS_FIRST;
        this.queue.connection = connection;
        this.#handler.count('connections-opened');
        this.#changed(undefined, false);
        return undefined;
      },
      message: (peer, bytes) => this.#handler.message(peer, bytes),
      drained: () => this.queue.pump(),
      ended: (end) => {
        const wasOpen = this.queue.connection === connection;
        this.#connection = undefined;
        this.queue.connection = undefined;
        this.#handler.ended(end);
        if (end.why !== 'closed') this.#changed(end.detail, !hasConnected);
        this.#wait();
        if (!wasOpen && end.why !== 'closed') this.#handler.unreachable();
      },
    });
    this.#connection = connection;
  }

  #newSocket(): Socket {
    const identity = this.#handler.identity();
    if (identity === undefined) return connect(this.#address);
    // Certificates are for nodes and not for hosts. The hello says which node it is.
    return connectTls({ ...this.#address, ...identity, checkServerIdentity: () => undefined });
  }

  #changed(unreachable: string | undefined, isAbsent: boolean): void {
    const before = this.#state;
    const isAwaited = isAbsent && (before === 'new' || before === 'awaited');
    this.#state = unreachable === undefined ? 'reached' : isAwaited ? 'awaited' : 'unreachable';
    if (this.#state === before || (before === 'new' && unreachable === undefined)) return;
    this.#options.peerChanged?.(this.#peer, unreachable, isAwaited);
  }

  #wait(): void {
    if (this.#closed) return;
    // Half of the pause is random, so that the nodes of a cluster do not reconnect together.
    const half = this.#pauseMicros / 2;
    const micros = half + this.#options.random.int(half);
    this.#pauseMicros = Math.min(this.#pauseMicros * 2, RECONNECT_MICROS_MAX);
    this.#pause = this.#options.clock.after(micros, () => this.#endPause());
  }
}

const unexpected = (peer: NodeId): string => `the other side is node ${peer}, which was not expected on this connection`;

/** Why the certificate of the other side does not belong to this peer; undefined when it does, or without TLS. */
function uncertified({ identity }: TcpTransportOptions, socket: Socket, peer: NodeId, isClient: boolean): string | undefined {
  if (identity === undefined) return undefined;
  const names = peerNames(socket as TLSSocket);
  if (names.includes(peer) || (isClient && names.includes(CLIENT_NAME))) return undefined;
  return `the certificate of the other side is for ${names.join(', ')}, and it says that it is ${peer}`;
}
