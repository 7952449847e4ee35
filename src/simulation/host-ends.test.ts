/** What follows when the function of a host or of the test returns. */
import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { prepareHere, runHere } from '../../runner/testing/run-here.js';
import type { SimulationOptions, SimulationProgram } from './sim.js';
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
] as const)('with a worker that ends by itself and restarts %s, faults kill %j', async (restart, expected) => {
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
