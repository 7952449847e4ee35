import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { prepareHere, runHere } from '../../runner/testing/run-here.js';
import { simulation } from './simulation.js';

test('no request times out on the slowest network without faults, also when it causes others', async () => {
  const scenario = simulation('relay', async (sim) => {
    sim.host('store', (host) => host.handle((request) => request));
    sim.host('relay', (host) => host.handle((request) => host.request('store', request)));
    await sim.host('client', (host) => host.request('relay', 'hello')).finished;
  });
  await prepareHere(scenario);
  const drawn = draw(0, scenario, { faults });
  const slowest = { latencyMicrosMin: 42_000, latencyMicrosMax: 83_000, jitterMicros: 21_000, tailOneIn: 1, tailMicros: 1_000_000 };
  const { run } = await runHere({ ...drawn, network: { ...slowest, bytesPerSecond: 1_250_000 } }, { scenario, faults });
  expect(run).toMatchObject({ verdict: 'pass' });
});
