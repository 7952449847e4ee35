/** TCP as a simulated process sees it. `src/sim/network/tcp/` implements it, and the sockets of Node are built on it. */
import type { Micros, NodeId } from './ports.js';

/** Why a connection failed. `timeout`: the peer did not respond for long, which it may never notice. */
export type TcpFailure = 'refused' | 'reset' | 'timeout';

/** `closed`: the peer had ended the connection, or the program has already learned of the failure. */
export type WriteFailure = TcpFailure | 'closed';

/** A number, or the path of a socket that only processes of the same machine reach. */
export type TcpPort = number | string;

export interface TcpAddress {
  readonly node: NodeId;
  readonly port: TcpPort;
  /** The IP address: that of the machine, or one of its loopback interface. Empty for a path. */
  readonly address: string;
}

/** What replaces the handshake of TLS. It travels in order with the bytes, and is no part of them. */
export interface TlsHello {
  /** Of ALPN: those that a client offers, or the one that the server has selected. */
  readonly protocols: readonly string[];
  readonly servername?: string | undefined;
  /** In PEM, beginning with that of the sender. */
  readonly certificates?: readonly string[];
  /** Of TLS: those that a client offers, or the one that the server has selected. */
  readonly versions?: readonly string[];
  /** The client may reject the server, and sends a second hello if it does not. */
  readonly checksServer?: boolean;
  /** The server has none of the offered protocols or versions, or needs a certificate and got none. */
  readonly alert?: 'protocol' | 'version' | 'certificate';
}

/** What one end of a connection learns. Every call is an event of the process that owns this end. */
export interface TcpHandler {
  /** The peer has accepted. Only the end that connected learns this. */
  connected?(): void;
  hello?(hello: TlsHello): void;
  data(bytes: Uint8Array): void;
  /** The peer sends nothing more. It may still read. */
  ended(): void;
  /** The connection is gone, or could not be opened. Nothing follows. */
  failed(why: TcpFailure): void;
  /** False if nothing in the program would take a response. */
  hasReader?(): boolean;
  /** The error with which the program has destroyed its socket, for reports. */
  error?(): unknown;
}

/** As in tcp(7): the first probe follows `idleMicros` of silence, and the connection fails after `probes` without a response. */
export interface KeepAlive {
  readonly idleMicros: Micros;
  readonly intervalMicros: Micros;
  readonly probes: number;
}

/** One end of a connection. Once it is open, it delivers no data, end or failure until `resume`. */
export interface TcpConnection {
  readonly local: TcpAddress;
  readonly remote: TcpAddress;
  /** Whether the listener of the peer responds to `greet`. */
  readonly isPeerSecure: boolean;
  /** What reads at the other end. For the servers of this package. */
  readonly peerHandler: TcpHandler | undefined;
  /** Bytes of writes that do not fit into the send buffer yet. */
  readonly waitingBytes: number;
  /** Sends bytes, which must not change afterwards. Calls `done` at once, or when the send buffer has taken them all, but never after `close`. */
  send(bytes: Uint8Array, done: (failure?: WriteFailure) => void): void;
  /** The program has written these bytes now, and `send` gets them later. A report then still knows who wrote them. */
  announce(bytes: Uint8Array): void;
  greet(hello: TlsHello): void;
  /** Sends nothing more, and still receives (half-close). */
  end(): void;
  /** Gives the connection up. The peer gets what is in the send buffer and then the end, or a reset if data was not read here. */
  close(): void;
  reset(): void;
  pause(): void;
  resume(): void;
  /** Never reads two writes of the peer at once, so that each has its own cause in the trace. For the servers of this package. */
  keepWritesApart(): void;
  keepAlive(settings: KeepAlive | undefined): void;
  /** TCP_USER_TIMEOUT: the connection fails when data has been lost for so long. */
  limitRetransmission(micros: Micros | undefined): void;
}

export interface ListenOptions {
  /** An IP address of the machine, `0.0.0.0` for all of IPv4, or `::` (default) for all. */
  readonly address?: string;
  /** With `::`, leaves out IPv4. */
  readonly isV6Only?: boolean;
  /** SO_REUSEPORT: listeners that all have it share their port, and the seed picks one for each connection. */
  readonly isShared?: boolean;
  /** For a worker of a cluster, which otherwise shares the port with the other workers. They get its connections in turn. */
  readonly isExclusive?: boolean;
  readonly isSecure?: boolean;
}

export interface TcpListener {
  readonly port: TcpPort;
  /** Accepts nothing more. Existing connections stay. */
  close(): void;
}

/** TCP of one process. */
export interface TcpStack {
  /** Whether the process accepts connections. */
  isListening(port?: TcpPort): boolean;
  /** Whether it does, or is about to. */
  isServing(): boolean;
  /** Says that a listener follows when a name is resolved. Returns the function that takes it back. */
  expectListener(): () => void;
  /** Accepts connections to a port; 0 selects a free one. Throws PortError `in-use`. */
  listen(port: TcpPort, accept: (connection: TcpConnection) => TcpHandler, options?: ListenOptions): TcpListener;
  /** Returns a port for the local end of a connection; 0 selects a free one. Throws PortError `in-use`. */
  bind(port: number, address: string): number;
  connect(from: Omit<TcpAddress, 'node'>, to: TcpAddress, handler: TcpHandler): TcpConnection;
}
