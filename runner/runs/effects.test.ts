import { expect, test } from 'vitest';
import { EffectsHash } from './effects.js';

test.each([
  ['a program that ends itself', ['boot', 'exit'], [false, true]],
  ['a program that a fault stops', ['boot', 'stop', 'exit'], [false, false, false]],
  ['one that ends itself after a restart', ['stop', 'exit', 'boot', 'exit'], [false, false, false, true]],
])('effects of %s', (_, types, expected) => {
  const effects = new EffectsHash();
  expect(types.map((type, at) => effects.add({ at, node: 'a', body: { type } }))).toEqual(expected);
});
