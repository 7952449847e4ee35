/** A connection as commands and the other connections see it. `session.ts` implements it. */
import type { Protocol, Reply } from './reply.js';
import type { WatchedKeys } from './watched-keys.js';

/** The socket of a connection. */
export interface Peer {
  /** With their ports. */
  readonly address: string;
  readonly localAddress: string;
  /** Bytes that wait for room in the send buffer. */
  unsentBytes(): number;
  send(bytes: Buffer): void;
  /** Closes it after everything was sent. */
  end(): void;
  destroy(): void;
}

export interface Connection {
  readonly id: number;
  readonly peer: Peer;
  /** In milliseconds since 1970. */
  readonly openedAt: number;
  readonly activeAt: number;
  readonly isBlocked: boolean;
  /** Whether time alone can lead to its end. */
  readonly mayBeDropped: boolean;
  isAuthenticated: boolean;
  /** The number of writes of the server after the last one of this connection. */
  readonly written: number;
  readonly watched: WatchedKeys;
  readonly channels: Set<string>;
  readonly patterns: Set<string>;
  readonly isSubscribed: boolean;
  protocol: Protocol;
  name: string;
  database: number;
  /** Commands between MULTI and EXEC. */
  queued: object[] | undefined;
  answer(reply: Reply): void;
  push(reply: Reply): void;
  runNow(words: readonly string[]): Reply;
  execute(): Reply;
  discard(): void;
  reset(): Reply;
  end(): void;
  /** Closes it at once. */
  drop(): void;
  dropIfOverdue(): void;
}
