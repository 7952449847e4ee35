import { expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { faultBefore, type StepAction } from '../../../faults/step-actions.js';
import { simulate } from '../../../src/sim/simulate.js';
import { simulation } from '../../../src/simulation-api/simulation.js';
import { workload } from '../../../src/simulation-api/workloads/workload.js';
import { draw } from '../../cases/draw.js';
import { StepTally, StepWatch } from './step-coverage.js';

const RECEIVE = 'start > receive request ping from client';
const SEND = 'receive request ping from client > send response true to client';

test('a storm counts the steps of servers, with replicas as one, and names those without a fault', async () => {
  const scenario = simulation('pings', async (sim) => {
    for (const name of ['n1', 'n2']) sim.host(name, (host) => host.handle(() => true));
    await sim.host('client', async (host) => {
      for (const name of ['n1', 'n2']) await host.request(name, 'ping').catch(() => undefined);
    }).finished;
  });
  await scenario.prepare?.();
  const [watch, tally] = [new StepWatch(), new StepTally()];
  const add = async (host: string, step: string, action: StepAction): Promise<void> => {
    const script = [faultBefore({ host, step, occurrence: 1 }, { action, durationMicros: 1_000 })];
    const drawn = { ...draw(0, scenario, { faults, chaosMicros: 10_000_000 }), faults: script };
    const { onStep } = watch.observersOf(drawn, scenario) ?? expect.unreachable();
    tally.add(watch.sightings((await simulate(drawn, { scenario, faults, onStep })).run.case), '');
  };
  expect(tally.figures()).toBeUndefined();
  await add('n1', SEND, 'kill');
  await add('n2', SEND, 'power-loss');
  await add('n2', SEND, 'pause');
  await add('n1', 'a step > that no run reaches', 'isolate');
  expect(tally.figures()).toEqual({ seen: 2, crashed: 1, paused: 1, isolated: 0, neverHit: [`n#: ${RECEIVE}`] });
});

test('of a workload, only the steps under faults count', async () => {
  const scenario = workload('counts', { guarantee: 'counter', operations: 8 }, (sim) => {
    let count = 0;
    sim.host('node', (host) => host.handle((amount) => (count += Number(amount))));
    return {
      nodes: ['node'],
      add: (amount, { host }) => host.request('node', amount),
      read: async ({ host }) => Number(await host.request('node', 0)),
    };
  });
  await scenario.prepare?.();
  const watch = new StepWatch();
  const unreached = faultBefore(
    { host: 'node', step: 'a step > that no run reaches', occurrence: 1 },
    { action: 'kill', durationMicros: 1_000 },
  );
  const drawn = { ...draw(0, scenario, { faults }), faults: [unreached] };
  const { onStep, listener } = watch.observersOf(drawn, scenario) ?? expect.unreachable();
  const { run } = await simulate(drawn, { scenario, faults, onStep, listeners: [listener] });
  const seen = watch.sightings(run.case)?.seen?.join('\n');
  expect(seen).toContain('from client-');
  expect(seen).not.toMatch(/from (setup|final)-client/);
});
