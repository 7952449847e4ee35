import { describe, expect, it } from 'vitest';
import type { TraceValue } from '../../../src/core/ports.js';
import { all, hasFormOf, isExactly, isSorted, mustFail } from './answer-checks.js';
import { combineOutcomes } from './history.js';
import { scriptedEnd } from './scripted-answers.js';

const FORM = { id: '', count: 0, is: false, after: null, tools: [{ name: '' }], accounts: { '*': 0 } };
const FITS = { id: 'a', count: -3, is: true, after: null, tools: [{ name: 'echo' }], accounts: { a1: 4, a2: 5 } };

describe('the form of an answer', () => {
  it('has the fields and the types of its example, and any values', () => {
    expect(hasFormOf(FORM)(FITS)).toBeUndefined();
    expect(hasFormOf(FORM)({ ...FITS, tools: [], accounts: {} })).toBeUndefined();
  });

  it.each<[TraceValue, RegExp]>([
    [{}, /^it\.id is missing$/],
    [null, /^it is null and has no fields$/],
    [{ ...FITS, id: null }, /^it\.id is null$/],
    [{ ...FITS, count: 0.5 }, /^it\.count is 0\.5 and no integer$/],
    [{ ...FITS, after: 'a' }, /^it\.after is "a"$/],
    [{ ...FITS, more: 1 }, /^it has a field more$/],
    [{ ...FITS, tools: [{ name: 'echo' }, {}] }, /^it\.tools\[1\]\.name is missing$/],
    [{ ...FITS, accounts: { a1: 'much' } }, /^it\.accounts\.a1 is "much" and no integer$/],
  ])('does not fit %j', (answer, flaw) => {
    expect(hasFormOf(FORM)(answer)).toMatch(flaw);
  });
});

it('finds lists that are not sorted, other values, and successes that cannot be', () => {
  expect(isSorted('marks')({ marks: ['a', 'b'] })).toBeUndefined();
  expect(isSorted('marks')({ marks: ['b', 'a'] })).toBe('a stands after b in marks');
  expect(isSorted('marks')({ marks: ['a', 'a'] })).toBe('a stands after a in marks');
  expect(all(isExactly(null), mustFail)(1)).toBe('it is 1 and not null');
  expect(all(isExactly(null), mustFail)(null)).toBe('the operation must fail');
});

it('all copies of a request that succeed have the same answer', () => {
  const first = { kind: 'ok', result: 1 } as const;
  const failed = { kind: 'error', error: { code: 'timeout' } } as const;
  expect(combineOutcomes([failed, first, first])).toEqual(first);
  expect(combineOutcomes([first, failed, { kind: 'ok', result: 2 }])).toEqual({ ...first, differs: 2 });
});

describe('the end of a message', () => {
  const end = (answer: string, iterations: number): Parameters<typeof scriptedEnd>[1] => ({ answer, error: null, iterations });
  const failure = (code: string, message: string, iterations: number): Parameters<typeof scriptedEnd>[1] => ({
    answer: null,
    error: { code, message },
    iterations,
  });
  const ADD = 'use echo {}\nuse add {"a":1,"b":2}';
  const ASK = 'use ask_agent {"agent":"g1","text":"hello"}';

  it.each([
    ['hello', end('You said: hello', 1)],
    [ADD, end('The last of 2 results: 3', 3)],
    ['use nothing {}', end('I have no tool nothing.', 1)],
    [ASK, end('The last of 1 results: You said: hello', 2)],
    [ASK, end('The last of 1 results: error: not-found: there is no agent g1', 2)],
    [ADD, end('The last of 3 results: error: not-found: there is no agent nobody-7', 4)],
    [ADD, failure('tools-timeout', 'tools call failed in 1 tries: timeout', 2)],
    [ADD, failure('iterations', 'the model asked for another tool after 5 iterations', 5)],
  ])('of %j may be %j', (text, ended) => {
    expect(scriptedEnd(text, ended)).toBeUndefined();
  });

  it.each([
    ['hello', end('', 1)],
    ['hello', end('You said: hello', 2)],
    [ADD, end('The last of 2 results: 4', 3)],
    [ADD, end('The last of 1 results: {}', 3)],
    [ASK, end('The last of 1 results: You said: goodbye', 2)],
    [ADD, end('The last of 3 results: 3', 4)],
    [ADD, failure('iterations', 'the model asked for another tool after 5 iterations', 4)],
    [ADD, failure('tools-timeout', 'model chat failed in 1 tries: timeout', 2)],
    [ADD, failure('tools-timeout', 'tools call failed in 1 tries: timeout', 0)],
  ])('of %j cannot be %j', (text, ended) => {
    expect(scriptedEnd(text, ended)).toMatch(/.{10,}/);
  });
});
