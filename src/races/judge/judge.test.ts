import { describe, expect, test } from 'vitest';
import type { Fact } from '../facts.js';
import { rearranged } from '../tolerances/order.js';
import { serialOf } from '../trial.js';
import { Comparer } from './comparer.js';
import { Judge } from './judge.js';
import { withLearned } from './learning.js';
import { markerOf } from './masked.js';

const NONE = { volatile: [], names: [], ignored: [], times: { moving: [], inSeconds: [], jittered: [] } };
const outcomeOf = (state: Fact[]) => ({ results: [], state });
const learnedFrom = (...states: Fact[][]) => new Comparer(withLearned(NONE, [states.map(outcomeOf)]));
const judgeOf = (rules: object, ...serials: Fact[][]) =>
  new Judge(
    new Comparer({ ...NONE, ...rules }),
    serials.map((state, at) => ({ serial: serialOf(Array(at).fill('a')), outcomes: [outcomeOf(state)] })),
  );

describe.each([
  ['an ISO string', (ms: number) => new Date(ms).toISOString()],
  ['milliseconds', (ms: number) => ms],
  ['seconds', (ms: number) => Math.floor(ms / 1_000)],
])('a time as %s', (_name, write) => {
  const START = Date.UTC(2026, 0, 1);
  /** A trial of 3 s that begins at this second stores a time so many seconds ahead. */
  const run = (atS: number, aheadS: number): Fact[] => {
    const fromMs = START + atS * 1_000;
    return [
      [
        'leases',
        { end: write(fromMs + aheadS * 1_000) },
        { span: { fromMs, toMs: fromMs + 3_000, setup: { fromMs: START, toMs: START } } },
      ],
    ];
  };

  test('keeps its offset from the clock, within the duration of the trial', () => {
    const comparer = learnedFrom(run(5, 600), run(9, 600));
    expect([run(200, 602), run(200, 630), run(7, 570)].map((other) => comparer.isEqual(run(5, 600), other))).toEqual([true, false, false]);
  });

  test('is exact if the clock does not move it', () =>
    expect(learnedFrom(run(5, 600), run(9, 596)).isEqual(run(5, 600), run(5, 602))).toBe(false));

  test('with a random part is compared by its day', () => {
    const comparer = learnedFrom(run(5, 600), run(9, 900));
    expect([run(5, 700), run(5, 90_000)].map((other) => comparer.isEqual(run(5, 600), other))).toEqual([true, false]);
  });
});

test('a random value masks its own cell, and not its column', () => {
  const state = (size: string, tag: string): Fact[] => [
    ['settings', { name: 'size', value: size }],
    ['settings', { name: 'tag', value: tag }],
  ];
  const comparer = learnedFrom(state('10', 'x'), state('10', 'y'));
  expect([state('35', 'z'), state('30', 'z')].map((other) => comparer.isEqual(state('35', 'w'), other))).toEqual([true, false]);
});

test.each([
  ['abc', 'abcd', false],
  ['abc', 'dabc', false],
  ['abc', 'ac', false],
  ['abc', 'bcd', false],
  ['abc', 'cab', true],
  ['abc', 'adbc', true],
])('a list that goes from %s to %s has an order that is data: %s', (before, after, isData) => {
  const state = (list: string): Fact[] => [['lists', { items: list.split('') }]];
  const ordered = rearranged(state(before), state(after), new Comparer(NONE));
  expect(new Comparer({ ...NONE, ordered }).isEqual(state('xy'), state('yx'))).toBe(!isData);
});

test('a value that equal runs share by accident is masked too', () => {
  const log = (...durations: number[]): Fact[] => durations.map((ms) => ['log', { path: '/', ms }]);
  expect(learnedFrom(log(9, 3), log(8, 3)).isEqual(log(9, 3), log(300, 310))).toBe(true);
});

describe('an excuse', () => {
  const player = (visits: number, coins: number, shown = coins): Fact[] => [
    ['players', { visits, coins }],
    ['read coins', shown, { uses: ['players'] }],
  ];

  test('of a record covers its cell after an attempt, and nothing else', () => {
    const judge = judgeOf({ records: [{ path: 'players.visits', why: 'evidence' }] }, player(0, 0));
    expect([player(1, 5, 0), player(1, 0, 5)].map((state) => !!judge.findMatch([], state, { hasAttempts: true }))).toEqual([false, false]);
    expect(judge.findMatch([], player(1, 0))).toBeUndefined();
    expect(judge.findMatch([], player(1, 0), { hasAttempts: true })).toEqual({ excuses: [{ what: 'players.visits', why: 'evidence' }] });
    expect(judge.findMatch([], player(0, 0), { hasAttempts: true })).toEqual({ excuses: [] });
  });

  test('of a record leaves out the rows that are work', () => {
    const judge = judgeOf({ records: [{ path: 'events', why: '', except: [markerOf('.type', 'paid')] }] }, []);
    expect(['tried', 'paid'].map((type) => !!judge.findMatch([], [['events', { type }]], { hasAttempts: true }))).toEqual([true, false]);
  });

  test('by bestEffort allows a missing write, but no other value and no other cell', () => {
    const judge = judgeOf({ bestEffort: ['players.visits'] }, player(0, 0), player(1, 5));
    expect([player(0, 5), player(7, 5), player(0, 0)].map((state) => !!judge.findMatch([{ name: 'a' }], state))).toEqual([
      true,
      false,
      false,
    ]);
  });
});
