import fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../fixtures/effort.js';
import { ReadCache, type ReadItem } from './read-cache.js';

const key = fc.string({ unit: fc.constantFrom('a', 'b', '\x00'), maxLength: 3 });

test('the cache knows exactly the keys and ranges that were read (brute force)', () => {
  const stored = new Map(['', 'a', 'aa', 'ab', 'b\x00', 'ba', 'bbb'].map((name) => [name, new TextEncoder().encode(name)]));
  const itemsOf = (begin: string, end: string): ReadItem[] =>
    [...stored].filter(([name]) => name >= begin && name < end).map(([name, value]) => ({ key: name, value }));
  const names = ['', 'a', 'b'].flatMap((x) => ['', 'a', 'b', '\x00'].flatMap((y) => ['', 'a', 'b', '\x00'].map((z) => x + y + z)));
  fc.assert(
    fc.property(fc.array(fc.tuple(key, key, fc.boolean()), { maxLength: 12, size: 'max' }), (reads) => {
      const cache = new ReadCache();
      const known = new Set<string>();
      for (const [x, y, single] of reads) {
        const [begin, end] = x < y ? [x, y] : [y, x];
        if (single) cache.addKey(x, stored.get(x));
        else cache.addRange(begin, end, itemsOf(begin, end));
        for (const name of names) if (single ? name === x : name >= begin && name < end) known.add(name);
      }
      for (const name of names) {
        expect(cache.knows(name), JSON.stringify(name)).toBe(known.has(name));
        if (known.has(name)) expect(cache.get(name)).toBe(stored.get(name));
        const [next, last] = [cache.from(name), cache.before(name)];
        if (next !== undefined) expect([next.end > name, next.items]).toEqual([true, itemsOf(next.begin, next.end)]);
        if (last !== undefined) expect(last.begin < name).toBe(true);
      }
    }),
    { numRuns: scaled(2_000), seed: 40_001 },
  );
});
