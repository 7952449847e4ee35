/** Applies the settings by which PostgreSQL gives up on a client that it cannot reach. The backend has no socket on which it could set them. */
import type { Ambient } from '../../core/ambient.js';
import type { KeepAlive, TcpConnection } from '../../core/tcp.js';
import type { SocketSettings } from './engine/world.js';

const SECOND = 1_000_000;
/** What the value 0 leaves to Linux, as in tcp(7). */
const LINUX = { idleSeconds: 7_200, intervalSeconds: 75, probes: 9 };
const NONE: SocketSettings = {
  tcp_keepalives_idle: 0,
  tcp_keepalives_interval: 0,
  tcp_keepalives_count: 0,
  tcp_user_timeout: 0,
  client_connection_check_interval: 0,
};

/** Undefined without any setting. */
function keepAliveOf(settings: SocketSettings): KeepAlive | undefined {
  const {
    tcp_keepalives_idle: idle,
    tcp_keepalives_interval: interval,
    tcp_keepalives_count: count,
    tcp_user_timeout: timeoutMs,
  } = settings;
  if (idle + interval + count + timeoutMs === 0) return undefined;
  const idleMicros = (idle || LINUX.idleSeconds) * SECOND;
  const intervalMicros = (interval || LINUX.intervalSeconds) * SECOND;
  // The timeout replaces the count, but one probe is always sent.
  const withinTimeout = Math.max(1, Math.ceil((timeoutMs * 1_000 - idleMicros) / intervalMicros));
  return { idleMicros, intervalMicros, probes: timeoutMs > 0 ? withinTimeout : count || LINUX.probes };
}

export class LostClient {
  readonly #connection: TcpConnection | undefined;
  readonly #ambient: Pick<Ambient, 'after'>;
  #settings = NONE;

  constructor(connection: TcpConnection | undefined, ambient: Pick<Ambient, 'after'>) {
    this.#connection = connection;
    this.#ambient = ambient;
  }

  apply(settings: SocketSettings): void {
    if (JSON.stringify(settings) === JSON.stringify(this.#settings)) return;
    this.#settings = settings;
    this.#connection?.keepAlive(keepAliveOf(settings));
    this.#connection?.limitRetransmission(settings.tcp_user_timeout * 1_000 || undefined);
  }

  /** The socket has closed. A backend that runs a statement notices that only if it checks, and then at the latest after one interval. */
  closed(terminate: () => void): void {
    const ms = this.#settings.client_connection_check_interval;
    if (ms > 0) this.#ambient.after(ms * 1_000, terminate);
  }
}
