import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { checkSeeds } from '../../runner/testing/check-seeds.js';
import type { ProgramOptions } from '../core/environment.js';
import { resultOf } from './fixtures/result-of.js';
import { simulation } from './simulation.js';
import type { HostOptions } from '../core/hosts.js';

/** The exit code and the output of one process. */
const run = (task: string, options: HostOptions & ProgramOptions = {}) =>
  resultOf(
    async (sim) => {
      const host = sim.host('one', './fixtures/program.ts', { args: [task, 'and', 'more'], ...options });
      return [await host.finished, host.logs] as const;
    },
    { timeInCallbacks: false },
  );

describe('a program ends', () => {
  test('when nothing is left to do, with what it printed', async () => {
    expect(await run('print', { env: { NAME: 'name' } })).toEqual([0, ['name of one', 'two', 'and more 36 true', 'lines, 0.02 s']]);
  });

  test.each([
    ['with its exit code', 'code', [3, []]],
    ['at once by process.exit', 'exit', [4, ['exit 4']]],
    ['after an exception that it handles', 'throw', [0, ['caught late']]],
    ['after a rejection that it handles', 'reject', [0, ['rejected this']]],
  ])('%s', async (_name, task, expected) => {
    expect(await run(task)).toEqual(expected);
  });

  test('when it is asked to stop, as it wants', async () => {
    const result = await resultOf(async (sim) => {
      const [server, other] = ['serve', 'wait'].map((task) => sim.host(task, './fixtures/program.js', { args: [task] }));
      await sim.sleep(500);
      await Promise.all([server?.stop(), other?.stop()]);
      return [await server?.finished, server?.logs, await other?.finished];
    });
    expect(result).toEqual([0, ['closed'], 143]);
  });
});

test('a restarted program begins anew', async () => {
  const result = await resultOf(async (sim) => {
    const server = sim.host('server', './fixtures/program.ts', { args: ['serve'] });
    const ask = (name: string) =>
      sim.host(name, async (host) => {
        for (;;) {
          const answer = await fetch('http://server').catch(() => undefined);
          if (answer !== undefined) return answer.text();
          await host.sleep(100);
        }
      }).finished;
    const before = await ask('before');
    server.crash();
    server.restart();
    return [before, await ask('after')];
  });
  expect(result).toEqual(['1', '1']);
});

test('a supervisor starts a program again after it failed', async () => {
  const result = await resultOf(async (sim) => {
    const host = sim.host('flaky', './fixtures/program.ts', { args: ['flaky'], restart: 'on-failure' });
    return host.finished;
  });
  expect(result).toBe(0);
});

test('a module may wait while it is loaded', async () => {
  const result = await resultOf(async (sim) => {
    const server = sim.host('server', './fixtures/top-level-await.mts');
    await sim.eventually('it is ready', () => server.logs.includes('ready'), { withinMs: 5_000 });
    return sim.host('client', async () => (await fetch('http://server')).text()).finished;
  });
  expect(result).toBe('top-level-await.mts');
});

test('an unchanged server loses an update within 50 seeds', async () => {
  const counter = simulation('no increment is lost', async (sim) => {
    sim.host('server', './fixtures/counter-server.ts');
    const clients = ['a', 'b'].map((name) =>
      sim.host(name, async () => {
        const value = Number(await (await fetch('http://server:8080')).text());
        await fetch('http://server:8080', { method: 'PUT', body: String(value + 1) });
      }),
    );
    await Promise.all(clients.map((client) => client.finished));
    const total = await sim.host('reader', async () => (await fetch('http://server:8080')).text()).finished;
    sim.assert(total === '2', `2 increments were acknowledged, the counter is ${total}`);
  });
  const failure = await checkSeeds(counter, { seeds: 50 }, {});
  expect(failure?.run.violations[0]?.seen).toBe('2 increments were acknowledged, the counter is 1');
  expect(counter).toMatchObject({ offers: expect.arrayContaining(['network', 'process']) as string[], sendsDatagrams: false });
});

test('an error names the line of the program', async () => {
  const failing = simulation('tried', async (sim) => void (await sim.host('one', './fixtures/program.ts', { args: ['fail'] }).finished));
  const failure = await checkSeeds(failing, { seeds: 1 }, {});
  const source = readFileSync(new URL('./fixtures/program.ts', import.meta.url), 'utf8').split('\n');
  const line = 1 + source.findIndex((text) => text.includes("new Error('failed')"));
  expect(failure?.run.reason).toContain(`src/node/fixtures/program.ts:${line}:`);
});

test('a missing module is named with the folders that were searched', async () => {
  const checking = checkSeeds(
    simulation('tried', (sim) => void sim.host('one', './none.ts')),
    { seeds: 1 },
    {},
  );
  await expect(checking).rejects.toThrow(/there is no entry module '\.\/none\.ts' in .*src\/node or /);
});
