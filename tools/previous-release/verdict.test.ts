import { expect, test } from 'vitest';
import { namePattern, problemsOf } from './verdict.js';

const result = (name: string, hasPassed: boolean | undefined) => ({ file: 'a.test.ts', test: name, hasPassed, message: 'why' });
const LISTED = [{ file: 'a.test.ts', test: 'b', corrected: 'a false pass' }];
const STALE = ['listed as a difference, but does not fail: a.test.ts > b'];

test.each([
  ['a listed failure', [result('b', false)], true, []],
  ['a listed test that was skipped', [result('b', undefined)], true, []],
  ['a listed test outside of the sample', [], false, []],
  ['another failure', [result('b', false), result('c', false)], true, ['broken: a.test.ts > c\nwhy']],
  ['a listed test that passes', [result('b', true)], false, STALE],
  ['a listed test that does not exist', [], true, STALE],
])('%s', (_what, results, isWhole, problems) => expect(problemsOf([result('a', true), ...results], LISTED, isWhole)).toEqual(problems));

test('a run without a passing test checks nothing', () => expect(problemsOf([result('a', undefined)], [], true)).toHaveLength(1));

test('only a difference that is marked is skipped', () => {
  const differences = [...LISTED, { file: 'a.test.ts', test: 'a (slow) one', corrected: 'a refusal', isSkipped: true }];
  const running = (wanted?: string) =>
    ['b', 'a (slow) one', 'a (slow) one too'].filter((name) => name.match(namePattern(differences, wanted)));
  expect([running(), running('slow')]).toEqual([['b', 'a (slow) one too'], ['a (slow) one too']]);
});
