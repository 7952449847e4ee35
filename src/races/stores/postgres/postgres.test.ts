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

test('a restore fires no trigger, survives a crash of the server, and leaves triggers on for the queries of the user', async () => {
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
