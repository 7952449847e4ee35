import { Redis } from 'ioredis';
import { expect, test } from 'vitest';
import { resultOf } from '../../node/fixtures/result-of.js';
import { redis } from './server.js';

const messageOf = (action: () => unknown): unknown => {
  try {
    return action();
  } catch (error) {
    return (error as Error).message;
  }
};

test('the handle reads and writes, wakes clients, and its writes survive a restart', async () => {
  const result = await resultOf(async (sim) => {
    const server = sim.host('redis', redis({ appendOnly: 'always' }));
    const early = messageOf(() => server.command('PING'));
    await server.listening();
    sim.always('the stock is never negative', () => Number(server.command('GET', 'stock')) >= 0);
    const client = sim.host('client', async () => {
      const connection = new Redis({ host: 'redis' });
      await connection.hset('user', 'name', 'Zoë');
      return connection.blpop('jobs', 0).finally(() => connection.disconnect());
    });
    await sim.sleep(1_000);
    const seen = [server.command('RPUSH', 'jobs', 7), await client.finished, server.command('SET', 'stock', 5, 'EX', 100)];
    server.crash();
    server.restart();
    await server.listening();
    const later = [server.command('HGETALL', 'user'), server.command('GET', 'stock'), server.command('BLPOP', 'jobs', 0)];
    server.command('SELECT', 1);
    return [early, seen, later, server.command('DBSIZE'), ...['GET', 'MULTI'].map((name) => messageOf(() => server.command(name)))];
  });
  expect(result).toEqual([
    "Redis on 'redis' is not running; await its listening() first",
    [1, ['jobs', '7'], 'OK'],
    [['name', 'Zoë'], '5', null],
    0,
    "ERR wrong number of arguments for 'get' command",
    'command() has no connection for MULTI; use a client on a host, or EVAL',
  ]);
});

test('an integer that a number would round is a string', async () => {
  const result = await resultOf(async (sim) => {
    const server = sim.host('redis', redis());
    await server.listening();
    return [Number.MAX_SAFE_INTEGER, 2].map((step) => server.command('INCRBY', 'id', step));
  });
  expect(result).toEqual([Number.MAX_SAFE_INTEGER, '9007199254740993']);
});
