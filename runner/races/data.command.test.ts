/** Requests with data of their own and a date. */
// @module-tag slow
import { afterAll, describe, expect, test } from 'vitest';
import { OPTIONAL_KINDS } from '../../src/races/trials/lookup.js';
import { hasServer as hasMongodb } from '../../src/servers/mongodb/fixtures/clients.js';
import { hasServer as hasMysql } from '../../src/servers/mysql/fixtures/clients.js';
import { UserProject } from '../fixtures/user-project.js';

const serving = (store: string) => `import fastify from 'fastify';
  ${store}
  const route = (work) => async ({ params }, reply) => {
    const id = Number(params.id);
    const items = await read(id);
    if (items === undefined || new Date().getUTCFullYear() !== 2031) return reply.code(404).send({});
    await work(id, items);
    return {};
  };
  await fastify()
    .post('/:id/add', route((id, items) => write(id, items + 1)))
    .post('/:id/keep', route((id, items) => write(id, items)))
    .post('/:id/fill', route((id) => write(id, 9)))
    .listen({ port: 3000 });`;

const project = new UserProject({
  'postgres.js': serving(`import pg from 'pg';
    const db = new pg.Pool({ connectionString: 'postgres://postgres@db/shop' }).on('error', () => {});
    const read = async (id) => (await db.query('select items from carts where id = $1', [id])).rows[0]?.items;
    const write = (id, items) => db.query('update carts set items = $2 where id = $1', [id, items]);`),
  'mysql.js': serving(`import mysql from 'mysql2/promise';
    const db = mysql.createPool('mysql://root@db/shop');
    const read = async (id) => (await db.query('select items from carts where id = ?', [id]))[0][0]?.items;
    const write = (id, items) => db.query('update carts set items = ? where id = ?', [items, id]);`),
  'mongodb.js': serving(`import { MongoClient, ObjectId } from 'mongodb';
    const db = (await MongoClient.connect('mongodb://db/shop')).db();
    const read = async (id) => (await db.collection('carts').findOne({ id }))?.items;
    const write = (id, items) => db.collection('carts').updateOne({ id }, { $set: { items, by: new ObjectId(), at: new Date() } });`),
  'one.sql': 'insert into carts values (1, 5);',
  'both.sql': 'insert into carts values (1, 3); insert into carts values (2, 0);',
  'three.sql': 'insert into carts values (3, 0);',
  'wrong.sql': 'insert into baskets values (1);',
  'one.json': '{ "carts": [{ "id": 1, "items": { "$numberInt": "5" } }] }',
});
afterAll(() => project.remove());

const SCHEMA = "{ schema: 'create table carts (id int primary key, items int); insert into carts values (1, 100), (4, 0)' }";
const MONGODB_SCHEMA = `{ schema: '{ "database": "shop", "collections": { "carts": { "documents": [{ "id": 1, "items": 100 }] } } }' }`;

function search(store: string, fields: string) {
  project.write({
    'app.races.js': `import { defineRaces, ${store} } from 'kelpie-dst';
      export default defineRaces({ app: './${store}.js', hosts: { db: ${store}(${store === 'mongodb' ? MONGODB_SCHEMA : SCHEMA}) }, instances: 1,
        skip: ${JSON.stringify(OPTIONAL_KINDS)}, date: '2031-03-04T23:59:50Z', ${fields} });`,
  });
  return project.shell('npx kelpie-dst races app.races.js --triples 0 --workers 1 --out out');
}

test('requests race on their own data, and in pairs where one succeeds on that of the other', () => {
  const { code, output } = search(
    'postgres',
    `requests: { keep: ['POST', '/1/keep'], fill: ['POST', '/1/fill'], add: ['POST', '/3/add'], gone: ['POST', '/4/add'] },
    data: { keep: { db: './one.sql' }, fill: { db: './both.sql' }, add: { db: './three.sql' }, gone: { db: './one.sql' } }`,
  );
  expect(code, output).toBe(1);
  expect(output).toContain('in 3 of 4 requests');
  const { findings, notTried } = JSON.parse(project.read('out/report.json'));
  // Both lost updates are in the same lines.
  expect(findings).toMatchObject([{ id: 'lost-update/add', alsoWith: ['fill', 'keep'] }]);
  expect(notTried.join('\n')).toMatch(/gone .* gets 404[^]*2 of the pairs of requests with different data/);
  expect(project.shell('npx kelpie-dst replay out/app-lost-update-add.json').code).toBe(1);
});

test.each([
  ["add: { db: './none.sql' }", /'data' of 'add': cannot read '.\/none.sql'/],
  ["add: { db: './wrong.sql' }", /db cannot load '.\/wrong.sql': .*baskets/],
  ["add: { bd: './one.sql' }", /'bd' is no host/],
  ["ad: { db: './one.sql' }", /no request 'ad'; choose from add/],
])('%s is a usage error', { tags: 'full' }, (entry, message) => {
  const { code, output } = search('postgres', `requests: { add: ['POST', '/1/add'] }, data: { ${entry} }`);
  expect(output).toMatch(message);
  expect(code).toBe(2);
});

describe.each([
  ['mysql', './one.sql', hasMysql],
  ['mongodb', './one.json', hasMongodb],
])('%s', (store, file, hasServer) => {
  test.skipIf(!hasServer)('a file replaces the data', { tags: 'full' }, () => {
    const { output } = search(store, `requests: { add: ['POST', '/1/add'] }, data: { add: { db: '${file}' } }`);
    expect(output).toMatch(/lost.update[^]*items=7[^]*items=6[^]*1 error/);
  });
});
