/** Hosts that share a machine. */
import { once } from 'node:events';
import fs from 'node:fs';
import { createServer } from 'node:http';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { prepareHere, runHere } from '../../runner/testing/run-here.js';
import { plainCase } from '../simulation-api/discovery.js';
import { codeOf, resultOf } from './fixtures/result-of.js';
import { projectWith } from './loader/fixtures/projects.js';
import { simulation } from './simulation.js';

const forever = (): Promise<never> => new Promise(() => undefined);

test('they share its disk, clock and name, and other machines do not', async () => {
  const seen = await resultOf(async (sim) => {
    const look = () => [fs.existsSync('/tmp/note'), hostname(), Math.round(process.hrtime()[0] / 60)] as const;
    const first = await sim.host('first', () => (fs.writeFileSync('/tmp/note', ''), look())).finished;
    const [second, other] = [await sim.host('second', look, { machine: 'first' }).finished, await sim.host('other', look).finished];
    return [second, other].map(([hasNote, name, minutes]) => [hasNote, name, Math.abs(minutes - first[2]) <= 1]);
  });
  expect(seen).toEqual([
    [true, 'first', true],
    [false, 'other', false],
  ]);
});

test('one that is killed leaves the other running, and the page cache intact', async () => {
  const seen = await resultOf(async (sim) => {
    const first = sim.host('first', () => {
      fs.writeFileSync('/tmp/note', 'unsynced');
      return forever();
    });
    const second = sim.host('second', (host) => host.sleep(500).then(() => fs.readFileSync('/tmp/note', 'utf8')), { machine: 'first' });
    await sim.sleep(200);
    first.crash();
    return [first.isUp, second.isUp, await second.finished];
  });
  expect(seen).toEqual([false, true, 'unsynced']);
});

test('a power loss takes both, and both start again', async () => {
  const scenario = simulation('power', async (sim) => {
    sim.host('first', forever);
    sim.host('second', forever, { machine: 'first' });
    await sim.sleep(3_000);
  });
  await prepareHere(scenario);
  const params = { startMicros: 1_000_000, durationMicros: 500_000, nodes: ['second'], disk: 'lose' };
  const run = { ...draw(0, scenario, { faults }), chaosMicros: 3_000_000, faults: [{ id: 'crash/power-loss', label: 'loss', params }] };
  const { trace } = await runHere(run, { scenario, faults, record: true });
  const lives = trace.filter(({ node, body }) => node !== 'test' && ['boot', 'kill'].includes(body.type));
  expect(lives.map(({ node, body }) => `${body.type} ${node}`).slice(2)).toEqual([
    'kill second',
    'kill first',
    'boot second',
    'boot first',
  ]);
});

test('a program can signal another by its pid', async () => {
  const root = projectWith({
    'daemon.cjs': "require('fs').writeFileSync('pid', String(process.pid)); setInterval(() => {}, 1000);",
    'stop.cjs': "process.kill(Number(require('fs').readFileSync('pid', 'utf8')), 'SIGINT');",
  });
  const code = await resultOf(async (sim) => {
    const daemon = sim.host('daemon', join(root, 'daemon.cjs'));
    sim.host('stop', join(root, 'stop.cjs'), { machine: 'daemon' });
    return daemon.finished;
  });
  expect(code).toBe(130);
});

test('a partition cuts off the whole machine, and cannot divide it', async () => {
  const seen = await resultOf(async (sim) => {
    sim.host('first', forever);
    sim.host('second', (host) => host.handle(() => 'reached'), { machine: 'first' });
    expect(() => sim.partition('first', 'second')).toThrow("hosts 'first' and 'second' share a machine");
    expect(() => sim.host('third', forever, { machine: 'first', outside: true })).toThrow("set 'outside' for both or for neither");
    const client = sim.host('client', (host) => host.request('second', null).catch(({ code }) => code as string));
    sim.partition('first', 'client');
    return client.finished;
  });
  expect(seen).toBe('timeout');
});

test('a host that joins a machine during a partition is cut off until it heals', async () => {
  const seen = await resultOf(async (sim) => {
    const serve = (host) => host.handle(() => 'reached');
    const request = (to: string) => (host) => host.request(to, null).catch(({ code }) => code as string);
    sim.host('first', forever);
    sim.host('db', serve);
    sim.partition('first', 'db');
    sim.host('late-server', serve, { machine: 'first' });
    const outward = await sim.host('late', request('db'), { machine: 'first' }).finished;
    const inward = await sim.host('beside-db', request('late-server'), { machine: 'db' }).finished;
    sim.heal();
    return [outward, inward, await sim.host('healed', request('db'), { machine: 'first' }).finished];
  });
  expect(seen).toEqual(['timeout', 'timeout', 'reached']);
});

test('they share its address and ports, and reach each other on localhost', async () => {
  const seen = await resultOf(async (sim) => {
    sim.host('first', forever);
    const serve = (port: number, address?: string) => () =>
      once(createServer((_request, response) => response.end('served')).listen(port, address), 'listening');
    await sim.host('local', serve(80, '127.0.0.1'), { machine: 'first' }).listening();
    await sim.host('public', serve(81), { machine: 'first' }).listening();
    const get = (url: string) => () => codeOf(fetch(url));
    return Promise.all([
      sim.host('near', get('http://localhost'), { machine: 'first' }).finished,
      sim.host('far', get('http://first')).finished,
      sim.host('by-name', get('http://public:81')).finished,
      sim.host('late', () => codeOf(serve(81)()), { machine: 'first' }).finished,
    ]);
  });
  expect(seen).toEqual(['no error', 'ECONNREFUSED', 'no error', 'EADDRINUSE']);
});

test('programs of two projects cannot share a machine', async () => {
  const [one, other] = [1, 2].map((nth) => join(projectWith({ 'main.cjs': `// ${nth}` }), 'main.cjs')) as [string, string];
  const scenario = simulation('two projects', async (sim) => {
    await sim.host('first', one).finished;
    await sim.host('second', other, { machine: 'first' }).finished;
  });
  const { run } = await runHere(plainCase(scenario), { scenario, faults: [] });
  expect(run.reason).toContain("host 'second' cannot share machine 'first', whose /app is another project");
});

test.each([
  ['first', 'TimeoutError'],
  ['second', 'TimeoutError'],
  ['apart', 200],
])('with %s isolated, a request to the second host of a machine gives %s', async (isolated, expected) => {
  let seen;
  const scenario = simulation('isolated', { faults: ['network/isolate'] }, async (sim) => {
    for (const name of ['first', 'apart']) sim.host(name, forever);
    await sim.host('second', () => void createServer((_, response) => response.end()).listen(80), { machine: 'first' }).listening();
    await sim.sleep(2_000);
    const request = () => fetch('http://second/', { signal: AbortSignal.timeout(2_000) });
    seen = await sim.host('client', () =>
      request().then(
        ({ status }) => status,
        ({ name }) => name,
      ),
    ).finished;
  });
  await prepareHere(scenario);
  const fault = {
    id: 'network/isolate',
    label: 'cut',
    params: { startMicros: 1_000_000, durationMicros: 5_000_000, nodes: [isolated], aim: 'nodes' },
  };
  await runHere({ ...draw(1, scenario, { faults }), faults: [fault] }, { scenario, faults });
  expect(seen).toBe(expected);
});
