/** Unmodified clients in a simulation. Each runs twice with the same trace hash. */
import { expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { draw } from '../../../runner/cases/draw.js';
import { prepareHere, runHere } from '../../../runner/testing/run-here.js';
import { resultOf } from '../../node/fixtures/result-of.js';
import { simulation } from '../../node/simulation.js';
import { redis } from './server.js';

/** So that the next write does not store again what a failed sync has dropped. */
const TWO_PAGES = 8_192;
const SEEDS_MAX = 50;

test('ioredis gets the answers of a server through a bad network', async () => {
  const result = await resultOf(
    async (sim) => {
      sim.host('redis', redis());
      const client = sim.host('client', '../../node/fixtures/packages/ioredis.js');
      return [await client.finished, client.logs];
    },
    { faults: ['network/loss', 'network/delay'], timeoutMs: 600_000 },
  );
  expect(result).toEqual([
    0,
    [
      'set: "OK"',
      'get: "1"',
      'expired: null',
      'hash: [2,{"x":"1","y":"ü"}]',
      'sorted set: [2,["a","1","b","2"]]',
      'transaction: [[null,1],[null,2]]',
      'pipeline: [[null,"2"],["WRONGTYPE Operation against a key holding the wrong kind of value",null]]',
      'popped: ["jobs","first"]',
      'heard: ["news","hello"]',
    ],
  ]);
});

test.each(['2', '3'])('node-redis gets answers in version %s of the protocol', { tags: 'slow' }, async (version) => {
  const result = await resultOf(
    async (sim) => {
      sim.host('redis', redis());
      const client = sim.host('client', '../../node/fixtures/packages/node-redis.js', { env: { PROTOCOL: version } });
      return [await client.finished, client.logs];
    },
    { faults: ['network/loss', 'network/delay'], timeoutMs: 600_000 },
  );
  expect(result).toEqual([
    0,
    [
      '1 true',
      '[{"x":"1"},[2,"hash"]]',
      '[{"value":"one","score":1.5}]',
      '[{"name":"log","messages":[{"id":"1-1","message":{"a":"b"}}]}]',
      'a,h,log,z',
      'hello',
    ],
  ]);
});

test('BullMQ does jobs, also later', { tags: 'slow' }, async () => {
  const result = await resultOf(
    async (sim) => {
      sim.host('redis', redis());
      const client = sim.host('client', '../../node/fixtures/packages/bullmq.js', {
        env: { MSGPACKR_NATIVE_ACCELERATION_DISABLED: 'true' },
      });
      return [await client.finished, client.logs];
    },
    { faults: ['network/loss', 'network/delay'], timeoutMs: 600_000 },
  );
  expect(result).toEqual([0, ['3', '7', '{"completed":2,"failed":0,"wait":0}']]);
});

test('ioredis finds a killed server again, which is empty', async () => {
  const result = await resultOf(
    async (sim) => {
      const server = sim.host('redis', redis());
      const client = sim.host('client', '../../node/fixtures/packages/ioredis-counter.js', { env: { INCREMENTS: '1' } });
      await client.finished;
      server.crash();
      await sim.sleep(1_000);
      server.restart();
      const second = sim.host('second', '../../node/fixtures/packages/ioredis-counter.js', { env: { INCREMENTS: '2' } });
      await second.finished;
      return [client.logs, second.logs];
    },
    { faults: ['network/loss', 'network/delay'], timeoutMs: 600_000 },
  );
  expect(result).toEqual([['1'], ['2']]);
});

test('a server that syncs before it answers loses nothing that it acknowledged', { tags: 'slow' }, async () => {
  const result = await resultOf(
    async (sim) => {
      sim.host('redis', redis({ appendOnly: 'always' }), { restart: 'always' });
      const client = sim.host('client', '../../node/fixtures/packages/ioredis-members.js');
      await client.finished;
      return client.logs;
    },
    { faults: ['crash/kill', 'disk/lost-unsynced', 'disk/torn-write'], timeoutMs: 600_000 },
  );
  expect(result).toEqual(['50 members, 50 entries, expires: true']);
});

test.each(['disk/write-fail', 'disk/fsync-fail disk/lost-unsynced', 'disk/short-write', 'disk/read-only'])(
  'after %s the server is back without the option restart, with what it acknowledged',
  async (ids) => {
    const result = await resultOf(
      async (sim) => {
        const server = sim.host('redis', redis({ appendOnly: 'always' }));
        const size = (): number => server.command<number>('SCARD', 'members');
        for (let member = 0; member < 50; member++) {
          await sim.eventually('the member is added', () => server.command('SADD', 'members', `${member}`.padEnd(TWO_PAGES)) !== null, {
            withinMs: 300_000,
          });
          await sim.sleep(100);
        }
        server.crash();
        server.restart();
        await sim.eventually('the server is back', () => size() >= 0, { withinMs: 300_000 });
        return size();
      },
      { faults: ids.split(' '), timeoutMs: 600_000 },
    );
    expect(result).toBe(50);
  },
);

test('a simulation finds the increment that ioredis sends again after a broken connection', async () => {
  const scenario = simulation('an increment counts once', async (sim) => {
    sim.host('redis', redis());
    const client = sim.host('client', '../../node/fixtures/packages/ioredis-counter.js', {
      env: { INCREMENTS: '10', SOCKET_TIMEOUT: '2000' },
    });
    await sim.sleep(sim.random.int(1_000));
    sim.partition('redis', 'client');
    await sim.sleep(3_000);
    sim.heal();
    await client.finished;
    sim.assert(client.logs[0] === '10', `10 increments were acknowledged, the counter is ${client.logs[0]}`);
  });
  await prepareHere(scenario);
  const seen = new Set<unknown>();
  for (let seed = 0; seed < SEEDS_MAX && seen.size === 0; seed++) {
    const { run } = await runHere(draw(seed, scenario, { faults }), { scenario, faults });
    for (const violation of run.violations) seen.add(violation.seen);
  }
  expect([...seen]).toEqual(['10 increments were acknowledged, the counter is 11']);
});

test('an unknown option is refused', () => {
  expect(() => redis({ appendOnly: 'yes' as 'always' })).toThrow("redis() has no appendOnly 'yes'; use one of 'always', 'everysec', 'no'");
});
