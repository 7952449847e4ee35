/** What takes time or several connections. Each program runs against a redis-server and against `redis()`, and must see the same. */
import { once } from 'node:events';
import net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { describe, expect, test } from 'vitest';
import { hasRedis, startRedis } from '../../fixtures/redis-server.js';
import { resultOf } from '../../node/fixtures/result-of.js';
import type { Sim } from '../../simulation-api/sim.js';
import { redis, type RedisOptions } from './server.js';

interface Address {
  readonly host: string;
  readonly port: number;
}

type Program = (client: Redis, address: Address) => Promise<unknown>;

const SIMULATED: Address = { host: 'redis', port: 6_379 };

async function withClient(address: Address, program: Program, password?: string): Promise<unknown> {
  const client = new Redis({ ...address, ...(password === undefined ? {} : { password }) }).on('error', () => undefined);
  return program(client, address).finally(() => client.disconnect());
}

/** A connection that has sent one command. */
async function opened(address: Address, command: string): Promise<net.Socket> {
  const socket = net.connect(address).on('error', () => undefined);
  socket.write(`${command}\r\n`);
  await once(socket, 'data');
  return socket;
}

const messageOf = (promise: Promise<unknown>): Promise<unknown> => promise.catch((error: Error) => error.message);

const PROGRAMS: Readonly<Record<string, Program>> = {
  'a key that nobody reads expires with a notification': async (client, address) => {
    await client.config('SET', 'notify-keyspace-events', 'Ex');
    return withClient(address, async (listener) => {
      await listener.subscribe('__keyevent@0__:expired');
      const heard = once(listener, 'message');
      await client.set('lease', 'mine', 'PX', 20);
      return heard;
    });
  },
  'a full server evicts old keys': async (client) => {
    await client.config('SET', 'maxmemory', '3mb', 'maxmemory-policy', 'allkeys-lru');
    for (let key = 0; key < 100; key++) await client.set(`key${key}`, 'x'.repeat(50_000));
    const size = await client.dbsize();
    return [size > 20 && size < 60, await client.exists('key99')];
  },
  'idle clients are dropped, and subscribers are not': async (client, address) => {
    await client.config('SET', 'timeout', 1);
    const [idle, subscriber] = [await opened(address, 'PING'), await opened(address, 'SUBSCRIBE news')];
    await once(idle, 'close');
    await sleep(200);
    return [subscriber.destroyed, subscriber.destroy().destroyed];
  },
  'a subscriber that does not read is dropped': async (client, address) => {
    await client.config('SET', 'client-output-buffer-limit', 'pubsub 1mb 0 0');
    const subscriber = (await opened(address, 'SUBSCRIBE news')).pause();
    let sent = 0;
    while (sent < 1_000 && (await client.publish('news', 'x'.repeat(100_000))) > 0) sent++;
    subscriber.destroy();
    return sent > 10 && sent < 1_000;
  },
  'CLIENT KILL closes connections': async (client, address) => {
    const closed = once(await opened(address, 'SUBSCRIBE news'), 'close');
    return [await client.client('KILL', 'TYPE', 'pubsub'), await closed];
  },
  'new clients need the password': async (client, address) => {
    await client.config('SET', 'requirepass', 'secret');
    const ask = (password?: string): Promise<unknown> => withClient(address, (other) => messageOf(other.ping()), password);
    return [await client.ping(), await ask('secret'), String(await ask('wrong')).slice(0, 9), String(await ask()).slice(0, 6)];
  },
  'large sets have no order, and take several calls to scan': async (client) => {
    const members = Array.from({ length: 600 }, (_, index) => `member${index}`);
    await client.sadd('crowd', members);
    const pages: string[][] = await client.sscanStream('crowd').toArray();
    return [(await client.smembers('crowd')).join() === members.join(), pages.length > 10, new Set(pages.flat()).size];
  },
};

describe.skipIf(!hasRedis)('as a redis-server', () => {
  test.each(Object.entries(PROGRAMS))('%s', async (_name, program) => {
    const server = await startRedis();
    const real = await withClient({ host: '127.0.0.1', port: server.port }, program).finally(() => void server.kill());
    const simulated = await resultOf((sim) => {
      sim.host('redis', redis());
      return sim.host('client', () => withClient(SIMULATED, program)).finished;
    });
    expect(simulated).toEqual(real);
  });
});

/** Takes a lock, lets the server fail over, and returns whether another client then gets the lock too. */
async function isLockLost(sim: Sim, afterLocking: Program): Promise<unknown> {
  const server = sim.host('redis', redis({ replicaLagMs: 3_000 }));
  const lock = (name: string, then: Program): Promise<unknown> =>
    sim.host(name, () =>
      withClient(SIMULATED, async (client) => {
        const reply = await client.set('lock', name, 'PX', 60_000, 'NX');
        await then(client, SIMULATED);
        return reply === 'OK';
      }),
    ).finished;
  await lock('first', afterLocking);
  server.failover();
  return lock('second', async () => undefined);
}

test.each<[string, Program, boolean]>([
  ['loses a fresh lock', async () => undefined, true],
  ['keeps one that is older than the lag', () => sleep(3_000), false],
  ['keeps one that WAIT has confirmed', (client) => client.wait(1, 0), false],
])('a failover %s', async (_name, afterLocking, isLost) => {
  expect(await resultOf((sim) => isLockLost(sim, afterLocking), { latencyMs: 0.1 })).toBe(isLost);
});

test('WAIT confirms the write of a command that has blocked', async () => {
  const kept = await resultOf(
    async (sim) => {
      const server = sim.host('redis', redis({ replicaLagMs: 3_000 }));
      sim.host('producer', () => withClient(SIMULATED, (client) => sleep(500).then(() => client.rpush('jobs', 'a'))));
      await sim.host('worker', () => withClient(SIMULATED, (client) => client.brpoplpush('jobs', 'taken', 0).then(() => client.wait(1, 0))))
        .finished;
      server.failover();
      await server.listening();
      return server.command('LRANGE', 'taken', 0, -1);
    },
    { latencyMs: 0.1 },
  );
  expect(kept).toEqual(['a']);
});

test.each<RedisOptions>([{ appendOnly: 'everysec' }, { appendOnly: 'no' }, { replicaLagMs: 3_000 }])(
  'a graceful shutdown makes every write durable with %j',
  async (options) => {
    const result = await resultOf(async (sim) => {
      const server = sim.host('redis', redis(options));
      await server.listening();
      for (let count = 0; count < 20; count++) server.command('INCR', 'count');
      await server.stop();
      server.restart();
      await server.listening();
      server.crash();
      server.restart();
      await server.listening();
      return server.command('GET', 'count');
    });
    expect(result).toBe('20');
  },
);

test("'everysec' syncs what a killed process has left in the page cache", async () => {
  const result = await resultOf(async (sim) => {
    const neighbour = sim.host('neighbour', (host) => host.handle(() => null));
    const server = sim.host('redis', redis({ appendOnly: 'everysec' }), { machine: 'neighbour' });
    await server.listening();
    for (let count = 0; count < 20; count++) server.command('INCR', 'count');
    for (const hosts of [[server], [neighbour, server]]) {
      for (const host of hosts) host.crash();
      server.restart();
      await sim.sleep(2_000);
    }
    return server.command('GET', 'count');
  });
  expect(result).toBe('20');
});

test('a restarted server remembers what consumer groups have acknowledged', async () => {
  const result = await resultOf(async (sim) => {
    const server = sim.host('redis', redis({ appendOnly: 'always' }));
    await server.listening();
    for (const line of ['XADD s 1 a b', 'XADD s 2 a b', 'XGROUP CREATE s g 0', 'XREADGROUP GROUP g c STREAMS s >', 'XACK s g 1']) {
      server.command(...(line.split(' ') as [string]));
    }
    server.crash();
    server.restart();
    await server.listening();
    return server.command('XPENDING', 's', 'g');
  });
  expect(result).toEqual([1, '2-0', '2-0', [['c', '1']]]);
});

test.each<[RedisOptions, string]>([
  [{ config: { maxmemry: 1 } }, "did you mean 'maxmemory'"],
  [{ config: { maxmemory: 'much' } }, "the setting 'maxmemory' is wrong: argument must be a memory value"],
  [{ replicaLagMs: -1 }, 'replicaLagMs must be a number from 0'],
  [{ replicaLagMs: 1, appendOnly: 'no' }, 'appendOnly would have no effect'],
])('%j is refused', (options, message) => expect(() => redis(options)).toThrow(message));

test('any user can log in with the password of the server', async () => {
  const result = await resultOf(async (sim) => {
    await sim.host('redis', redis({ config: { requirepass: 'secret' } })).listening();
    const ping = (password: string): Promise<unknown> => {
      const client = new Redis(`redis://app:${password}@redis`, { retryStrategy: () => null }).on('error', () => undefined);
      return messageOf(client.ping()).finally(() => client.disconnect());
    };
    return sim.host('client', async () => [await ping('secret'), await ping('wrong')]).finished;
  });
  expect(result).toEqual(['PONG', expect.stringContaining('WRONGPASS')]);
});
