import { expect, test } from 'vitest';
import { identifiersIn, sqlOperation } from './sql.js';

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
])('%j is %j', (sql, expected) => expect(sqlOperation('any', sql)).toMatchObject(expected));

test('a table may have any name', () =>
  expect([...identifiersIn('select from "Order Lines", größen')]).toEqual(expect.arrayContaining(['order lines', 'größen'])));
