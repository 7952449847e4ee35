import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { scaled } from '../../fixtures/effort.js';
import type { HistoryEvent, Invocation } from '../histories/history.js';
import { checkHistory, mayBeLinearizable } from '../histories/history-models.js';
import type { Json } from '../linearizability/value-text.js';
import { checkWeak, isWeak, type WeakModelName } from './check-weak.js';

type Step = readonly [f: string, value: Json, result?: Json, type?: HistoryEvent['type']];

function invocationOf([f, value, result = value, type = 'ok']: Step, callAt: number, answerAt: number): Invocation {
  const call: HistoryEvent = { line: callAt, type: 'invoke', process: String(callAt), f, value, fields: {} };
  return { call, answer: { ...call, line: answerAt, type, value: result }, callAt, answerAt };
}

const serial = (steps: readonly Step[]): Invocation[] => steps.map((step, at) => invocationOf(step, 2 * at, 2 * at + 1));
const check = (model: WeakModelName, invocations: readonly Invocation[], initial?: Json) =>
  checkWeak(model, { file: 'h', invocations, initial });
const read = (result: Json): Step => ['read', null, result];
const dequeue = (result: Json): Step => ['dequeue', null, result];

// biome-ignore format: a table
const CASES: readonly (readonly [WeakModelName, string, readonly Step[]])[] = [
  ['set-full', 'yes', [['add', 1], read([1])]],
  ['set-full', 'yes stale', [['add', 1], read([]), read([1])]],
  ['set-full', 'yes recovered', [['add', 1, 1, 'info'], read([]), read([1])]],
  ['set-full', 'no lost', [['add', 1], read([1]), read([])]],
  ['set-full', 'no lost recovered', [['add', 1, 1, 'info'], read([1]), read([])]],
  ['set-full', 'no unexpected', [read([1]), ['add', 1], read([1])]],
  ['set-full', 'no aborted recovered', [['add', 1, 1, 'fail'], read([1])]],
  ['set-full', 'no duplicated', [['add', 1], read([1, 1])]],
  ['set-full', 'unknown never-read', [['add', 1]]],
  ['set-full', 'no lost', [['add', ['x', 1]], ['add', ['y', 1]], ['read', ['x', null], ['x', [1]]], ['read', ['y', null], ['y', []]]]],
  ['jepsen-set', 'yes', [['add', 1], read([7]), read([1])]],
  ['jepsen-set', 'no lost', [['add', 1], read([1]), read(null)]],
  ['jepsen-set', 'unknown never-read', [read([]), ['add', 1]]],
  ['total-queue', 'yes duplicated', [['enqueue', 1], dequeue(1), dequeue(1), dequeue(null)]],
  ['total-queue', 'yes recovered', [['enqueue', 1, 1, 'info'], ['enqueue', 2, 2, 'info'], ['drain', null, [2]]]],
  ['total-queue', 'no lost', [['enqueue', 1], ['enqueue', 1], dequeue(1)]],
  ['total-queue', 'no unexpected', [dequeue(1)]],
  ['total-queue', 'no aborted recovered', [['enqueue', 1, 1, 'fail'], dequeue(1)]],
  ['unique-ids', 'yes', [['generate', null, 1], ['generate', null, '1'], ['generate', null, 1, 'info']]],
  ['unique-ids', 'no duplicated', [['generate', null, 1], ['generate', null, 1]]],
  ['jepsen-counter', 'yes', [['add', 2], ['add', 4, 4, 'info'], read(6), read(2)]],
  ['jepsen-counter', 'no out-of-bounds', [['add', 2, 2, 'fail'], read(2)]],
  ['jepsen-counter', 'unknown', [['add', 2]]],
  ['jepsen-bank', 'yes', [read({ a: 5, b: 5 }), read({ a: 0, b: 10 })]],
  ['jepsen-bank', 'no wrong-total negative', [read({ a: 5, b: 5 }), read({ a: -1, b: 5 })]],
  // The least input: nothing here could have been wrong.
  ['set-full', 'unknown', [read([])]],
  ['jepsen-set', 'unknown', [['add', 1, 1, 'info'], read([])]],
  ['total-queue', 'unknown', [['enqueue', 1, 1, 'fail'], dequeue(null), ['drain', null, []]]],
  ['unique-ids', 'unknown', [['generate', null, 1], ['generate', null, 1, 'info']]],
  ['jepsen-counter', 'unknown', [read(0), ['add', 2]]],
  ['jepsen-counter', 'unknown', [['add', 2, 2, 'info'], read(0)]],
  ['jepsen-bank', 'unknown', [['transfer', null], read({ a: 3, b: 999 })]],
  ['jepsen-bank', 'unknown', [read({}), read({})]],
  ['jepsen-bank', 'no negative', [read({ a: -3 })]],
  // One key that has compared something is enough.
  ['jepsen-counter', 'yes', [['add', ['x', 1]], ['read', ['x', null], ['x', 1]], ['read', ['y', null], ['y', 0]]]],
  // Sums are exact, unless the balances are rounded floats.
  ['jepsen-bank', 'yes', [read({ a: 0.3, b: 0 }), read({ a: 0.1, b: 0.2 }), read({ a: 0.1 + 0.2, b: 0 })]],
  ['jepsen-bank', 'no wrong-total', [read({ a: 1e15, b: 0.02 }), read({ a: 1e15, b: 0.01 })]],
  ['jepsen-bank', 'no wrong-total', [read({ a: 0.3, b: 0 }), read({ a: 0.1 + 0.2, b: 1e-9 })]],
  ['jepsen-bank', 'yes', [read({ a: 2n ** 60n, b: 1 }), read({ a: 2n ** 60n + 1n, b: 0 })]],
  ['jepsen-bank', 'no wrong-total', [read({ a: 2n ** 60n, b: 1 }), read({ a: 2n ** 60n, b: 0 })]],
  ['jepsen-bank', 'yes', [read({ a: 1, b: 0 }), read({ a: '0.99999999999999999999M', b: 1e-20 })]],
  ['jepsen-bank', 'no unexpected', [read({ a: 1, b: 0 }), read({ a: 1, b: Number.NaN })]],
];

test.each(CASES)('%s: %s, in case %#', (model, expected, steps) => {
  const { verdict, violations, allowed } = check(model, serial(steps));
  expect([verdict, ...[...violations, ...allowed].map(({ kind }) => kind)].join(' ')).toBe(expected);
});

test('initial balances fix the accounts and the total', () => {
  expect(check('jepsen-bank', serial([read({ a: 5, c: 4 })]), { a: 5, b: 5 }).violations.map(({ kind }) => kind)).toEqual([
    'unexpected',
    'wrong-total',
  ]);
});

test('initial balances are what the only read is compared with', () => {
  expect(check('jepsen-bank', serial([read({ a: 0.1, b: 0.2 })]), { a: 0.3, b: 0 }).verdict).toBe('yes');
  expect(check('jepsen-bank', serial([read({ a: 0.1, b: 0.25 })]), { a: 0.3, b: 0 }).violations[0]?.text).toContain('total 0.35, not 0.3');
});

const EMPTY: Step = ['dequeue', null, null, 'fail'];

test.each<[string, readonly Step[], boolean]>([
  ['stops while values come', [EMPTY, dequeue(1)], true],
  ['ends with dequeues that fail', [dequeue(1), EMPTY, EMPTY], false],
  ['ends with a drain without a response', [dequeue(1), ['drain', null, null, 'info']], false],
  ['is empty after a dequeue without a response', [['dequeue', null, null, 'info'], dequeue(1), dequeue(null)], false],
  ['never dequeues', [], false],
])('the order of a queue that %s', (_, steps, isEnough) => {
  const history = serial([['enqueue', 1], ['enqueue', 2], ...steps]);
  expect(checkHistory('total-queue', 'h', history, 1_000).result.verdict).toBe('yes');
  expect(check('total-queue', history).whyOrderIsNotEnough === undefined).toBe(isEnough);
});

test('a lost element needs no search through the adds around it', () => {
  const adds = Array.from({ length: 40 }, (_, at) => invocationOf(['add', at], at, 100 + at));
  const last = invocationOf(read(adds.slice(1).map(({ call }) => call.value)), 200, 201);
  expect(checkHistory('set-full', 'h', [...adds, last], 2_000).result.verdict).toBe('no');
});

test('wrong input is named', () => {
  expect(() => check('set-full', serial([read(3)]))).toThrow('h, line 1: field value of read is 3; it must be a list or a set');
  expect(() => check('total-queue', serial([read(3)]))).toThrow('this model has no operation read');
  expect(() => check('total-queue', [], 1)).toThrow('--initial does not work');
});

test('a set with removals is left to the linearizability checker', () => {
  expect([['add'], ['remove']].map(([f = '']) => isWeak('set-full', { invocations: serial([[f, 1]]) }))).toEqual([true, false]);
});

describe('against brute force', () => {
  const outcome = fc.constantFrom<HistoryEvent['type']>('ok', 'ok', 'info', 'fail');
  /** Operations that overlap at random, in the order of their calls. */
  const historyOf = (step: fc.Arbitrary<Step>): fc.Arbitrary<Invocation[]> =>
    fc
      .array(fc.tuple(step, fc.nat(3)), { maxLength: 7 })
      .map((steps) => steps.map(([one, length], at) => invocationOf(one, 100 * at, 100 * (at + length) + 1 + at)));
  const subsets = <T>(items: readonly T[]): T[][] =>
    items.reduce<T[][]>((all, item) => all.flatMap((some) => [some, [...some, item]]), [[]]);
  const holds = <T>(arbitrary: fc.Arbitrary<T>, body: (value: T) => void): void =>
    fc.assert(fc.property(arbitrary, body), { seed: 1, numRuns: scaled(2_000) });
  const ok = (all: readonly Invocation[], f: string): Invocation[] => all.filter((one) => one.call.f === f && one.answer?.type === 'ok');
  const possible = (all: readonly Invocation[], f: string): Invocation[] =>
    all.filter((one) => one.call.f === f && one.answer?.type !== 'fail');
  const endsBefore = (one: Invocation, other: Invocation): boolean => one.answer?.type === 'ok' && Number(one.answerAt) < other.callAt;

  test('a counter read lies between the sums of the sets of adds that it may have seen', () => {
    const add = fc.tuple(fc.integer({ min: -3, max: 3 }), outcome).map(([amount, type]): Step => ['add', amount, amount, type]);
    holds(historyOf(fc.oneof(add, fc.integer({ min: -3, max: 4 }).map(read))), (history) => {
      const wrong = ok(history, 'read').filter((one) => {
        const begun = possible(history, 'add').filter(({ callAt }) => callAt < Number(one.answerAt));
        const sums = subsets(begun)
          .filter((seen) => begun.every((other) => seen.includes(other) || !endsBefore(other, one)))
          .map((seen) => seen.reduce((sum, { call }) => sum + Number(call.value), 0));
        return Number(one.answer?.value) < Math.min(...sums) || Number(one.answer?.value) > Math.max(...sums);
      });
      expect(new Set(check('jepsen-counter', history).violations.flatMap(({ invocations }) => invocations))).toEqual(new Set(wrong));
    });
  });

  test('a queue is valid if some choice of its unknown enqueues explains the deliveries', () => {
    const enqueue = fc.tuple(fc.nat(2), outcome).map(([value, type]): Step => ['enqueue', value, value, type]);
    holds(historyOf(fc.oneof(enqueue, fc.nat(2).map(dequeue))), (history) => {
      const out = ok(history, 'dequeue').map(({ answer }) => answer?.value);
      const explains = (applied: readonly Invocation[]): boolean =>
        ok(history, 'enqueue').every((one) => applied.includes(one)) &&
        [0, 1, 2].every((value) => {
          const put = applied.filter(({ call }) => call.value === value).length;
          const taken = out.filter((one) => one === value).length;
          return put === 0 ? taken === 0 : taken >= put;
        });
      const result = check('total-queue', history);
      expect(result.verdict !== 'no').toBe(subsets(possible(history, 'enqueue')).some(explains));
      expect(result.verdict === 'yes' && out.length === 0).toBe(false);
      if (!mayBeLinearizable('total-queue', result)) expect(checkHistory('total-queue', 'h', history, 100_000).result.verdict).toBe('no');
    });
  });

  test('a set of one element has no violation and no stale read exactly if it is linearizable', () => {
    const add = outcome.map((type): Step => ['add', 1, 1, type]);
    holds(historyOf(fc.oneof(add, fc.subarray([1]).map(read))), (history) => {
      const { violations, allowed } = check('set-full', history);
      const isClean = violations.length === 0 && allowed.every(({ kind }) => kind !== 'stale');
      expect(isClean).toBe(checkHistory('set', 'h', history, 100_000).result.verdict === 'yes');
    });
  });
});
