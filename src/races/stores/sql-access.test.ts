import { expect, test } from 'vitest';
import { ANY, CATALOG, conflict } from '../access.js';
import { accessOfSql } from './sql-access.js';

const catalog = { sources: ['users'], indirect: ['claim'], triggering: [], guarded: [] };

test.each([
  ['SELECT pg_catalog.current_schemas(true)::text[] AS schemas', CATALOG],
  ['select a.attname from pg_catalog.pg_attribute a join "pg_class" c on c.oid = a.attrelid', CATALOG],
  ["select 1 from information_schema.tables where table_name = 'users'", CATALOG],
  ['select pg_advisory_lock(oid::int) from pg_class', ANY],
  ['select count(*) from pg_catalog.pg_locks', ANY],
  ['select claim(relname) from pg_class', ANY],
  ['select version(), book(1)', ANY],
  ['select n::pg_catalog.int4 from tenant_7.items', ANY],
  ['select from pg_class join users on true', 'users'],
])('%s reads %s', (sql, source) => {
  expect([...accessOfSql(sql, false, catalog).reads]).toEqual([source]);
});

test('a look at the schema meets a new table, and no change of rows', () => {
  const look = accessOfSql('select from pg_class', false, catalog);
  expect(conflict(look, accessOfSql('create table tenant_7 (id int)', true, catalog))).toBe(true);
  expect(conflict(look, accessOfSql('insert into users values (1)', true, catalog))).toBe(false);
});

test.each(['bücher', 'счета', '订单', 'खाते'])('a write to %s names that table', (table) => {
  const { writes } = accessOfSql(`update public.${table} set n = 1`, true, { ...catalog, sources: [table, 'b'] });
  expect([...writes]).toEqual([table]);
});
