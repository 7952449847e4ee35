import { array, integer } from 'fast-check';
import { expect, test } from 'vitest';
import { checkSeeds } from '../../runner/testing/check-seeds.js';
import { simulation } from './simulation.js';

test('a failure is shown with the simplest values that cause it', async () => {
  const scenario = simulation('all values are small', async (sim) => {
    const first = sim.draw(integer({ min: 0, max: 100 }));
    const others = sim.draw(array(integer({ min: 0, max: 1_000 })));
    await sim.sleep(1);
    sim.assert(
      others.every((one) => one < 500),
      `${first} and ${JSON.stringify(others)}`,
    );
  });
  const failure = await checkSeeds(scenario, { seeds: 50 }, {});
  expect(failure?.run.violations).toMatchObject([{ seen: '0 and [500]' }]);
});
