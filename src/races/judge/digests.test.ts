import { expect, test } from 'vitest';
import type { JsonValue } from '../../simulation-api/sim.js';
import type { Outcome } from '../observation.js';
import { Comparer } from './comparer.js';
import { randomInDigests, TEXT_LENGTH_MAX, VALUES_MAX, withDigests } from './digests.js';
import { withLearned } from './learning.js';
import { leavesIn, matcherOf } from './paths.js';
import { USUAL_EPOCH_MS } from './epoch.js';

const SOURCE = 'read all';
const NOTHING = { isExempt: () => false, random: [] };
const many = <T>(make: (n: number) => T, length = VALUES_MAX + 1) => Array.from({ length }, (_, n) => make(n));
const uuid = (seed: number, n: number) => `${String(n).padStart(8, 'a')}-aaaa-4bbb-8ccc-${String(seed).padStart(12, 'b')}`;
const time = (seed: number) => new Date(USUAL_EPOCH_MS + seed * 1_000).toISOString();
const itemsOf = (seed: number) => many((n) => ({ id: uuid(seed, n), at: time(seed), etag: `e${seed}-${n}`, price: n, note: null }));
const mapOf = (seed: number) => ({ requestId: `r${seed}`, ...Object.fromEntries(many((n) => [`key${n}`, n])) });
const textOf = (seed: number, word = 'open') => `${time(seed)} ${'a word. '.repeat(TEXT_LENGTH_MAX / 4)} ${word} ${uuid(seed, 0)}`;

/** Learns from two runs, and compares a third with the first. */
function isEqualToSerial(serial: (seed: number) => JsonValue, value: JsonValue, ignored: readonly string[] = []): boolean {
  const isExempt = matcherOf(ignored);
  const stateOf = (body: JsonValue, random: readonly string[]): Outcome['state'] => [
    [SOURCE, withDigests(body, SOURCE, { isExempt, random })],
  ];
  const runs = (random: readonly string[]) => [1, 2].map((seed) => ({ results: [], state: stateOf(serial(seed), random) }));
  const first = runs([]);
  const rules = withLearned({ volatile: [], names: [], ignored }, [first]);
  const random = randomInDigests(first[0].state, rules.volatile);
  const outcomes = random.length === 0 ? first : runs(random);
  return new Comparer(withLearned(rules, [outcomes])).isEqual(outcomes[0].state, stateOf(value, random));
}

const changed = (items: readonly object[], changes: Record<number, object>) => items.map((item, n) => ({ ...item, ...changes[n] }));
const prices = () => many((n) => ({ name: `item ${n}`, price: n }));
const signed = (seed: number) => many((id) => ({ id, price: id, etag: `e${seed}-${id}`, url: `u${seed}` }));
const irregular = (seed: number) =>
  many((n) => ({ sku: n, price: n, name: n % 2 ? `n${seed}` : [`n${seed}`], ...(n % 4 === seed && { ad: `a${seed}` }) }));
const exchanged = (items: readonly object[]) => changed(items, { 1: { price: 2 }, 2: { price: 1 } });
const keyed = (items: readonly object[]) => Object.fromEntries(items.map((item, n) => [`key${n}`, { ...item, id: 0 }]));

test.each<[string, (seed: number) => JsonValue, JsonValue, boolean]>([
  ['other ids, times and random values, in another order', itemsOf, itemsOf(3).toReversed(), true],
  ['one other value beside random ones', itemsOf, changed(itemsOf(3), { 5000: { price: 0 } }), false],
  ['a random field that is not set', itemsOf, changed(itemsOf(3), { 7: { etag: null } }), false],
  ['a missing random item', (seed) => many((n) => `e${seed}-${n}`, VALUES_MAX + 2), many((n) => `e3-${n}`), false],
  ['two items that have exchanged a value', prices, exchanged(prices()), false],
  ['fixed ids beside random fields, in another order', signed, signed(3).toReversed(), true],
  ['an exchanged value beside random fields', signed, exchanged(signed(3)), false],
  ['an exchanged value beside random fields of a map', (seed) => keyed(signed(seed)), keyed(exchanged(signed(3))), false],
  ['random names of two forms, and a field in random items', irregular, irregular(3), true],
  ['an exchanged value beside those', irregular, exchanged(irregular(3)), false],
  ['a random field beside many keys', mapOf, mapOf(3), true],
  ['one other value among many keys', mapOf, { ...mapOf(3), key77: 0 }, false],
  ['two keys that have exchanged a value', mapOf, { ...mapOf(3), key1: 2, key2: 1 }, false],
  ['a text with another time and id', textOf, textOf(3), true],
  ['a text with another word', textOf, textOf(3, 'shut'), false],
])('a large response with %s', (_what, serial, value, isEqual) => {
  expect(isEqualToSerial(serial, value)).toBe(isEqual);
});

test('`ignore` reaches into a large list, and hides nothing else', () => {
  const ignored = [`${SOURCE}[].price`];
  expect(isEqualToSerial(prices, changed(prices(), { 1: { price: 0 } }), ignored)).toBe(true);
  expect(isEqualToSerial(prices, changed(prices(), { 1: { name: '' } }), ignored)).toBe(false);
  expect(isEqualToSerial(prices, changed(prices(), { 1: { name: '' } }), [`${SOURCE}[].name`])).toBe(true);
});

test('a response at the limit stays as it is, and a larger one of any form keeps few values', () => {
  const tree = (depth: number): JsonValue => (depth === 0 ? 1 : Object.fromEntries(many((n) => [`k${n}`, tree(depth - 1)], 40)));
  const small = { all: many((n) => n, VALUES_MAX) };
  expect(withDigests(small, SOURCE, NOTHING)).toEqual(small);
  for (const value of [{ data: { items: itemsOf(1) } }, mapOf(1), tree(3), many((n) => ({ [`k${n}`]: n }))])
    expect(leavesIn([[SOURCE, withDigests(value, SOURCE, NOTHING)]]).length).toBeLessThan(VALUES_MAX);
});

test('a long list of ids is compared by what they refer to', () => {
  const comparer = new Comparer({ volatile: [], names: [], ignored: [] });
  const stateOf = (seed: number, left: number): Outcome['state'] => [
    ...many((n) => ['users', { id: uuid(seed, n), n }] as const, 100),
    ['teams', { members: many((n) => uuid(seed, n), 100).filter((_id, n) => n !== left) }],
  ];
  expect(comparer.isEqual(stateOf(1, 5), stateOf(2, 5))).toBe(true);
  expect(comparer.isEqual(stateOf(1, 5), stateOf(2, 6))).toBe(false);
});
