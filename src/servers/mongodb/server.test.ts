/** mongodb() with an unmodified driver and a real server. */
// @module-tag slow
import { mongodb } from 'kelpie-dst';
import { type ClientSession, type MongoClient, ObjectId } from 'mongodb';
import { describe, expect, test } from 'vitest';
import { codeOf, hasServer, inApp, ITEMS, itemsOf, resultIn, runOf, SCHEMA, sleep } from './fixtures/clients.js';

/** A transaction that has written the item, and stays open. */
async function holding(client: MongoClient, _id: number): Promise<ClientSession> {
  const session = client.startSession();
  session.startTransaction();
  await itemsOf(client).updateOne({ _id }, { $inc: { n: 100 } }, { session });
  return session;
}

async function secondsOf(work: Promise<unknown>): Promise<readonly [result: unknown, seconds: number]> {
  const begunMs = performance.now();
  return [await codeOf(work), Math.round((performance.now() - begunMs) / 1_000)];
}

const printedBy = (program: string, seed: number, args: readonly string[] = []) =>
  runOf(async (sim) => {
    await sim.host('db', mongodb({ schema: SCHEMA })).ready;
    const app = sim.host('app', `./fixtures/${program}.js`, { args, ports: { 27017: 'db' } });
    await app.finished;
    return app.logs;
  }, seed);

describe.skipIf(!hasServer)('a client', () => {
  test('gets a stream of heartbeats, as in production', async () => {
    const beats = await resultIn(async (client) => {
      const seen: boolean[] = [];
      client.on('serverHeartbeatSucceeded', ({ awaited }) => seen.push(awaited)).on('serverHeartbeatFailed', () => seen.push(false));
      await sleep(45_000);
      return seen;
    });
    expect(beats).toEqual([true, true, true, true]);
  });

  test('can look for one database', async () => {
    const found = (client: MongoClient, name: string) => client.db().admin().listDatabases({ filter: { name } });
    const lists = await resultIn((client) => Promise.all(['app', 'other'].map((name) => found(client, name))));
    expect(lists.map(({ databases }) => databases.length)).toEqual([1, 0]);
  });

  test('reaches another port', async () => {
    expect(await resultIn((client) => itemsOf(client).countDocuments(), { schema: SCHEMA, port: 7_000 }, 'mongodb://db:7000/app')).toBe(3);
  });

  test.each([
    'mongodb://localhost/app',
    'mongodb://db/app?replicaSet=production&w=majority&readPreference=secondaryPreferred&readConcernLevel=majority',
    'mongodb://ann:p%40ss@db/app?directConnection=true&authSource=admin',
    'mongodb://ann:secret@localhost/app?authMechanism=SCRAM-SHA-1&compressors=zlib',
  ])('connects to %s', async (url) => {
    expect((await printedBy('ping', 0, [url])).result).toEqual(['3']);
  });

  test('gets a caveat if it uses another database than the schema', async () => {
    const { caveats } = await inApp((client) => itemsOf(client).findOne(), { schema: SCHEMA }, 'mongodb://db/shop');
    expect(caveats).toEqual(['mongodb/other-database/shop']);
  });

  test('gets no reply with w: 0, and can close a cursor', async () => {
    const seen = await resultIn(async (client) => {
      const { acknowledged } = await itemsOf(client).insertOne({ _id: 4, k: 4 }, { writeConcern: { w: 0 } });
      const cursor = itemsOf(client).find({}, { batchSize: 1 });
      await cursor.next();
      const id = Number(cursor.id);
      await cursor.close();
      return [acknowledged, id, await itemsOf(client).countDocuments()];
    });
    expect(seen).toEqual([false, 1, 4]);
  });
});

describe.skipIf(!hasServer)('determinism', () => {
  test('a seed has one hash, whatever has run before it', async () => {
    const first = await printedBy('unsteady', 1);
    await printedBy('unsteady', 2);
    await inApp((client) => itemsOf(client).insertOne({ _id: 9, k: [8, 9] }));
    const again = await printedBy('unsteady', 1);
    expect(first.result.at(-1)).toBe('"in three parts"');
    expect(again.result).toEqual(first.result);
    expect([again.run.traceHash, again.caveats]).toEqual([first.run.traceHash, []]);
  });

  test('the server takes its time and its ids from the simulation', async () => {
    const [stored, nowMs] = await resultIn(async (client, db) => {
      await sleep(90_000);
      await client
        .db()
        .collection('a')
        .updateOne({}, [{ $set: { at: '$$NOW' } }], { upsert: true });
      return [db.find<{ _id: string; at: Date }>('a')[0], Date.now()] as const;
    });
    expect(Math.abs(nowMs - Number(stored?.at))).toBeLessThan(1_000);
    expect(Math.abs(nowMs - Number(new ObjectId(stored?._id).getTimestamp()))).toBeLessThan(2_000);
  });

  test('what is not simulated ends the run, even if the client catches errors', async () => {
    const watching = inApp((client) => codeOf(itemsOf(client).watch().next()));
    await expect(watching).rejects.toThrow("mongodb() on 'db': a change stream ($changeStream) is not simulated");
  });
});

describe.skipIf(!hasServer)('simulated time', () => {
  test('ends a wait at maxTimeMS, and a transaction after a minute', async () => {
    const seen = await resultIn(async (client, db) => {
      const session = await holding(client, 1);
      const increment = (maxTimeMS: number) => itemsOf(client).updateOne({ _id: 1 }, { $inc: { n: 1 } }, { maxTimeMS });
      const waits = [await secondsOf(increment(5_000)), await secondsOf(increment(0).then(() => 'done'))];
      return [...waits, await codeOf(session.commitTransaction()), db.find('items', { _id: 1 })];
    });
    expect(seen).toEqual([[50, 5], ['done', 55], 251, [{ _id: 1, k: 1, n: 1 }]]);
  });

  test('deletes expired documents once a minute', async () => {
    const counts = await resultIn(async (client, db) => {
      const codes = client.db().collection('codes');
      await codes.createIndex({ at: 1 }, { expireAfterSeconds: 70, partialFilterExpression: { isUsed: false } });
      await codes.insertMany([{ at: new Date(), isUsed: false }, { at: new Date(), isUsed: true }, { isUsed: false }]);
      await sleep(110_000);
      const before = db.find('codes').length;
      await sleep(20_000);
      return [before, db.find('codes').length];
    });
    expect(counts).toEqual([3, 2]);
  });
});

describe.skipIf(!hasServer)('two upserts that overlap', () => {
  /** @param index unique, if given */
  const overlapping = (filter: object, index?: Record<string, 1>) =>
    resultIn(async (client, db) => {
      const carts = client.db().collection('carts');
      if (index !== undefined) await carts.createIndex(index, { unique: true });
      const upsert = (round: number) =>
        codeOf(carts.updateOne({ round, ...filter }, { $inc: { n: 1 } }, { upsert: true }).then(() => 'ok'));
      const outcomes = new Set<string>();
      for (let round = 0; round < 60; round++) {
        const answers = await Promise.all([upsert(round), upsert(round)]);
        outcomes.add(JSON.stringify([answers.map(String).sort(), db.find('carts', { round }).map(({ n }) => n)]));
      }
      return [...outcomes].sort();
    });
  const IN_TURN = '[["ok","ok"],[2]]';

  test('both insert without a unique index', async () => {
    expect(await overlapping({})).toContain('[["ok","ok"],[1,1]]');
  });
  test('act in turn if the index has exactly the fields of the filter', async () => {
    expect(await overlapping({}, { round: 1 })).toEqual([IN_TURN]);
  });
  test('get a duplicate key with any other filter', async () => {
    expect(await overlapping({ isOpen: true }, { round: 1 })).toContain('[["11000","ok"],[1]]');
  });
});

describe.skipIf(!hasServer)('a crash', () => {
  test('keeps what was committed, and the driver retries a write only once', async () => {
    // The driver retries only if the write fails before its monitor does, and one that streams notices a crash at once.
    const url = 'mongodb://db/app?serverMonitoringMode=poll';
    const seen = await resultIn(
      async (client, db) => {
        await holding(client, 2);
        const updates = [1, 2].map((_id) => ({ updateOne: { filter: { _id }, update: { $inc: { n: 1 } } } }));
        const writing = itemsOf(client).bulkWrite(updates);
        await sleep(1_000);
        db.crash();
        db.restart();
        return [(await writing).modifiedCount, db.find('items').map(({ n }) => n)];
      },
      { schema: SCHEMA },
      url,
    );
    expect(seen).toEqual([2, [1, 1, 0]]);
  });
});

describe.skipIf(!hasServer)('checks', () => {
  test('read committed documents, and do not wait for a transaction', async () => {
    await inApp(async (client, db) => {
      const session = await holding(client, 1);
      expect(db.find('items')).toEqual(ITEMS);
      expect(() => db.command({ delete: 'items', deletes: [{ q: {}, limit: 0 }] })).toThrow(
        expect.objectContaining({ name: 'NotReadyError' }),
      );
      await session.commitTransaction();
      expect(db.find('items', {}, { sort: { n: -1 }, limit: 1, projection: { n: 1 } })).toEqual([{ _id: 1, n: 100 }]);
    });
  });

  test('convert values, follow cursors, and throw the errors of the server', async () => {
    await inApp(async (_client, db) => {
      const id = new ObjectId();
      const at = new Date(5);
      const others = Array.from({ length: 300 }, (_, _id) => ({ _id }));
      db.command({ insert: 'a', documents: [{ _id: id, at, large: 2n ** 60n, price: { $numberDecimal: '0.10' } }, ...others] });
      expect(db.find('a', { _id: { $oid: id.toHexString() } })).toEqual([
        { _id: id.toHexString(), at, large: String(2n ** 60n), price: '0.10' },
      ]);
      expect(db.find('a')).toHaveLength(301);
      expect(() => db.command({ insert: 'a', documents: [{ _id: 1 }] })).toThrow(expect.objectContaining({ code: 11_000 }));
      expect(() => db.command({ shutdown: 1 })).toThrow("the command 'shutdown' is not simulated");
    });
  });

  test('do not change the run', async () => {
    const hashOf = async (checks: boolean): Promise<string> => {
      const { run } = await runOf(async (sim) => {
        const db = sim.host('db', mongodb({ schema: SCHEMA }));
        await db.ready;
        sim.always('it reads', () => !checks || db.find('notes', { $expr: { $lt: ['$at', '$$NOW'] } }).length >= 0);
        await sim.host('app', './fixtures/unsteady.js').finished;
      });
      return run.traceHash;
    };
    expect(await hashOf(true)).toBe(await hashOf(false));
  });
});

describe.skipIf(!hasServer)('a schema', () => {
  test('is restored after any damage', async () => {
    const damages = [{ drop: 'items' }, { dropIndexes: 'items', index: 'k_1' }, { insert: 'other', documents: [{}] }, { dropDatabase: 1 }];
    for (const damage of [...damages, { update: 'items', updates: [{ q: {}, u: { $inc: { n: 1 } }, multi: true }] }]) {
      await inApp((client) => client.db().command(damage));
      const seen = await resultIn(async (client, db) => {
        const names = (await client.db().listCollections().toArray()).map(({ name }) => name);
        return [names, db.find('items'), await codeOf(itemsOf(client).insertOne({ _id: 4, k: 1 }))];
      });
      expect(seen, JSON.stringify(damage)).toEqual([['items'], ITEMS, 11_000]);
    }
  });

  test('may be a program with Mongoose', async () => {
    const insert = (client: MongoClient) => codeOf(client.db().collection('users').insertOne({ email: 'root@example.com' }));
    expect(await resultIn(insert, { schema: { program: './migrate.js' } })).toBe(11_000);
  });

  test('that the server rejects is named', async () => {
    const schema = JSON.stringify({ collections: { a: { documents: [{ _id: 1 }, { _id: 1 }] } } });
    await expect(inApp(sleep.bind(undefined, 0), { schema })).rejects.toThrow('the schema has failed: E11000');
  });
});
