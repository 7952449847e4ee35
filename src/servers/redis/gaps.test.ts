import { join } from 'node:path';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { expect, test } from 'vitest';
import { draw } from '../../../runner/cases/draw.js';
import { projectWith } from '../../node/loader/fixtures/projects.js';
import { simulation } from '../../node/simulation.js';
import { simulate } from '../../sim/simulate.js';
import { redis } from './server.js';

async function gapsOf(client: () => Promise<unknown>) {
  const scenario = simulation('gaps', async (sim) => {
    await sim.host('redis', redis()).listening();
    await sim.host('client', client).finished;
  });
  const { run } = await simulate(draw(1, scenario, { faults: [] }), { scenario, faults: [] });
  expect(run.verdict).toBe('pass');
  return (run.caveats ?? []).map(({ id }) => id.replace('redis/unsupported/', ''));
}

test.each([
  [['json.get', 'a'], ['JSON.GET']],
  [['client', 'tracking', 'on'], ['CLIENT TRACKING']],
  [['config', 'set', 'hz', '5'], ['CONFIG SET hz']],
  [['config', 'set', 'appendonly', 'yes'], ['CONFIG SET appendonly']],
  [['eval', "return redis.pcall('geopos', 'a')", '0'], ['GEOPOS']],
  [['eval', '#!lua\nreturn 1', '0'], ['#!lua']],
  [['config', 'set', 'timeout', 'soon'], []],
  [['get'], []],
])('a client that catches the error of %j leaves the caveats %j', async ([name, ...args], expected) =>
  expect(await gapsOf(() => new Redis({ host: 'redis' }).call(name, ...args).catch(() => undefined))).toEqual(expected),
);

test.each([2, 3] as const)('the handshake of node-redis with RESP%i leaves no caveat', async (RESP) =>
  expect(await gapsOf(async () => (await createClient({ url: 'redis://redis', RESP }).connect()).ping())).toEqual([]),
);

test.each([
  [['setbit', 'seen', '7', '1'], 'host client used the Redis command SETBIT'],
  [['json.get', 'a'], 'host client used the Redis command JSON.GET'],
  [['eval', "return redis.call('geopos', 'a')", '0'], 'host client used the Redis command GEOPOS'],
  [['sett', 'a', '1'], undefined],
])('a client that dies of %j is refused with: %s', async ([name, ...args], expected) => {
  const scenario = simulation('gaps', async (sim) => {
    await sim.host('redis', redis()).listening();
    await sim.host('client', () => new Redis({ host: 'redis' }).call(name, ...args)).finished;
  });
  const { run, refusal } = await simulate(draw(1, scenario, { faults: [] }), { scenario, faults: [] });
  expect([run.verdict, refusal?.split(',')[0]]).toEqual(['crash', expected]);
});

test('a client that prints that error and exits is refused too', async () => {
  const project = projectWith({
    'package.json': '{}',
    'app.js': `require('node:net').connect(6379, 'redis').on('data', (reply) => {
      console.error(String(reply));
      process.exit(1);
    }).write('SETBIT seen 7 1\\r\\n');`,
  });
  const scenario = simulation('gaps', async (sim) => {
    await sim.host('redis', redis()).listening();
    sim.host('client', join(project, 'app.js'));
    await sim.sleep(1_000);
  });
  const { run, refusal } = await simulate(draw(1, scenario, { faults: [] }), { scenario, faults: [] });
  expect(refusal, run.reason).toMatch(/^host client used the Redis command SETBIT/);
});
