import { expect, test } from 'vitest';
import { resultOf } from '../../../../src/races/tolerances/fixtures/observed.js';
import { serialOf } from '../../../../src/races/trial.js';
import { isTurnedAway } from './app-memory.js';

test.each([
  [500, 200, false],
  [500, 500, true],
  [200, 429, true],
])('a disturbed request with status %i and a retry with %i needs a new start: %s', (first, again, isCold) => {
  const observation = { results: [resultOf([], first)], retry: { results: [resultOf([], again)] } };
  expect(isTurnedAway({ ...serialOf(['act']), kind: 'drop' }, { observation })).toBe(isCold);
});
