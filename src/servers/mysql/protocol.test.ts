import { expect, test } from 'vitest';
import { writtenTables } from '../../wire/sql.js';
import { COMMAND, commandOf, errorPayload, packetsOf, STATUS } from './packets.js';
import { mysqlOperation, mysqlProtocol } from './protocol.js';
import { literalOf, standardSql, withLiterals } from './sql-text.js';

test.each([
  ['INSERT IGNORE INTO `a b` VALUES (1)', 'insert', ['a b']],
  ['insert t set v = replace(v, 1, 2)', 'insert', ['t']],
  ['insert into t values (1) on duplicate key update v = 2', 'update', ['t']],
  ['replace into shop.t values (1)', 'update', ['t']],
  ['update low_priority ignore t set v = "delete from u"', 'update', ['t']],
  ['delete a from t a where v = 1', 'delete', ['t']],
  ["select 'it\\'s update u' from t # update u\n for update", 'lock', []],
  ['select replace(v, 1, 2) from t lock in share mode', 'read', []],
  ['set @n = (select v from t)', 'read', []],
  ['SET NAMES utf8mb4', 'none', []],
  ['use shop', 'none', []],
])('%s is of the kind %s', (sql, verb, tables) => {
  expect([mysqlOperation(sql).verb, writtenTables(standardSql(sql))]).toEqual([verb, tables]);
});

test('a comment does not swallow the next lines', () => {
  expect(mysqlOperation("-- why\nselect '#' # what\nfrom t").text).toBe("select '#' from t");
});

test('a signature has no values', () => {
  expect(mysqlOperation("update `t` set v = 'a\\'b', w = 12 where k = ?").signature).toBe('update "t" set v = ?, w = ? where k = ?');
});

test('a question mark in a string, a name or a comment is no parameter', () => {
  expect(withLiterals("select '?', `?`, ? /* ? */, ?", ["a'\\", [1, null]].map(literalOf))).toBe(
    "select '?', `?`, 'a''\\\\' /* ? */, 1, null",
  );
});

test('a prepared statement begins at its execution, and a write may find nothing', () => {
  const reader = mysqlProtocol('db');
  expect(reader.sent(packetsOf([commandOf(COMMAND.query, 'not a command, but a login')], 1))).toEqual([]);
  expect(reader.sent(packetsOf([commandOf(COMMAND.prepare, 'delete from t where k = ?')]))).toEqual([]);
  reader.received(packetsOf([Buffer.of(0, 7, 0, 0, 0, 0, 0, 0, 0)], 1));
  for (const affected of [0, 1]) {
    expect(reader.sent(packetsOf([Buffer.of(COMMAND.execute, 7, 0, 0, 0)]))).toMatchObject([{ verb: 'delete', isStep: true }]);
    expect(reader.received(packetsOf([Buffer.of(0, affected, 0, STATUS.autocommit, 0)], 1))).toBe(affected === 0);
  }
});

test.each([
  [['begin', 'create table t (k int)', 'create table u (k int)'], 'begin end -'],
  [['begin', 'create temporary table t (k int)', 'commit'], 'begin - end'],
  [
    ['set autocommit = 0', 'delete from t', 'commit', 'select k from t', 'set autocommit = 1', 'delete from t'],
    '- begin - end begin - end -',
  ],
])('follows the transactions of %j', (statements, edges) => {
  const reader = mysqlProtocol('db');
  const operations = statements.flatMap((sql) => reader.sent(packetsOf([commandOf(COMMAND.query, sql)])));
  expect(operations.map(({ transaction = '-' }) => transaction).join(' ')).toBe(edges);
});

const ok = (status: number): Buffer => Buffer.of(0, 0, 0, status, 0, 0, 0);
const end = (status: number): Buffer => Buffer.of(0xfe, 0, 0, status, 0);
const { inTransaction, autocommit, moreResults } = STATUS;

test.each([
  ['call opens()', [ok(inTransaction | autocommit)], true],
  [
    'begin; select ""; commit',
    [ok(inTransaction | moreResults), Buffer.of(1), Buffer.of(3), end(0), Buffer.of(0), end(inTransaction | moreResults), ok(0)],
    false,
  ],
  ['begin; select missing; commit', [ok(inTransaction | moreResults), errorPayload(1_054, '42S22', '')], true],
  ['begin; delete from t; commit', [ok(inTransaction | moreResults), errorPayload(1_213, '40001', '')], false],
  ['select missing', [errorPayload(1_054, '42S22', '')], undefined],
])('the reply to `%s` has the state of the transaction', (sql, payloads, isInTransaction) => {
  const reader = mysqlProtocol('db');
  reader.sent(packetsOf([commandOf(COMMAND.query, sql)]));
  for (const byte of packetsOf(payloads, 1)) {
    expect(reader.isInTransaction).toBeUndefined();
    reader.received(Buffer.of(byte));
  }
  expect(reader.isInTransaction).toBe(isInTransaction);
});

test('a query string keeps the signature of its whole text', () => {
  expect(mysqlOperation("use a; select ';' into @b; replace t values (@b)")).toMatchObject({
    signature: 'use a; select ? into @b; insert into t values (@b)',
    verb: 'update',
    gaps: [2],
  });
});
