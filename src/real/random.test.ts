import { expect, test } from 'vitest';
import { randomContract } from '../fixtures/random-contract.js';
import { RealRandom } from './random.js';

randomContract('the host’s generator', { make: () => new RealRandom() });

test('refuses illegal lengths and ranges', () => {
  const random = new RealRandom();
  expect(() => random.bytes(-1)).toThrow(RangeError);
  expect(() => random.bytes(1.5)).toThrow(RangeError);
  expect(() => random.between(0.5, 2)).toThrow(RangeError);
});
