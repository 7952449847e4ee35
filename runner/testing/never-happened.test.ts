/** What a simulation has asked for happens in some run, or the result says that it has not. */
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { simulation } from '../../src/node/simulation.js';
import type { HostContext, SimulationOptions, SimulationProgram } from '../../src/simulation-api/sim.js';
import { UserProject } from '../fixtures/user-project.js';
import { checkSeeds } from './check-seeds.js';

const SERVER = `import { existsSync, writeFileSync } from 'node:fs'; import { createServer } from 'node:http'; import { format } from './format.js';
  await new Promise((resolve) => setTimeout(resolve, 10));
  if (process.env.BROKEN && existsSync('data')) process.exit(1);
  writeFileSync('data', '');
  createServer((request, response) => response.end(format)).listen(80);`;
const project = new UserProject({
  'package.json': '{ "type": "module", "dependencies": { "codec": "2" } }',
  'node_modules/codec/index.js': '',
  'server.js': SERVER,
  'format.js': "export const format = 'new';",
  'old-format.js': "export const format = 'old';",
  'unused.js': '',
  'same/server.js': SERVER,
  'same/format.js': "export const format = 'new';",
  'old/package.json': '{ "type": "module", "dependencies": { "codec": "1" } }',
  'old/server.js': SERVER,
  'old/format.js': "export const format = 'old';",
});
afterAll(() => project.remove());
const at = (name: string): string => join(project.directory, name);

async function outcomeOf(program: SimulationProgram, options: SimulationOptions = {}): Promise<string> {
  const caveats = new Set<string>();
  const failure = await checkSeeds(
    simulation('test', options, program),
    { seeds: 8 },
    {},
    {
      onRun: (run) => run.caveats?.forEach(({ id }) => caveats.add(id)),
      onCaveat: ({ id }) => caveats.add(id),
    },
  );
  return failure === undefined ? [...caveats].join(' ') : (failure.run.violations[0]?.seen ?? String(failure.run.reason));
}

const upgrading =
  (options: object, sides = ['before', 'after']): SimulationProgram =>
  async (sim) => {
    await sim.host('shop', at('server.js'), options).listening();
    if (sides.includes('before')) await (await fetch('http://shop')).text();
    await sim.rollOut();
    if (sides.includes('after')) await (await fetch('http://shop')).text();
  };
const OLD_FORMAT = { previous: { modules: { [at('format.js')]: at('old-format.js') } } };

test.each([
  ['a replaced module', upgrading(OLD_FORMAT), ''],
  ['another variable', upgrading({ previous: { env: { MODE: 'old' } } }), ''],
  ['no request before it', upgrading(OLD_FORMAT, ['after']), 'never-happened/upgrade-with-work'],
  ['no request after it', upgrading(OLD_FORMAT, ['before']), 'never-happened/upgrade-with-work'],
  ['a copy of the same code', upgrading({ previous: at('same/server.js') }), 'never-happened/previous/shop'],
  ['a checkout without its packages', upgrading({ previous: at('old/server.js') }), 'shared-packages/shop'],
  [
    'an unused module of both versions',
    upgrading({ ...OLD_FORMAT, modules: { [at('unused.js')]: at('format.js') } }),
    `never-happened/modules/shop/${at('unused.js')}`,
  ],
])('an upgrade with %s', async (_name, program, caveats) => expect(await outcomeOf(program)).toBe(caveats));

test('a previous version that only replaces an unused module is an error', async () => {
  const program = upgrading({ previous: { modules: { [at('unused.js')]: at('format.js') } } });
  await expect(outcomeOf(program)).rejects.toThrow(/ran the same code.*unused\.js/);
});

test('a version that never comes up fails its rollout', async () => {
  const broken =
    (restart: 'always' | 'never'): SimulationProgram =>
    async (sim) => {
      sim.host('shop', at('server.js'), { restart, env: { BROKEN: '1' }, previous: { env: { BROKEN: '' } } });
      await sim.sleep(100);
      await sim.rollOut();
    };
  const failed = "the rollout failed: the current version of 'shop' did not come up";
  expect(await outcomeOf(broken('always'), { rollouts: ['all-at-once'] })).toContain(failed);
  expect(await outcomeOf(broken('never'), { rollouts: ['all-at-once'] })).toContain(failed);
});

test('a host that has ended is not upgraded', async () => {
  const program: SimulationProgram = async (sim) => {
    await sim.host('migrate', () => 2, { previous: () => 1 }).finished;
    await sim.rollOut();
  };
  expect(await outcomeOf(program)).toBe('never-happened/upgrade/migrate');
});

test('seeds roll out after a request, however long the test waits before it', async () => {
  const program: SimulationProgram = async (sim) => {
    const row: Record<string, number> = {};
    const version = (field: string) => (host: HostContext) =>
      host.handle((what) => (what === 'write' ? (row[field] = 1) : (row[field] ?? 0)));
    const send = (host: HostContext): Promise<unknown> => host.request('shop', host.name).catch(() => send(host));
    sim.host('shop', version('amount'), { previous: version('price') });
    await sim.sleep(10_000);
    await sim.host('write', send).finished;
    await sim.sleep(2_000);
    sim.assert((await sim.host('read', send).finished) === 1, 'lost');
  };
  expect(await outcomeOf(program, { rollouts: ['all-at-once'] })).toBe('lost');
});

test('a rollout that can change no host is reported', async () => {
  expect(await outcomeOf(upgrading(OLD_FORMAT), { rollouts: ['mixed'] })).toBe('idle-rollout');
});

test('the run without faults fails only a test that asks for none', async () => {
  const onlyAtFirst = (): SimulationProgram => {
    let runs = 0;
    return async (sim) => {
      sim.host('worker', (host) => host.handle(() => true));
      await sim.sleep(1_000);
      sim.assert(runs++ > 0, 'no restart');
    };
  };
  expect(await outcomeOf(onlyAtFirst(), { faults: ['crash/kill'] })).toBe('never-happened/first-run-passes');
  expect(await outcomeOf(onlyAtFirst(), {})).not.toMatch(/^$|never-happened/);
});
