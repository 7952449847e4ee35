import { expect, test } from 'vitest';
import { cutSql } from './cut-sql.js';

const MANY = 'abcdefghijklmnopqrstuvwxyz'.split('');

test.each([
  ['select a from t where id = 1', 'select a from t where id = 1'],
  ['update t set a = 1, b = 2, c = 3, d = 4, e = 5 WHERE id = 1', 'update t set a = 1, ... WHERE id = 1'],
  ['delete from t where a = 1 and b = 2 and c = 3', 'delete from t where a = 1 and b = 2 a...'],
  ["insert into t (a) values ('secret where it is')", "insert into t (a) values ('secret whe..."],
  ['set "a" "select a, b, c from t where id = 1"', 'set "a" "select a, b, c from t where ...'],
])('%s', (line, shown) => expect(cutSql(line, 40)).toBe(shown));

test.each([
  [
    'Prisma',
    'SELECT "public"."Item"."id", "public"."Item"."stock" FROM "public"."Item" WHERE ("public"."Item"."id" = 1 AND 1=1) LIMIT 1',
    'SELECT ... FROM "Item" WHERE (id = 1 AND 1=1) LIMIT 1',
  ],
  [
    'a subquery before the condition',
    `select ${MANY.join()} from "users" "users" left join lateral (select * from "keys" where "keys"."owner" = 2) k on true where "users"."name" = 'a "b".c'`,
    `select ... from users join keys ... where name = 'a "b".c'`,
  ],
  [
    'a lock behind a long condition',
    `select a from t where ${MANY.map((name) => `${name} = 1`).join(' and ')} order by a for update`,
    'select a from t where a = 1 and b = 1 and c = 1 and d = 1 and e = 1... for update',
  ],
  [
    'MySQL',
    `UPDATE \`posts\` SET ${MANY.map((name) => `\`${name}\`='x, y'`).join()} WHERE \`posts\`.\`id\` = 1`,
    "UPDATE posts SET a='x, y', b='x, y', c='x, y', d='x, y', q='x, y', ... WHERE id = 1",
  ],
  [
    'an upsert',
    `insert into t (${MANY.join()}) values (${[...MANY.keys()].join()}) on conflict (a) do update set ${MANY.map((name, at) => `${name} = ${at}`).join()}`,
    'insert into t (q, ...) values (16, ...) on conflict (a) do update set q = 16, ...',
  ],
])('the condition and the wanted column stay: %s', (_, line, shown) => expect(cutSql(line, Math.max(60, shown.length), ['q'])).toBe(shown));

test('no cut is longer than its limit', () => {
  const line = `with u as (update t set ${MANY.map((name) => `${name} = '('`).join()} where id = 1) insert into "T" values (')`;
  for (let length = 20; length < line.length; length++) expect(cutSql(line, length).length).toBeLessThanOrEqual(length);
});
