/** Several machines of a shared storm in one process, with a real Redis server. `shared-storm.command.test.ts` tests complete storms. */
import { Redis } from 'ioredis';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { passedAt } from '../../fixtures/seed-results.js';
import { z } from 'zod';
import { hasRedis, type RedisServer, startRedis } from '../../../src/fixtures/redis-server.js';
import { Gathered } from '../storm/gathered.js';
import type { Plan } from '../storm/plan.js';
import type { SeedResult } from '../storm/seed-result.js';
import { RedisStorm } from './redis-storm.js';
import type { SharedStorm } from './shared-storm.js';

const plan: Plan = { scenarios: ['bank'], profile: 'swarm', bug: null, from: 100, seeds: 5, shard: { index: 1, of: 1 } };
const result = (position: number): SeedResult => passedAt(position, 100 + position);
const always = (): boolean => true;
const NAME = hasRedis ? 'with a redis-server' : 'SKIPPED, since no redis-server can be started here (Debian: apt install redis-server)';

describe.skipIf(!hasRedis)(NAME, () => {
  let server: RedisServer;
  beforeAll(async () => {
    server = await startRedis();
  });
  afterAll(() => server.kill());

  let looking: Redis;
  const machines: SharedStorm[] = [];
  beforeEach(async () => {
    looking = new Redis(server.url);
    await looking.flushall();
  });
  afterEach(async () => {
    looking.disconnect();
    await Promise.all(machines.splice(0).map((one) => one.leave()));
  });

  async function join(signal = new AbortController().signal, { url } = server, name = 'unit') {
    const gathered = new Gathered(plan.scenarios);
    const shared = await RedisStorm.join({
      address: { url, shown: url },
      name,
      plan,
      code: { release: '0.0.0', digest: '0000000000000000' },
      batch: 2,
      done: gathered.done,
      onBatch: ({ machine, results, visits }) => gathered.add(results, visits, machine),
      signal,
    });
    machines.push(shared);
    return { shared, gathered };
  }

  test('each position goes to one machine, returned batches go to another, and the storm ends when all have results', async () => {
    const [one, two] = [await join(), await join()];
    const first = await one.shared.take(always);
    const second = await two.shared.take(always);
    const third = await one.shared.take(always);
    expect([first, second, third].map((batch) => batch?.positions)).toEqual([[0, 1], [2, 3], [4]]);
    await second?.giveBack();
    const again = await one.shared.take(always);
    expect(again?.positions).toEqual([2, 3]);
    // Positions with a result are not given to another machine, even if their batch is.
    await one.shared.put([result(3)], []);
    await again?.giveBack();
    const rest = await two.shared.take(always);
    expect(rest?.positions).toEqual([2]);
    await two.shared.put([result(2)], []);
    await rest?.end();
    await one.shared.put([0, 1, 4].map(result), []);
    // The same result twice, as after an expired lease.
    await two.shared.put([result(4)], []);
    await Promise.all([first?.end(), third?.end()]);
    expect(await two.shared.take(always)).toBeUndefined();
    await one.shared.sync();
    for (const { gathered } of [one, two]) {
      expect(gathered.tally.runs).toBe(5);
      expect(gathered.machines().reduce((sum, { runs }) => sum + runs, 0)).toBe(5);
    }
    expect(await looking.llen('kelpie-dst:unit:wait')).toBe(0);
    expect(await looking.llen('kelpie-dst:unit:active')).toBe(0);
  });

  test('takes no batch when no run may begin, and none after a machine has stopped the storm', async () => {
    const [one, two] = [await join(), await join()];
    expect(await one.shared.take(() => false)).toBeUndefined();
    await two.shared.stop();
    expect(one.shared.isStopped).toBe(false);
    expect(await one.shared.take(always)).toBeUndefined();
    expect(one.shared.isStopped).toBe(true);
  });

  test('work for all is done once, and by another machine when the first one gives up', async () => {
    const ending = new AbortController();
    const [one, two, three] = [await join(ending.signal), await join(), await join()];
    let done = 0;
    const works = [one, two, three].map(({ shared }, at) =>
      shared.once('sum', z.number(), async () => {
        // The first machine is interrupted during the work.
        if (at === 0) ending.abort();
        if (at === 0) return undefined;
        done++;
        return 42;
      }),
    );
    const [first, ...others] = await Promise.all(works);
    expect([undefined, 42]).toContain(first);
    expect(others).toEqual([42, 42]);
    expect(done).toBe(1);
    expect(await (await join()).shared.once('sum', z.number(), () => Promise.reject(new Error('again')))).toBe(42);
  });

  test('a claim belongs to the first machine', async () => {
    const [one, two] = [await join(), await join()];
    expect(await one.shared.claim('a group')).toBe(one.shared.machine);
    await looking.set((await looking.keys('kelpie-dst:unit:claim-*'))[0] ?? '', 'east.7');
    expect(await two.shared.claim('a group')).toBe('east.7');
    expect(await two.shared.claim('another group')).toBe(two.shared.machine);
  });

  test('a batch that vanished from the queue is run again', async () => {
    const [one, two] = [await join(), await join()];
    const first = await one.shared.take(always);
    expect(first?.positions).toEqual([0, 1]);
    // One without its job, and one without its place in the queue.
    await looking.del('kelpie-dst:unit:wait', 'kelpie-dst:unit:batch-1');
    const others = [await two.shared.take(always), await two.shared.take(always)];
    expect(others.flatMap((batch) => batch?.positions ?? []).sort((a, b) => a - b)).toEqual([2, 3, 4]);
    await two.shared.put([2, 3, 4].map(result), []);
    for (const batch of others) await batch?.end();
    await one.shared.put([0, 1].map(result), []);
    await first?.end();
    expect(await two.shared.take(always)).toBeUndefined();
    expect(one.gathered.tally.runs).toBe(5);
  });

  test('a server that may delete keys is refused before the storm', async () => {
    await looking.config('SET', 'maxmemory-policy', 'volatile-ttl');
    try {
      await expect(join()).rejects.toThrow('may delete results when its memory is full (maxmemory-policy volatile-ttl)');
      expect(await looking.keys('*')).toEqual([]);
    } finally {
      await looking.config('SET', 'maxmemory-policy', 'noeviction');
    }
  });

  test('a cluster takes a storm whose keys are on one node', async () => {
    const cluster = await startRedis(['--cluster-enabled', 'yes']);
    const client = new Redis(cluster.url);
    try {
      await client.cluster('ADDSLOTS', ...Array.from({ length: 16_384 }, (_, slot) => slot));
      while (!(await client.cluster('INFO')).includes('cluster_state:ok')) await new Promise((go) => setTimeout(go, 20));
      await expect(join(undefined, cluster)).rejects.toThrow("keep them together with a name in braces: --queue-name '{unit}'");
      const { shared } = await join(undefined, cluster, '{unit}');
      expect((await shared.take(always))?.positions).toEqual([0, 1]);
      await shared.put([0, 1].map(result), []);
    } finally {
      client.disconnect();
      await Promise.all(machines.splice(0).map((one) => one.leave()));
      await cluster.kill();
    }
  });

  test('an entry of the log that is not a result of this storm is rejected', async () => {
    const { shared } = await join();
    await looking.rpush('kelpie-dst:unit:results', 'hello');
    await expect(shared.sync()).rejects.toThrow("entry 0 of 'kelpie-dst:unit:results' is not a result of this storm");
    expect(shared.lost.aborted).toBe(true);
    await expect(shared.take(always)).rejects.toThrow('entry 0');
  });
});
