import { expect, test } from 'vitest';
import { type Micros, type Platform, transact } from '../../core/ports.js';
import { ClusterClock } from './cluster-clock.js';
import { DEFAULT_CONFIG } from '../settings/config.js';
import { lab, labActor } from '../fixtures/lab.js';
import { simulateCluster } from '../fixtures/simulated-cluster.js';
import { ActorKeys } from './keys.js';
import { inTransaction } from './store.js';
import { SECOND } from '../../core/time.js';

const MEASURED = 8 * SECOND;

test('the clock of a cluster never runs faster than real time, and hardly slower while a node runs', { tags: 'slow' }, async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const clocks = new Map<string, ClusterClock>();
    const { result } = await simulateCluster({
      nodes: 3,
      seed,
      micros: 300 * SECOND,
      serve: async (platform) => {
        const clock = new ClusterClock(platform.clock);
        clock.measure(MEASURED);
        clocks.set(platform.node, clock);
        await clock.start((body) => inTransaction({ platform, config: DEFAULT_CONFIG }, 'clock', body));
        await platform.clock.sleep(1_000 * SECOND);
      },
      script: async ({ platform, world }) => {
        const random = platform.random.fork('test');
        const stamps: { readonly stamp: Micros; readonly at: Micros }[] = [];
        const found: { readonly real: Micros; readonly measured: Micros }[] = [];
        for (let round = 0; round < 60; round++) {
          const node = random.pick(['n1', 'n2', 'n3']);
          if (random.chance(1, 3)) {
            world.kill(node, 'test');
            await platform.clock.sleep(random.int(2 * SECOND));
            world.restart(node);
          }
          await platform.clock.sleep(random.int(4 * SECOND));
          const at = platform.clock.monotonicMicros();
          for (const clock of clocks.values()) {
            for (const one of stamps) found.push({ real: at - one.at, measured: clock.since(one.stamp) });
            const stamp = clock.stamp();
            if (stamp !== undefined) stamps.push({ stamp, at });
          }
        }
        return found;
      },
    });
    const tooLong = result.filter(({ real, measured }) => measured > real);
    expect(tooLong, `seed ${seed}`).toEqual([]);
    const longest = Math.max(...result.map(({ real }) => real));
    const measured = Math.max(...result.map((one) => one.measured));
    expect(longest).toBeGreaterThan(60 * SECOND);
    expect(measured / longest, `seed ${seed}`).toBeGreaterThan(0.6);
  }
});

const outcomesOf = async ({ database }: Platform, id: string): Promise<number> => {
  const { begin, end } = new ActorKeys(labActor(id).key).all;
  const { items } = await transact(database, (transaction) => transaction.getRange(begin, end));
  return items.filter(({ key }) => new TextDecoder().decode(key).includes('/done/')).length;
};

test('outcomes of an actor that is called now and then expire as those of a busy one', async () => {
  const { result } = await lab({
    idleMicros: SECOND / 2,
    micros: 400 * SECOND,
    config: { outcomeKeptMicros: 10 * SECOND },
    script: async ({ call, sleep, platform }) => {
      const stored: number[] = [];
      for (let i = 0; i < 60; i++) {
        await call('rare', 'add');
        await sleep(4 * SECOND);
        stored.push(await outcomesOf(platform, 'rare'));
      }
      return { most: Math.max(...stored), calls: await call('rare', 'get') };
    },
  });
  expect(result.calls).toEqual({ kind: 'ok', result: 60 });
  expect(result.most).toBeLessThan(12);
  expect(result.most).toBeGreaterThan(3);
});
