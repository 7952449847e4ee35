/** Puts a real server into each state in which it rejects commands, and compares the replies with those under the fault. */
import { once } from 'node:events';
import net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { describe, expect, onTestFinished, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { draw } from '../../../runner/cases/draw.js';
import { hasRedis, startRedis } from '../../fixtures/redis-server.js';
import { simulation } from '../../node/simulation.js';
import { simulate } from '../../sim/simulate.js';
import { COMMANDS } from './commands/index.js';
import { NEED_MEMORY } from './eviction.js';
import { isWrite, runsWhileBusy, runsWhileLoading } from './rejections.js';
import { RedisState } from './redis-state.js';
import { encode } from './reply.js';
import { redis } from './server.js';
import { Session } from './session.js';
import { Settings } from './settings.js';

const NAME = hasRedis
  ? 'rejects as a redis-server'
  : 'SKIPPED, since no redis-server can be started here (Debian: apt install redis-server)';

const SEQUENCES = [
  'GET k; SET k 1; DEL k; LPOP l; EXPIRE k 5; PING; ECHO a; PUBLISH c m; SELECT 1; NOSUCH; GET',
  'MULTI; GET k; EXEC',
  'WATCH k; MULTI; SET k 1; GET k; EXEC; EXEC',
  'MULTI; DEL k; DISCARD',
  'MULTI; EXEC',
  "EVAL return(redis.call('get','k')) 0; EVAL return(redis.call('set','k',1)) 0; EVAL return(redis.pcall('set','k',1)) 0",
  "EVAL redis.call('del','k')return(redis.call('set','k',1)) 0; EVALSHA abc 0; SCRIPT LOAD return(1)",
];
/** It begins before the state does. */
const QUEUED = 'MULTI; SET queued 1';

const bytesOf = (line) =>
  line
    .split('; ')
    .map((command) => encode(command.split(' '), 2))
    .join('');

/** Returns a function that sends the last commands, and resolves to all replies. */
async function realClient(port, first) {
  const socket = net.connect(port, '127.0.0.1').setEncoding('latin1');
  let replies = '';
  socket.on('data', (text) => (replies += text));
  await once(socket, 'connect');
  if (first !== undefined) socket.write(bytesOf(first));
  while (first !== undefined && !replies.includes('QUEUED')) await once(socket, 'data');
  return async (line) => {
    socket.write(bytesOf(`${line}; QUIT`));
    await once(socket, 'close');
    return replies;
  };
}

function ownClient(state, first) {
  let replies = '';
  const nothing = () => undefined;
  const peer = {
    address: '',
    unsentBytes: () => 0,
    send: (bytes) => (replies += bytes.toString('latin1')),
    end: nothing,
    destroy: nothing,
  };
  const session = new Session(state, peer);
  session.open();
  if (first !== undefined) session.receive(Buffer.from(bytesOf(first)));
  return (line) => {
    session.receive(Buffer.from(bytesOf(`${line}; QUIT`)));
    return replies;
  };
}

async function realServer() {
  // Loading takes a millisecond for each key, and serves clients after each kilobyte.
  const slow = ['--key-load-delay', '1000', '--loading-process-events-interval-bytes', '1024', '--enable-debug-command', 'local'];
  const server = await startRedis([...slow, '--busy-reply-threshold', '1']);
  const admin = new Redis(server.url, { retryStrategy: null }).on('error', () => undefined);
  onTestFinished(() => server.kill().then(() => admin.disconnect()));
  return { port: server.port, admin };
}

describe.skipIf(!hasRedis)(NAME, { tags: 'slow' }, () => {
  test.each([
    ['OOM', 'allocate', (admin) => admin.config('SET', 'maxmemory', '1')],
    ['READONLY', 'write', (admin, port) => admin.replicaof('127.0.0.1', port)],
    ['BUSY', 'command', (admin) => admin.eval('while true do end', 0)],
    ['LOADING', 'load', (admin) => admin.debug('POPULATE', 100_000).then(() => admin.debug('RELOAD'))],
  ])('%s', async (code, operation, enter) => {
    const { port, admin } = await realServer();
    const refused = new Set();
    const state = new RedisState(
      {
        step: () => true,
        caveat: () => undefined,
        expiresAfter: () => undefined,
        ambient: { wallMicros: () => 0 },
        judgeRedis: (asked) => (refused.has(asked) ? { kind: 'refuse' } : undefined),
      },
      6379,
      new Settings(false),
    );
    const begun = [await realClient(port, QUEUED), ownClient(state, QUEUED)];
    enter(admin, port).catch(() => undefined);
    while (!(await (await realClient(port))('SET other 1')).startsWith(`-${code}`)) await sleep(10);
    refused.add(operation);
    state.isLoading = operation === 'load';
    expect(begun[1]('EXEC')).toBe(await begun[0]('EXEC'));
    for (const line of SEQUENCES) expect(ownClient(state)(line), line).toBe(await (await realClient(port))(line));
  });

  test('every command has its flags', async () => {
    const real = (await (await realServer()).admin.command()).flatMap((one) =>
      one[9].length > 0 && one[0] !== 'command' ? one[9] : [one],
    );
    const isSimulated = (name) => {
      const [first, part] = name.toUpperCase().split('|');
      return (part === undefined ? COMMANDS[first] : COMMANDS[first]?.parts?.[part]) !== undefined;
    };
    const simulated = real.filter(([name]) => isSimulated(name));
    const rules = { write: isWrite, denyoom: (name) => NEED_MEMORY.has(name), loading: runsWhileLoading, allow_busy: runsWhileBusy };
    expect(simulated.length).toBeGreaterThan(150);
    for (const [flag, has] of Object.entries(rules)) {
      const wrong = simulated.filter(([name, , flags]) => has(name) !== flags.includes(flag)).map(([name]) => name);
      expect(wrong, flag).toEqual([]);
    }
  });
});

/** The codes of the errors that a reader and a writer get in some seeds. */
async function codesUnder(only, options) {
  const seen = new Set();
  const scenario = simulation('rejections', async (sim) => {
    const server = sim.host('redis', redis(options), { restart: 'always' });
    await server.listening();
    await sim.host('app', async (host) => {
      const client = new Redis('redis://redis', { enableReadyCheck: false }).on('error', () => undefined);
      for (let nth = 0; nth < 20; nth++) {
        for (const words of [
          ['set', 'key', nth],
          ['get', 'key'],
        ]) {
          await client
            .call(...words)
            .catch((error) => error.name === 'ReplyError' && seen.add(`${words[0]} ${error.message.split(' ')[0]}`));
        }
        await host.sleep(200);
      }
      client.disconnect();
    }).finished;
  });
  await scenario.prepare();
  for (let seed = 0; seed < 8; seed++) {
    const { run } = await simulate(draw(seed, scenario, { faults, only }), { scenario, faults });
    expect(run.verdict, run.reason).toBe('pass');
  }
  return [...seen].map(String).sort();
}

test.each([
  [['database/redis-busy'], {}, ['get BUSY', 'set BUSY']],
  [['database/redis-read-only'], {}, ['set READONLY']],
  [['database/redis-out-of-memory'], {}, ['set OOM']],
  [['database/redis-out-of-memory'], { config: { 'maxmemory-policy': 'allkeys-lru' } }, []],
  [['database/redis-loading', 'crash/kill'], { appendOnly: 'always' }, ['get LOADING', 'set LOADING']],
  [['database/redis-loading', 'crash/kill'], {}, []],
  [['database/redis-loading'], { appendOnly: 'always' }, []],
])('%j on a server with %j gives %j', { tags: 'slow' }, async (only, options, expected) =>
  expect(await codesUnder(only, options)).toEqual(expected),
);
