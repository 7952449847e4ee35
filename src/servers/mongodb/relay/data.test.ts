import { describe, expect, test } from 'vitest';
import { findProgram, MONGOD } from '../../lockstep/programs.js';
import { type Document, pack } from '../bson.js';
import { Data } from './data.js';
import { Mongod } from './mongod.js';

const hasServer = await findProgram(MONGOD).then(Boolean, () => false);
const ITEMS = Array.from({ length: 2_100 }, (_, n) => ({ _id: n, k: n, tags: [{ n }] }));
const update = (...pairs: readonly (readonly [id: number, k: number])[]) => ({
  update: 'items',
  updates: pairs.map(([_id, k]) => ({ q: { _id }, u: { $set: { k } } })),
});
const remove = (_id: number) => ({ delete: 'items', deletes: [{ q: { _id }, limit: 1 }] });
const insert = (_id: number) => ({ insert: 'items', documents: [{ _id, k: -_id }] });

/** With whether the other documents keep their records. */
const CHANGES: readonly (readonly [readonly Document[], boolean])[] = [
  [[update([7, -7]), insert(5_000)], true],
  [[update([1, -1], [2, 1], [1, 2])], false],
  [[remove(7)], false],
  [[remove(2_099), insert(5_000)], false],
];

describe.skipIf(!hasServer)('a large collection', () => {
  test('is restored in its order, and after updates and inserts only those are undone', async () => {
    const server = await Mongod.start();
    const data = new Data(server);
    const find = (more = {}) => server.documents({ find: 'items', ...more, $db: 'app' });
    await server.must({ createIndexes: 'items', indexes: [{ key: { k: 1 }, name: 'k', unique: true }], $db: 'app' });
    await server.must({ insert: 'items', documents: ITEMS, $db: 'app' });
    const image = await data.image();
    expect(image[0]?.documents).toBe(pack(ITEMS));

    for (const [commands, keepsRecords] of CHANGES) {
      const record = pack(await find({ limit: 1, showRecordId: true }));
      for (const command of commands) await server.must({ ...command, $db: 'app' });
      data.wrote('app.items');
      await data.changes();
      await data.restore(image);
      expect(pack(await find())).toBe(pack(ITEMS));
      expect(pack(await find({ limit: 1, showRecordId: true })) === record).toBe(keepsRecords);
    }
  });
});
