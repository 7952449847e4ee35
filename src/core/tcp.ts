/** TCP as a simulated process sees it. `src/sim/tcp.ts` implements it, and the sockets of Node are built on it. */
import type { NodeId } from './ports.js';

/** Why a connection failed. `timeout`: the peer did not answer for long, which it may never notice. */
export type TcpFailure = 'refused' | 'reset' | 'timeout';

/** A number, or the path of a socket that only processes of the same machine reach. */
export type TcpPort = number | string;

export interface TcpAddress {
  readonly node: NodeId;
  readonly port: TcpPort;
}

/** What one end of a connection learns. Every call is an event of the process that owns this end. */
export interface TcpHandler {
  /** The peer has accepted. Only the end that connected learns this. */
  connected?(): void;
  data(bytes: Uint8Array): void;
  /** The peer sends nothing more. It may still read. */
  ended(): void;
  /** The connection is gone. Nothing follows. */
  failed(why: TcpFailure): void;
}

/** One end of a connection. It delivers nothing until `resume`. */
export interface TcpConnection {
  readonly local: TcpAddress;
  readonly remote: TcpAddress;
  /** Sends bytes, which must not change afterwards. Calls `accepted` at once, or when the peer has read enough of what was sent before. */
  send(bytes: Uint8Array, accepted: () => void): void;
  /** Sends nothing more, and still receives (half-close). */
  end(): void;
  /** Gives the connection up. The peer learns that it ended, or that it was reset if data was not read. */
  close(): void;
  reset(): void;
  pause(): void;
  resume(): void;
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
  /** Accepts connections to a port; 0 selects a free one. `isLocal`: only those of the same machine. Throws PortError `in-use`. */
  listen(port: TcpPort, accept: (connection: TcpConnection) => TcpHandler, isLocal?: boolean): TcpListener;
  connect(to: TcpAddress, handler: TcpHandler): TcpConnection;
}
