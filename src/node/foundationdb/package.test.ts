import { expect, test } from 'vitest';
import { printed } from '../loader/fixtures/projects.js';

const outputOf = (code: string) =>
  printed({ 'main.mjs': `import fdb from 'foundationdb'; fdb.setAPIVersion(720); const db = fdb.open(); ${code}` });

test.each([
  [
    'get, set and clear',
    "await db.set('a', 'x'); const a = await db.get('a'); await db.clear('a'); console.log(`${a} ${await db.get('a')}`)",
    'x undefined',
  ],
  [
    'conflicts are retried',
    `const add = () => db.doTransaction(async (tn) => tn.set('n', String(Number((await tn.get('n')) ?? 0) + 1)));
    await Promise.all([add(), add(), add()]); console.log(String(await db.get('n')))`,
    '3',
  ],
  [
    'ranges of several batches',
    `await db.doTn(async (tn) => { for (let n = 0; n < 30; n++) tn.set('k' + n, Buffer.alloc(9000)); });
    console.log(await db.doTn(async (tn) => { const sizes = []; for await (const batch of tn.getRangeBatch('k', 'l', { streamingMode: -2 })) sizes.push(batch.length); return sizes.join(); }))`,
    '9,9,9,3',
  ],
  [
    'directories, tuples and JSON',
    `const stock = db.at(await fdb.directory.createOrOpen(db, ['shop', 'stock'])).withKeyEncoding(fdb.tuple).withValueEncoding(fdb.encoders.json);
    await stock.set(['pear', 1], { count: 3 });
    console.log(JSON.stringify([await stock.getRangeAllStartsWith(['pear']), await fdb.directory.listAll(db, 'shop')]))`,
    '[[[["pear",1],{"count":3}]],["stock"]]',
  ],
  [
    'watches',
    `const [one, two] = await Promise.all(['a', 'b'].map((key) => db.getAndWatch(key)));
    await db.set('a', 'x'); two.cancel(); console.log(await one.promise, await two.promise)`,
    'true false',
  ],
  [
    'versionstamps',
    `const log = db.withKeyEncoding(fdb.tuple); const key = ['log', fdb.tuple.unboundVersionstamp()];
    await log.setVersionstampedKey(key, 'first'); console.log(key[1].type, String(await log.get(key)))`,
    'versionstamp first',
  ],
  [
    'defaults of the database, and errors',
    `db.setNativeOptions({ transaction_size_limit: 100 });
    await db.set('a', Buffer.alloc(200)).catch((error) => console.log(error instanceof fdb.FDBError, error.code))`,
    'true 2101',
  ],
  [
    'an option that is not simulated is refused',
    'await db.doTn(async () => {}, { read_your_writes_disable: true }).catch((error) => console.log(error.code))',
    'ERR_FEATURE_UNAVAILABLE_ON_PLATFORM',
  ],
])('%s', async (_name, code, expected) => expect(await outputOf(code)).toEqual([expected]));

test('an exit with more undelivered results than the queue holds fails the run', async () => {
  const exitsWith = (count: number) =>
    outputOf(`for (let n = 0; n < ${count}; n++) db.rawCreateTransaction().watch('a').cancel();
      for (let turn = 0; turn < 10; turn++) await null;
      process.exit(0);`);
  expect(await exitsWith(16)).toEqual([]);
  await expect(exitsWith(17)).rejects.toMatchObject({ actual: ['crash', expect.stringContaining('would hang at exit'), []] });
});

test('a database does not open before setAPIVersion, as with the real package', async () => {
  const main = "try { require('foundationdb').open(); } catch (error) { console.log(error.message); }";
  expect(await printed({ 'main.cjs': main })).toEqual([expect.stringContaining('setAPIVersion')]);
});
