/** What a client reads from the catalog does not depend on earlier runs. */
// @module-tag slow
import { describe, expect, test } from 'vitest';
import { connect, hasServer, inApp } from '../fixtures/clients.js';

const SCHEMA = 'create table t (k int primary key); create view b as table t; create view a as table b';
const TABLES =
  "select table_name n, update_time, 7 seven, data_free, create_time is null c from information_schema.tables where table_schema = 'shop'";

async function read() {
  const client = await connect();
  await client.query('insert into t values (1)');
  for (const sql of ['show events', 'show databases', 'select * from information_schema.schemata order by 2']) await client.query(sql);
  return [(await client.query(TABLES))[0], (await client.execute(TABLES))[0]];
}

describe.skipIf(!hasServer)('the catalog', () => {
  test('gives one trace, although earlier runs have changed the plans of its queries', async () => {
    const hashes = new Set();
    for (const create of ['do #', 'create event e# on schedule every 1 day do do 0', 'create database d#']) {
      await inApp(async () => {
        const client = await connect();
        for (let nth = 0; nth < 25; nth++) await client.query(create.replace('#', nth));
      }, SCHEMA);
      hashes.add((await inApp(read, SCHEMA)).run.traceHash);
    }
    expect(hashes.size).toBe(1);
  });

  test('has sorted rows without real times, in prepared statements too', async () => {
    const rows = ['a', 'b', 't'].map((n) => ({ n, UPDATE_TIME: null, seven: 7, DATA_FREE: null, c: 0 }));
    expect((await inApp(read, SCHEMA)).result).toEqual([rows, rows]);
  });
});
