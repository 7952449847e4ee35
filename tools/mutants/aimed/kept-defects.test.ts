// @module-tag slow
import { expect, test } from 'vitest';
import { KEPT_DEFECTS } from './fixtures/kept-defects.js';
import { editsOf } from './defect.js';

const SEEDS_MAX = 60;

test.each(KEPT_DEFECTS.map((kept) => [kept.defect, kept]))('it is fixed, and would be found: %s', async (_, kept) => {
  let seed = 0;
  while (seed < SEEDS_MAX && !(await kept.shows(seed, editsOf(kept)))) seed++;
  expect(seed, `${SEEDS_MAX} seeds no longer find this defect; aim its search again`).toBeLessThan(SEEDS_MAX);
  expect(await kept.shows(seed, []), `seed ${seed} shows the bug on the unchanged runtime`).toBe(false);
});
