/** Ends of programs that a simulation would not see by itself. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { checkSeeds } from '../../runner/testing/check-seeds.js';
import type { Sim } from '../simulation-api/sim.js';
import { projectWith } from './loader/fixtures/projects.js';
import { simulation } from './simulation.js';

async function reasonOf(code: string, program: (sim: Sim, app) => unknown, options = {}): Promise<string | undefined> {
  const entry = join(projectWith({ 'main.cjs': code }), 'main.cjs');
  const scenario = simulation('ends', options, async (sim) => {
    await program(sim, sim.host('app', entry));
    await sim.sleep(500);
  });
  return (await checkSeeds(scenario, { seeds: 2 }, {}))?.run.reason;
}

const EXITS = "setTimeout(() => { console.error(new Error('no queue')); process.exit(1); }, 100);";
const ignores = () => undefined;

test('an exit code other than 0 that takes no fault and that nothing reads fails the run', async () => {
  expect(await reasonOf(EXITS, ignores)).toMatch(
    /^app ended unnoticed, and without a fault, with exit code 1, after printing "Error: no queue"/,
  );
});

test.each<[string, (sim: Sim, app) => unknown, object?]>([
  ['awaits it', (_sim, app) => app.finished],
  ['reads it later', (sim, app) => sim.sleep(1_000).then(() => app.finished)],
  ['waits until the host is down', (sim, app) => sim.sleep(100).then(() => sim.eventually('down', () => !app.isUp, { withinMs: 1_000 }))],
  ['expects that it never listens', (_sim, app) => expect(app.listening()).rejects.toThrow('has ended')],
  ['has crashed another host', (sim) => sim.host('db', (host) => host.handle(String)).crash()],
  ['allows crashes', ignores, { failsOnCrash: false }],
])('that exit passes if the test %s', async (_name, program, options) => expect(await reasonOf(EXITS, program, options)).toBeUndefined());

test('an uncaught error fails the run in a worker of node:cluster, and not in another child', async () => {
  const cluster = "const cluster = require('cluster'); if (cluster.isPrimary) cluster.fork(); else undefined.name;";
  expect(await reasonOf(cluster, ignores)).toMatch(/^app crashed: TypeError/);
  expect(await reasonOf(cluster, ignores, { failsOnCrash: false })).toBeUndefined();
  expect(await reasonOf("if (process.send) undefined.name; else require('child_process').fork(__filename);", ignores)).toBeUndefined();
});

test.each([
  ['queueMicrotask', queueMicrotask],
  ['nextTick', Reflect.get(process, 'nextTick')],
])('an error in a callback of %s fails the run, even if that function was saved before', async (_name, saved) => {
  const scenario = simulation('saved', async (sim) => {
    saved(() => expect.unreachable('boom'));
    await sim.sleep(10);
  });
  expect((await checkSeeds(scenario, { seeds: 2 }, {}))?.run).toMatchObject({ verdict: 'crash', reason: expect.stringContaining('boom') });
});
