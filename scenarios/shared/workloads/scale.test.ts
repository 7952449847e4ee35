import { expect, it } from 'vitest';
import { randomOf } from '../../../src/sim/random.js';
import { drawSize } from './scale.js';

it('gives most seeds nothing, some a size in between, and a few a large one', () => {
  const sizes = Array.from({ length: 2_000 }, (_, seed) => drawSize(randomOf(seed), { large: 1_000, oneIn: 20 }));
  const shareOf = (isCounted) => sizes.filter(isCounted).length / sizes.length;
  expect(shareOf((size) => size === 0)).toBeCloseTo(0.76, 1);
  expect(shareOf((size) => size >= 1_000)).toBeCloseTo(0.05, 1);
  expect(shareOf((size) => size > 0 && size < 10)).toBeGreaterThan(0);
  expect(Math.max(...sizes)).toBeGreaterThan(1_000);
});
