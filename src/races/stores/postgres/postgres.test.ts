import { expect, test } from 'vitest';
import { resultOf } from '../../../node/fixtures/result-of.js';
import { postgres } from '../../../servers/postgres/server.js';
import { postgresKind } from './postgres.js';

test.each([
  ['create table old as select 1 as n', [['old', { n: 1 }]]],
  ['select', []],
  [
    `create table old as select 1e20 + 5 a, -1.000000000000000001 b, 10::numeric(30, 18) c, 'a "12345678901234567890' d, 1.234567890123456e-30::float e`,
    [['old', { a: '100000000000000000005', b: '-1.000000000000000001', c: 10, d: 'a "12345678901234567890', e: 1.234567890123456e-30 }]],
  ],
])('a table that is created after the setup `%s` is part of the state', async (schema, old) => {
  const facts = await resultOf(async (sim) => {
    const db = sim.host('db', postgres({ schema }));
    await db.ready;
    let layouts;
    const store = postgresKind.open(db, { nth: 0, remember: (make) => (layouts ??= make()) });
    store.prepare({} as never, 1);
    db.query('create schema tenant_7; create table tenant_7.orders as select 2 as n');
    return store.facts();
  });
  expect(facts).toEqual([...old, ['tenant_#/orders', { n: 2 }]]);
});
