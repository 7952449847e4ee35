import { expect, test } from 'vitest';
import { DEPTH_MAX, isTooDeep } from './nesting.js';
import { structured } from './sources.js';

const nested = (depth: number): string => `${'[{"a":'.repeat(depth / 2)}1${'}]'.repeat(depth / 2)}`;

test.each([
  ['at the limit', nested(DEPTH_MAX), false],
  ['above the limit', `[${nested(DEPTH_MAX)}]`, true],
  ['side by side', `[${nested(DEPTH_MAX - 2)},${nested(DEPTH_MAX - 2)}]`, false],
  ['within a string', JSON.stringify([`"${'['.repeat(3 * DEPTH_MAX)}`]), false],
  ['after a string that ends with a backslash', `["\\\\",${nested(DEPTH_MAX)}]`, true],
])('brackets %s', (_, json, expected) => {
  expect(isTooDeep(json)).toBe(expected);
  expect(structured(json) === json).toBe(expected);
});
