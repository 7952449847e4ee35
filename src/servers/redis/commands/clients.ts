/** `CLIENT` */
import { syntaxError } from '../arguments.js';
import { type Call, command, type Commands, container, WAITING } from '../command.js';
import type { Connection } from '../connection.js';
import { OK, type Reply, ReplyError } from '../reply.js';

const TYPES = ['normal', 'master', 'replica', 'slave', 'pubsub'];

function described(one: Connection, now: number): string {
  const { id, peer, name, database, channels, patterns, queued, protocol } = one;
  const flags = `${one.isSubscribed ? 'P' : ''}${queued === undefined ? '' : 'x'}${one.isBlocked ? 'b' : ''}` || 'N';
  const [age, idle] = [one.openedAt, one.activeAt].map((since) => Math.floor((now - since) / 1_000));
  const fields = {
    id,
    addr: peer.address,
    laddr: peer.localAddress,
    name,
    age,
    idle,
    flags,
    db: database,
    sub: channels.size,
    psub: patterns.size,
  };
  const all = Object.entries({ ...fields, multi: queued?.length ?? -1, user: 'default', resp: protocol });
  return `${all.map(([key, value]) => `${key}=${value}`).join(' ')}\n`;
}

function ofType(given: string): (one: Connection) => boolean {
  const type = given.toLowerCase();
  if (!TYPES.includes(type)) throw new ReplyError(`ERR Unknown client type '${given}'`);
  return ({ isSubscribed }) => type === (isSubscribed ? 'pubsub' : 'normal');
}

function list({ args, state }: Call): Reply {
  const option = args.option('TYPE', 'ID');
  const ids = option === 'ID' ? args.rest().map(Number) : undefined;
  const matches = option === 'TYPE' ? ofType(args.next()) : ({ id }: Connection) => ids?.includes(id) ?? true;
  args.end();
  return [...state.sessions]
    .filter(matches)
    .map((one) => described(one, state.now()))
    .join('');
}

function filtersOf({ args, session }: Call): ((one: Connection) => boolean)[] {
  const filters: ((one: Connection) => boolean)[] = [];
  let skipsOwn = true;
  while (args.left > 0) {
    const option = args.option('ID', 'TYPE', 'ADDR', 'LADDR', 'USER', 'SKIPME');
    const value = args.next();
    if (option === 'ID' && !/^[1-9]\d*$/.test(value)) throw new ReplyError('ERR client-id should be greater than 0');
    if (option === 'USER' && value !== 'default') throw new ReplyError(`ERR No such user '${value}'`);
    if (option === undefined || (option === 'SKIPME' && !/^(?:yes|no)$/i.test(value))) throw syntaxError();
    if (option === 'ID') filters.push(({ id }) => id === Number(value));
    else if (option === 'TYPE') filters.push(ofType(value));
    else if (option === 'SKIPME') skipsOwn = value.toLowerCase() === 'yes';
    else if (option !== 'USER') filters.push(({ peer }) => (option === 'ADDR' ? peer.address : peer.localAddress) === value);
  }
  return [...filters, (one) => !skipsOwn || one !== session];
}

function kill(call: Call): Reply | typeof WAITING {
  const { args, session, state } = call;
  const address = args.left === 1 ? args.next() : undefined;
  const filters = address === undefined ? filtersOf(call) : [({ peer }: Connection) => peer.address === address];
  const killed = [...state.sessions].filter((one) => filters.every((matches) => matches(one)));
  if (address !== undefined && killed.length === 0) throw new ReplyError('ERR No such client');
  for (const one of killed) if (one !== session) one.drop();
  const reply = address === undefined ? killed.length : OK;
  if (!killed.includes(session)) return reply;
  session.answer(reply);
  session.end();
  return WAITING;
}

export const clients: Commands = {
  CLIENT: container({
    ID: command(2, ({ session }) => session.id),
    GETNAME: command(2, ({ session }) => (session.name === '' ? null : session.name)),
    SETNAME: command(3, ({ args, session }) => {
      const name = args.next();
      if (/[^!-~]/.test(name)) throw new ReplyError('ERR Client names cannot contain spaces, newlines or special characters.');
      session.name = name;
      return OK;
    }),
    LIST: command(-2, list),
    INFO: command(2, ({ session, state }) => described(session, state.now())),
    KILL: command(-3, kill),
    // Hints that change no reply.
    SETINFO: command(4, () => OK),
    'NO-EVICT': command(3, () => OK),
    'NO-TOUCH': command(3, () => OK),
  }),
};
