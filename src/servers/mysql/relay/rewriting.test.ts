import { expect, test } from 'vitest';
import { rewrite } from './rewriting.js';

test.each([
  "insert into notes values ('uuid() sleep(1) random_bytes(2); grant all; /*+ max_execution_time(5) */')",
  'insert into sleep (hours) values (8)',
  'create table t (uuid char(36), key uuid (uuid), `get_lock(` int)',
  'select own.uuid(), status from orders -- show status',
  'select `grant`, role from users',
  'create index i on sleep (hours)',
  "create procedure p() begin declare role text; set role = 'a'; end",
  'set innodb_lock_wait_timeout = 1; set names utf8mb4',
])('leaves alone: %s', (sql) => {
  expect(rewrite(sql)).toMatchObject({ sql, caveats: [] });
});

test.each([
  ['select SLEEP (1), get_lock("a", 2)', 'select kelpie_dst.simulated_SLEEP (1), kelpie_dst.simulated_get_lock("a", 2)'],
  ['set session lock_wait_timeout = 1; delete from t', 'set @kelpie_dst_ignored = 1; delete from t'],
  ['create definer = `a`@`%` view v as select 1', 'create  view v as select 1'],
  ["create user ann identified by 'a;b'; select 1", 'do 0; select 1'],
  ['select /*+ MAX_EXECUTION_TIME(50) */ 1', 'select /*+ max_execution_time(0) */ 1'],
])('rewrites %s', (sql, expected) => {
  expect(rewrite(sql).sql).toBe(expected);
});

test.each([
  ['select @@global.max_connections', ['mysql/private-setting']],
  ["show variables like 'log_bin'", ['mysql/private-setting']],
  ['set @@net_read_timeout = 5', []],
  ['create function f() returns int not deterministic return 1', ['mysql/undeclared-function']],
  ['create function f() returns int reads sql data return 1', []],
  ["prepare s from 'insert into t values (uuid())'", ['mysql/unpinned-prepare']],
  ["set @sql = concat('update ', @name, ' set id = UUID()')", ['mysql/unpinned-prepare']],
  ["set @id = uuid(); prepare s from 'select ?'; select 'uuid()'", []],
])('%s has the caveats %j', (sql, ids) => {
  expect(rewrite(sql).caveats.map(({ id }) => id)).toEqual(ids);
});

test.each([
  ['select random_bytes(4)', 'RANDOM_BYTES()'],
  ['do 0; shutdown', 'SHUTDOWN'],
  ["xa start 'a'", 'XA'],
])('refuses %s by name', (sql, name) => {
  expect(() => rewrite(sql)).toThrow(`${name} is not simulated`);
});
