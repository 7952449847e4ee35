import { expect, test } from 'vitest';
import { checkSeeds } from '../../runner/testing/check-seeds.js';
import { simulation } from './simulation.js';

test.each([
  [0, []],
  [1, ['left-down/old']],
  [2, []],
])('with crashesMax %i, a stopped host that keeps faults from the others has the caveats %j', async (crashesMax, expected) => {
  const scenario = simulation('deploy', { faults: 'swarm', crashesMax }, async (sim) => {
    const old = sim.host('old', (host) => host.handle(() => 1));
    await sim.sleep(1);
    await old.stop();
    sim.host('new', (host) => host.handle(() => 2));
    await sim.host('client', (host) => host.request('new', 1).catch(() => 0)).finished;
  });
  const texts = new Map<string, string>();
  await checkSeeds(scenario, { seeds: 20 }, {}, { onRun: ({ caveats = [] }) => caveats.forEach(({ id, text }) => texts.set(id, text)) });
  expect([...texts.keys()]).toEqual(expected);
  for (const text of texts.values()) expect(text).toContain("counts as down. Raise 'crashesMax'");
});
