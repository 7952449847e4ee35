import { expect, test } from 'vitest';
import { draw } from '../runner/cases/draw.js';
import { prepareHere, runHere } from '../runner/testing/run-here.js';
import { simulation } from '../src/simulation-api/simulation.js';
import { rollingRestart } from './crash/rolling-restart.js';

test('the next server is stopped only when the one before is back, even if that shuts down slowly', async () => {
  const nodes = ['a', 'b', 'c'];
  const scenario = simulation('slow to stop', async (sim) => {
    const serving = new Set<string>();
    for (const node of nodes) {
      sim.host(node, async (host) => {
        serving.add(node);
        host.lifecycle.onStop(async () => {
          serving.delete(node);
          sim.assert(serving.size >= 2, `only ${[...serving].join()} serve`);
          await host.sleep(500);
        });
        await host.sleep(3_600_000);
      });
    }
    await sim.sleep(20_000);
  });
  await prepareHere(scenario);
  const params = { startMicros: 1_000_000, durationMicros: 15_000_000, nodes, stepMicros: 20_000 };
  const drawn = { ...draw(0, scenario, { faults: [] }), profile: 'swarm', chaosMicros: 20_000_000 } as const;
  const faults = [{ id: rollingRestart.id, label: 'roll', params }];
  const { run } = await runHere({ ...drawn, faults }, { scenario, faults: [rollingRestart] });
  expect(run.violations).toEqual([]);
  expect(run).toMatchObject({ verdict: 'pass', faults: [{ fired: expect.toSatisfy((count: number) => count >= 3) }] });
});
