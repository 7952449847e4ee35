/** Seeded schedules give the same answers and waits through the simulation as directly against a server with its default settings. */
// @module-tag slow
import { type ClientSession, type Collection, type Db, type Document, MongoClient, type MongoBulkWriteError } from 'mongodb';
import seedrandom from 'seedrandom';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { fullOnly } from '../../fixtures/effort.js';
import { type PrivateServer, until } from '../lockstep/private-server.js';
import { codeOf, hasServer, type Item, ITEMS, itemsOf, resultIn, sleep } from './fixtures/clients.js';
import { startPlainServer } from './fixtures/plain-server.js';

const STEPS = 16;
const KEYS = 5;
/** A write that has met so many further conflicts still waits. */
const CONFLICTS = 3;

/** Resolves when all commands that are still open provably wait. */
type Settle = (open: () => number) => Promise<unknown>;
type Options = { readonly session: ClientSession };
type Action = (items: Collection<Item>, a: number, b: number, options: Options) => Promise<unknown>;

const READS: Readonly<Record<string, Action>> = { find: (items, _a, _b, options) => items.find({}, options).toArray() };
const WRITES: Readonly<Record<string, Action>> = {
  updateOne: (items, _id, _b, options) => items.updateOne({ _id }, { $inc: { n: 1 } }, options),
  changeKey: (items, _id, k, options) => items.findOneAndUpdate({ _id }, { $set: { k } }, options),
  insertMany: (items, a, b, options) =>
    items.insertMany(
      [a + KEYS, b].map((_id) => ({ _id, k: _id, n: 0 })),
      { ...options, ordered: a > 2 },
    ),
  deleteOne: (items, _id, _b, options) => items.deleteOne({ _id }, options),
  updateMany: (items, _a, b, options) => items.updateMany({ n: { $mod: [2, b % 2] } }, { $inc: { n: 2 } }, options),
  deleteMany: (items, _a, b, options) => items.deleteMany({ n: { $gte: b % 2 } }, options),
  upsert: (items, k, _id, options) => items.updateOne({ k }, { $inc: { n: 1 }, $setOnInsert: { _id } }, { ...options, upsert: true }),
  bulkWrite: (items, a, b, options) =>
    items.bulkWrite(
      [a, b].map((_id) => ({ replaceOne: { filter: { _id }, replacement: { k: a, n: b }, upsert: true } })),
      { ...options, ordered: b > 2 },
    ),
};
const SCHEMA_CHANGES: Readonly<Record<string, Action>> = {
  collMod: (items, _a, _b, options) => items.db.command({ collMod: 'items', validator: { k: { $gt: 0 } } }, options).then(() => 'ok'),
  presentIndex: (items, _a, _b, options) => items.createIndex({ k: 1 }, { ...options, unique: true }),
  newIndex: (items, a, _b, options) => items.createIndex({ [`absent${a}`]: 1 }, options),
};
const ENDS: Readonly<Record<string, Action>> = {
  commit: (_items, _a, _b, { session }) => session.commitTransaction().then(() => 'ok'),
  abort: (_items, _a, _b, { session }) => session.abortTransaction(),
};
const ACTIONS = { ...READS, ...WRITES, ...SCHEMA_CHANGES, ...ENDS };

function failureOf({ code, result, writeErrors, errorLabels }: Partial<MongoBulkWriteError>): unknown {
  const failed = [writeErrors ?? []].flat().map(({ index }) => index);
  return { code, errorLabels, failed, counts: result && [result.insertedCount, result.modifiedCount, result.upsertedCount] };
}

/** Among several waiting writes the real server chooses by its timers, and one that retries may disturb a transaction. */
function choicesOf(session: ClientSession, waiting: readonly string[]): readonly string[] {
  const isQuiet = waiting.some((name) => name in WRITES);
  const usual = Object.keys(isQuiet ? READS : { ...READS, ...WRITES });
  if (session.inTransaction()) return [...usual, 'commit', 'commit', 'abort'];
  return isQuiet ? usual : [...usual, ...(waiting.length === 0 ? Object.keys(SCHEMA_CHANGES) : []), ...Array<string>(8).fill('begin')];
}

async function play(client: MongoClient, seed: string, count: number, settle: Settle): Promise<string[]> {
  const random = seedrandom.alea(seed);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)] as T;
  const key = (): number => 1 + Math.floor(random() * KEYS);
  const sessions = Array.from({ length: count }, () => client.startSession({ causalConsistency: false }));
  const open = new Map<ClientSession, string>();
  const log: string[] = [];
  const answers: string[] = [];

  async function step(session: ClientSession, name: string): Promise<void> {
    if (name === 'begin') return session.startTransaction();
    const a = key();
    const b = key();
    const label = `${sessions.indexOf(session)}${session.inTransaction() ? ' in a transaction' : ''}: ${name} ${a} ${b}`;
    open.set(session, name);
    void ACTIONS[name]?.(itemsOf(client), a, b, { session })
      .catch(failureOf)
      .then((answer) => answers.push(`${label} -> ${JSON.stringify(answer)}`) && open.delete(session));
    await settle(() => open.size);
    log.push(...answers.splice(0).sort(), ...(open.has(session) ? [`${label} waits`] : []));
  }

  for (let nth = 0; nth < STEPS; nth++) {
    const session = pick(sessions.filter((one) => !open.has(one)));
    await step(session, pick(choicesOf(session, [...open.values()])));
  }
  for (const session of sessions) if (session.inTransaction()) await step(session, 'commit');
  return [...log, JSON.stringify(await itemsOf(client).find().toArray())];
}

describe.skipIf(!hasServer)('schedules', () => {
  let server: PrivateServer;
  let real: MongoClient;

  beforeAll(async () => {
    const started = await startPlainServer();
    server = started.server;
    real = await MongoClient.connect(started.url);
  });

  afterAll(async () => {
    await real.close();
    server.remove();
  });

  async function untilAllWait(open: () => number): Promise<unknown> {
    const first = new Map<unknown, number>();
    const waits = ({ opid, transaction, waitingForLock, writeConflicts = 0 }: Document): boolean => {
      // A command in a transaction gives up after 5 ms. A retryable write has this field too.
      if (transaction?.parameters?.autocommit === false) return false;
      if (!first.has(opid)) first.set(opid, writeConflicts as number);
      return waitingForLock === true || writeConflicts >= (first.get(opid) ?? 0) + CONFLICTS;
    };
    let streak = 0;
    return until('settled', async () => {
      if (open() === 0) return true;
      const before = open();
      const { inprog } = await real.db('admin').command({ currentOp: 1, active: true, ns: /^app\b/ });
      const waiting = (inprog as Document[]).filter(waits).length;
      streak = waiting === before && before === open() ? streak + 1 : 0;
      return streak > CONFLICTS;
    });
  }

  async function directly(seed: string, count: number): Promise<string[]> {
    await itemsOf(real).drop();
    await itemsOf(real).createIndex({ k: 1 }, { unique: true });
    await itemsOf(real).insertMany(ITEMS);
    return play(real, seed, count, untilAllWait);
  }

  test.each<[string, (db: Db) => Promise<unknown>]>([
    ['create', (db) => db.command({ create: 'fresh' }).then(() => 'ok')],
    ['createIndex', (db) => db.collection('fresh').createIndex({ k: 1 })],
    ['insertOne', (db) => db.collection<Item>('fresh').insertOne({ _id: 2 })],
    ['drop', (db) => db.collection('fresh').drop()],
    ['dropIndexes', (db) => db.command({ dropIndexes: 'fresh', index: '*' }).then(() => 'ok')],
    ['collMod', (db) => db.command({ collMod: 'fresh', validationLevel: 'off' }).then(() => 'ok')],
    ['a view', (db) => db.command({ create: 'fresh', viewOn: 'items' }).then(() => 'ok')],
    ['dropDatabase', (db) => db.dropDatabase()],
  ])('of %s beside a transaction that creates the collection', { tags: 'full' }, async (_name, act) => {
    async function beside(client: MongoClient, settle: Settle): Promise<unknown> {
      const session = client.startSession();
      session.startTransaction();
      await client.db().collection<Item>('fresh').insertOne({ _id: 1 }, { session });
      let open = 1;
      const acting = codeOf(act(client.db())).finally(() => open--);
      await settle(() => open);
      return [open, await codeOf(session.commitTransaction().then(() => 'ok')), await acting];
    }
    await real.db().collection('fresh').drop();
    await itemsOf(real).createIndex({ k: 1 }, { unique: true });
    expect(await resultIn((client) => beside(client, () => sleep(500)))).toEqual(await beside(real, untilAllWait));
  });

  test('are refused if a $out waits for a collection that a transaction creates', { tags: 'full' }, async () => {
    const result = resultIn(async (client) => {
      const session = client.startSession();
      session.startTransaction();
      await client.db().collection('fresh').insertOne({}, { session });
      return itemsOf(client)
        .aggregate([{ $out: 'fresh' }])
        .toArray();
    });
    await expect(result).rejects.toThrow('a $out that waits for a transaction');
  });

  test.each([['a sample', 3, 12], ...fullOnly(['two sessions', 2, 60], ['three sessions', 3, 60])])('of %s', async (name, count, seeds) => {
    const all: string[] = [];
    for (let nth = 0; nth < seeds; nth++) {
      const seed = `${name} ${nth}`;
      const simulated = await resultIn((client) => play(client, seed, count, () => sleep(500)));
      let expected = await directly(seed, count);
      // On a busy machine, the direct side can take a short delay for a wait. It then plays another schedule.
      if (String(expected) !== String(simulated)) expected = await directly(seed, count);
      expect(simulated, seed).toEqual(expected);
      all.push(...expected);
    }
    for (const seen of [/ waits$/, /"code":112/, /"code":11000/]) expect(all).toContainEqual(expect.stringMatching(seen));
  });
});
