/**
 * Every statement that the relay rewrites or divides gives what the original gives on a server with the defaults of the manual, and every
 * variable with another value is known. `.ci/full` repeats this on other versions.
 */
// @module-tag slow
import { join } from 'node:path';
import { userInfo } from 'node:os';
import { execFileSync } from 'node:child_process';
import driver, { type Connection, type ConnectionOptions, type FieldPacket } from 'mysql2/promise';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { PrivateServer, until } from '../lockstep/private-server.js';
import { MYSQLD, requireProgram } from '../lockstep/programs.js';
import { answer, connect, hasServer, inApp, resultIn } from './fixtures/clients.js';
import { KEY_FLAGS } from './relay/catalog.js';
import { rewrite } from './relay/rewriting.js';

const SCHEMA = `create table t (k int primary key, v int); insert into t values (1, 0), (2, 0);
  create table ids (a char(36) charset latin1, b char(36) collate utf8mb3_unicode_ci, c char(36) collate utf8mb4_bin, d char(36), e binary(36))`;

/** Each runs in a new session. */
const SESSIONS: readonly (readonly string[])[] = [
  ['select uuid(), UUID() u, collation(uuid()) c, coercibility(uuid()) k, length(uuid()) n, is_uuid(uuid()) i'],
  ["select concat(uuid(), 'é', uuid()), uuid() = uuid(), length(uuid_to_bin(uuid())) from dual"],
  ['select count(*) n from ids where uuid() in (a) or b = uuid() or c = uuid() or d = uuid() or e = uuid()'],
  [
    'set @id = uuid()',
    'insert into ids values (@id, @id, @id, @id, @id)',
    'select count(*) n from ids where a = @id and c = @id and d = @id',
  ],
  ['set names latin1', 'select uuid() u'],
  ['create table made select uuid() u', 'show create table made'],
  ['create table keyed (id char(36) default (uuid()) primary key)', 'insert into keyed values (), ()', 'select id from keyed'],
  ['create view fresh as select uuid() u', 'select u, collation(u) c from fresh'],
  ["select length(replace(uuid(), '-', '')) a, length(uuid_to_bin(UUID (), 1)) b, count(distinct uuid()) c from t"],
  ['create table packed (id binary(16) default (uuid_to_bin(uuid(), 1)) primary key, n int)', 'insert into packed (n) select k from t'],
  [
    'create table fired (id char(36) primary key)',
    'create trigger f before insert on fired for each row set new.id = uuid(); insert into fired values (0), (0); table fired',
  ],
  [
    'set names utf8mb4 collate utf8mb4_unicode_ci',
    "select uuid() u, uuid() = 'a' e, json_object('id', uuid()) j, coalesce(null, uuid()) c",
  ],
  ['set names binary', 'select length(uuid()) n, is_uuid(uuid()) i'],
  ["set sql_mode = 'ANSI,STRICT_TRANS_TABLES,NO_BACKSLASH_ESCAPES'", 'select uuid() || \'a\' "u;"; select 2'],
  ["prepare s from 'select uuid() u'; execute s; deallocate prepare s"],
  ['/*!40101 set @a = 1 */; select @a;', ';select 1', 'select 1; /* only this */', 'select 1;\r\n\t select 2;\r\n'],
  ['create table auto (k serial); insert into auto values (), (); select last_insert_id() l, row_count() r; select @@warning_count w'],
  [
    'lock tables t write; update t set v = v; unlock tables; select 1',
    'set transaction read only; begin; update t set v = 9; commit',
    'rollback',
  ],
  ['select sleep(0), SLEEP(0.001)', 'select sleep(-1)', 'select sleep(null)'],
  ["select get_lock('é', 0), get_lock('b', null), release_lock('é') r, release_all_locks() a", 'select get_lock(null, 0)'],
  ['select /*+ MAX_EXECUTION_TIME(60000) */ k from t', 'select sysdate() >= now() s'],
  ['set lock_wait_timeout = 7; select @@lock_wait_timeout, @@wait_timeout, @@innodb_lock_wait_timeout'],
  ['create definer = root@localhost view owned as select 1 n', 'table owned'],
  ["create user ann identified by 'a;b'; grant select on *.* to ann", 'set global event_scheduler = on'],
  ["create table notes (s text); insert into notes values ('🙂'); select s, s = '🙃' e from notes; show create table notes"],
  ['create table small (k int primary key) row_format = compressed key_block_size = 8', 'alter table ids row_format = compressed'],
  ["set time_zone = 'SYSTEM'", 'select from_unixtime(0) t, @@global.time_zone z, @@system_time_zone s'],
  ["select table_name, table_type from information_schema.tables where table_schema = database() and table_name = 't'"],
  ['update t set v = v + 1; insert into t values (3, row_count()); table t; select found_rows() f; select 1 / 0 q; show warnings'],
  ['begin; delete from t; select missing; commit', 'do 0', 'rollback'],
  ['select 1;; select 2', 'select 1;\n selec 2;\n select 3', 'select 1; -- done', "select ';' /* ; */; # ;\n select 2;"],
  ['create procedure p() begin select 1; select 2; end; call p(); select 3', 'call p(); select 4'],
  ["set sql_mode = 'NO_BACKSLASH_ESCAPES'", "select '\\' a, ';' b; select 2"],
];

/** The stored functions that replace these cannot declare a display width or flags. */
const WAITING = /^(?:sleep|get_lock)\(/i;
const UUID = /[\da-f]{8}-[\da-f]{4}-1[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}/g;
/** They name a process or its files, or follow from one that is known. */
const INCIDENTAL =
  /dir$|_file$|^(?:socket|port|server_uuid|timestamp|pseudo_thread_id|statement_id|back_log|open_files_limit|gtid_executed)$|^(?:mysqlx|performance_schema|log_bin|relay_log|innodb_(?:doublewrite|log)|ssl|have)_|cache(?:_size)?$|^innodb_open_files$/;

/** @param hidden flags that are not compared */
function columnsOf(fields: unknown, hidden = 0): unknown {
  if (Array.isArray(fields)) return fields.map((one) => columnsOf(one, hidden));
  const { name, columnType, columnLength, characterSet, flags, decimals } = (fields ?? {}) as FieldPacket;
  return (
    fields && [name, columnType, characterSet, decimals, ...(WAITING.test(name) ? [] : [columnLength, Number(flags) & ~hidden])].join(' ')
  );
}

async function shown(client: Connection, sql: string): Promise<string> {
  const result = await client.query(sql).then(
    ([rows, fields]) => [rows, columnsOf(fields, sql.includes('information_schema') ? KEY_FLAGS : 0)],
    ({ errno, sqlState, message }) => [errno, sqlState, message],
  );
  return JSON.stringify([result, await answer(client, 'show warnings')]).replace(UUID, 'a UUID');
}

type Open = (options?: ConnectionOptions) => Promise<Connection>;

async function answersOf(open: Open): Promise<readonly string[]> {
  const answers: string[] = [];
  for (const statements of SESSIONS) {
    const client = await open({ multipleStatements: true });
    for (const sql of statements) answers.push(`${sql} -> ${await shown(client, sql)}`);
    await client.end();
  }
  const single = await open();
  answers.push(await shown(single, 'select 1; select 2'));
  const [rows, fields] = await single.execute('select uuid(), get_lock(?, ?)', ['a', 0]);
  await single.end();
  return [...answers, JSON.stringify([rows, columnsOf(fields)]).replace(UUID, 'a UUID')];
}

async function variablesOf(open: Open): Promise<Record<string, string>> {
  const client = await open({ rowsAsArray: true });
  const [rows] = await client.query('show global variables');
  await client.end();
  return Object.fromEntries(rows as [string, string][]);
}

describe.skipIf(!hasServer)('the private server', () => {
  let server: PrivateServer;
  const openReal: Open = (options) =>
    driver.createConnection({
      socketPath: join(server.directory, 'socket'),
      user: 'root',
      database: 'shop',
      dateStrings: true,
      ...options,
    });

  beforeAll(async () => {
    const { path } = await requireProgram(MYSQLD);
    const common = (directory: string): string[] => [
      ...['--no-defaults', `--datadir=${join(directory, 'data')}`, `--user=${userInfo().username}`, '--innodb-flush-method=nosync'],
      ...['--character-set-server=utf8mb4', '--collation-server=utf8mb4_0900_ai_ci'],
    ];
    server = new PrivateServer(path, (directory) => [
      ...common(directory),
      '--skip-networking',
      '--mysqlx=off',
      `--socket=${join(directory, 'socket')}`,
    ]);
    execFileSync(path, [...common(server.directory), '--initialize-insecure'], { stdio: 'ignore' });
    server.start();
    const first = await server.whileStarting(
      until('started', () => openReal({ database: '', multipleStatements: true }).catch(() => undefined)),
    );
    await first.query(`create database shop; use shop; ${SCHEMA}`);
    await first.end();
  });
  afterAll(() => server.remove());

  test('has other values only in variables that give a caveat', async () => {
    const real = await variablesOf(openReal);
    const own = await resultIn(() => variablesOf(connect));
    const differing = Object.keys(real).filter((name) => own[name] !== real[name] && !INCIDENTAL.test(name));
    expect(differing).toContain('max_connections');
    expect(differing.filter((name) => rewrite(`select @@${name}`).caveats.length === 0)).toEqual([]);
  });

  test('gives the results, columns, errors and warnings of the original statements', async () => {
    const { result } = await inApp(() => answersOf(connect), SCHEMA);
    expect(result).toEqual(await answersOf(openReal));
  });

  test('knows named time zones, from a statement, a parameter or a row', async () => {
    const seen = await resultIn(async () => {
      const client = await connect();
      await client.query("set time_zone = 'Asia/Kolkata'");
      return [
        await answer(client, 'select from_unixtime(86400)'),
        await answer(
          client,
          "select convert_tz('2024-03-31 00:59:59', 'utc', zone), convert_tz('2024-03-31 01:00:00', 'UTC', zone) t from people",
        ),
        await answer(client, "select convert_tz('2024-01-01 12:00:00', ?, ?)", ['US/Eastern', 'Australia/Lord_Howe']),
        await answer(client, "set time_zone = 'Europe/Atlantis'"),
      ];
    }, "create table people select 'Europe/Berlin' zone");
    expect(seen).toEqual(['1970-01-02 05:30:00', '2024-03-31 01:59:59,2024-03-31 03:00:00', '2024-01-02 04:00:00', 'ER_UNKNOWN_TIME_ZONE']);
  });
});
