/** A simulated Redis server. Unmodified clients reach it over the simulated network. */
import net from 'node:net';
import { UsageError } from '../../core/usage-error.js';
import { APPEND_ONLY, type AppendOnly, AppendOnlyFile, type FileHistory } from './append-only-file.js';
import { currentProcess } from '../../node/process/current-process.js';
import { RedisState } from './redis-state.js';
import { Session } from './session.js';
import { checkOptions, type OptionNames } from '../../core/options.js';
import type { EventDescription } from '../../core/event-descriptions.js';
import type { Handled } from '../../simulation-api/simulation-events.js';
import type { HostHandle } from '../../core/hosts.js';
import type { ServerProgram } from '../../simulation-api/sim.js';
import { type RedisMethods, redisMethods } from './handle.js';
import { handleOf } from '../../node/net/socket-handle.js';
import { MAPPED } from '../../node/net/addresses.js';
import type { Peer } from './connection.js';
import { Replica } from './replica.js';
import { SETTING_NAMES, Settings } from './settings.js';

const PORT = 6379;
/** Of keep-alive. */
const PROBES = 3;
/** Characters of a command that the log shows. */
const LOGGED_MAX = 60;
/** No event of the client shows it, so reports need this one. */
const COMMAND: EventDescription<Handled> = { sentence: ({ from, body }) => `runs a command of ${from}: ${body}`, importance: 48 };

export interface RedisOptions {
  /** 6379 when left out. */
  readonly port?: number;
  /**
   * Keeps the keys on the disk of the host, for a restart. Changes are synced before the reply (`'always'`), within a second, or never
   * (`'no'`). Without it the server begins empty. With it, a disk error ends the server, and `restart` defaults to `'on-failure'`.
   */
  readonly appendOnly?: AppendOnly;
  /** Settings as in redis.conf: `{ requirepass: 'secret', maxmemory: '10mb', 'notify-keyspace-events': 'Ex' }`. */
  readonly config?: Readonly<Record<string, string | number>>;
  /**
   * Gives the server a replica that gets each write up to this long after its reply. When the host starts again, the replica takes
   * over at the same address, as in a managed Redis.
   */
  readonly replicaLagMs?: number;
}

const OPTIONS: OptionNames<RedisOptions> = { port: true, appendOnly: true, config: true, replicaLagMs: true };

/** Puts the keys of the file or the replica back. */
function restore(state: RedisState): void {
  const session = Session.direct(state);
  state.replay((database, commands) => {
    session.database = database;
    for (const words of commands) session.runNow(words);
  });
}

function checkValues({ appendOnly, replicaLagMs, config = {} }: RedisOptions): void {
  if (appendOnly !== undefined && !APPEND_ONLY.includes(appendOnly)) {
    throw new UsageError(`redis() has no appendOnly '${appendOnly}'; use one of '${APPEND_ONLY.join("', '")}'`);
  }
  if (replicaLagMs !== undefined && !(Number.isFinite(replicaLagMs) && replicaLagMs >= 0)) {
    throw new UsageError(`redis(): replicaLagMs must be a number from 0, not ${String(replicaLagMs)}`);
  }
  if (replicaLagMs !== undefined && appendOnly !== undefined) {
    throw new UsageError(
      'redis(): after a crash the replica takes over, so appendOnly would have no effect; remove one of the two options',
    );
  }
  checkOptions('the config of redis()', config, Object.fromEntries(SETTING_NAMES.map((name) => [name, true])));
}

/** Throws UsageError for a wrong value. */
function settingsOf({ appendOnly, config = {} }: RedisOptions): Settings {
  const settings = new Settings(appendOnly !== undefined);
  try {
    settings.set(Object.entries(config).map(([name, value]) => [name, Buffer.from(String(value)).toString('latin1')]));
  } catch (error) {
    throw new UsageError(`redis(): ${(error as Error).message.replace(/^.*argument ('.*?')\) - /, 'the setting $1 is wrong: ')}`);
  }
  return settings;
}

function serve(state: RedisState, server: net.Server, socket: net.Socket): void {
  const peer: Peer = {
    address: `${socket.remoteAddress?.replace(MAPPED, '')}:${socket.remotePort}`,
    localAddress: `${socket.localAddress?.replace(MAPPED, '')}:${socket.localPort}`,
    unsentBytes: () => socket.writableLength,
    send: (bytes) => void socket.write(bytes),
    end: () => void socket.end(),
    destroy: () => void socket.destroy(),
  };
  const session = new Session(
    state,
    peer,
    (words) => void server.emit('service-command', socket, words.join(' ').slice(0, LOGGED_MAX), COMMAND),
  );
  const connection = handleOf(socket)?.connection;
  const idleMicros = state.settings.values['tcp-keepalive'] * 1_000_000;
  connection?.keepWritesApart();
  if (idleMicros > 0) connection?.keepAlive({ idleMicros, intervalMicros: Math.ceil(idleMicros / PROBES), probes: PROBES });
  socket.on('data', (bytes: Buffer) => session.receive(bytes));
  // A connection that broke is closed, and its client connects again.
  socket.on('error', () => undefined);
  socket.on('close', () => session.close());
  session.open();
}

interface Host extends FileHistory {
  /** Of its latest incarnation. */
  state?: RedisState;
  readonly replica: Replica | undefined;
}

/**
 * A program for `sim.host` that replies as a Redis server does: `sim.host('redis', redis())`. Throws UsageError for a wrong option.
 * @example
 * const cache = sim.host('redis', redis({ appendOnly: 'always' }));
 * await cache.listening();
 * cache.command('SET', 'stock', 5);
 */
export function redis(options: RedisOptions = {}): ServerProgram<RedisMethods> {
  checkOptions('redis()', options, OPTIONS);
  checkValues(options);
  settingsOf(options);
  const { port = PORT, appendOnly, replicaLagMs } = options;
  const hosts = new Map<string, Host>();
  const newHost = (): Host => ({ replica: replicaLagMs === undefined ? undefined : new Replica(replicaLagMs) });

  const program = async (): Promise<void> => {
    const process = currentProcess('redis()');
    const { node } = process.platform;
    const known = hosts.get(node);
    const host = known === undefined || (known.state ?? { process }).process.names !== process.names ? newHost() : known;
    hosts.set(node, host);
    const log = host.replica ?? (appendOnly === undefined ? undefined : new AppendOnlyFile(process, appendOnly, host));
    const state = new RedisState(process, port, settingsOf(options), log);
    host.replica?.promote(process, () => state.serveWaiting());
    restore(state);
    state.beginLoading();
    state.applySettings();
    host.state = state;
    process.platform.lifecycle.onStop(async () => log?.flush());
    const server: net.Server = net.createServer((socket) => serve(state, server, socket));
    server.listen(port);
  };

  const methodsOf = (handle: HostHandle<unknown>): RedisMethods => {
    const host = newHost();
    hosts.set(handle.name, host);
    return redisMethods(handle, host.replica !== undefined, () =>
      host.state?.process.tcp.isListening() === true ? host.state : undefined,
    );
  };
  return Object.assign(program, {
    methodsOf,
    product: 'Redis',
    restart: appendOnly === undefined ? 'never' : 'on-failure',
  } as const);
}
