import fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../fixtures/effort.js';
import type { Fact } from '../facts.js';
import { Comparer } from './comparer.js';

const NONE = { volatile: [], names: [], ignored: [] };
const plain = new Comparer(NONE);
const IDS = [701_370_001, 701_370_002, 701_370_003, 701_370_004];

const permutations = <T>(items: readonly T[]): T[][] =>
  items.length === 0 ? [[]] : items.flatMap((first, at) => permutations(items.toSpliced(at, 1)).map((rest) => [first, ...rest]));

test('two bags are equal exactly if some renaming of their ids makes them so', () => {
  const row = fc.tuple(fc.constantFrom('a', 'b'), fc.constantFrom(...IDS), fc.constantFrom(...IDS, null), fc.nat(1));
  const bag = fc.array(row, { minLength: 3, maxLength: 3 });
  type Rows = readonly (readonly [string, number, number | null, number])[];
  const factsOf = (rows: Rows): Fact[] => rows.map(([table, id, parent, size]) => [table, { id, link: parent && `/to/${parent}`, size }]);
  const renamed = (rows: Rows, ids: number[]): Rows =>
    rows.map(([table, id, parent, size]) => [table, ids[IDS.indexOf(id)] ?? 0, ids[IDS.indexOf(parent ?? 0)] ?? null, size]);
  const textOf = (rows: Rows) => rows.map(String).sort().join(' ');
  const seen = new Set<boolean>();
  fc.assert(
    fc.property(bag, bag, (left, other) => {
      // The same rows with other ids.
      const right: Rows = left.map(([table, , parent, size], at) => [
        table,
        other[at]?.[1] ?? 0,
        parent && (other[at]?.[2] ?? parent),
        size,
      ]);
      const isRenaming = permutations(IDS).some((ids) => textOf(renamed(left, ids)) === textOf(right));
      seen.add(isRenaming);
      expect(plain.isEqual(factsOf(left), factsOf(right.toReversed()))).toBe(isRenaming);
    }),
    { seed: 1, numRuns: scaled(1_500) },
  );
  expect(seen.size).toBe(2);
});

const TOKENS = { ...NONE, volatile: ['a.token', 'b.token'] };
test.each<[string, boolean, Fact[], Fact[], object?]>([
  ['times', true, [['a', { at: '2026-01-01T00:00:01.5Z' }]], [['a', { at: '2026-01-01T00:00:09Z' }]]],
  ['the time of the schema and of the run', true, [['a', '2025-12-31 00:00:00.2+00']], [['a', '2026-01-01 00:00:09+00']]],
  [
    'times of one day in all notations',
    true,
    [['a', ['2026-01-31T00:00:01.5Z', '2026-01-31 00:04', '2026-01-30T19:00:00-05:00']]],
    [['a', ['2026-01-31 00:00:09.25+00', 'Sat, 31 Jan 2026 00:00:02 GMT', '2026-01-31T09:00:00+0900']]],
  ],
  ['a term that was extended once and twice', false, [['a', '2026-01-31 00:00:01+00']], [['a', '2026-03-02 00:00:01+00']]],
  ['two appointments of one day', false, [['a', '2026-03-02 10:00:00+00']], [['a', '2026-03-02 10:15:00+00']]],
  ['one appointment in two zones', true, [['a', '2026-03-02T10:00:00.000Z']], [['a', '2026-03-02 11:00:00+01']]],
  ['deadlines in whole minutes', true, [['a', '2026-01-08 00:00']], [['a', '2026-01-08 00:11']]],
  ['today and tomorrow', false, [['a', '2026-01-01T00:00:01Z']], [['a', '2026-01-02T00:00:01Z']]],
  ['values of Date.now() on one day', true, [['a', [1_767_225_601_000, '1767225609000']]], [['a', [1_767_225_700_000, '1767225601000']]]],
  ['values of Date.now() a month apart', false, [['a', 1_769_817_601_000]], [['a', 1_772_409_601_000]]],
  ['amounts as large as a time in seconds', false, [['a', 1_767_225_601]], [['a', 1_767_225_602]]],
  ['a time and null', false, [['a', { at: '2026-01-01T00:00:01Z' }]], [['a', { at: null }]]],
  ['arrays in another order', true, [['a', [1, 2]]], [['a', [2, 1]]]],
  [
    'a row once and twice',
    false,
    [['a', 1]],
    [
      ['a', 1],
      ['a', 1],
    ],
  ],
  ['large amounts', false, [['a', 800_000_030]], [['a', 800_000_060]]],
  ['ids of different sequences', false, [['a', 701_370_001]], [['a', 702_370_001]]],
  ['generated keys', true, [['a', { k3f9x0a1b2c3d4: 1 }]], [['a', { z8y7x6w5v4u3t2: 1 }]]],
  [
    'masked values',
    true,
    [
      ['a', { token: 'x' }],
      ['b', { token: 'x' }],
    ],
    [
      ['a', { token: 'y' }],
      ['b', { token: 'z' }],
    ],
    TOKENS,
  ],
  [
    'names that no longer agree',
    false,
    [
      ['a', { token: 'x' }],
      ['b', { token: 'x' }],
    ],
    [
      ['a', { token: 'y' }],
      ['b', { token: 'z' }],
    ],
    { ...TOKENS, names: TOKENS.volatile },
  ],
  [
    'an ignored column and table',
    true,
    [
      ['a', { seen: 1 }],
      ['audit', 1],
    ],
    [['a', { seen: 2 }]],
    { ignored: ['a.seen', 'aud*'] },
  ],
  ['a table whose name only begins like an ignored one', false, [['audits', 1]], [], { ignored: ['audit'] }],
])('%s: equal is %s', (_name, isEqual, left, right, rules = {}) =>
  expect(new Comparer({ ...NONE, ...rules }).isEqual(left, right)).toBe(isEqual),
);

test('an id is recognised after a prefix with an underscore, and not inside a longer word', () => {
  const differs = (name: (id: number) => string) =>
    plain.differing([['orders', name(701_370_001)]], [['orders', name(701_370_002)]]).length > 0;
  expect([differs((id) => `order_${id}`), differs((id) => `ab${id}`)]).toEqual([false, true]);
});

test('in a case of 0.3.0, a log file is skipped, but not a field named log in a data file', () => {
  const comparer = new Comparer({ ...NONE, ignored: ['file *.log', 'file */logs/*'] });
  const differs = (source: string) => !comparer.isEqual([[source, { content: { log: 1 } }]], [[source, { content: { log: 2 } }]]);
  expect(['file /app/server.log', 'file /app/logs/today', 'file /app/db.json'].filter(differs)).toEqual(['file /app/db.json']);
});

test.each([
  ['ObjectIds of a run', { by: '6955b90a0000000000000001' }, { by: '6955b90b0000000000000002' }, true],
  ['older ObjectIds', { by: '690100000000000000000001' }, { by: '690100000000000000000002' }, false],
  ["Mongoose's versions", { likes: ['ann'], __v: 1 }, { likes: ['ann'], __v: 2 }, true],
])('documents that differ in %s are equal or not', (_name, one, other, isEqual) => {
  expect(plain.isEqual([['collection posts', one]], [['collection posts', other]])).toBe(isEqual);
});
