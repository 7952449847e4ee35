import { expect, test } from 'vitest';
import { wordsOf } from './happenings.js';

test.each([
  ['wrong rows in alpha: 1', 'alpha'],
  ['wrong rows in alpha.', 'alpha'],
  ['alpha=1, want 2', 'alpha'],
  ['user:1: expected 2', 'user:1'],
  ['cart:{7} and data.json differ', 'cart:{7}'],
])('the message %j names %s', (message, name) => {
  expect(wordsOf(message)).toContain(name);
});

test('a part of a key or of a file name is not a name', () => {
  expect([...wordsOf('user:1 data.json')]).toEqual(['user:1', 'data.json']);
});
