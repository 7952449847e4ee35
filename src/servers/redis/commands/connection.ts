/** What clients ask when they connect, and about the server. */
import { syntaxError } from '../arguments.js';
import { type Call, command, type Commands, container, WAITING } from '../command.js';
import { glob } from '../glob.js';
import { OK, type Reply, ReplyError } from '../reply.js';
import type { Connection } from '../connection.js';

/** The version whose answers this server gives. */
const VERSION = '7.0.15';

const NO_PASSWORD =
  'ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?';

function hello({ args, session }: Call): Reply {
  if (args.left > 0) {
    const version = args.next();
    if (!/^\d+$/.test(version)) throw new ReplyError('ERR Protocol version is not an integer or out of range');
    if (version !== '2' && version !== '3') throw new ReplyError('NOPROTO unsupported protocol version');
    while (args.left > 0) {
      const option = args.option('AUTH', 'SETNAME');
      if (option === undefined) throw syntaxError();
      if (option === 'SETNAME') session.name = args.next();
      else args.take(2);
    }
    session.protocol = version === '2' ? 2 : 3;
  }
  const fields = { server: 'redis', version: VERSION, proto: session.protocol, id: session.id, mode: 'standalone', role: 'master' };
  return { kind: 'map', entries: [...Object.entries(fields), ['modules', []]] };
}

function info({ state }: Call): Reply {
  const keyspace = state.databases.flatMap((db, index) => {
    const keys = db.keys();
    const expires = keys.filter((key) => db.expiresAt(key) !== undefined).length;
    return keys.length === 0 ? [] : [`db${index}:keys=${keys.length},expires=${expires},avg_ttl=0`];
  });
  const sections = {
    Server: [
      `redis_version:${VERSION}`,
      'redis_mode:standalone',
      `tcp_port:${state.port}`,
      `uptime_in_seconds:${Math.floor((state.now() - state.startedAt) / 1_000)}`,
    ],
    Clients: [`connected_clients:${state.sessions.size}`, `blocked_clients:${state.waiting.size}`],
    Memory: ['used_memory:1000000', 'maxmemory:0', `maxmemory_policy:${state.config.get('maxmemory-policy') ?? ''}`],
    Persistence: ['loading:0', `aof_enabled:${state.config.get('appendonly') === 'yes' ? 1 : 0}`],
    Stats: [`total_commands_processed:${state.commands}`],
    Replication: ['role:master', 'connected_slaves:0'],
    Cluster: ['cluster_enabled:0'],
    Keyspace: keyspace,
  };
  return Object.entries(sections)
    .map(([name, lines]) => `# ${name}\r\n${lines.map((line) => `${line}\r\n`).join('')}`)
    .join('\r\n');
}

const client = container({
  ID: command(2, ({ session }) => session.id),
  GETNAME: command(2, ({ session }) => (session.name === '' ? null : session.name)),
  SETNAME: command(3, ({ args, session }) => {
    session.name = args.next();
    return OK;
  }),
  LIST: command(-2, ({ state }) => [...state.sessions].map(described).join('')),
  INFO: command(2, ({ session }) => described(session)),
  // Hints that change no answer.
  SETINFO: command(4, () => OK),
  'NO-EVICT': command(3, () => OK),
  'NO-TOUCH': command(3, () => OK),
});

const described = ({ id, name, database }: Connection): string => `id=${id} name=${name} db=${database}\n`;

const config = container({
  GET: command(-3, ({ args, state }) => {
    const patterns = args.rest().map((pattern) => glob(pattern.toLowerCase()));
    return { kind: 'map', entries: [...state.config].filter(([name]) => patterns.some((matches) => matches(name))) };
  }),
  SET: command(-4, ({ args, state }) => {
    while (args.left > 0) {
      const [name, value] = [args.next(), args.next()];
      if (!state.config.has(name.toLowerCase())) {
        throw new ReplyError(`ERR Unknown option or number of arguments for CONFIG SET - '${name}'`);
      }
      state.config.set(name.toLowerCase(), value);
    }
    return OK;
  }),
  RESETSTAT: command(2, () => OK),
});

export const connection: Commands = {
  PING: command(-1, ({ args, session }) => {
    if (args.left > 1) throw new ReplyError("ERR wrong number of arguments for 'ping' command");
    if (session.isSubscribed && session.protocol === 2) return ['pong', args.left > 0 ? args.next() : ''];
    return args.left > 0 ? args.next() : { status: 'PONG' };
  }),
  ECHO: command(2, ({ args }) => args.next()),
  HELLO: command(-1, hello),
  AUTH: command(-2, ({ args }) => {
    if (args.left === 1) throw new ReplyError(NO_PASSWORD);
    // The default user needs no password, so every one is right.
    if (args.next() === 'default') return OK;
    throw new ReplyError('WRONGPASS invalid username-password pair or user is disabled.');
  }),
  SELECT: command(2, ({ args, session, state }) => {
    const index = args.integer();
    if (state.databases[index] === undefined) throw new ReplyError('ERR DB index is out of range');
    session.database = index;
    return OK;
  }),
  QUIT: command(-1, ({ session }) => {
    session.answer(OK);
    session.end();
    return WAITING;
  }),
  RESET: command(1, ({ session }) => session.reset()),
  INFO: command(-1, info),
  CLIENT: client,
  CONFIG: config,
  // Clients use it for key positions in clusters and do without.
  COMMAND: command(-1, ({ args }) => (args.option('COUNT') === undefined ? [] : 0)),
  TIME: command(1, ({ db }) => {
    const now = db.now();
    return [String(Math.floor(now / 1_000)), String((now % 1_000) * 1_000)];
  }),
  WAIT: command(3, () => 0),
};
