import { expect, test } from 'vitest';
import { draw } from '../runner/cases/draw.js';
import { simulate } from '../src/sim/simulate.js';
import { simulation } from '../src/simulation-api/simulation.js';
import { faults } from './index.js';

/** Servers without disks, each of which tells the others something twice a second. */
async function cluster(servers: readonly string[]) {
  const scenario = simulation('cluster', { faults: ['network/isolate'] }, async (sim) => {
    for (const name of servers) {
      sim.host(name, async (host) => {
        host.handle(() => true);
        for (;;) {
          await host.sleep(500);
          for (const peer of servers) if (peer !== name) void host.request(peer, 'news').catch(() => undefined);
        }
      });
    }
    await sim.host('client', (host) => Promise.allSettled(servers.map((name) => host.request(name, 'read')))).finished;
    await sim.sleep(5_000);
  });
  await scenario.prepare?.();
  const drawn = Array.from({ length: 40 }, (_, seed) => draw(seed, scenario, { faults }));
  return { scenario, rotating: drawn.filter((one) => one.faults.some(({ params }) => params['rotates'] === 1)) };
}

test('each isolation of a rotation ends the one before, and the case repeats the run', async () => {
  const { scenario, rotating } = await cluster(['a', 'b', 'c']);
  let endedEarly = 0;
  for (const drawn of rotating) {
    const { run, trace } = await simulate(drawn, { scenario, faults, record: true });
    const rotated = new Map(run.case.faults.filter(({ untilNext }) => untilNext).map(({ label, params }) => [label, params]));
    let out;
    for (const { at, body } of trace) {
      if (!('label' in body && 'action' in body) || !rotated.has(String(body.label))) continue;
      if (body.action === 'begins') expect(out).toBeUndefined();
      else if (at < out) endedEarly++;
      out = body.action === 'begins' ? at + (rotated.get(String(body.label))?.durationMicros ?? 0) : undefined;
    }
    expect((await simulate(JSON.parse(JSON.stringify(run.case)), { scenario, faults })).run.traceHash).toBe(run.traceHash);
  }
  expect(endedEarly).toBeGreaterThan(20);
});

test('two servers have no majority to go on, and get no rotation', async () => {
  expect((await cluster(['a', 'b'])).rotating).toEqual([]);
});
