import { array, integer, sample } from 'fast-check';
import { expect, test } from 'vitest';
import { checkSeeds } from '../../runner/testing/check-seeds.js';
import { simulation } from './simulation.js';
import { type AnyArbitrary, valuesAt } from './values.js';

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

test('an arbitrary whose simpler values are a plain iterator, as in fast-check 5, has the same paths', () => {
  const own = integer({ min: 0, max: 1_000 });
  const plain: AnyArbitrary<number> = {
    generate: (random, bias) => own.generate(random, bias),
    canShrinkWithoutContext: (value) => own.canShrinkWithoutContext(value),
    *shrink(value, context) {
      yield* own.shrink(value, context);
    },
  };
  for (const path of ['0', '0:1', '0:1:0', '0:999']) expect(valuesAt(plain, 5, path)).toEqual(sample(own, { seed: 5, path, numRuns: 1 }));
});
