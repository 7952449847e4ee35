/** Every command that the relay rewrites gives what the original gives on a server with default settings. `.ci/full` repeats this on other versions. */
// @module-tag slow
import { BSON, type Collection, type Document, MongoClient, type MongoClientOptions, Timestamp } from 'mongodb';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { PrivateServer } from '../lockstep/private-server.js';
import { hasServer, inApp } from './fixtures/clients.js';
import { startPlainServer } from './fixtures/plain-server.js';

type Act = (posts: Collection, client: MongoClient) => Promise<unknown>;

const POSTS: Document[] = [
  { _id: 1, text: 'kelpie x y z', tag: 'a', n: 1, list: [2, 1], at: [0, 1] },
  { _id: 2, text: 'kelpie kelpie', tag: 'A', n: 2, list: null, at: [0, 2], parent: 1 },
  { _id: 3, text: 'horse', tag: 'a', n: 3, list: [], at: [0, 3], parent: 2 },
];
const TEXT = { $text: { $search: 'kelpie' } };
const SCORE = { $meta: 'textScore' };
const ONLY = { _id: 1 } as Document;
const STRICT: MongoClientOptions = { serverApi: { version: '1', strict: true, deprecationErrors: true } };
const BY_ID = { $sort: { _id: 1 } };

function aggregating(...pipeline: Document[]): Act {
  return (posts) => posts.aggregate(pipeline, { batchSize: 1 }).toArray();
}

const updating =
  (update: Document): Act =>
  (posts) =>
    posts.findOneAndUpdate(ONLY, update, { returnDocument: 'after' });

/** The fields of the filter have no fixed order in production. */
function upserting(filter: Document, update: Document): Act {
  return async (posts) => {
    const document = await posts.findOneAndUpdate(filter, update, { upsert: true, returnDocument: 'after' });
    return Object.entries(document ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
  };
}

function inTransaction(act: (posts: Collection, options: object) => Promise<unknown>): Act {
  return (posts, client) => client.withSession((session) => session.withTransaction(() => act(posts, { session })));
}

/** Each has one possible order, or is blind to it. */
const ACTS: Readonly<Record<string, Act>> = {
  'the score after $match': aggregating({ $match: TEXT }, { $addFields: { score: SCORE } }, { $sort: { score: -1 } }),
  'a sort by the score': aggregating(
    { $match: TEXT },
    { $match: { n: { $gt: 0 } } },
    { $sort: { score: SCORE } },
    { $skip: 1 },
    { $limit: 1 },
  ),
  'the score in a group': aggregating({ $match: TEXT }, { $group: { _id: null, sum: { $sum: SCORE } } }),
  'the score in a facet': aggregating({ $match: TEXT }, { $facet: { all: [{ $project: { score: SCORE } }, BY_ID] } }),
  'the score after $sample': aggregating({ $match: TEXT }, { $sample: { size: 5 } }, { $project: { score: SCORE } }, BY_ID),
  'the score in find': (posts) => posts.find(TEXT, { projection: { score: SCORE }, sort: { score: SCORE } }).toArray(),
  'the distance after $graphLookup': aggregating(
    { $geoNear: { near: [0, 0], distanceField: 'far' } },
    { $graphLookup: { from: 'posts', startWith: '$parent', connectFromField: 'parent', connectToField: '_id', as: 'up.all' } },
    { $project: { far: { $meta: 'geoNearDistance' }, count: { $size: '$up.all' } } },
    BY_ID,
  ),
  $group: aggregating(
    { $group: { _id: '$list', tags: { $addToSet: '$tag' }, none: { $addToSet: '$absent' } } },
    { $sort: { _id: 1, tags: 1 } },
  ),
  '$group with a collation': (posts) =>
    posts.aggregate([BY_ID, { $group: { _id: '$tag', n: { $sum: 1 } } }], { collation: { locale: 'en', strength: 2 } }).toArray(),
  $sortByCount: aggregating({ $sortByCount: '$tag' }),
  $bucket: aggregating({ $bucket: { groupBy: '$n', boundaries: [0, 2, 3, 4], output: { tags: { $addToSet: '$tag' } } } }),
  $bucketAuto: aggregating({ $bucketAuto: { groupBy: '$n', buckets: 3, output: { tags: { $addToSet: '$tag' } } } }),
  $setWindowFields: aggregating({ $setWindowFields: { partitionBy: '$tag', output: { tags: { $addToSet: '$tag' } } } }, BY_ID),
  sets: aggregating({
    $project: { or: { $size: { $ifNull: [{ $setUnion: ['$list', [3]] }, []] } }, and: { $setIntersection: ['$list', [1]] } },
  }),
  'a set of no array': aggregating({ $project: { or: { $setUnion: ['$n'] } } }),
  $sample: aggregating({ $sample: { size: 2.5 } }, { $count: 'n' }),
  '$sample of none': aggregating({ $sample: { size: 0 } }),
  '$sample of fewer than none': aggregating({ $sample: { size: -1 } }),
  '$sample without a size': aggregating({ $sample: {} }),
  'the time in a pipeline': aggregating({ $limit: 1 }, { $project: { now: '$$NOW', cluster: '$$CLUSTER_TIME' } }),
  'the time in an update': updating([{ $set: { now: '$$NOW' } }]),
  $currentDate: updating({ $currentDate: { z: true, 'y.x': { $type: 'timestamp' } }, $set: { w: 1 }, $inc: { zz: 1 } }),
  '$currentDate of a field that is set': updating({ $currentDate: { z: true }, $set: { z: 1 } }),
  '$currentDate of an unknown kind': updating({ $currentDate: { z: { $type: 'year' } } }),
  'a generated id and timestamp': async (posts) => {
    await posts.insertOne({ n: 9, stamp: new Timestamp({ t: 0, i: 0 }) }, { forceServerObjectId: true });
    return posts.findOne({ n: 9 });
  },
  'an upsert': upserting({ z: 1 }, { $set: { n: 9 } }),
  'an upsert with several equalities': upserting(
    { z: { $in: [1] }, $and: [{ 'y.x': { $eq: null } }, { n: 9 }], w: [1], v: /a/, u: { $gt: 1 }, t: 1, s: { a: 1 } },
    { $inc: { n: 1 }, $set: { t: 2, 's.b': 2 } },
  ),
  'an upsert with a pipeline': upserting({ z: '$n', 'y.x': 2 }, [{ $set: { n: '$y.x' } }]),
  'an upsert with equalities that conflict': upserting({ z: 1, $and: [{ z: 2 }], y: 1 }, { $set: { n: 9 } }),
  'a replacing upsert': (posts) =>
    posts
      .findOneAndReplace({ z: 1 }, { n: 9 }, { upsert: true, includeResultMetadata: true })
      .then(({ lastErrorObject }) => lastErrorObject),
  'an upsert in a transaction': inTransaction((posts, options) =>
    posts.updateOne({ n: 9 }, { $set: { z: 1 } }, { ...options, upsert: true }),
  ),
  'an error in a transaction': inTransaction((posts, options) => posts.insertOne(ONLY, options)),
  'a cursor in a transaction': inTransaction((posts, options) => posts.find({}, { ...options, batchSize: 1 }).toArray()),
  distinct: (posts) => posts.distinct('n'),
  'a text index': (_posts, client) => client.db().collection('other').createIndex({ text: 'text' }),
};

/** As canonical Extended JSON, so types and the order of fields count. Ids and times count only by their type. */
const shown = (value: unknown): string =>
  BSON.EJSON.stringify({ value }, { relaxed: false }).replace(
    /("\$(?:oid|date|timestamp)"):(?:"\w+"|\{"\$numberLong":"\d+"\}|\{"t":[1-9]\d*,"i":\d+\})/g,
    '$1',
  );

async function answersOf(plain: MongoClient, url: string, options: MongoClientOptions): Promise<Record<string, string>> {
  const client = await MongoClient.connect(url, options);
  const posts = plain.db().collection('posts');
  await posts.createIndexes([{ key: { text: 'text' } }, { key: { at: '2d' } }]);
  const answers: Record<string, string> = {};
  for (const [name, act] of Object.entries(ACTS)) {
    await posts.deleteMany();
    await posts.insertMany(POSTS);
    answers[name] = await act(client.db().collection('posts'), client).then(shown, ({ code, message }) => `${code} ${message}`);
  }
  await client.close();
  return answers;
}

describe.skipIf(!hasServer)('commands', () => {
  let started: { readonly server: PrivateServer; readonly url: string };
  let real: MongoClient;
  beforeAll(async () => {
    started = await startPlainServer();
    real = await MongoClient.connect(started.url);
  });
  afterAll(async () => {
    await real.close();
    started.server.remove();
  });

  test('an upsert gives the fields of its filter the same order in every process', async () => {
    const { result } = await inApp(async (client) => {
      const posts = client.db().collection('posts');
      await posts.updateOne({ f: 1, e: 1, d: 1, c: 1, b: 1 }, { $set: { a: 1 } }, { upsert: true });
      return Object.keys((await posts.findOne()) ?? {}).join();
    });
    expect(result).toBe('_id,a,b,c,d,e,f');
  });

  test.each([
    ['by default', {}, /^\{/],
    ['with the strict Stable API', STRICT, /^323 /],
  ])('%s', async (_name, options, distinct) => {
    const { result, caveats } = await inApp((client) => answersOf(client, 'mongodb://db/app', options), {});
    expect(result).toEqual(await answersOf(real, started.url, options));
    expect([result['distinct'], caveats]).toEqual([expect.stringMatching(distinct), []]);
  });
});
