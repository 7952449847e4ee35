/** Sends random commands to this server and to a real one, and compares every byte of their answers. */
import net from 'node:net';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { scaled } from '../../fixtures/effort.js';
import { hasRedis, type RedisServer, startRedis } from '../../fixtures/redis-server.js';
import { RedisState } from './redis-state.js';
import { Session } from './session.js';
import type { RunningProcess } from '../../core/environment.js';
import { Settings } from './settings.js';

/** `REDIS_RUNS` and `REDIS_SEED` try more sequences, and others. */
const RUNS = Number(process.env.REDIS_RUNS ?? scaled(200));
const NAME = hasRedis
  ? 'answers as a redis-server'
  : 'SKIPPED, since no redis-server can be started here (Debian: apt install redis-server)';

/** What a lower-case word of a template stands for. Other words are sent as they are. */
const WORDS: Readonly<Record<string, readonly string[]>> = {
  key: ['a', 'b', 'c'],
  value: ['', '1', '-7', '2.5', 'text', 'ÿ\0\r\n', '9223372036854775807'],
  field: ['f', 'g', 'h'],
  member: ['m', 'n', 'o', '3'],
  int: ['0', '1', '2', '-1', '-2', '5', 'x'],
  count: ['0', '1', '2', '3'],
  score: ['0', '1', '1.5', '-2', 'inf', '-inf', 'x'],
  bound: ['-inf', '+inf', '0', '(1', '1.5', 'x'],
  lex: ['-', '+', '[m', '(n', 'm'],
  end: ['LEFT', 'RIGHT', 'UP'],
  id: ['0', '1-1', '1-2', '2', '3-1'],
  new: ['0', '1-1', '1-2', '2', '3-1', '3-*', '5-*', 'x'],
  group: ['g1', 'g1', 'g2'],
  consumer: ['c1', 'c2'],
  size: ['0', '1', '1gb', 'x'],
  policy: ['noeviction', 'volatile-lru', 'x'],
  classes: ['', 'Ex', 'KA', 'g$K', '?'],
  seconds: ['0', '100', '-1', 'x'],
  limit: ['pubsub 1mb 2k 3', 'pubsub 1', 'other 0 0 0', 'pubsub x 0 0'],
};

const TEMPLATES: Readonly<Record<string, readonly (string | readonly string[])[]>> = {
  'strings and keys': [
    'SET key value',
    'SET key value NX',
    'SET key value XX GET',
    'SET key value EX 100',
    'SET key value EX int',
    'SET key value KEEPTTL',
    'SET key value NX XX',
    'SETEX key int value',
    'SETNX key value',
    'GETSET key value',
    'GETDEL key',
    'GETEX key EX 100',
    'GETEX key PERSIST',
    'GET key',
    'GET',
    'MGET key key',
    'MSET key value key value',
    'MSET key value key',
    'MSETNX key value key value',
    'APPEND key value',
    'STRLEN key',
    'GETRANGE key int int',
    'SUBSTR key int int',
    'SETRANGE key int value',
    'INCR key',
    'DECR key',
    'INCRBY key value',
    'DECRBY key int',
    'INCRBYFLOAT key value',
    'INCRBYFLOAT key 0.1',
    'DEL key key',
    'UNLINK key',
    'EXISTS key key',
    'TYPE key',
    'RENAME key key',
    'RENAMENX key key',
    'COPY key key',
    'COPY key key REPLACE',
    'EXPIRE key 100',
    'EXPIRE key 200 GT',
    'EXPIRE key 50 LT',
    'EXPIRE key int NX',
    'PEXPIREAT key 1',
    'TTL key',
    'PERSIST key',
    'DBSIZE',
    'LPUSH key value',
    'NOTHING key int',
    'SELECT count',
  ],
  hashes: [
    'HSET key field value',
    'HSET key field value field value',
    'HSET key field value field',
    'HMSET key field value',
    'HSETNX key field value',
    'HGET key field',
    'HMGET key field field',
    'HGETALL key',
    'HDEL key field field',
    'HEXISTS key field',
    'HLEN key',
    'HKEYS key',
    'HVALS key',
    'HSTRLEN key field',
    'HINCRBY key field int',
    'HINCRBYFLOAT key field value',
    'HSCAN key 0',
    'HSCAN key 0 MATCH [fg]',
    'SET key value',
    'DEL key',
  ],
  lists: [
    'LPUSH key value value',
    'RPUSH key value value',
    'LPUSHX key value',
    'RPUSHX key value',
    'LPOP key',
    'RPOP key',
    'LPOP key int',
    'RPOP key count',
    'LLEN key',
    'LRANGE key int int',
    'LINDEX key int',
    'LSET key int value',
    'LREM key int value',
    'LTRIM key int int',
    'LINSERT key BEFORE value value',
    'LINSERT key AFTER value value',
    'LPOS key value',
    'LPOS key value RANK int',
    'LPOS key value COUNT int MAXLEN count',
    'LMOVE key key end end',
    'RPOPLPUSH key key',
    'SET key value',
    'TYPE key',
  ],
  sets: [
    'SADD key member member',
    'SREM key member member',
    'SMEMBERS key',
    'SISMEMBER key member',
    'SMISMEMBER key member member',
    'SCARD key',
    'SMOVE key key member',
    'SINTER key key',
    'SUNION key key',
    'SDIFF key key key',
    'SINTERSTORE key key key',
    'SUNIONSTORE key key key',
    'SDIFFSTORE key key key',
    'SINTERCARD int key key',
    'SINTERCARD 2 key key LIMIT int',
    'SET key value',
    'SRANDMEMBER key 0',
  ],
  'sorted sets': [
    'ZADD key score member',
    'ZADD key score member score member',
    'ZADD key NX score member',
    'ZADD key XX CH score member',
    'ZADD key GT CH score member',
    'ZADD key LT score member',
    'ZADD key NX GT score member',
    'ZADD key INCR score member',
    'ZADD key NX INCR score member',
    'ZINCRBY key score member',
    'ZREM key member member',
    'ZCARD key',
    'ZSCORE key member',
    'ZMSCORE key member member',
    'ZRANK key member',
    'ZREVRANK key member',
    'ZCOUNT key bound bound',
    'ZRANGE key int int',
    'ZRANGE key int int REV WITHSCORES',
    'ZRANGE key bound bound BYSCORE LIMIT int int',
    'ZRANGE key bound bound BYSCORE REV',
    'ZRANGE key int int LIMIT 0 1',
    'ZREVRANGE key int int',
    'ZRANGEBYSCORE key bound bound WITHSCORES',
    'ZREVRANGEBYSCORE key bound bound',
    'ZREVRANGEBYSCORE key bound bound LIMIT int int',
    'ZREMRANGEBYSCORE key bound bound',
    'ZREMRANGEBYRANK key int int',
    'ZPOPMIN key',
    'ZPOPMAX key int',
    'ZUNIONSTORE key 2 key key',
    'ZINTERSTORE key 2 key key WEIGHTS 2 score AGGREGATE MAX',
    'ZSCAN key 0',
    'SADD key member',
    'SET key value',
  ],
  // Only members with equal scores have an order of their own.
  'sorted sets by member': [
    'ZADD key 0 member 0 member',
    'ZREM key member',
    'ZLEXCOUNT key lex lex',
    'ZRANGE key lex lex BYLEX',
    'ZRANGEBYLEX key lex lex',
    'ZREVRANGEBYLEX key lex lex',
    'ZREMRANGEBYLEX key lex lex',
  ],
  streams: [
    'XADD key new field value',
    'XADD key new field value',
    'XADD key NOMKSTREAM new field value field value',
    'XADD key MAXLEN 2 new field value',
    'XADD key MINID 2 new field value',
    'XADD key new field',
    'XLEN key',
    'XRANGE key - +',
    'XRANGE key id id',
    'XRANGE key x +',
    'XRANGE key (1-1 + COUNT count',
    'XREVRANGE key + - COUNT int',
    'XDEL key id',
    'XTRIM key MAXLEN = count',
    'XREVRANGE key id id COUNT count',
    'XREAD COUNT int STREAMS key key id id',
    'XREAD STREAMS key key id',
    'XGROUP CREATE key group id',
    'XGROUP CREATE key group 0 MKSTREAM',
    'XGROUP CREATE key group $',
    'XGROUP DESTROY key group',
    'XGROUP SETID key group id',
    'XGROUP CREATECONSUMER key group consumer',
    'XGROUP DELCONSUMER key group consumer',
    'XREADGROUP GROUP group consumer STREAMS key >',
    'XREADGROUP GROUP group consumer COUNT 1 STREAMS key >',
    'XREADGROUP GROUP group consumer NOACK STREAMS key >',
    'XREADGROUP GROUP group consumer STREAMS key 0',
    'XACK key group id id',
    'XPENDING key group',
    'XCLAIM key group consumer 0 id',
    'XCLAIM key group consumer 0 id JUSTID',
    'XAUTOCLAIM key group consumer 0 0',
    'XAUTOCLAIM key group consumer 0 0 COUNT 1 JUSTID',
    'SET key value',
    'DEL key',
    'TYPE key',
  ],
  transactions: [
    'MULTI',
    'MULTI',
    'EXEC',
    'EXEC',
    'DISCARD',
    'WATCH key',
    'UNWATCH',
    'SET key value',
    'GET key',
    'INCR key',
    'RPUSH key value',
    'GET',
    'NOTHING',
  ],
  'pops that wait': [
    'RPUSH key value',
    'ZADD key score member',
    'BLPOP key key 0.001',
    'BRPOP key x',
    'BLPOP key -1',
    'BLMOVE key key LEFT end 0.001',
    'BRPOPLPUSH key key 0.001',
    'BZPOPMIN key 0.001',
    'MULTI',
    'EXEC',
  ],
  settings: [
    'CONFIG SET maxmemory size',
    'CONFIG SET maxmemory-policy policy',
    'CONFIG SET notify-keyspace-events classes',
    'CONFIG SET timeout seconds',
    'CONFIG SET requirepass f',
    'CONFIG SET nothing 1',
    ['CONFIG', 'SET', 'client-output-buffer-limit', 'limit'],
    ...['maxmemory', 'maxmemory-policy', 'notify-keyspace-events', 'timeout', 'client-output-buffer-limit'].map(
      (name) => `CONFIG GET ${name}`,
    ),
    'RESET',
    'AUTH field',
    'AUTH default field',
    'HELLO 2 AUTH default field',
    'CLIENT KILL TYPE field',
    'CLIENT KILL ID 0',
    'CLIENT KILL TYPE normal',
    'CLIENT KILL 10.0.0.1:1',
    'WAIT 0 0',
    'SET key value',
    'GET key',
    'DEL key',
    'MULTI',
    'EXEC',
    ['EVAL', 'redis.call("DEL", KEYS[1]) return redis.call("SET", KEYS[1], 1)', '1', 'key'],
    ['EVAL', 'return redis.call("SET", KEYS[1], 1)', '1', 'key'],
  ],
  scripts: [
    'SCRIPT EXISTS field',
    'EVALSHA field 0',
    'SET key value',
    'RPUSH key value',
    ...[
      'return 1',
      'return {1, 2.9, "x", {ok = "fine"}, true, false, nil, 3}',
      'return {err = "MINE text"}',
      'return redis.error_reply("text")',
      'return tostring(4 / 2) .. "," .. 0x100000000 * 3 .. "," .. 0.5 .. "," .. 1e3 .. ",2"',
      'return redis.call("GET", KEYS[1])',
      'return redis.pcall("GET", KEYS[1])',
      'return redis.call("INCRBY", KEYS[1], 1700000000000 * 2)',
      'return redis.call("LRANGE", KEYS[1], 0, -1)',
      'local reply = redis.call("HMGET", KEYS[1], "f", "g") return type(reply[1])',
      'return cjson.encode({1, 2.5, "a/\\"\\n", {x = true}, {}})',
      'return cjson.decode(ARGV[1]).a[2]',
      'return cmsgpack.unpack(cmsgpack.pack({"a", 1.5, {b = -7}}))[3].b',
      'return unpack({1, 2})',
      'return #ARGV[1] + #KEYS',
      'error("text")',
      'return nothing.at.all',
      'leaked = 1',
      'return redis.call("NOTHING")',
      'return redis.call("GET")',
      'return redis.call("MULTI")',
      'return redis.sha1hex("")',
      'return tonumber("1800000000") * tonumber("1000") + math.floor(1800000000.5) + math.ceil(2 ^ 40)',
      'return {2 ^ 62, -2 ^ 53, 1 / 0, 7 % -3, table.getn({7}), math.pow(2, 3), tonumber("1ffffffff", 16), tonumber("x", 16) == nil}',
      'return string.format("%d %5d %020d %x %X %-14d| %s %.2f %%", 1800000000000, -7, -2 ^ 40, 2 ^ 40, -1, 2 ^ 33, 2 ^ 60, 1 / 3)',
      'return redis.call("SET", KEYS[1], 0.1 + 0.2, "GET") or redis.call("SET", KEYS[1], 1e21, "GET")',
      'return {bit.band(4097, 4095, -1), bit.bor(2 ^ 40 + 1, 2), bit.bxor(5, "3"), bit.lshift(1, 31), bit.rshift(-1, 28), bit.arshift(-256, 4)}',
      'return {bit.tohex(255), bit.tohex(-1, -4), bit.rol(0x12345678, 12), bit.ror(1, 1), bit.bswap(0x12345678), bit.bnot(0), bit.tobit(2.5)}',
      'return {struct.pack(">I2<hc3sdf!4bi", 513, -2, "abcd", "x", 1.5, 2.5, 1, 2), struct.size(">!4bi2l")}',
      'return {struct.unpack(">Bc0hs", struct.pack(">Bc0hs", 2, "ab", -300, "end"))}',
      'return cjson.decode("[null]")[1] == cjson.null',
      'return cjson.encode({cjson.null, 1234567890123456, 1e-5, 100000000000000, 0.1})',
      'return cjson.encode({one = 1, two = 2, three = {a = 1, b = 2}})',
      'return cmsgpack.pack({1, -1, -33, 200, 70000, 2 ^ 40, 0.5, 0.1, "a", {}}, {k = true}, string.rep("x", 40))',
      'return {cmsgpack.unpack(cmsgpack.pack(1, "two"))}',
      'local bytes = cmsgpack.pack(1, "two", 3) return {{cmsgpack.unpack_one(bytes, 1)}, {cmsgpack.unpack_limit(bytes, 5, 1)}}',
      'return {redis.call("INFO", "Cluster"), redis.call("INFO", "nothing")}',
      'return {{double = 0.5}, {map = {a = 1}}, {set = {b = true}}}',
      'return redis.error_reply("BUSY later")',
      'return {pcall(redis.call, "INCR", KEYS[1])}',
      'return {pcall(error, {code = 1})}',
      'error({err = "MINE text"})',
      'local function fail() return nil + 1 end\nfail()',
      'return (',
      'KEYS = 1',
      'math.randomseed(7) return {math.random(1000), math.random(5, 500)}',
      'redis.call("SELECT", 1) return redis.call("EXISTS", KEYS[1])',
    ].map((script) => ['EVAL', script, '1', 'key', '{"a":[1,"\\u00fc"]}']),
  ],
  connection: [
    'PING',
    'PING value',
    'ECHO value',
    'SUBSCRIBE key key',
    'PSUBSCRIBE key',
    'UNSUBSCRIBE key',
    'UNSUBSCRIBE',
    'PUNSUBSCRIBE',
    'GET key',
    'PUBLISH key value',
    'CLIENT GETNAME',
    'CLIENT SETNAME member',
    'CONFIG GET maxmemory',
    'CONFIG NOTHING',
    'AUTH value',
    'HELLO 9',
    'RESET',
  ],
};

/** Their answers come in any order. */
const UNORDERED = new Set(['UNSUBSCRIBE', 'SMEMBERS', 'SINTER', 'SUNION', 'SDIFF']);

/** A template is a text with words, or a list of words that may have spaces. */
const commandOf = (template: string | readonly string[]): fc.Arbitrary<readonly string[]> =>
  fc.tuple(
    ...(typeof template === 'string' ? template.split(' ') : template).map((word) =>
      WORDS[word] === undefined ? fc.constant(word) : fc.constantFrom(...WORDS[word]),
    ),
  );

const encoded = (words: readonly string[]): string =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;

const WITH_NOTIFICATIONS = ['CONFIG', 'SET', 'notify-keyspace-events', 'KEA'];
const LISTEN = [
  ['HELLO', '3'],
  ['PSUBSCRIBE', '__key*'],
];
/** Undoes what the commands may have set. */
const AFTERWARDS = [
  ['RESET'],
  ['AUTH', 'default', 'f'],
  ['CONFIG', 'SET', 'requirepass', '', 'maxmemory', '0', 'maxmemory-policy', 'noeviction', 'notify-keyspace-events', '', 'timeout', '0'],
  ['CONFIG', 'SET', 'client-output-buffer-limit', 'pubsub 32mb 8mb 60'],
];

const MARK = 'end-of-answer';
const END = `$${MARK.length}\r\n${MARK}\r\n`;

type Exchange = (commands: readonly (readonly string[])[]) => Promise<string>;

/** Sends everything at once, and resolves to all answers. */
function exchanging(send: (bytes: Buffer) => void): { readonly exchange: Exchange; readonly receive: (bytes: Buffer) => void } {
  let received = '';
  let settle: () => void = () => undefined;
  return {
    receive: (bytes) => {
      received += bytes.toString('latin1');
      if (received.endsWith(END)) settle();
    },
    exchange: async (commands) => {
      const complete = new Promise<void>((resolve) => {
        settle = resolve;
      });
      send(Buffer.from([...commands, ['ECHO', MARK]].map(encoded).join(''), 'latin1'));
      await complete;
      const all = received;
      received = '';
      return all;
    },
  };
}

/** Real time, since the real server runs beside it. */
const REAL_PROCESS = {
  step: () => true,
  expiresAfter: () => undefined,
  caveat: () => undefined,
  refusal: () => 'refused',
  judgeRedis: () => undefined,
  names: { find: () => 'client' },
  ambient: {
    wallMicros: () => Date.now() * 1_000,
    after: (micros: number, callback: () => void) => {
      const timer = setTimeout(callback, micros / 1_000);
      return { cancel: () => clearTimeout(timer) };
    },
  },
} as unknown as RunningProcess;

function simulated(state: RedisState): Exchange {
  const nothing = (): void => undefined;
  const peer = {
    address: '',
    localAddress: '',
    unsentBytes: () => 0,
    send: (bytes: Buffer) => receive(bytes),
    end: nothing,
    destroy: nothing,
  };
  const session = new Session(state, peer);
  session.open();
  const { exchange, receive } = exchanging((bytes) => session.receive(bytes));
  return exchange;
}

/** Runs commands on one connection. Returns their replies, and then the keyspace notifications that another one got. */
async function withListener(connect: () => Exchange): Promise<Exchange> {
  const [client, listener] = [connect(), connect()];
  await listener(LISTEN);
  return async (commands) => (await client([...commands, ...AFTERWARDS])) + (await listener([]));
}

describe.skipIf(!hasRedis)(NAME, () => {
  let server: RedisServer;
  const sockets: net.Socket[] = [];
  let real: Exchange;
  beforeAll(async () => {
    server = await startRedis();
    real = await withListener(() => {
      const socket = net.connect(server.port, '127.0.0.1');
      const { exchange, receive } = exchanging((bytes) => void socket.write(bytes));
      sockets.push(socket.on('data', receive));
      return exchange;
    });
  });
  afterAll(async () => {
    for (const socket of sockets) socket.destroy();
    await server.kill();
  });

  test.each([
    'MULTI; SUBSCRIBE a; EXEC',
    'MULTI; SET k 1; SUBSCRIBE a b; GET k; PING; EXEC; PING',
    'MULTI; UNSUBSCRIBE; PSUBSCRIBE x; PUNSUBSCRIBE x; EXEC',
    'HELLO 3; SUBSCRIBE a; MULTI; GET k; PUBLISH a m; GET k; EXEC',
    'MULTI; GET k; HELLO 3; GET k; EXEC',
    'SET k 1 PXAT 9999999999999; EXPIRETIME k',
  ])('%s', async (line) => {
    const state = new RedisState(REAL_PROCESS, 6379, new Settings(false));
    const ours = await withListener(() => simulated(state));
    const sent = `FLUSHALL; ${line}`.split('; ').map((command) => command.split(' '));
    expect(comparable(await ours(sent), [])).toEqual(comparable(await real(sent), []));
  });

  test.each(Object.entries(TEMPLATES).flatMap(([family, templates]) => ['2', '3'].map((protocol) => ({ family, protocol, templates }))))(
    '$family with version $protocol of the protocol',
    async ({ family, protocol, templates }) => {
      const state = new RedisState(REAL_PROCESS, 6379, new Settings(false));
      const ours = await withListener(() => simulated(state));
      const commands = fc.array(fc.constantFrom(...templates).chain(commandOf), { minLength: 1, maxLength: 30 });
      await fc.assert(
        fc.asyncProperty(commands, async (drawn) => {
          const sent = [['FLUSHALL'], WITH_NOTIFICATIONS, ...(protocol === '3' ? [['HELLO', '3']] : []), ...drawn];
          const [expected, actual] = [await real(sent), await ours(sent)].map((text) => comparable(text, sent));
          expect(actual).toEqual(expected);
        }),
        { numRuns: family === 'pops that wait' ? RUNS / 40 : RUNS, seed: Number(process.env.REDIS_SEED ?? 1) },
      );
    },
  );
});

/** Without ids of connections and refusals, and with the elements of sets in one order. */
function comparable(text: string, sent: readonly (readonly string[])[]): readonly string[] {
  const lines = text
    .replace(/(\$2\r\nid\r\n):\d+/g, '$1:1')
    .replace(/ - refused$/gm, '')
    .split('\r\n');
  return sent.some(([name = '']) => UNORDERED.has(name)) ? lines.sort() : lines;
}
