import { expect, test } from 'vitest';
import { resultOf } from '../../../src/races/tolerances/fixtures/observed.js';
import { serialOf } from '../../../src/races/trial.js';
import { isTurnedAway, reasonOf } from './app-memory.js';

test.each([
  [500, 200, false],
  [500, 500, true],
  [200, 429, true],
])('a disturbed request with status %i and a retry with %i needs a new start: %s', (first, again, isCold) => {
  const observation = { results: [resultOf([], first)], retry: { results: [resultOf([], again)] } };
  expect(isTurnedAway({ ...serialOf(['act']), kind: 'drop' }, { observation })).toBe(isCold);
});

test.each([
  ['a', ['a', 'a'], /^the app keeps state/],
  ['b', ['a', 'a'], /^the host bank responds differently/],
  ['c', ['a', 'b'], /^the app or bank keeps state/],
  ['a\na', ['a', 'a'], /^the app or bank keeps state/],
])('a fake that responds %j to a warm service, and %j to new ones, gives the reason %s', (warm, cold, reason) => {
  const replied = (bank) => ({ replies: { bank } });
  expect(reasonOf('an id differs', replied(warm), cold.map(replied))).toMatch(reason);
});
