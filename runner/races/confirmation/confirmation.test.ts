import { spawnSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { expect, test } from 'vitest';
import { projectWith } from '../../../src/node/loader/fixtures/projects.js';
import { MONGODB } from '../../../src/servers/mongodb/protocol.js';
import { POSTGRES } from '../../../src/races/stores/postgres/protocol.js';
import { cellsIn } from './confirmation.js';
import { scriptOf } from './script.js';

test('watches the cells of a finding that are in the database', () => {
  expect(
    cellsIn(['shop/Or"ders', 'users.cart.items[].n', 'call POST bank/pay'], ['shop/Or"ders', 'users', 'call POST bank/pay'], POSTGRES),
  ).toEqual([
    { name: 'shop/Or"ders', table: '"shop"."Or""ders"', field: [] },
    { name: 'users.cart.items[].n', table: '"users"', field: ['cart', 'items'] },
  ]);
  expect(cellsIn(['collection posts.likes'], ['collection posts'], MONGODB)).toMatchObject([{ table: 'posts', field: ['likes'] }]);
});

// The project has no driver, so a script that passes its checks still connects to nothing.
test.each([
  ['--url http://localhost --database postgres://localhost/a', /--overwrite names/],
  ['--url http://shop.invalid --database postgres://localhost/a --overwrite a', /"shop.invalid" is not local/],
  ['--url http://localhost --database postgres://localhost/a?host=db.invalid --overwrite a', /"db.invalid" is not local/],
  ['--url http://localhost --database mongodb://localhost/a?proxyHost=db.invalid --overwrite a', /"db.invalid" is not local/],
  ['--url http://localhost --database postgres://localhost/a --overwrite a --times 1e9', /--times must be/],
])('a script refuses %s', (flags, message) => {
  const text = "*/ '`${process.exit(7)}`\n\u2028process.exit(7)";
  const race = { id: text, date: '', instances: 1, requests: [], changes: [], cells: [], rejections: [] };
  const cwd = projectWith({ 'a.mjs': scriptOf(race, { product: POSTGRES, rows: [text] }) });
  const { status, stderr } = spawnSync(process.execPath, ['a.mjs', ...flags.split(' ')], { cwd, encoding: 'utf8' });
  expect([status, stderr]).toEqual([2, expect.stringMatching(message)]);
});

function loadedByOldDriver(document: object) {
  const driver = `const bson = require(${JSON.stringify(createRequire(import.meta.url).resolve('bson'))});
    const collection = () => ({
      deleteMany: () => console.log('deleted'),
      insertMany: ([one]) => console.log(bson.EJSON.stringify(bson.deserialize(bson.serialize(one), { promoteValues: false }), { relaxed: false })),
    });
    const db = () => ({ databaseName: 'a', collection, listCollections: () => ({ toArray: () => [{ name: 'users' }] }) });
    module.exports = { ...bson, BSON: undefined, EJSON: undefined, MongoClient: { connect: () => ({ db }) } };`;
  const race = { id: '', date: '', instances: 1, requests: [], changes: [], cells: [], rejections: [] };
  const script = scriptOf(race, { product: MONGODB, rows: [JSON.stringify({ users: [document] })] });
  const cwd = projectWith({ 'a.mjs': script, 'node_modules/mongodb/index.js': driver });
  const flags = '--url http://localhost --database mongodb://localhost/a --overwrite a --times 1';
  return spawnSync(process.execPath, ['a.mjs', ...flags.split(' ')], { cwd, encoding: 'utf8' });
}

test('a driver without Extended JSON loads the usual types, and refuses others before it deletes', () => {
  const document = {
    _id: { $oid: '6b372aaad4f1530f3081abee' },
    at: { $date: { $numberLong: '1801369524377' } },
    numbers: [{ $numberInt: '1' }, { $numberLong: '9007199254740993' }, { $numberDouble: '2.0' }, { $numberDecimal: '1.10' }],
    bytes: { $binary: { base64: 'AQI=', subType: '80' } },
    pattern: { $regularExpression: { pattern: 'a', options: 'i' } },
    nothing: null,
  };
  expect(loadedByOldDriver(document)).toMatchObject({ status: 0, stdout: expect.stringContaining(JSON.stringify(document)) });
  expect(loadedByOldDriver({ at: { $minKey: 1 } })).toMatchObject({ status: 2, stdout: '', stderr: expect.stringContaining('$minKey') });
});
