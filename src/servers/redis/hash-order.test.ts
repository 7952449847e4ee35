import fc from 'fast-check';
import { expect, test } from 'vitest';
import { inSetOrder, scanned } from './hash-order.js';

const names = Array.from({ length: 200 }, (_, index) => `name${index}`);

test('the salt decides the order of a set, unless it has only integers', () => {
  expect(inSetOrder(1, names)).not.toEqual(inSetOrder(2, names));
  expect(inSetOrder(1, names).toSorted()).toEqual(names.toSorted());
  expect(inSetOrder(1, ['10', '-3', '9'])).toEqual(['-3', '9', '10']);
});

test('a scan returns whatever stays in a table that changes, some of it twice', () => {
  let repeats = 0;
  fc.assert(
    fc.property(fc.nat(), fc.integer({ min: 1, max: 30 }), fc.infiniteStream(fc.nat(999)), (salt, count, numbers) => {
      const random = (): number => (numbers.next().value as number) / 1_000;
      const table = [...names];
      const seen: string[] = [];
      for (let cursor = 0, call = 0; call === 0 || cursor !== 0; call++) {
        const page = scanned({ salt, random }, table, cursor, count);
        seen.push(...page.names);
        cursor = page.cursor;
        if (random() < 0.3) table.push(`new${call}`);
        else table.splice(Math.floor(random() * table.length), 1);
      }
      repeats += seen.length - new Set(seen).size;
      expect(seen).toEqual(expect.arrayContaining(names.filter((name) => table.includes(name))));
    }),
    { seed: 1, numRuns: 30 },
  );
  expect(repeats).toBeGreaterThan(0);
});
