// @module-tag slow
// @own-process Each mutated runtime brings its own simulator.
import { expect, test } from 'vitest';
import { KEPT_DEFECTS } from './fixtures/kept-defects.js';
import { mutated } from './mutated-runtime.js';

const SEEDS_MAX = 60;

test.each(KEPT_DEFECTS.map((kept, nth) => [kept.defect, kept, nth]))('it is fixed, and would be found: %s', async (_, kept, nth) => {
  const broken = (await mutated(kept, 'fixtures/kept-defects.ts')).KEPT_DEFECTS[nth];
  let seed = 0;
  while (seed < SEEDS_MAX && !(await broken.shows(seed))) seed++;
  expect(seed, `${SEEDS_MAX} seeds no longer find this defect; aim its search again`).toBeLessThan(SEEDS_MAX);
  expect(await kept.shows(seed), `seed ${seed} shows the bug on the unchanged runtime`).toBe(false);
});
