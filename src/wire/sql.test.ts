import { expect, test } from 'vitest';
import { identifiersIn, sqlOperation } from './sql.js';
import { statementsIn } from './sql-statements.js';

test.each([
  ['BEGIN ISOLATION LEVEL REPEATABLE READ', { isStep: false, transaction: 'begin', takesSnapshot: true }],
  ['END', { verb: 'none', isStep: true, transaction: 'end' }],
  ['-- name: Pay\nCOMMIT', { transaction: 'end' }],
  ["select 'insert into a' from t -- update later", { verb: 'read', isWrite: false, hasGapWithin: false }],
  ['select 1 from t\nfor no key\n  update skip locked', { verb: 'lock', isWrite: false, hasGapWithin: false }],
  ['insert into t values (1) on conflict do nothing', { verb: 'insert', hasGapWithin: false }],
  ['insert into t values (1) on conflict (k) do update set n = 2', { verb: 'update' }],
  ['insert into t select 1 where not exists (select from t)', { hasQuery: true, hasGapWithin: true }],
  ['select reserve($1)', { hasGapWithin: true }],
  ['select counted($1)', { hasGapWithin: true }],
  ['SELECT COUNT(1) AS "cnt" FROM "channel"', { hasGapWithin: false }],
  ["update t set n = 5, s = 'a' where id = $1", { signature: 'update t set n = ?, s = ? where id = $1' }],
  ['ABORT', { verb: 'none', transaction: 'end' }],
  ['refresh materialized view concurrently totals', { verb: 'update', isWrite: true }],
  ['select * into copy from t', { changesSchema: true }],
  ['update t set n = 1; commit', { transaction: 'end', isWrite: true, signature: 'update t set n = ?; commit', gaps: [1] }],
  ['set local a = 1; begin; call p()', { transaction: 'begin', isWrite: true, gaps: [] }],
  ['begin; select 1; set a = 1; delete from t; end', { transaction: undefined, verb: 'delete', gaps: [3, 4] }],
  ['begin; select 1; rollback to a; select 2', { transaction: 'begin' }],
  ['commit and chain', { transaction: 'end', statements: [{ transaction: 'end' }, { transaction: 'begin' }] }],
])('%j is %j', (sql, expected) => expect(sqlOperation('any', sql)).toMatchObject(expected));

test('a table may have any name', () =>
  expect([...identifiersIn('select from "Order Lines", größen')]).toEqual(expect.arrayContaining(['order lines', 'größen'])));

test.each([
  `select ';', "a;b", e'\\';', '\\', a$b$`,
  'do $a$ begin perform $$;$$; end $a$',
  'select 1 /* a /* ; */ ; */ -- ;\n+ 1',
  'create rule r as on insert to t do (delete from u; delete from v)',
  'create function f() returns int begin atomic select case when true then 1 end; select 2; end',
])('one statement: %s', (sql) => expect(statementsIn(`;${sql};; commit; -- done`)).toEqual([sql, 'commit']));
