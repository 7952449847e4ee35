import { expect, test } from 'vitest';
import { once, oneOf, wantsColour } from './flags.js';

test('a flag that is given twice is rejected, because one value would be ignored', () => {
  expect(once('seed')('1')).toBe('1');
  expect(once('seed')(undefined)).toBeUndefined();
  expect(() => once('seed')(['1', '2'])).toThrow('--seed is given 2 times (1, 2); give it once');
  expect(() => once('queue')(['redis://a', 'redis://:s3cret@b'])).toThrow('(redis://a, redis://***@b)');
  expect(() => once('seed')('')).toThrow('--seed is empty');
});

test('the error for an unknown word lists the allowed ones', () => {
  expect(oneOf('profile', ['none', 'all'], 'all')).toBe('all');
  expect(() => oneOf('profile', ['none', 'all'], 'some')).toThrow("--profile 'some' is not valid; choose one of none, all");
});

test('colours are used only on terminals, and not with NO_COLOR or --no-color', () => {
  expect(wantsColour(true, { isTTY: true }, {})).toBe(true);
  expect(wantsColour(true, { isTTY: true }, { NO_COLOR: '' })).toBe(true);
  expect(wantsColour(true, { isTTY: true }, { NO_COLOR: '1' })).toBe(false);
  expect(wantsColour(false, { isTTY: true }, {})).toBe(false);
  expect(wantsColour(true, {}, {})).toBe(false);
});
