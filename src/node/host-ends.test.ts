/** What follows when the function of a host or of the test returns. */
import http from 'node:http';
import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { prepareHere, runHere } from '../../runner/testing/run-here.js';
import type { HostContext, SimulationOptions, SimulationProgram } from '../simulation-api/sim.js';
import { simulation } from './simulation.js';

async function runsOf(program: SimulationProgram, options: SimulationOptions = {}, seeds = 1) {
  const scenario = simulation('ends', options, program);
  await prepareHere(scenario);
  const runs = [];
  for (let seed = 0; seed < seeds; seed++) runs.push(await runHere(draw(seed, scenario, { faults }), { scenario, faults, record: true }));
  return runs;
}

const check = (): Promise<void> => Promise.reject(new Error('the check failed'));

test.each<[string, SimulationProgram, string | undefined]>([
  ['of a host', (sim) => sim.host('one', () => void check()).finished, 'one crashed: Error: the check failed'],
  ['of the test', async () => void check(), 'test crashed: Error: the check failed'],
  ['that is handled', (sim) => sim.host('one', () => void check().catch(() => undefined)).finished, undefined],
  ['of a supervised host', (sim) => sim.host('one', () => void check(), { restart: 'on-failure' }).finished, undefined],
])('a rejection in the last step %s', async (_name, program, reason) => {
  const [{ run }] = await runsOf(program);
  expect([run.verdict, run.reason?.split('\n')[0]]).toEqual([reason === undefined ? 'pass' : 'crash', reason]);
});

test.each([
  ['always', ['server', 'worker']],
  ['never', ['server']],
] as const)('with a worker that ends by itself and restarts %s, faults kill %j', { tags: 'slow' }, async (restart, expected) => {
  const runs = await runsOf(
    async (sim) => {
      sim.host('server', (host) => host.handle(() => null));
      sim.host('worker', (host) => host.request('server', null).then(() => host.sleep(200), String), { restart });
      await sim.sleep(5_000);
    },
    { faults: ['crash/kill'] },
    30,
  );
  const killed = runs.flatMap(({ trace }) => trace.filter(({ body }) => body.type === 'kill').map(({ node }) => node));
  expect([...new Set(killed)].sort()).toEqual(expected);
});

test.each(['network/connection-reset', 'clock/jump-forward'])(
  '%s reaches a server on the machine of a host that has ended',
  { tags: 'full' },
  async (id) => {
    const runs = await runsOf(
      async (sim) => {
        sim.host('migration', () => undefined);
        await sim
          .host('api', () => void http.createServer((_request, response) => response.end()).listen(80), { machine: 'migration' })
          .listening();
        await sim.host('client', async (host) => {
          for (let left = 20; left > 0; left--) await host.sleep(100).then(() => fetch('http://api/', { method: 'HEAD' }).catch(String));
        }).finished;
      },
      { faults: [id], timeoutMs: 600_000 },
      10,
    );
    expect(runs.filter(({ run }) => run.faults.some(({ fired }) => fired > 0)).length).toBeGreaterThan(2);
  },
);

test('a host ends when all of its stop handlers have', async () => {
  const ended: string[] = [];
  await runsOf(async (sim) => {
    ended.length = 0;
    const server = sim.host('server', (host) => {
      for (const ms of [200, 100]) host.lifecycle.onStop(() => host.sleep(ms).then(() => void ended.push(`after ${ms} ms`)));
      host.handle(() => null);
    });
    await sim.sleep(500);
    await server.stop();
    ended.push('host');
  });
  expect(ended).toEqual(['after 100 ms', 'after 200 ms', 'host']);
});

test.each([
  ['on', true, ['signal/server']],
  ['once', true, ['signal/server']],
  ['prependListener', true, ['signal/server']],
  ['on', false, undefined],
] as const)("process.%s('SIGTERM') in a host function that is stopped (%s) has the caveats %j", async (method, isStopped, caveats) => {
  const before = process.listenerCount('SIGTERM');
  const [{ run }] = await runsOf(async (sim) => {
    const server = sim.host('server', (host) => {
      process[method]('SIGTERM', () => undefined);
      host.handle(() => null);
    });
    await sim.sleep(500);
    if (isStopped) await server.stop();
  });
  expect([run.verdict, run.caveats?.map(({ id }) => id), process.listenerCount('SIGTERM')]).toEqual(['pass', caveats, before]);
});

test.each(['exit', 'beforeExit'] as const)("process.on('%s') in a host function, as by pino, leaves no listener behind", async (event) => {
  const before = process.listenerCount(event);
  const [{ run }] = await runsOf((sim) => sim.host('server', () => void process.on(event, () => undefined)).finished);
  expect([run.verdict, process.listenerCount(event)]).toEqual(['pass', before]);
});

test.each(['stop', 'crash'] as const)('after %s(), neither a pending restart nor a fault starts a host again', async (how) => {
  const runs = await runsOf(
    async (sim) => {
      let starts = 0;
      const work = async (host: HostContext) => {
        starts++;
        await host.sleep(200);
      };
      const worker = sim.host('worker', work, { restart: 'always' });
      await sim.eventually('it is down', () => starts > 0 && !worker.isUp, { withinMs: 10_000 });
      await worker[how]();
      const before = starts;
      await sim.sleep(30_000);
      sim.assert(starts === before, 'it has started again');
      worker.restart();
      await sim.eventually('it starts', () => starts > before, { withinMs: 10_000 });
    },
    { faults: ['crash/kill'], timeoutMs: 600_000 },
    20,
  );
  expect(runs.map(({ run }) => run.verdict)).toEqual(Array(20).fill('pass'));
});

test.each([
  [new TypeError('cents must be a number'), ['handler/server']],
  [new TypeError('fetch failed', { cause: new Error('reset') }), undefined],
  [new Error('sold out'), undefined],
])('a handler that throws %s has the caveats %j', async (error, caveats) => {
  const [{ run }] = await runsOf(async (sim) => {
    sim.host('server', (host) => host.handle((body) => body ?? Promise.reject(error)));
    await sim.host('client', (host) => host.request('server', null).catch(() => host.request('server', 'valid'))).finished;
  });
  expect([run.verdict, run.caveats?.map(({ id }) => id)]).toEqual(['pass', caveats]);
});
