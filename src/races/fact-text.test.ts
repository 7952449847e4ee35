import { expect, test } from 'vitest';
import type { JsonValue } from '../simulation-api/sim.js';
import { factText } from './fact-text.js';
import { Comparer } from './judge/comparer.js';

const WIDE = Object.fromEntries('abcdefghijklmnopqrstuvwxyz'.split('').map((name) => [name, 'same']));
const LONG = 'word '.repeat(30);

test.each<[string, JsonValue, JsonValue, string]>([
  ['a short row is whole', { name: 'mug', stock: 1 }, { name: 'mug', stock: 0 }, 'stock=1 name="mug"'],
  ['a wide row has its differing cells', { ...WIDE, stock: 1 }, { ...WIDE, stock: 0 }, 'stock=1 a="same" b="same" ...'],
  [
    'a missing field is named',
    { ...WIDE, in: { a: 1 } },
    { ...WIDE, in: { a: 1, b: { c: 1, d: 2 } } },
    'in.b=(missing) a="same" b="same" ...',
  ],
  ['but not that of another item', { id: 1 }, { error: 'taken' }, 'id=1'],
  ['a missing item is named', { tags: ['a', 'b'] }, { tags: ['a', 'b', 'b'] }, 'tags[] lacks "b" tags[]="a" tags[]="b"'],
  ['a long value is cut around its difference', { body: `${LONG}old` }, { body: `${LONG}new` }, 'body=...word word word old"'],
])('%s', (_, own, other, text) => {
  expect(factText(['items', own], [['items', other]], new Comparer({ volatile: [], names: [], ignored: [] }))).toBe(`items: ${text}`);
});
