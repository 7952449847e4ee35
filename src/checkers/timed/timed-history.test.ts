import fc from 'fast-check';
import { expect, test } from 'vitest';
import { listenForSearches, searchReportsSoFar } from '../../core/search-progress.js';
import type { HistoryEvent, HistoryValue } from '../histories/history.js';
import { checkLeases, successorOf, tenuresOf, wasContended } from './leases.js';
import { checkRate, type RateTerms, WINDOW_KINDS } from './rate-windows.js';
import type { TimedHistory } from './timed-history.js';

/** An operation without a result gets no response. */
type Row = readonly [f: string, value: HistoryValue, callMs: number, answerMs?: number, result?: HistoryValue];

function historyOf(rows: readonly Row[], clockErrorMs = 0): TimedHistory {
  const invocations = rows.map(([f, value, callMs, answerMs, result = null]) => {
    const event = (type: HistoryEvent['type'], shown: HistoryValue, timeMs: number): HistoryEvent => ({
      line: timeMs,
      type,
      process: 'client',
      f,
      value: shown,
      fields: { timeMs },
    });
    const answer = answerMs === undefined ? undefined : event('ok', result, answerMs);
    return { call: event('invoke', value, callMs), callAt: callMs, answer, answerAt: answerMs };
  });
  return { invocations, clockErrorMs, nodeOf: () => 'a' };
}

const FIRST: Row = ['acquire', 1, 0, 10, true];
const MUTEX = { permits: 1, leaseMs: 1_000 };
const HOLDERS = 'the lock has no more holders than permits';
const TOKENS = 'fencing tokens increase';

// biome-ignore format: a table
test.each<[string, Row[], string | undefined, { permits?: number; leaseMs?: number; clockErrorMs?: number }?]>([
  ['a grant within a lease', [FIRST, ['acquire', 2, 900, 910, true]], HOLDERS],
  ['a denial', [FIRST, ['acquire', 2, 900, 910, false]], undefined],
  ['a request without a response', [FIRST, ['acquire', 2, 900]], undefined],
  ['a grant after a lease', [FIRST, ['acquire', 2, 900, 1_001, true]], undefined],
  ['a lease that began before its slow response', [['acquire', 1, 0, 900, true], ['acquire', 2, 1_010, 1_020, true]], undefined],
  ['a response that comes after its lease', [['acquire', 1, 0, 1_500, true], ['acquire', 2, 1_100, 1_110, true]], undefined],
  ['concurrent grants', [FIRST, ['acquire', 2, 1, 11, true]], HOLDERS],
  ['a release without a response', [FIRST, ['release', 1, 20], ['acquire', 2, 15, 30, true]], undefined],
  ['a release after the next grant', [FIRST, ['acquire', 2, 15, 30, true], ['release', 1, 40, 50]], HOLDERS],
  ['a grant within a renewed lease', [FIRST, ['renew', 1, 800, 810, true], ['acquire', 2, 1_500, 1_510, true]], HOLDERS],
  ['a denied renewal', [FIRST, ['renew', 1, 800, 810, false], ['acquire', 2, 1_500, 1_510, true]], undefined],
  ['a renewal after another holder', [FIRST, ['acquire', 2, 1_100, 1_110, true], ['release', 2, 1_120, 1_130], ['renew', 1, 1_200, 1_210, true]], HOLDERS],
  ['a lease that a clock has shortened', [FIRST, ['acquire', 2, 900, 910, true]], undefined, { clockErrorMs: 100 }],
  ['more than a clock explains', [FIRST, ['acquire', 2, 800, 810, true]], HOLDERS, { clockErrorMs: 100 }],
  ['no lease', [FIRST, ['acquire', 2, 9_000, 9_010, true]], HOLDERS, { leaseMs: Infinity }],
  ['a session that may have ended', [FIRST, ['acquire', 2, 20, 30, true]], undefined, { leaseMs: 0 }],
  ['a session that has not', [FIRST, ['acquire', 2, 20, 30, true], ['renew', 1, 40, 50, true]], HOLDERS, { leaseMs: 0 }],
  ['two of two permits', [FIRST, ['acquire', 2, 20, 30, true]], undefined, { permits: 2 }],
  ['three of two permits', [FIRST, ['acquire', 2, 20, 30, true], ['acquire', 3, 40, 50, true]], HOLDERS, { permits: 2 }],
  ['a higher token', [['acquire', 1, 0, 10, 0], ['acquire', 2, 2_000, 2_010, 1]], undefined],
  ['a lower token', [['acquire', 1, 0, 10, 5], ['acquire', 2, 2_000, 2_010, 4]], TOKENS],
  ['a lower token in a late response', [['acquire', 1, 0, 3_000, 4], ['acquire', 2, 2_000, 2_010, 5]], undefined],
  ['the same token', [['acquire', 1, 0, 3_000, 5], ['acquire', 2, 2_000, 2_010, 5]], TOKENS],
])('a lock with %s', (_name, rows, rule, { clockErrorMs, ...terms } = {}) => {
  expect(checkLeases(historyOf(rows, clockErrorMs), { ...MUTEX, ...terms })?.rule).toBe(rule);
});

test('a holder is replaced once later holders have had all permits', () => {
  const successor = (permits: number, ...rows: Row[]) =>
    successorOf(tenuresOf(historyOf([FIRST, ...rows]), MUTEX), 1, { ...MUTEX, permits })?.holder;
  expect(successor(1, ['acquire', 2, 2_000, 2_010, true])).toBe(2);
  expect(successor(1, ['acquire', 2, 5, 2_010, true])).toBeUndefined();
  expect(successor(2, ['acquire', 2, 2_000, 2_010, true])).toBeUndefined();
  expect(successor(2, ['acquire', 2, 2_000, 2_010, true], ['acquire', 3, 2_020, 2_030, true])).toBe(3);
});

test('a lock is contended only by an answered request within a lease', () => {
  expect(wasContended(historyOf([FIRST, ['acquire', 2, 500, 510, false]]), MUTEX)).toBe(true);
  expect(wasContended(historyOf([FIRST, ['acquire', 2, 500]]), MUTEX)).toBe(false);
  expect(wasContended(historyOf([FIRST, ['acquire', 2, 1_500, 1_510, false]]), MUTEX)).toBe(false);
});

const admitted = (...times: number[]): Row[] => times.map((ms) => ['take', 'key', ms, ms + 1, true]);

// biome-ignore format: a table
test.each<[RateTerms['window'], string, Row[], isWrong: boolean, clockErrorMs?: number]>([
  ['sliding', 'the limit', admitted(0, 10, 1_000, 1_010), false],
  ['sliding', 'one more', admitted(0, 900, 1_010, 1_020), true],
  ['sliding', 'a slow response', [...admitted(0, 10), ['take', 'key', 20, 1_100, true]], false],
  ['sliding', 'rejections and timeouts', [...admitted(0, 10), ['take', 'key', 20, 21, false], ['take', 'key', 30]], false],
  ['sliding', 'another key', [...admitted(0, 10), ['take', 'other', 20, 21, true]], false],
  ['sliding', 'a wrong clock', admitted(0, 10, 900), false, 100],
  ['sliding', 'more than a clock explains', admitted(0, 10, 800), true, 100],
  ['fixed', 'both sides of a boundary', admitted(0, 10, 20, 30), false],
  ['fixed', 'one more', admitted(0, 10, 20, 30, 40), true],
  ['fixed', 'too many for several windows', admitted(0, 300, 600, 900, 1_200, 1_500, 1_800), true],
  ['from-first-request', 'one more in the first window', admitted(0, 10, 20), true],
  ['from-first-request', 'a later boundary', admitted(0, 990, 1_010, 1_020), false],
  ['from-first-request', 'a first request without a response', [['take', 'key', 0], ...admitted(990, 1_010, 1_020)], false],
])('a %s window with %s', (window, _name, rows, isWrong, clockErrorMs) => {
  expect(checkRate(historyOf(rows, clockErrorMs), { limit: 2, windowMs: 1_000, window }) !== undefined).toBe(isWrong);
});

function firstBreachOfAllPeriods({ invocations }, { limit, windowMs, window }) {
  const granted = invocations.filter(({ answer }) => answer?.value === true).sort((a, b) => a.answerAt - b.answerAt);
  for (const [at, first] of invocations.entries()) {
    const extra = window === 'sliding' || (window === 'from-first-request' && at === 0) ? 0 : 1;
    const since = granted.filter(({ callAt }) => callAt >= first.callAt);
    const windowsUntil = ({ answerAt }) => Math.floor((answerAt - first.callAt) / (windowMs - 2)) + 1 + extra;
    const last = since.findIndex((one, before) => before >= limit * windowsUntil(one));
    if (last >= 0) return since.slice(0, last + 1);
  }
  return undefined;
}

test('the check of a rate finds the breach that trying all periods finds first', () => {
  const request = fc.record({
    callMs: fc.nat(150),
    tookMs: fc.oneof(fc.nat(3), fc.nat(60)),
    result: fc.constantFrom(true, true, true, false, undefined),
  });
  const anyTerms = fc.record({
    limit: fc.integer({ min: 1, max: 4 }),
    windowMs: fc.integer({ min: 3, max: 50 }),
    window: fc.constantFrom(...WINDOW_KINDS),
  });
  const verdicts = { wrong: 0, right: 0 };
  fc.assert(
    fc.property(fc.array(request, { maxLength: 50, size: 'max' }), anyTerms, (requests, terms) => {
      const rows = requests
        .toSorted((a, b) => a.callMs - b.callMs)
        .map(({ callMs, tookMs, result }) => ['take', 'key', callMs, result === undefined ? undefined : callMs + tookMs, result]);
      const history = historyOf(rows);
      const expected = firstBreachOfAllPeriods(history, terms);
      verdicts[expected === undefined ? 'right' : 'wrong']++;
      expect(checkRate(history, terms)?.finding.invocations).toEqual(expected);
    }),
    { seed: 1, numRuns: 2_000 },
  );
  expect(Math.min(verdicts.wrong, verdicts.right)).toBeGreaterThan(300);
});

test.each(WINDOW_KINDS)('the check of a %s window reads each time of a long history only a few times', (window) => {
  const history = historyOf(admitted(...Array.from({ length: 2_000 }, (_, nth) => nth * 10)));
  let reads = 0;
  for (const { answer } of history.invocations) {
    const { timeMs } = answer.fields;
    Object.defineProperty(answer.fields, 'timeMs', {
      get() {
        reads++;
        return timeMs;
      },
    });
  }
  expect(checkRate(history, { limit: 2, windowMs: 20, window })).toBeUndefined();
  expect(reads).toBeLessThan(20 * history.invocations.length);
});

const turns = (token) =>
  Array.from({ length: 300 }, (_, nth) => ['acquire', nth, nth * 2_000, nth * 2_000 + 10, token ? nth : true] as const);

test('long checks of locks and rates show their progress to watchdogs', () => {
  const reportsOf = (check) => {
    listenForSearches(undefined);
    const before = searchReportsSoFar();
    expect(check()).toBeUndefined();
    return searchReportsSoFar() - before;
  };
  const withoutTokens = reportsOf(() => checkLeases(historyOf(turns(false)), MUTEX));
  expect(withoutTokens).toBeGreaterThan(0);
  expect(reportsOf(() => checkLeases(historyOf(turns(true)), MUTEX))).toBeGreaterThan(withoutTokens);
  const bursts = admitted(...Array.from({ length: 1_000 }, (_, nth) => Math.floor(nth / 10) * 1_000));
  expect(reportsOf(() => checkRate(historyOf(bursts), { limit: 10, windowMs: 1_000, window: 'sliding' }))).toBeGreaterThan(0);
});
