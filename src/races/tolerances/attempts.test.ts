import { expect, test } from 'vitest';
import type { Fact } from '../facts.js';
import { messagesOf } from '../fixtures/messages.js';
import { changesBetween } from '../judge/changes.js';
import { Comparer } from '../judge/comparer.js';
import { unique } from '../judge/paths.js';
import type { Allowance } from '../judge/rules.js';
import type { SentTwice } from '../profile.js';
import { logEntriesOf, rateLimitsOf, recordsWithoutWork } from './attempts.js';

const comparer = new Comparer({ volatile: [], names: [], ignored: [] });
const resultOf = (texts: string[], status = 200, body = {}) => ({ name: 'buy', status, body, durationMs: 1, messages: messagesOf(texts) });
const nothing = () => false;
const pathsOf = (records: readonly Allowance[]) => records.map(({ path }) => path);

/** @param after the state after so many requests */
function sentTwice(texts: string[], after: (times: number) => Fact[], body = {}) {
  const first = changesBetween(after(0), after(1), comparer);
  const second = changesBetween(after(1), after(2), comparer);
  const request = { name: 'buy', method: 'POST', route: 'POST /buy', content: '{"sku":"mug"}' };
  return { request, result: resultOf(texts, 200, body), state: after(1), first, second } as SentTwice;
}

const ENTRY = 'insert into entries values (1)';
const TAKE = 'update stock set n = n - 5';
const entries =
  (row: object) =>
  (times: number): Fact[] => [['stock', { n: 50 - 5 * times }], ...Array.from({ length: times }, (): Fact => ['entries', row])];

test.each([
  ['has a label from the code', [ENTRY, TAKE], { action: 'purchase' }, ['entries']],
  ['has the path of the request', [TAKE, ENTRY], { url: '/buy', amount: 5 }, ['entries']],
  ['has the amount of the work', [ENTRY, TAKE], { action: 'purchase', amount: 5 }, []],
  ['has only data of the request', [ENTRY, TAKE], { sku: 'mug' }, []],
  ['follows work without a transaction', [TAKE, ENTRY], { action: 'purchase' }, []],
])('an entry that %s', (_name, texts, row, paths) => {
  expect(pathsOf(logEntriesOf(sentTwice(texts, entries(row)), nothing))).toEqual(paths);
  expect(logEntriesOf(sentTwice(texts, entries(row)), () => true)).toEqual([]);
});

test('an entry that stays at a limit is a record, unless the response has its id', () => {
  const row = { id: 701_370_001 };
  const rejected = {
    cause: 'limit',
    result: resultOf([ENTRY, TAKE], 409),
    changes: changesBetween([], [['entries', row]], comparer),
  } as const;
  const pathsWith = (body: object) => pathsOf(recordsWithoutWork(sentTwice([ENTRY, TAKE], entries(row), body), rejected, nothing));
  expect([pathsWith({}), pathsWith(row)]).toEqual([['entries'], []]);
});

const counting =
  (ttlMs: number) =>
  (times: number): Fact[] => [
    ['redis used', { value: times }, { ttlMs }],
    ['stock', { n: -5 * times }],
  ];

test.each([
  [409, []],
  [429, ['redis used.value']],
])('a count that causes the status %i itself', (status, paths) => {
  const sent = sentTwice(['INCR used', TAKE], counting(Number.POSITIVE_INFINITY));
  const changes = sent.second.filter(({ source }) => source === 'redis used');
  expect(unique(pathsOf(recordsWithoutWork(sent, { cause: 'limit', result: resultOf(['INCR used'], status), changes }, nothing)))).toEqual(
    paths,
  );
});

test.each([
  [['HINCRBY used a 1', TAKE], 60_000, false, ['redis used']],
  [[TAKE, 'INCR used'], 60_000, false, []],
  [['INCR used', TAKE], Number.POSITIVE_INFINITY, false, []],
  [['INCR used', TAKE], 60_000, true, []],
])('the rate limits of %j with a TTL of %d, shown elsewhere: %s', (texts, ttlMs, isShown, paths) =>
  expect(pathsOf(rateLimitsOf(sentTwice(texts, counting(ttlMs)), undefined, () => isShown))).toEqual(paths),
);
