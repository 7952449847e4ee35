import { expect, test } from 'vitest';
import { withDifference } from './differences.js';
import { problemsOf } from './verdict.js';

const result = (name, hasPassed) => ({ file: 'a.test.ts', test: name, hasPassed, message: 'why' });

test('every failure is a problem, and so is a run without a passing test', () => {
  expect(problemsOf([result('a', true), result('b', undefined)])).toEqual([]);
  expect(problemsOf([result('a', true), result('b', false)])).toEqual(['broken: a.test.ts > b\nwhy']);
  expect(problemsOf([result('a', undefined)])).toHaveLength(1);
});

test('a difference changes exactly one place', () => {
  const edited = (released) => withDifference('toBe(1); toBe(2);', { file: 'a.test.ts', released, today: '$&', corrected: 'a false pass' });
  expect(edited('2')).toBe('toBe(1); toBe($&);');
  expect(() => edited('toBe')).toThrow('2 times');
  expect(() => edited('3')).toThrow('0 times');
});
