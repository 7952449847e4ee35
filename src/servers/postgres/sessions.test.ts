/** Concurrent sessions. Each expected answer is what PostgreSQL documents; `as-real-server.test.ts` compares with a real server. */
// @module-tag slow
import net from 'node:net';
import pg from 'pg';
import { describe, expect, test } from 'vitest';
import { resultOf } from '../../node/fixtures/result-of.js';
import { answer, connect, database, runs, sleep } from './fixtures/clients.js';

const OPTIONS = { latencyMs: 1, timeoutMs: 600_000 };

const withTwo = <T>(work: (a: pg.Client, b: pg.Client) => Promise<T>): Promise<T> =>
  resultOf(async (sim) => {
    await database(sim);
    return sim.host('app', async () => work(await connect(), await connect())).finished;
  }, OPTIONS);

test.each([
  ['read committed', '12'],
  ['repeatable read', '40001'],
])('in %s, an update waits for the row and then gives %s', async (level, expected) => {
  const seen = await withTwo(async (a, b) => {
    await a.query('begin; update t set v = v + 1 where k = 1');
    const second = answer(b, `begin isolation level ${level}; update t set v = v + 1 where k = 1 returning v`);
    const early = await Promise.race([second, sleep(5_000)]);
    await a.query('commit');
    return [early, await second];
  });
  expect(seen).toEqual([undefined, expected]);
});

test('serializable rejects write skew', async () => {
  const seen = await withTwo(async (a, b) => {
    for (const client of [a, b]) await client.query('begin isolation level serializable; select sum(v) from t');
    await a.query('update t set v = 0 where k = 1');
    await b.query('update t set v = 0 where k = 2');
    return [await answer(a, 'commit'), await answer(b, 'commit')];
  });
  expect(seen).toEqual(['COMMIT', '40001']);
});

test('a deadlock ends after one second of simulated time', async () => {
  const seen = await withTwo(async (a, b) => {
    await a.query('begin; update t set v = 0 where k = 1');
    await b.query('begin; update t set v = 0 where k = 2');
    const start = Date.now();
    const ends = await Promise.all([answer(a, 'update t set v = 0 where k = 2'), answer(b, 'update t set v = 0 where k = 1')]);
    return [ends.sort(), Math.round((Date.now() - start) / 1_000)];
  });
  expect(seen).toEqual([['40P01', 'UPDATE'], 1]);
});

test('locks, settings and temporary tables belong to their session', async () => {
  const seen = await withTwo(async (a, b) => {
    await a.query("create temp table own (x int); set work_mem = '9MB'; select pg_advisory_lock(7)");
    await a.query('begin; select from t where k = 1 for update');
    const tried = ['select * from own', 'show work_mem', 'select pg_try_advisory_lock(7)', 'select k from t for update skip locked'];
    const answers = [];
    for (const sql of [...tried, 'select k from t for update nowait']) answers.push(await answer(b, sql));
    await a.end();
    return [...answers, await answer(b, 'select pg_advisory_lock(7) is null')];
  });
  expect(seen).toEqual(['42P01', '4MB', 'false', '2', '55P03', 'false']);
});

test('a notification reaches the listener at commit', async () => {
  const seen = await withTwo(async (a, b) => {
    const heard: unknown[] = [];
    for (const client of [a, b]) client.on('notification', ({ payload }) => heard.push(`${client === a ? 'a' : 'b'} ${payload}`));
    await a.query('listen jobs');
    await b.query("begin; notify jobs, 'new'");
    await sleep(100);
    heard.push('commit');
    await b.query('commit');
    await sleep(100);
    return heard;
  });
  expect(seen).toEqual(['commit', 'a new']);
});

test('timeouts count simulated time', async () => {
  const seen = await withTwo(async (a, b) => {
    const timed = async (sql: string): Promise<string> => {
      const start = Date.now();
      return `${await answer(b, sql)} after ${Math.round((Date.now() - start) / 1_000)} s`;
    };
    await a.query("listen jobs; set idle_in_transaction_session_timeout = '20s'");
    await a.query('begin; lock t');
    // The signal must not stop the idle timeout.
    await b.query('notify jobs');
    return [
      await timed('select pg_sleep(2) is null'),
      await timed("set local lock_timeout = '3s'; select * from t"),
      await timed("set local statement_timeout = '5s'; select * from t"),
      await timed('select count(*) from t'),
    ];
  });
  expect(seen).toEqual(['false after 2 s', '55P03 after 3 s', '57014 after 5 s', '2 after 10 s']);
});

test('a cancel request ends a statement, and pg_terminate_backend a session', async () => {
  const seen = await withTwo(async (a, b) => {
    const { processID, secretKey } = a as unknown as { readonly processID: number; readonly secretKey: number };
    const sleeping = answer(a, 'select pg_sleep(100)');
    await sleep(100);
    const request = Buffer.alloc(16);
    for (const [nth, word] of [16, 80_877_102, processID, secretKey].entries()) request.writeInt32BE(word, 4 * nth);
    net.connect(5_432, 'db').end(request);
    const cancelled = await sleeping;
    const again = answer(a, 'begin; delete from t; select pg_sleep(100)');
    await sleep(100);
    await b.query('select pg_terminate_backend($1)', [processID]);
    return [cancelled, await again, await answer(b, 'select count(*) from t')];
  });
  expect(seen).toEqual(['57014', '57P01', '2']);
});

test('pgvector finds the nearest row through its index, in every session', async () => {
  const seen = await withTwo(async (a, b) => {
    await a.query(`create extension vector; create table notes (id int, embedding vector(2));
      create index on notes using hnsw (embedding vector_l2_ops); insert into notes values (1, '[0,1]'), (2, '[1,0]')`);
    await b.query('set enable_seqscan = off');
    return answer(b, "select id from notes order by embedding <-> '[0.9,0]' limit 1");
  });
  expect(seen).toBe('2');
});

test('PL/pgSQL, extensions and statements that need a checkpoint work in every run', async () => {
  const seen = await withTwo(async (a, b) => {
    await a.query(['pgcrypto', '"uuid-ossp"', 'citext', 'pg_trgm'].map((name) => `create extension ${name}`).join(';'));
    await a.query('do $$ begin perform 1 / 0; exception when division_by_zero then delete from t where k = 2; end $$');
    for (const sql of ['create database other', 'drop database other', 'checkpoint', 'drop table log', 'vacuum full t']) await a.query(sql);
    console.log(await answer(a, "select uuid_generate_v4(), encode(gen_random_bytes(8), 'hex')"));
    return answer(b, "select left(encode(digest('abc', 'sha256'), 'hex'), 8), 'A'::citext = 'a', similarity('ab', 'abc'), count(*) from t");
  });
  expect(seen).toBe('ba7816bf,true,0.4,1');
});

test('a trigger that calls itself ends with an error', async () => {
  const seen = await withTwo(async (a) => {
    await a.query("create function again() returns trigger language plpgsql as $$ begin insert into log values (''); return new; end $$");
    await a.query('create trigger again before insert on log for each row execute function again()');
    return [await answer(a, "insert into log values ('')"), await answer(a, 'select 1')];
  });
  expect(seen).toEqual(['54001', '1']);
});

test('COPY takes data in many parts', async () => {
  const seen = await withTwo(async (a) => {
    const { stream } = (a as unknown as { readonly connection: { readonly stream: net.Socket } }).connection;
    const message = (type: string, body: string): Buffer => Buffer.from(`${type}\0\0\0${String.fromCharCode(body.length + 4)}${body}`);
    await new Promise((resolve, reject) => {
      const copying = Object.assign(new pg.Query('copy log from stdin'), {
        handleCopyInResponse: async () => {
          for (let nth = 0; nth < 600; nth++) await sleep(2).then(() => stream.write(message('d', `${nth}\n`)));
          stream.write(message('c', ''));
        },
      });
      a.query(copying.on('end', resolve).on('error', reject));
    });
    return answer(a, 'select count(distinct entry) from log');
  });
  expect(seen).toBe('600');
});

test('a statement that waits too often is refused with the reason', async () => {
  const running = runs(1, async (sim) => {
    await database(sim);
    await sim.host('app', async () => answer(await connect(), 'select pg_sleep(0.001) from generate_series(1, 600)')).finished;
  });
  await expect(running).rejects.toThrow('a statement that waits more than 500 times');
});

describe('the seed decides', () => {
  const outcomes = async (work: (clients: readonly pg.Client[]) => Promise<string>): Promise<string[]> => {
    const seen = new Set<string>();
    await runs(
      20,
      async (sim) => {
        await database(sim);
        seen.add(await sim.host('app', async () => work([await connect(), await connect(), await connect()])).finished);
      },
      OPTIONS,
    );
    return [...seen].sort();
  };

  test('which of two waiting backends runs first', async () => {
    const seen = await outcomes(async (clients) => {
      const [holder, ...waiters] = clients;
      await holder?.query('create sequence turn; select pg_advisory_lock(1)');
      const turns = [];
      for (const client of waiters) {
        turns.push(answer(client, "select pg_advisory_lock_shared(1); select nextval('turn')"));
        await sleep(100);
      }
      await holder?.query('select pg_advisory_unlock(1)');
      return (await Promise.all(turns)).join();
    });
    expect(seen).toEqual(['1,2', '2,1']);
  });

  test('whether single statements overlap', async () => {
    const seen = await outcomes(async (clients) => {
      const insert = "insert into log select 'once' where not exists (select from log) returning 1";
      const answers = await Promise.all(clients.map((client) => answer(client, insert)));
      return answers.filter((one) => one === '1').length > 1 ? 'twice' : 'once';
    });
    expect(seen).toEqual(['once', 'twice']);
  });
});

test('a crash of the engine in query() fails the run, although the caller catches the error', async () => {
  const [run] = await runs(1, async (sim) => {
    const db = await database(sim);
    expect(() => db.query('select $1', [{ big: 1n }])).toThrow('BigInt');
    expect(db.query('select 1 as x')).toEqual([{ x: 1 }]);
    db.query('create function f(x int) returns int language sql as $$select f(x + 1) from t$$');
    for (const sql of ['select f(1)', 'select 1']) expect(() => db.query(sql)).toThrow('a backend of PostgreSQL crashed');
    await sim.sleep(1_000);
  });
  expect(JSON.stringify([run?.reason, run?.violations])).toMatch(/db.*a backend of PostgreSQL crashed/);
  expect(run?.verdict).not.toBe('pass');
});
