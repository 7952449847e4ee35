/** mysql() with an unmodified client and a real server. */
// @module-tag slow
import { mysql } from 'kelpie-dst';
import { describe, expect, test } from 'vitest';
import { answer, connect, database, hasServer, inApp, resultIn, runOf, SCHEMA, sleep } from './fixtures/clients.js';

async function timed(work) {
  const begunMs = performance.now();
  return [await work, Math.round((performance.now() - begunMs) / 1_000)];
}

async function holding(sql) {
  const holder = await connect();
  await holder.query('begin');
  await holder.query(sql);
  return holder;
}

describe.skipIf(!hasServer)('databases', () => {
  test('the first name gets the schema and the rows of query(), and a second name a copy', async () => {
    const seen = await resultIn(async (db) => {
      db.query('delete from t where k = ?', [1]);
      const clients = [await connect({ ssl: {} }), await connect({ database: 'bill`ing' })];
      const answers = await Promise.all(clients.map((client) => answer(client, 'select database(), count(*) from t')));
      return [answers, db.query('select k from t'), db.query('select count(*) n from t', [], { database: 'bill`ing' })];
    });
    expect(seen).toEqual([['shop,1', 'bill`ing,2'], [{ k: 2 }], [{ n: 2 }]]);
  });

  test.each([
    ['create database if not exists own', SCHEMA, '2'],
    ['create database own', '', '0'],
  ])('a client may connect without a database, and %s', async (create, schema, count) => {
    const seen = await resultIn(async (db) => {
      const client = await connect({ database: undefined });
      const names = await answer(client, "show databases where `Database` in ('app', 'shop', 'own')");
      for (const sql of [create, 'use own', 'create table if not exists t (k int)']) await client.query(sql);
      return [names, await answer(client, 'select count(*) from t'), db.query('select database() name')];
    }, schema);
    expect(seen).toEqual(['app', count, [{ name: 'own' }]]);
  });

  test('a run begins with the schema, whatever the one before it has done', async () => {
    const schema = `create table parent (id int auto_increment primary key, f float, b blob, j json, bits bit(3), twice int as (bits * 2)) auto_increment = 7;
      create table child (id int primary key, parent int, foreign key (parent) references parent (id) on delete cascade);
      create table log (id int auto_increment primary key, at datetime(6) default now(6), text varchar(9));
      create trigger logs after insert on parent for each row begin insert into log (text) values ('it''s \\\\ ;'); end;
      create view b as select id from parent; create view a as select id from b;
      insert into parent (f, b, j, bits) values (1.23456789, x'00ff', '{"a": "é"}', 5), (null, '', null, null);
      insert into child values (1, 7); delete from parent where id = 8`;
    const read = async () => {
      const client = await connect();
      await client.query('insert into parent () values ()');
      const queries = [
        'select id, f + 0, hex(b), j->>"$.a", bits + 0, twice from parent',
        'table child',
        'select id, text from log',
        'table a',
      ];
      return Promise.all(
        [...queries, 'select @@global.sql_mode = ""', "show databases like 'other'", 'show events'].map((sql) => answer(client, sql)),
      );
    };
    const expected = ['7,1.2345678806304932,00FF,é,5,10 9,,,,,', '1,7', "1,it's \\ ; 2,it's \\ ; 3,it's \\ ;", '7 9', '0', '', ''];
    const damages = [
      'do 0',
      'delete from parent',
      'truncate child',
      'alter table log add x int',
      'set global sql_mode = ""',
      'create database other',
      'create event e on schedule every 1 day do do 0',
      'drop database shop',
    ];
    const hashes = new Set();
    for (const damage of damages) {
      await inApp(async () => void (await (await connect()).query(damage)), schema);
      const { result, run } = await inApp(read, schema);
      expect(result, damage).toEqual(expected);
      hashes.add(run.traceHash);
    }
    expect(hashes.size).toBe(1);
  });

  test('a dump with its own database, definers and delimiters is a schema', async () => {
    const dump = `-- MySQL dump 10.13
/*!40101 SET NAMES utf8mb4 */;
SET @@GLOBAL.GTID_PURGED=/*!80000 '+'*/ '3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5';
CREATE DATABASE /*!32312 IF NOT EXISTS*/ \`live\`;
USE \`live\`;
CREATE TABLE \`t\` (\`k\` int, \`v\` int);
LOCK TABLES \`t\` WRITE;
INSERT INTO \`t\` VALUES (1,0);
UNLOCK TABLES;
DELIMITER ;;
/*!50003 CREATE*/ /*!50017 DEFINER=\`admin\`@\`%\`*/ /*!50003 TRIGGER \`up\` BEFORE INSERT ON \`t\` FOR EACH ROW begin set new.v = 5; end */;;
DELIMITER ;
-- Dump completed`;
    const seen = await resultIn(async () => {
      const client = await connect();
      await client.query('insert into t (k) values (2)');
      return answer(client, 'table t');
    }, dump);
    expect(seen).toBe('1,0 2,5');
  });

  test('it listens on the port of its options, and names one that is misspelled', async () => {
    const { result } = await runOf(async (sim) => {
      await sim.host('db', mysql({ port: 7_000 })).ready;
      return sim.host('app', async () => answer(await connect({ port: 7_000 }), 'select 1')).finished;
    });
    expect(result).toBe('1');
    expect(() => mysql({ shema: SCHEMA })).toThrow("did you mean 'schema'");
  });

  test('an error in the schema names its line', async () => {
    await expect(inApp(() => undefined, 'create table a (k int);\n\ninsert into b values (1)')).rejects.toThrow(
      "mysql() on 'db': the schema fails in the statement at line 3: Table 'app.b' doesn't exist (error 1146)",
    );
  });
});

describe.skipIf(!hasServer)('time and randomness', () => {
  const schema = 'create table u (id binary(16) default (uuid_to_bin(uuid())) primary key, at datetime(6) default now(6))';
  async function values() {
    const client = await connect();
    await client.query('insert into u () values (), ()');
    const [[row]] = await client.query('select UUID(), rand() r, connection_id() c, unix_timestamp(sysdate(3)) * 1000 ms, "uuid()" s');
    return { ...row, lateMs: Date.now() - row.ms, ids: await answer(client, 'select bin_to_uuid(id), at from u') };
  }

  test('come from the seed', async () => {
    const runs = [];
    for (const seed of [1, 2, 1]) runs.push(await inApp(values, schema, { seed }));
    const [first, other, again] = runs.map(({ result }) => result);
    expect([again, runs[2].run.traceHash]).toEqual([first, runs[0].run.traceHash]);
    expect(first).toMatchObject({ 'UUID()': expect.stringMatching(/^\w{8}-\w{4}-1\w{3}-8\w{3}-\w{12}$/), c: 1, s: 'uuid()' });
    expect(Math.abs(first.lateMs)).toBeLessThan(1_000);
    for (const field of ['UUID()', 'r', 'ids']) expect(other[field]).not.toBe(first[field]);
  });

  test('a column called error_count and a view see the simulated clock', async () => {
    const seen = await resultIn(async (db) => {
      const secondsNow = () => db.query('select s from clock')[0].s;
      const client = await connect();
      const before = secondsNow();
      await sleep(30_000);
      return [secondsNow() - before, Number(await answer(client, 'select unix_timestamp() error_count')) - before];
    }, 'create view clock as select unix_timestamp() s');
    expect(seen).toEqual([30, 30]);
  });

  test('what cannot be pinned ends the run, even if the client catches errors', async () => {
    const run = inApp(async () => answer(await connect(), 'select uuid_short()'));
    await expect(run).rejects.toThrow('UUID_SHORT() is not simulated');
  });

  test.each([
    ['show global status like "Uptime"', 'mysql/server-status'],
    ['select id from `information_schema`.`processlist`', 'mysql/server-status'],
    ['grant all on *.* to ben', 'mysql/accounts'],
    ['create event e on schedule every 1 second do do 0', 'mysql/events'],
    ['select missing from t', "mysql/invalid-sql/Unknown column 'missing' in 'field list'"],
    ['begin', 'mysql/nested-begin'],
  ])('%s is a caveat', async (sql, id) => {
    const { caveats } = await inApp(async () => answer(await holding('do 0'), sql));
    expect(caveats).toEqual([id]);
  });

  test('the statements of the relay leave warnings, row counts and the next isolation level alone', async () => {
    const seen = await resultIn(async () => {
      const client = await connect();
      const after = async (first, second) => client.query(first).then(() => answer(client, second));
      const counts = [
        await after('update t set v = 1', 'select row_count()'),
        await after('select sql_calc_found_rows k from t limit 1', 'select found_rows()'),
        await after('select 1 / 0', 'show warnings'),
      ];
      for (const sql of ['set transaction isolation level read committed', 'begin', 'table t']) await client.query(sql);
      await (await connect()).query('delete from t where k = 2');
      return [...counts, await answer(client, 'table t')];
    });
    expect(seen).toEqual(['2', '2', 'Warning,1365,Division by 0', '1,1']);
  });
});

describe.skipIf(!hasServer)('waits', () => {
  test.each([
    ['do 0', 'update t set v = 2', 'ER_LOCK_WAIT_TIMEOUT', 50],
    ['set innodb_lock_wait_timeout = 3', 'update t set v = 2', 'ER_LOCK_WAIT_TIMEOUT', 3],
    ['set lock_wait_timeout = 7', 'alter table t add x int', 'ER_LOCK_WAIT_TIMEOUT', 7],
    ['do 0', 'select /*+ max_execution_time(4000) */ k from t for share', 'ER_QUERY_TIMEOUT', 4],
    ['do 0', 'select k from t for update nowait', 'ER_LOCK_NOWAIT', 0],
    ['do 0', "select get_lock('a', 9)", '0', 9],
    ['do 0', "select get_lock('a', 0)", '0', 0],
    ['do 0', 'select sleep(2), sleep(3), sleep(1)', '0,0,0', 6],
  ])('after %s, `%s` ends with %s after %i simulated seconds', async (setting, sql, expected, seconds) => {
    const seen = await resultIn(async () => {
      await holding("update t set v = get_lock('a', 1)");
      const client = await connect();
      await client.query(setting);
      return timed(answer(client, sql));
    });
    expect(seen).toEqual([expected, seconds]);
  });

  test('a timeout keeps the transaction, and a session reads its own setting', async () => {
    const seen = await resultIn(async (db) => {
      await holding('update t set v = 1 where k = 1');
      const client = await holding('update t set v = 2 where k = 2');
      await client.query('set innodb_lock_wait_timeout = 1');
      const answers = [await answer(client, 'delete from t where k = ?', [1]), await answer(client, 'select @@innodb_lock_wait_timeout')];
      await client.query('commit');
      return [...answers, db.query('select v from t')];
    });
    expect(seen).toEqual(['ER_LOCK_WAIT_TIMEOUT', '1', [{ v: 0 }, { v: 2 }]]);
  });

  test('GET_LOCK passes from one session to the next, and ends with its connection', async () => {
    const seen = await resultIn(async () => {
      const clients = [await connect(), await connect(), await connect()];
      const takeTurn = async (client, nth) => {
        await sleep(200 * nth);
        const [[row]] = await client.execute('select GET_LOCK(?, ?)', ['a', 60]);
        await sleep(2_000);
        await (nth === 0 ? client.end() : client.query("do release_lock('a')"));
        return row;
      };
      return Promise.all(clients.map((client, nth) => timed(takeTurn(client, nth))));
    });
    expect(seen).toEqual([2, 4, 6].map((seconds) => [{ 'GET_LOCK(?, ?)': 1 }, seconds]));
  });

  test('KILL reaches a session by the id of its greeting', async () => {
    const seen = await resultIn(async () => {
      const holder = await holding('update t set v = 1');
      const waiter = await connect();
      const killer = await connect();
      const answers = [];
      for (const kill of [`kill query ${waiter.threadId}`, `kill ${holder.threadId}`]) {
        const waiting = answer(waiter, 'update t set v = 2');
        await sleep(1_000);
        await killer.query(kill);
        answers.push(await waiting);
      }
      return [...answers, await answer(killer, 'kill 99')];
    });
    expect(seen).toEqual(['ER_QUERY_INTERRUPTED', 'changed 2', 'ER_NO_SUCH_THREAD']);
  });

  test('changeUser rolls back, and an idle session ends after its wait_timeout', async () => {
    const seen = await resultIn(async () => {
      const client = await holding('delete from t');
      await client.changeUser({ user: 'ben' });
      const count = await answer(client, 'select count(*) from t');
      await client.query('set wait_timeout = 20');
      return [count, await timed(new Promise((resolve) => client.once('error', ({ code }) => resolve(code))))];
    });
    expect(seen).toEqual(['2', ['PROTOCOL_CONNECTION_LOST', 20]]);
  });

  test('query() reads what is committed, and never waits', async () => {
    const seen = await resultIn(async (db) => {
      await holding('update t set v = 1');
      const errorOf = (sql) =>
        Promise.resolve()
          .then(() => db.query(sql))
          .catch((error) => [error.name, error.errno]);
      const values = db.query("select sum(v) s, ? t, 1e0 f, 9007199254740993 big, x'0a' b, json_array(1) j from t", ["it's ?\\"]);
      return [values, await errorOf('delete from t'), await errorOf('table missing')];
    });
    expect(seen).toEqual([
      [{ s: 0, t: "it's ?\\", f: 1, big: '9007199254740993', b: '0a', j: [1] }],
      ['NotReadyError', undefined],
      ['Error', 1_146],
    ]);
  });

  test('a message may be longer than one packet', async () => {
    const seen = await resultIn(async () => {
      const [[{ text }]] = await (await connect()).execute('select concat(?, "!") text', ['x'.repeat(17_000_000)]);
      return [text.length, text.at(-1)];
    });
    expect(seen).toEqual([17_000_001, '!']);
  });
});

describe.skipIf(!hasServer)('a query string', () => {
  test('lets other sessions run between its statements', async () => {
    const count = await resultIn(async (db) => {
      const clients = [await connect({ multipleStatements: true }), await connect({ multipleStatements: true })];
      const increment = (client) => client.query('select v into @v from t where k = 1; update t set v = @v + 1 where k = 1');
      for (let nth = 0; nth < 20; nth++) await Promise.all(clients.map(increment));
      return db.query('select v from t where k = 1')[0].v;
    });
    expect(count).toBeGreaterThanOrEqual(20);
    expect(count).toBeLessThan(40);
  });

  test('goes on after a wait, and each statement has its own time and timeout', async () => {
    const seen = await resultIn(async () => {
      await holding('update t set v = 1');
      const client = await connect({ multipleStatements: true });
      const [results] = await client.query('set @begun = unix_timestamp(); do sleep(5); select unix_timestamp() - @begun s');
      return [results[2], await timed(answer(client, 'set innodb_lock_wait_timeout = 2; delete from t; select 1'))];
    });
    expect(seen).toEqual([[{ s: 5 }], ['ER_LOCK_WAIT_TIMEOUT', 2]]);
  });
});

describe.skipIf(!hasServer)('faults', () => {
  test('a crash keeps what is committed, and no waiting statement commits after it', async () => {
    const { result, trace } = await runOf(
      async (sim) => {
        const db = await database(sim);
        const app = sim.host('app', async () => {
          await (await connect()).query('update t set v = 1 where k = 2');
          await holding('update t set v = 2 where k = 1');
          return answer(await connect(), 'update t set v = 3');
        });
        await sim.sleep(5_000);
        db.crash();
        const whileDown = db.query('select v from t');
        db.restart();
        await db.listening();
        return [await app.finished, whileDown, await sim.host('later', async () => answer(await connect(), 'update t set v = 4')).finished];
      },
      { record: true },
    );
    expect(result).toEqual([expect.stringMatching(/CONN/), [{ v: 0 }, { v: 1 }], 'changed 2']);
    const waits = trace.filter(({ body }) => body.type === 'mysql.wait').map(({ body }) => body);
    expect(waits).toMatchObject([{ body: 'update t set v = 3', blockers: [{ from: 'app', transaction: 1 }] }]);
  });

  test.each([
    ['database/too-many-connections', 'ER_CON_COUNT_ERROR', false],
    ['database/backend-terminated', 'PROTOCOL_CONNECTION_LOST', false],
    ['database/commit-response-lost', 'PROTOCOL_CONNECTION_LOST', true],
  ])('%s reaches the client as %s', async (fault, code, isApplied) => {
    async function increments(db) {
      const answers = [];
      for (let nth = 0; nth < 30; nth++) {
        answers.push(
          await connect().then(
            (client) => answer(client, 'update t set v = v + 1 where k = 1'),
            (error) => error.code,
          ),
        );
        await sleep(100);
      }
      return { errors: answers.filter((one) => one !== 'changed 1'), applied: db.query('select v from t')[0].v };
    }
    const results = [];
    for (let seed = 0; seed < 4; seed++) results.push((await inApp(increments, SCHEMA, { seed, only: [fault] })).result);
    expect(new Set(results.flatMap(({ errors }) => errors))).toEqual(new Set([code]));
    for (const { errors, applied } of results) expect(applied).toBe(isApplied ? 30 : 30 - errors.length);
  });
});
