/** What clients ask when they connect, and about the server. */
import type { Caveat } from '../../../core/run.js';
import { syntaxError } from '../arguments.js';
import { type Call, command, type Commands, container, WAITING } from '../command.js';
import { notingGaps } from '../gaps.js';
import { glob } from '../glob.js';
import { OK, type Reply, ReplyError } from '../reply.js';
import { usedBytes } from '../eviction.js';

/** The version whose answers this server gives. */
const VERSION = '7.0.15';

const NO_PASSWORD =
  'ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?';

const HELLO_WITHOUT_PASSWORD =
  'NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO AUTH <user> <pass> option can be used to authenticate the ' +
  'client and select the RESP protocol version at the same time';

const ACL_USER: Caveat = {
  id: 'redis/acl-user',
  text: "A client logged in to redis() as a user other than 'default'. ACLs are not simulated, so it may run every command on every key.",
};

/** Every user exists, and has the password of `requirepass`. Without that setting, every password is right. */
function authenticate({ session, state }: Call, user: string, password: string): Reply {
  const { requirepass } = state.settings.values;
  if (requirepass !== '' && password !== requirepass) throw new ReplyError('WRONGPASS invalid username-password pair or user is disabled.');
  if (user !== 'default') state.process.caveat(ACL_USER);
  session.isAuthenticated = true;
  return OK;
}

function wait({ args, session, state, waitFor }: Call): Reply | typeof WAITING {
  const [wanted, timeoutMs] = [args.integer(), args.integer()];
  if (timeoutMs < 0) throw new ReplyError('ERR timeout is negative');
  const count = (): number => ((state.replica?.progress.received ?? -1) >= session.written ? 1 : 0);
  return waitFor([], timeoutMs, () => (count() >= wanted ? count() : undefined), count(), count);
}

function hello(call: Call): Reply {
  const { args, session, state } = call;
  let { protocol } = session;
  if (args.left > 0) {
    const version = args.next();
    if (!/^\d+$/.test(version)) throw new ReplyError('ERR Protocol version is not an integer or out of range');
    if (version !== '2' && version !== '3') throw new ReplyError('NOPROTO unsupported protocol version');
    while (args.left > 0) {
      const option = args.option('AUTH', 'SETNAME');
      if (option === undefined) throw syntaxError();
      if (option === 'SETNAME') session.name = args.next();
      else authenticate(call, args.next(), args.next());
    }
    protocol = version === '2' ? 2 : 3;
  }
  if (!session.isAuthenticated && state.settings.values.requirepass !== '') throw new ReplyError(HELLO_WITHOUT_PASSWORD);
  session.protocol = protocol;
  const fields = { server: 'redis', version: VERSION, proto: session.protocol, id: session.id, mode: 'standalone', role: 'master' };
  return { kind: 'map', entries: [...Object.entries(fields), ['modules', []]] };
}

function info({ args, state }: Call): Reply {
  const wanted = args.rest().map((name) => name.toLowerCase());
  const wantsAll = wanted.length === 0 || ['default', 'all', 'everything'].some((name) => wanted.includes(name));
  const keyspace = state.databases.flatMap((db, index) => {
    const keys = db.keys();
    const expires = keys.filter((key) => db.expiresAt(key) !== undefined).length;
    return keys.length === 0 ? [] : [`db${index}:keys=${keys.length},expires=${expires},avg_ttl=0`];
  });
  const { maxmemory, 'maxmemory-policy': policy } = state.settings.values;
  const sections = {
    Server: [
      `redis_version:${VERSION}`,
      'redis_mode:standalone',
      `tcp_port:${state.port}`,
      `uptime_in_seconds:${Math.floor((state.now() - state.startedAt) / 1_000)}`,
    ],
    Clients: [`connected_clients:${state.sessions.size}`, `blocked_clients:${state.waiting.size}`],
    Memory: [`used_memory:${usedBytes(state.databases)}`, `maxmemory:${maxmemory}`, `maxmemory_policy:${policy}`],
    Persistence: [`loading:${Number(state.isLoading)}`, `aof_enabled:${Number(state.settings.isAppendOnly)}`],
    Stats: [`total_commands_processed:${state.commands}`],
    Replication: ['role:master', `connected_slaves:${state.replica === undefined ? 0 : 1}`],
    Cluster: ['cluster_enabled:0'],
    Keyspace: keyspace,
  };
  return Object.entries(sections)
    .filter(([name]) => wantsAll || wanted.includes(name.toLowerCase()))
    .map(([name, lines]) => `# ${name}\r\n${lines.map((line) => `${line}\r\n`).join('')}`)
    .join('\r\n');
}

const config = container({
  GET: command(-3, ({ args, state }) => {
    const patterns = args.rest().map((pattern) => glob(pattern.toLowerCase()));
    return { kind: 'map', entries: state.settings.entries().filter(([name]) => patterns.some((matches) => matches(name))) };
  }),
  SET: command(-4, ({ args, session, state }) => {
    if (args.left % 2 === 1) throw syntaxError();
    notingGaps({ state, peer: session.peer }, () =>
      state.settings.set(Array.from({ length: args.left / 2 }, () => [args.next(), args.next()])),
    );
    state.applySettings();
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
  AUTH: command(-2, (call) => {
    const { args, state } = call;
    if (args.left > 2) throw syntaxError();
    if (args.left === 1 && state.settings.values.requirepass === '') throw new ReplyError(NO_PASSWORD);
    return authenticate(call, args.left === 1 ? 'default' : args.next(), args.next());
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
  CONFIG: config,
  // Clients use it for key positions in clusters and do without.
  COMMAND: command(-1, ({ args }) => (args.option('COUNT') === undefined ? [] : 0)),
  TIME: command(1, ({ db }) => {
    const now = db.now();
    return [String(Math.floor(now / 1_000)), String((now % 1_000) * 1_000)];
  }),
  WAIT: command(3, wait),
};
