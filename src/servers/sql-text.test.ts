import { expect, test } from 'vitest';
import { shownSql, tablesOf } from './sql-text.js';

test.each([
  ['select * from "public"."Order" o join items on true for update of o', 'Order items', ''],
  ["insert into log select 'from nothing' from t on conflict (k) do update set v = 1", 't', 'log'],
  ['with j as (delete from jobs returning *) UPDATE Queues set n = 1 -- from old', '', 'jobs queues'],
  ['create table if not exists users (id int references t on update cascade)', '', 'users'],
])('%s', (sql, reads, writes) => {
  const names = (all: readonly string[]): string => all.join(' ').replaceAll('table ', '');
  expect([names(tablesOf(sql).reads), names(tablesOf(sql).writes)]).toEqual([reads, writes]);
});

test('values replace their parameters, and a long list of columns gives way to the condition', () => {
  const columns = Array.from({ length: 20 }, (_, nth) => `"u"."column${nth}"`).join(', ');
  expect(shownSql(`SELECT ${columns}\n FROM users u WHERE id = $1 and name = $2 and x = $3`, ['7', 'ann', null]).request).toBe(
    "SELECT ... FROM users u WHERE id = 7 and name = 'ann' and x = null",
  );
});
