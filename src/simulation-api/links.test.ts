/** The network by hand, and `sim.buggify`. */
import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { checkSeeds } from '../../runner/testing/check-seeds.js';
import { prepareHere, runHere } from '../../runner/testing/run-here.js';
import { resultOf } from '../node/fixtures/result-of.js';
import { simulation } from '../node/simulation.js';
import type { HostContext, Sim } from './sim.js';

/** Three hosts that note the numbers which reach them. */
async function trio(sim: Sim) {
  const contexts = new Map<string, HostContext>();
  const seen: string[] = [];
  for (const name of ['a', 'b', 'c']) {
    sim.host(name, (host) => {
      contexts.set(name, host);
      host.transport.listen((from, [number]) => void seen.push(`${from}${name}${number}`));
      host.handle(() => null);
    });
  }
  await sim.sleep(200);
  const send = (from: string, to: string, ...numbers: number[]) =>
    numbers.forEach((one) => contexts.get(from)!.transport.send(to, Uint8Array.of(one)));
  const arrived = async (ms = 100) => (await sim.sleep(ms), seen.splice(0));
  return { send, arrived };
}
const FIXED = { latencyMs: 1 };

test('a partition may be one-way, and one link heals without the others', async () => {
  const result = await resultOf(async (sim) => {
    const { send, arrived } = await trio(sim);
    const all = async () => (['ab', 'ba', 'ac', 'ca'].forEach(([from, to]) => send(from!, to!, 1)), (await arrived()).sort());
    sim.partition('a', ['b', 'c'], { oneWay: true });
    const oneWay = await all();
    sim.partition('a', 'c');
    sim.heal('a', 'b');
    const healedOne = await all();
    sim.heal();
    return [oneWay, healedOne, await all()];
  }, FIXED);
  expect(result).toEqual([
    ['ba1', 'ca1'],
    ['ab1', 'ba1'],
    ['ab1', 'ac1', 'ba1', 'ca1'],
  ]);
});

test('held messages arrive in their order when they are released, including those that were on their way', async () => {
  const result = await resultOf(async (sim) => {
    const { send, arrived } = await trio(sim);
    send('a', 'b', 1);
    sim.hold('a', 'b', { oneWay: true });
    send('a', 'b', 2, 3, 4);
    send('b', 'a', 9);
    const held = await arrived(20_000);
    sim.release('a', 'b');
    send('a', 'b', 5);
    return [held, await arrived()];
  }, FIXED);
  expect(result).toEqual([['ba9'], ['ab1', 'ab2', 'ab3', 'ab4', 'ab5']]);
});

test('a connection survives being held for longer than it survives a partition', async () => {
  const result = await resultOf(async (sim) => {
    const { createServer } = process.getBuiltinModule('http');
    sim.host('server', () => void createServer((_request, response) => response.end('late')).listen(80));
    const client = sim.host('client', (host) => host.sleep(500).then(async () => (await fetch('http://server')).text()));
    await sim.sleep(200);
    sim.hold('client', 'server');
    await sim.sleep(9_000);
    sim.release('client', 'server');
    return [await client.finished, sim.now() > 9_000];
  }, FIXED);
  expect(result).toEqual(['late', true]);
});

test('a link has its own latency and loss', async () => {
  const result = await resultOf(async (sim) => {
    const { send, arrived } = await trio(sim);
    sim.link('a', 'b', { latencyMs: 500 });
    sim.link('a', 'c', { lossPercent: 100, oneWay: true });
    for (const [from, to] of ['ab', 'ac', 'ca']) send(from!, to!, 1);
    return [await arrived(450), await arrived(100)];
  }, FIXED);
  expect(result).toEqual([['ca1'], ['ab1']]);
});

test.each<readonly [(sim: Sim) => void, RegExp]>([
  [(sim) => sim.hold('test', 'nobody'), /there is no host 'nobody'/],
  [(sim) => sim.heal('test', undefined as never), /sim.heal needs two hosts/],
  [(sim) => sim.link('test', 'test', {}), /needs latencyMs or lossPercent/],
  [(sim) => sim.link('test', 'test', { lossPercent: 101 }), /lossPercent must be from 0 to 100/],
  [(sim) => sim.partition('test', 'test', { oneway: true } as never), /oneWay/],
])('wrong input is refused: %s', async (program, message) => {
  await expect(checkSeeds(simulation('wrong', program), { seeds: 1 })).rejects.toThrow(message);
});

test('sim.buggify takes a rare path in some seeds, and the case names its active points', async () => {
  let taken = 0;
  const scenario = simulation('rare', { faults: 'calm' }, async (sim) => {
    await sim.host('app', async () => void (taken = Array.from({ length: 200 }).filter(() => sim.buggify('retry')).length)).finished;
  });
  await prepareHere(scenario);
  const counts: number[] = [];
  for (let seed = 0; seed < 24; seed++) {
    const { run } = await runHere(draw(seed, scenario, { faults }), { scenario, faults });
    counts.push(taken);
    if (taken === 0) continue;
    expect(Object.keys(run.case.choices ?? {})).toEqual(['retry']);
    expect((await runHere(run.case, { scenario, faults })).run.traceHash).toBe(run.traceHash);
  }
  expect(counts.filter((count) => count > 0).length).toBeGreaterThan(1);
  expect(counts.filter((count) => count === 0).length).toBeGreaterThan(10);
});
