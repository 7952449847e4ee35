/** Branches of real runs, and a guided storm in this thread. */
// @module-tag slow
import { describe, expect, test } from 'vitest';
import { catalogue as kelpie } from '../../../scenarios/kelpie-catalogue.js';
import type { Case } from '../../../src/core/run.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { canonical, type TraceEvent } from '../../../src/core/trace.js';
import { randomOf } from '../../../src/sim/random.js';
import { simulate } from '../../../src/sim/simulate.js';
import type { SimulationOptions } from '../../../src/simulation-api/sim.js';
import { simulation } from '../../../src/simulation-api/simulation.js';
import { checkCase } from '../../cases/case-check.js';
import { find } from '../../cases/catalogue.js';
import { draw } from '../../cases/draw.js';
import { caseAt, type Plan } from '../storm/plan.js';
import { branchOf } from './branch.js';
import { GuidedBatches } from './guided-batches.js';
import { type Signal, SignalWatch } from './signal.js';

const { faults } = kelpie;
const STAGES = 4;

/** A lock with stages. Each opens when the server restarts while it handles one particular request, and a goal says so. */
async function stages(options: SimulationOptions = { faults: 'swarm' }): Promise<Scenario> {
  const scenario = simulation('stages', { latencyMs: 1, ...options }, async (sim) => {
    let stage = 0;
    let isArmed = false;
    let requests = 0;
    sim.host('server', (host) => {
      if (isArmed) stage++;
      isArmed = false;
      requests = 0;
      sim.assert(stage < STAGES, 'all stages are open');
      host.handle(async () => {
        isArmed = ++requests === 5;
        sim.sometimes(`armed in stage ${stage}`, isArmed);
        for (let left = 3; left > 0; left--) await host.sleep(5);
        isArmed = false;
        return true;
      });
    });
    await sim.host('client', async (host) => {
      for (let left = 6 * STAGES; left > 0; ) if (await host.request('server', 'turn', { timeoutMs: 5_000 }).catch(() => false)) left--;
    }).finished;
  });
  await scenario.prepare?.();
  return scenario;
}

async function watched(scenario: Scenario, drawn: Case, record = false) {
  const watch = new SignalWatch(scenario, drawn);
  const { run, trace } = await simulate(drawn, { scenario, faults, record, ...watch.beside() });
  return { run, trace, signal: watch.signalOf(run) };
}

/** Ends at the first failure. */
async function storm(scenario: Scenario, asked: Pick<Plan, 'seeds' | 'guided'>, size = 1) {
  const plan: Plan = {
    ...asked,
    scenarios: [scenario.id],
    profile: 'swarm',
    ownFaults: true,
    bug: null,
    from: 0,
    shard: { index: 1, of: 1 },
  };
  const catalogue = { ...kelpie, scenarios: [scenario] };
  const batches = new GuidedBatches(plan, catalogue, new Set(), size);
  const branches: Case[] = [];
  for (let batch = await batches.take(() => true); batch !== undefined; batch = await batches.take(() => true)) {
    const signals: [number, Signal][] = [];
    branches.push(...(batch.cases?.values() ?? []));
    for (const position of batch.positions) {
      const { signal } = await watched(scenario, batch.cases?.get(position) ?? caseAt(plan, position, catalogue));
      if (signal === undefined) return { failedAt: position, branches };
      // Workers finish in any order.
      signals.unshift([position, signal]);
    }
    await batch.end(new Map(signals));
  }
  return { failedAt: undefined, branches };
}

const lines = (trace: readonly TraceEvent[], keeps: (at: number) => boolean): string[] =>
  trace.filter(({ at }) => keeps(at)).map(({ at, node, body }) => `${at} ${node} ${canonical(body)}`);

describe.each([
  ['a simulation', stages, 24],
  ['a scenario with its own workload', async () => find('scenario', kelpie.scenarios, 'wal-recovery'), 6],
])('a branch of %s', (_, scenarioOf, seeds) => {
  test('is a valid case that repeats its run up to the moment, and differs later', async () => {
    const scenario = await scenarioOf();
    let differing = 0;
    for (let seed = 0; seed < seeds; seed++) {
      const random = randomOf(seed);
      const parent = await watched(scenario, draw(seed, scenario, { faults }), true);
      const moments = Object.values(parent.signal?.features ?? {}).flatMap((features) => [...features.values()]);
      if (parent.signal === undefined || moments.length === 0) continue;
      const prefix = { ...parent.signal, ...random.pick(moments) };
      const branch = branchOf(prefix, random, { scenario, faults, donors: [draw(seed + 100, scenario, { faults })] });
      if (branch === undefined) continue;
      checkCase(branch, { ...kelpie, scenarios: [scenario] });
      const child = await watched(scenario, branch, true);
      const chaosAt = parent.trace.find(({ body }) => 'phase' in body && body.phase === 'chaos')?.at ?? Number.NaN;
      const isBefore = (at: number): boolean => at < chaosAt + prefix.atMicros;
      expect(lines(child.trace, isBefore)).toEqual(lines(parent.trace, isBefore));
      if (child.run.traceHash !== parent.run.traceHash) differing++;
    }
    expect(differing).toBeGreaterThanOrEqual(seeds / 2);
  });
});

test('goals lead a storm through stages that plain seeds do not pass, whatever its batches', { tags: 'full' }, async () => {
  const scenario = await stages();
  const { failedAt } = await storm(scenario, { seeds: 500, guided: 75 });
  expect(failedAt).toBeDefined();
  expect((await storm(scenario, { seeds: 500, guided: 75 }, 8)).failedAt).toBe(failedAt);
  expect((await storm(scenario, { seeds: 2 * (failedAt ?? 0) })).failedAt).toBeUndefined();
});

test('branches get only the faults that a simulation names', { tags: 'full' }, async () => {
  const { branches } = await storm(await stages({ faults: ['network/isolate'] }), { seeds: 64, guided: 90 });
  const kinds = branches.flatMap((run) => run.faults.flatMap(({ id, params }) => params['actions'] ?? id));
  expect(new Set(kinds)).toEqual(new Set(['isolate', 'network/isolate']));
  expect((await storm(await stages({ faults: 'none' }), { seeds: 40, guided: 90 })).branches).toEqual([]);
});
