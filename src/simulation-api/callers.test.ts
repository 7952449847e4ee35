/** A host that awaits a promise of `sim` stays a host, and the test stays the test. */
// @own-process AsyncLocalStorage changes how every later promise is printed.
import { AsyncLocalStorage } from 'node:async_hooks';
import { expect, test } from 'vitest';
import type { HostHandle } from '../core/hosts.js';
import { resultOf } from '../node/fixtures/result-of.js';
import type { Sim } from './sim.js';

const WAITS: Readonly<Record<string, (sim: Sim, other: HostHandle<void>) => Promise<void>>> = {
  sleep: (sim) => sim.sleep(100),
  eventually: (sim) => sim.eventually('time passes', () => sim.now() > 100, { withinMs: 1_000 }),
  finished: (_sim, other) => other.finished,
};

test.each(Object.entries(WAITS))('a kill stops a host during and after %s', async (_name, wait) => {
  const reachedUntil = (killAtMs: number): Promise<readonly string[]> =>
    resultOf(async (sim) => {
      const reached: string[] = [];
      const other = sim.host('other', (host) => host.sleep(100));
      const worker = sim.host('worker', async () => {
        await wait(sim, other);
        reached.push('waited');
        await new Promise((resolve) => setTimeout(resolve, 1_000));
        reached.push('ended');
      });
      await sim.sleep(killAtMs);
      worker.crash();
      await sim.sleep(2_000);
      return reached;
    });
  expect([await reachedUntil(60), await reachedUntil(600), await reachedUntil(1_500)]).toEqual([[], ['waited'], ['waited', 'ended']]);
});

test.each(Object.entries(WAITS))('the test survives the host that woke it before %s', async (_name, wait) => {
  const storage = new AsyncLocalStorage<number>();
  const outcome = await resultOf(async (sim) => {
    const other = sim.host('other', (host) => host.sleep(100));
    const helper = async (): Promise<void> => {
      await new Promise<void>((isReady) => void sim.host('short-lived', () => storage.run(1, isReady)));
      await wait(sim, other);
    };
    await Promise.all([helper(), sim.sleep(1)]);
    return 'survived';
  });
  storage.disable();
  expect(outcome).toBe('survived');
});

test.each(Object.entries(WAITS))(
  'a task of the test that nothing awaits yet survives the end of its waker during %s',
  async (_name, wait) => {
    const outcome = await resultOf(async (sim) => {
      const other = sim.host('other', (host) => host.sleep(100));
      const woken = new Promise<void>((wake) => void sim.host('short-lived', (host) => Promise.resolve(wake()).then(() => host.sleep(10))));
      const task = woken.then(() => wait(sim, other)).then(() => Math.floor(sim.now() / 100));
      await sim.sleep(1_000);
      return task;
    });
    expect(outcome).toBe(1);
  },
);

test('such a task may kill the host that woke it', async () => {
  const outcome = await resultOf(async (sim) => {
    const task = new Promise<HostHandle<void>>((wake) => {
      const server: HostHandle<void> = sim.host('server', async (host) => {
        wake(server);
        await host.sleep(10_000);
      });
    }).then(async (server) => {
      server.crash();
      await sim.sleep(100);
    });
    await sim.sleep(1_000);
    await task;
    return 'survived';
  });
  expect(outcome).toBe('survived');
});
