import { expect, test } from 'vitest';
import type { HistoryEvent, HistoryValue, Invocation } from './history.js';
import { checkHistory } from './history-models.js';
import { checkTransactionHistory } from './transaction-history.js';

type Operation = readonly [f: string, input: HistoryValue, result: HistoryValue];

const concurrent = (...operations: readonly Operation[]): Invocation[] =>
  operations.map(([f, value, result], at) => {
    const call: HistoryEvent = { line: at, type: 'invoke', process: `c${at}`, f, value, fields: {} };
    return { call, answer: { ...call, type: 'ok', value: result }, callAt: 0, answerAt: 1 };
  });

test.each([
  [[2, 1], 'yes'],
  [[1, 0], 'yes'],
  [['OK', null], 'yes'],
  [[1, 1], 'no'],
  [[0, 0], 'no'],
  [[0, 2], 'no'],
])('increments that return %j: %s', (results, verdict) => {
  const history = concurrent(...results.map((result): Operation => ['increment', null, result]));
  expect(checkHistory('counter', 'test', history, 1_000).result.verdict).toBe(verdict);
});

test('results that repeat their inputs are acknowledgements in a file, or beside a read', () => {
  const adds = concurrent(['add', 1, 1], ['add', 1, 1]);
  expect(checkHistory('counter', 'test', adds, 1_000).result.verdict).toBe('no');
  expect(checkHistory('counter', 'test', adds, { stepsMax: 1_000, isFromFile: true }).result.verdict).toBe('yes');
  expect(checkHistory('counter', 'test', [...adds, ...concurrent(['read', null, 2])], 1_000).result.verdict).toBe('yes');
});

test.each([
  ['cas', 'cas', [null, 1]],
  ['kv', 'cas', ['x', [null, 1]]],
  ['mutex', 'acquire', null],
  ['agent', 'create', ['x', 1]],
] as const)('%s: %s returns false only if its condition does not hold', (model, f, input) => {
  const verdictOf = (...results: readonly boolean[]): string =>
    checkHistory(model, 'test', concurrent(...results.map((result): Operation => [f, input, result])), 1_000).result.verdict;
  expect([verdictOf(false, true), verdictOf(true, true), verdictOf(false)]).toEqual(['yes', 'no', 'no']);
});

test.each([
  ['register', 'no'],
  ['list-append', 'yes'],
])('a transaction that reads [] from a %s that nobody wrote: %s', (model, verdict) => {
  const history = concurrent(['txn', [['r', 'x', null]], [['r', 'x', []]]]);
  const bounds = { consistency: 'serializable', stepsMax: 1_000, initial: null } as const;
  expect(checkTransactionHistory('test', history, bounds, model).result.verdict).toBe(verdict);
});

test('the response to a transaction cannot drop its writes', () => {
  const history = concurrent(['txn', [['append', 'x', 1]], []]);
  expect(() => checkTransactionHistory('test', history, { consistency: 'serializable', stepsMax: 1_000, initial: null })).toThrow(
    'lacks some of its writes',
  );
});

test.each([
  [1, 1, 'yes'],
  [201, 200, 'yes'],
  [10, 10, 'no'],
])('beside a read, updates may return a row count or a status: %i and %i, %s', (first, second, verdict) => {
  const history = concurrent(['add', 5, first], ['add', 5, second], ['read', null, 10]);
  expect(checkHistory('counter', 'test', history, 1_000).result.verdict).toBe(verdict);
});
