/** The faults at steps that seeds of a simulation draw. */
import { expect, test } from 'vitest';
import { draw } from '../runner/cases/draw.js';
import type { Run } from '../src/core/run.js';
import type { TraceEvent } from '../src/core/trace.js';
import { simulate } from '../src/sim/simulate.js';
import type { SimulationOptions, SimulationProgram } from '../src/simulation-api/sim.js';
import { simulation } from '../src/simulation-api/simulation.js';
import { faults } from './index.js';

const RARE = ['crash/rare-steps'];

/** A client sends ten requests through two relays to an outside service. One relay has a timeout that never fires. */
const relays =
  (timeoutMs = 1_000): SimulationProgram =>
  async (sim) => {
    sim.host('provider', (host) => host.handle(() => true), { outside: true });
    sim.host('back', (host) => host.handle(() => host.request('provider', 'call', { timeoutMs })));
    sim.host('front', (host) => host.handle(() => host.request('back', 'call')));
    await sim.host('client', async (host) => {
      for (let sent = 0; sent < 10; sent++) await host.request('front', 'call').catch(() => undefined);
    }).finished;
  };

async function* runs(program: SimulationProgram, options: SimulationOptions, seeds: number) {
  const scenario = simulation('relays', options, program);
  await scenario.prepare?.();
  for (let seed = 0; seed < seeds; seed++) {
    const drawn = draw(seed, scenario, { faults });
    const { run, trace } = await simulate(drawn, { scenario, faults, record: true });
    const again = async (): Promise<Run> => (await simulate(JSON.parse(JSON.stringify(run.case)), { scenario, faults })).run;
    yield { drawn, run, trace, again, placed: run.case.faults.filter(({ before }) => before !== undefined) };
  }
}

const isHeal = ({ body }: TraceEvent): boolean => 'phase' in body && body.phase === 'heal';

test('the faults that hit replace the chooser in the case, and repeat the run', { tags: 'slow' }, async () => {
  let scripts = 0;
  for await (const { run, again, placed } of runs(relays(), { faults: 'swarm' }, 60)) {
    expect((await again()).traceHash).toBe(run.traceHash);
    if (placed.length === 0) continue;
    scripts++;
    expect(run.case.faults.map(({ id }) => id)).not.toContain('crash/rare-steps');
  }
  expect(scripts).toBeGreaterThan(25);
  expect(scripts).toBeLessThan(55);
});

test('only servers are hit, and no more than crashesMax are down at once', { tags: 'slow' }, async () => {
  const hosts = new Set<string>();
  for await (const { trace, placed } of runs(relays(), { faults: RARE }, 60)) {
    for (const { before } of placed) hosts.add(before?.host ?? '');
    const down = new Set<string>();
    for (const { node, body } of trace) {
      if (body.type === 'kill' || body.type === 'pause') down.add(node);
      if (body.type === 'boot' || body.type === 'resume') down.delete(node);
      expect(down.size).toBeLessThanOrEqual(1);
    }
  }
  expect([...hosts].sort()).toEqual(['back', 'front']);
  for await (const { placed } of runs(relays(), { faults: 'swarm', crashesMax: 0 }, 20)) expect(placed).toEqual([]);
});

test('a list of faults gets only its own kinds at steps', async () => {
  const idsWith = async (list: readonly string[]): Promise<string[]> => {
    const ids = new Set<string>();
    for await (const { placed } of runs(relays(), { faults: list }, 20)) for (const { id } of placed) ids.add(id);
    return [...ids];
  };
  expect(await idsWith(['crash/kill'])).toEqual(['crash/kill']);
  expect(await idsWith(['network/isolate', 'network/loss'])).toEqual(['network/isolate']);
  expect(await idsWith(['network/loss'])).toEqual([]);
});

test('outages outlast a timeout of the program, although the workload takes milliseconds', { tags: 'slow' }, async () => {
  const longest = async (timeoutMs: number): Promise<number> => {
    let micros = 0;
    for await (const { placed } of runs(relays(timeoutMs), { faults: RARE }, 80)) {
      micros = Math.max(micros, ...placed.map(({ params }) => params.durationMicros));
    }
    return micros;
  };
  expect(await longest(1_000)).toBeLessThanOrEqual(24_000_000);
  expect(await longest(45_000)).toBeGreaterThan(45_000_000);
});

test.each([1, 40, 100])('the chaos phase covers the workload with %i ms of latency', async (latencyMs) => {
  for await (const { trace } of runs(relays(), { latencyMs }, 8)) {
    const lastAnswer = trace.findLast(({ node, body }) => node === 'client' && body.type === 'answer');
    expect(trace.find(isHeal)?.at).toBeGreaterThan(0.9 * (lastAnswer?.at ?? Number.POSITIVE_INFINITY));
  }
});
