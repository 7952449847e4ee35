import fc from 'fast-check';
import { expect, test } from 'vitest';
import { pack } from '../../../servers/mongodb/bson.js';
import { contentsOf, DOCUMENTS_READ_MAX } from './documents.js';

const ITEMS = Array.from({ length: DOCUMENTS_READ_MAX + 1 }, (_, _id) => ({ _id, name: 'a' }));
const definition = pack([{ options: {}, indexes: [] }]);
const storedIn = (documents) => contentsOf({ database: 'app', name: 'spliced', definition, documents: pack(documents) }).stored;

test('after any updates, inserts and deletes, a large collection has its new documents, and decodes no old one again', () => {
  const known = new Set(storedIn(ITEMS));
  const splice = fc.tuple(fc.nat(ITEMS.length), fc.nat(2), fc.array(fc.constantFrom('', 'b', 'longer'), { maxLength: 2 }));
  fc.assert(
    fc.property(fc.array(splice, { maxLength: 3 }), (splices) => {
      const items = [...ITEMS];
      for (const [at, deleted, names] of splices) items.splice(at, deleted, ...names.map((name) => ({ _id: at, name })));
      const stored = storedIn(items);
      expect(stored.map(({ value }) => value)).toEqual(items);
      expect(stored.map((one) => known.has(one))).toEqual(items.map(({ name }) => name === 'a'));
    }),
    { seed: 1, numRuns: 50 },
  );
  expect(storedIn([])).toEqual([]);
});
