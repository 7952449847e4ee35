import { expect, test } from 'vitest';
import { type CaseVerdict, failsAlike } from './case-verdict.js';

const failure = (more: Partial<CaseVerdict>): CaseVerdict => ({
  verdict: 'violation',
  invariant: 'x',
  signature: 'x: seen',
  traceHash: '',
  events: 1,
  effects: '',
  ...more,
});
const ended = (verdict: CaseVerdict['verdict'], reason: string): CaseVerdict =>
  failure({ verdict, invariant: null, signature: `${verdict}: ${reason}` });

test('two failures are alike if they violate the same invariant, even if what was seen differs', () => {
  expect(failsAlike(failure({}), failure({ signature: 'x: something else' }))).toBe(true);
  expect(failsAlike(failure({}), failure({ invariant: 'y' }))).toBe(false);
  expect(failsAlike(failure({}), failure({ verdict: 'pass', invariant: null }))).toBe(false);
});

test('two crashes are alike if their reasons are, but runs that have not converged may differ in what is pending', () => {
  expect(failsAlike(ended('crash', 'no such account'), ended('crash', 'no such account'))).toBe(true);
  expect(failsAlike(ended('crash', 'no such account'), ended('crash', 'out of memory'))).toBe(false);
  expect(failsAlike(ended('liveness', 'a call'), ended('liveness', 'an actor'))).toBe(true);
  expect(failsAlike(ended('liveness', 'a call'), ended('crash', 'a call'))).toBe(false);
});

test('a passing run is like no failure', () => {
  expect(failsAlike(ended('pass', ''), ended('pass', ''))).toBe(false);
});

test.each([
  ['a deposit was lost', 'two leaders at once', false],
  ['ann is overdrawn by #', 'bob is overdrawn by #', true],
  ['lost keys: a, b, c, d', 'lost keys: e', true],
  ['#', '#', true],
  ['the balance is wrong', '# != #', false],
])("the assertions '%s' and '%s' are alike: %s", (one, other, isAlike) => {
  const asserted = (message: string) => failure({ invariant: 'assert', signature: `assert: ${message}` });
  expect(failsAlike(asserted(one), asserted(other))).toBe(isAlike);
});
