/** What a server gets from outside: time, timers and randomness. */
import type { Micros, Random, Timer } from '../../../core/ports.js';

export interface World {
  /** Since 1970. */
  nowMicros(): Micros;
  after(micros: Micros, callback: () => void): Timer;
  readonly random: Random;
}

export const SOCKET_SETTINGS = [
  'tcp_keepalives_idle',
  'tcp_keepalives_interval',
  'tcp_keepalives_count',
  'tcp_user_timeout',
  'client_connection_check_interval',
] as const;

/** Those of keep-alive are in seconds, and the others in milliseconds. */
export type SocketSettings = Readonly<Record<(typeof SOCKET_SETTINGS)[number], number>>;

/** The other end of a backend's connection. The backend has stopped running when one of these is called. */
export interface Client {
  data(bytes: Buffer): void;
  /** The backend has exited. */
  end(): void;
  /** The backend waits for a lock that the backends with these pids hold or have requested earlier. */
  blocked?(pids: readonly number[]): void;
  /** Their values when the backend has become idle or has begun to wait. */
  configure?(settings: SocketSettings): void;
  /** Called inside the backend when a statement has its snapshot and is about to run. Returns how long others run first. */
  delayMicros?(isWrite: boolean): Micros;
  /** The same before each statement that the client itself has sent, when it is parsed and has no snapshot for its rows yet. */
  pauseMicros?(): Micros;
}

/** The end of a connection that its client has. */
export interface Session {
  readonly pid: number;
  /** Takes whole messages. The first is the startup message. */
  write(messages: Buffer): void;
  /** The client is gone. The backend exits when it notices that. */
  close(): void;
  /** As a cancel request does. */
  cancel(): void;
  /** As `pg_terminate_backend` does. */
  terminate(): void;
}
