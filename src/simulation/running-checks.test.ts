import { expect, test } from 'vitest';
import { checkSeeds } from '../../runner/testing/check-seeds.js';
import { NotReadyError } from './sim.js';
import { simulation } from './simulation.js';

test('a liveness check waits, and its failure says what is missing', async () => {
  const scenario = simulation('counting', async (sim) => {
    let count = 0;
    sim.host('counter', async (host) => {
      for (; count < 3; count++) await host.sleep(20);
    });
    const reaches = (goal: number) => () => count === goal || `the count is ${count}`;
    await sim.eventually('the count is 3', reaches(3), { withinMs: 1_000 });
    await sim.eventually('the count is 4', reaches(4), { withinMs: 1_000 });
  });
  const failure = await checkSeeds(scenario, { seeds: 1 }, {});
  expect(failure?.run.violations).toMatchObject([{ invariant: 'the count is 4', seen: 'the count is 3' }]);
});

test('an invariant that is skipped at every moment is a caveat', async () => {
  const scenario = simulation('skipping', async (sim) => {
    const readyAfter = (ms: number) => () => {
      if (sim.now() < ms) throw new NotReadyError('not yet');
    };
    sim.always('late', readyAfter(50));
    sim.always('never', readyAfter(Infinity));
    for (const ms of [100, 100]) await sim.sleep(ms);
  });
  const ids: string[] = [];
  await checkSeeds(scenario, { seeds: 1 }, {}, { onRun: ({ caveats = [] }) => void ids.push(...caveats.map(({ id }) => id)) });
  expect(ids).toEqual(['never-checked/never']);
});
