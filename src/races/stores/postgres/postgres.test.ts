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
])('a table that is created after the setup `%s` is part of the state', { tags: 'slow' }, async (schema, old) => {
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

test('a restore fires no trigger, survives a crash of the server, and leaves triggers on for the queries of the user', {
  tags: 'slow',
}, async () => {
  const schema = `create table a (id serial); create table log (id int); insert into a default values;
    create function logs() returns trigger language plpgsql as 'begin insert into log values (new.id); return new; end';
    create trigger logs after insert on a for each row execute function logs()`;
  const states = await resultOf(async (sim) => {
    const db = sim.host('db', postgres({ schema }));
    await db.ready;
    let layouts;
    const store = postgresKind.open(db, { nth: 0, remember: (make) => (layouts ??= make()) });
    store.prepare({} as never, 1);
    db.query("select setval('a_id_seq', 1)");
    const saved = store.save();
    const insertAndRestore = () => {
      db.query('insert into a default values', [], { database: 'postgres' });
      const changed = store.facts();
      store.restore(saved);
      return [changed, store.facts()];
    };
    const beforeCrash = [insertAndRestore(), insertAndRestore()];
    db.crash();
    return [...beforeCrash, insertAndRestore()];
  });
  const old = ['a', { id: 1 }];
  const expected = [[old, ['a', { id: 2 }], ['log', { id: 2 }]], [old]];
  expect(states).toEqual([expected, expected, expected]);
});

const rows = (source: string, ...values: number[]) => values.map((n) => [source, { n }]);

test.each([
  {
    what: 'a materialized view that is behind its table',
    schema: 'create materialized view "v\'s" as table t; create unique index on "v\'s" (n); insert into t values (2)',
    write: 'refresh materialized view concurrently "v\'s"',
    before: [...rows('t', 1, 2), ...rows("v's", 1)],
    after: [...rows('t', 1, 2), ...rows("v's", 1, 2)],
  },
  {
    what: 'a materialized view without data',
    schema: 'create materialized view v as table t with no data',
    write: 'refresh materialized view v',
    before: rows('t', 1),
    after: [...rows('t', 1), ...rows('v', 1)],
  },
  {
    what: 'a large materialized view',
    schema: 'create materialized view v as select generate_series(n, 300) n from t',
    write: 'update t set n = 0; refresh materialized view v',
    before: [...rows('t', 1), ['v', { 'other rows': 300 }]],
    after: [...rows('t', 0), ...rows('v', 0), ['v', { 'other rows': 300 }]],
  },
  {
    what: 'a table with a child',
    schema: 'create table u () inherits (t); insert into u values (2)',
    write: 'update only t set n = 3',
    before: [...rows('t', 1), ...rows('u', 2)],
    after: [...rows('t', 3), ...rows('u', 2)],
  },
  {
    what: 'a large object',
    schema: "select lo_from_bytea(7, 'a')",
    write: "select lo_unlink(7), lo_from_bytea(8, '')",
    before: [...rows('t', 1), ['pg_largeobject', { md5: '0cc175b9c0f1b6a831c399e269772661' }]],
    after: [...rows('t', 1), ['pg_largeobject', { md5: 'd41d8cd98f00b204e9800998ecf8427e' }]],
  },
])('$what is compared and restored', { tags: 'slow' }, async ({ schema, write, before, after }) => {
  const states = await resultOf(async (sim) => {
    const db = sim.host('db', postgres());
    await db.ready;
    db.query(`create table t as select 1 n; ${schema}`);
    let layouts;
    const store = postgresKind.open(db, { nth: 0, remember: (make) => (layouts ??= make()) });
    store.prepare({} as never, 1);
    const saved = store.save();
    return [1, 2].flatMap(() => {
      db.query(write);
      const changed = store.facts();
      store.restore(saved);
      return [changed, store.facts()];
    });
  });
  expect(states).toEqual([after, before, after, before]);
});
