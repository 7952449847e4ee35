/** What surrounds the sessions: accounts, the schema, `query()`, events, restarts and faults. */
// @module-tag slow
import { describe, expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { draw } from '../../../runner/cases/draw.js';
import { resultOf } from '../../node/fixtures/result-of.js';
import { simulation } from '../../node/simulation.js';
import { simulate } from '../../sim/simulate.js';
import type { Sim } from '../../simulation-api/sim.js';
import { answer, connect, database, runs, SCHEMA, sleep } from './fixtures/clients.js';
import { postgres } from './server.js';

const problemOf = async (program: (sim: Sim) => Promise<void>): Promise<string> =>
  runs(1, program).then(
    ([run]) => JSON.stringify([run?.reason, run?.violations]),
    (error: Error) => error.message,
  );

describe('accounts', () => {
  test('a usual URL finds the schema, and a second name gets a copy of it', async () => {
    const seen = await resultOf(async (sim) => {
      const db = await database(sim);
      const answers = await sim.host('app', async () => {
        const shop = await connect({ connectionString: 'postgres://app:secret@db:5432/shop', ssl: true });
        await shop.query('delete from t where k = 1');
        const others = [await connect(), await connect({ user: 'b"ill', database: 'bill ing' })];
        return Promise.all([shop, ...others].map((client) => answer(client, 'select current_user, current_database(), count(*) from t')));
      }).finished;
      const count = 'select count(*) from t';
      return [answers, db.query(count), db.query(count, [], { database: 'bill ing' }), db.query(count, [], { database: 'postgres' })];
    });
    expect(seen).toEqual([['app,shop,1', 'postgres,shop,1', 'b"ill,bill ing,2'], [{ count: 1 }], [{ count: 2 }], [{ count: 1 }]]);
  });

  test.each([
    [undefined, ['postgres/several-databases/db']],
    ['bank', []],
    ['typo', ['never-checked/has rows']],
  ])('with two databases, an invariant that reads %s has the caveats %j', async (name, expected) => {
    const [run] = await runs(1, async (sim) => {
      const db = await database(sim);
      sim.always('has rows', () => db.query('select from t', [], { database: name }).length > 0);
      await sim.host('app', async () => void (await Promise.all(['bank', 'audit'].map((one) => connect({ database: one }))))).finished;
    });
    expect([run?.verdict, run?.caveats?.map(({ id }) => id) ?? []]).toEqual(['pass', expected]);
  });

  test('query() does not keep a client from copying or dropping a database', async () => {
    const seen = await resultOf(async (sim) => {
      const db = await database(sim);
      sim.always('there are rows', () => db.query('select from t').length > 0);
      return sim.host('app', async () => {
        const client = await connect({ database: 'template1' });
        await client.query('create database copy template postgres');
        const rows = db.query('select count(*) from t', [], { database: 'copy' });
        await client.query('drop database copy');
        return rows;
      }).finished;
    });
    expect(seen).toEqual([{ count: 2 }]);
  });

  test('the server takes 100 connections, and query() works beside them', async () => {
    let seen: unknown;
    await runs(1, async (sim) => {
      const db = await database(sim);
      const app = sim.host('app', async (host) => {
        host.handle(() => null);
        const readAll = (): unknown =>
          [{}, { database: 'postgres' }, { database: 'template1' }].map((one) => db.query('select 1', [], one));
        readAll();
        await Promise.all(Array.from({ length: 100 }, () => connect()));
        readAll();
        const code = await connect().catch((error: { readonly code: string }) => error.code);
        seen = [code, db.query('select count(*) from pg_stat_activity')];
      });
      await sim.eventually('all have connected', () => app.isUp && seen !== undefined, { withinMs: 30_000 });
    });
    expect(seen).toEqual(['53300', [{ count: 101 }]]);
  });
});

describe('the schema', () => {
  test('may be a directory of files, which run in their order', async () => {
    const rows = await resultOf(async (sim) => {
      const db = sim.host('db', postgres({ schema: { files: './fixtures/migrations' } }));
      await db.ready;
      return db.query("insert into item (name) values ('ink'); select * from item order by id");
    });
    expect(rows).toEqual([
      { id: 1, name: 'pen', price: 3 },
      { id: 2, name: 'ink', price: null },
    ]);
  });

  test.each([
    ['select 1;\nselect * from missing', 'the schema of postgres() fails in line 2: relation'],
    ['begin', 'leaves a transaction open'],
    [{ files: './missing' }, "the schema './missing' of postgres() does not exist"],
  ])('%j is an error, even with a supervisor', async (schema, message) => {
    expect(await problemOf(async (sim) => void (await database(sim, { schema })))).toContain(message);
  });

  test('may be a dump with a database, owners and rows', async () => {
    const schema = [
      '\\restrict key',
      "CREATE DATABASE shop WITH LOCALE = 'de_DE.UTF-8'; ALTER DATABASE shop OWNER TO ann;",
      '\\connect shop',
      'CREATE TABLE stock (sku text, count int); ALTER TABLE stock OWNER TO ann;',
      "COPY stock (sku, count) FROM stdin;\nit's;\t4\ncup\t\\N\n\\.",
      'CREATE INDEX CONCURRENTLY ON stock (sku); ANALYZE stock;',
    ].join('\n');
    const rows = await resultOf(async (sim) => {
      const db = await database(sim, { schema });
      return db.query('set role ann; select * from stock');
    });
    expect(rows).toEqual([
      { sku: "it's;", count: 4 },
      { sku: 'cup', count: null },
    ]);
  });

  test('with an error is bad input before any seed runs', async () => {
    const scenario = simulation('shop', (sim) => sim.host('db', postgres({ schema: 'create tabel t' })).ready);
    await expect(scenario.prepare?.()).rejects.toMatchObject({
      name: 'UsageError',
      message: `simulation 'shop': the schema of postgres() fails in line 1: syntax error at or near "tabel" (SQLSTATE 42601)`,
    });
  });

  test('of another type is rejected at once', () => {
    expect(() => postgres({ schema: { file: 'a.sql' } as never })).toThrow("has no option 'file'; did you mean 'files'?");
  });
});

describe('query()', () => {
  test('converts values in both directions, and throws errors with their code', async () => {
    const seen = await resultOf(async (sim) => {
      const db = await database(sim);
      const values = [true, 2n ** 62n, { a: [1] }, ['x"', null], new Date(0), null];
      const rows = db.query('select $1::bool a, $2::int8 b, $3::jsonb c, to_json($4::text[]) d, $5::timestamptz e, $6::int f', values);
      expect(() => db.query('select 1 / 0')).toThrow(expect.objectContaining({ code: '22012' }));
      expect(() => db.query('begin; delete from t')).toThrow('cannot leave a transaction open');
      return [rows, db.query('select count(*) from t')];
    });
    const row = { a: true, b: '4611686018427387904', c: { a: [1] }, d: ['x"', null], e: '1970-01-01 00:00:00+00', f: null };
    expect(seen).toEqual([[row], [{ count: 2 }]]);
  });

  test('leaves the sessions of a paused host alone', async () => {
    const seen = await resultOf(async (sim) => {
      const db = await database(sim);
      const app = sim.host('app', async () => answer(await connect(), 'delete from t; select pg_sleep(10) is null'));
      await sim.sleep(5_000);
      db.pause();
      const during = db.query('select count(*) from t');
      db.resume();
      return [during, await app.finished];
    });
    expect(seen).toEqual([[{ count: 2 }], 'false']);
  });

  test.each([
    ['begin', 'pass'],
    ['select 1', 'violation'],
  ])('in `always` sees only what is committed: a transfer after %s is a %s', async (begin, verdict) => {
    const [run] = await runs(1, async (sim) => {
      const db = sim.host('db', postgres({ schema: SCHEMA }));
      sim.always('the sum stays', () => db.query('select sum(v) from t')[0]?.['sum'] === 30);
      await db.ready;
      sim.host('app', async () => {
        const client = await connect();
        // The check has to skip the moments in which the table is locked.
        for (const sql of [
          'begin; lock t',
          'commit',
          begin,
          'update t set v = 5 where k = 1',
          'update t set v = 25 where k = 2',
          'commit',
        ]) {
          await client.query(sql);
        }
      });
      await sim.eventually('it arrives', () => db.query('select from t where v = $1', [25]).length === 1, { withinMs: 20_000 });
    });
    expect(run?.verdict).toBe(verdict);
  });
});

test('events have values, results, errors and who waits for whom', async () => {
  const scenario = simulation('events', { latencyMs: 1 }, async (sim) => {
    await database(sim);
    const ann = sim.host('ann', async () => {
      const client = await connect();
      await client.query('begin');
      await client.query('update t set v = $1 where k = 1 returning v', [5]);
      await sleep(3_000);
      await client.query('commit');
    });
    await sim.sleep(500);
    await sim.host('ben', async () => answer(await connect(), 'insert into t values (1, 0)')).finished;
    await ann.finished;
  });
  const events: unknown[] = [];
  await simulate(draw(0, scenario, { faults }), {
    scenario,
    faults,
    recorder: ({ body }) => void (['handle', 'postgres.wait'].includes(body.type) && events.push(body)),
  });
  expect(events).toMatchObject([
    { from: 'ann', transaction: 1, result: 'BEGIN' },
    { from: 'ann', transaction: 1, values: ['5'], result: 'UPDATE 1', rows: [['5']] },
    { type: 'postgres.wait', from: 'ben', body: 'insert into t values (1, 0)', blockers: [{ from: 'ann', transaction: 1 }] },
    { from: 'ann', transaction: 1, result: 'COMMIT' },
    { from: 'ben', transaction: 0, sqlstate: '23505' },
  ]);
});

test.each([
  ['crash', ['committed'], 0, 34],
  ['stop', ['committed', 'not yet flushed'], 1, 2],
] as const)('after a %s the log has %j, an unlogged table %i rows, and a sequence gives %i', async (how, entries, count, next) => {
  const seen = await resultOf(async (sim) => {
    const db = await database(sim);
    const app = sim.host('app', async () => {
      const [a, b] = [await connect(), await connect()];
      await a.query('create unlogged table cache as select 1; create sequence ids');
      await b.query("begin; insert into log values ('open')");
      await a.query("select nextval('ids'); insert into log values ('committed')");
      await a.query("set synchronous_commit = off; insert into log values ('not yet flushed')");
      console.log('written');
      await answer(b, 'select pg_sleep(1000)');
    });
    await sim.eventually('the client has written', () => app.logs.length === 1, { withinMs: 30_000 });
    await db[how]();
    const whileDown = db.query('select entry from log').map(({ entry }) => entry);
    db.restart();
    await sim.sleep(100);
    return [
      whileDown,
      await sim.host('reader', async () => answer(await connect(), "select count(*), nextval('ids') from cache")).finished,
    ];
  });
  expect(seen).toEqual([entries, `${count},${next}`]);
});

test.each([
  ['a statement', SCHEMA, 'set synchronous_commit = off'],
  ['a statement in capitals', SCHEMA, 'SET SYNCHRONOUS_COMMIT = OFF'],
  ['query()', SCHEMA, 'select'],
  ['the schema', `${SCHEMA}; alter role postgres set synchronous_commit = off`, 'select'],
])(
  'an asynchronous commit, as %s makes it, survives a crash once it is older than the delay of the WAL writer',
  async (by, schema, first) => {
    const entries = await resultOf(async (sim) => {
      const db = sim.host('db', postgres({ schema }));
      await db.ready;
      if (by === 'query()') db.query('alter role postgres set synchronous_commit = off');
      await sim.host('app', async () => {
        const client = await connect();
        await client.query(first);
        await client.query("insert into log values ('old')");
        await sleep(1_000);
        await client.query("insert into log values ('young')");
        db.crash();
      }).finished;
      return db.query('select entry from log');
    });
    expect(entries).toEqual([{ entry: 'old' }]);
  },
);

test.each([
  ['database/backend-terminated', '57P01, not stored'],
  ['database/commit-response-lost', 'no code, stored'],
  ['database/slow-statement', '57014, not stored'],
  ['database/too-many-connections', '53300, not stored'],
])('%s ends an insert with %s', async (id, expected) => {
  const seen = new Set<string>();
  const program = async (sim: Sim): Promise<void> => {
    const db = await database(sim);
    await sim.host('app', async () => {
      for (let nth = 0; nth < 8; nth++) {
        const end = await connect({ statement_timeout: 1 }).then(
          (client) => answer(client, `insert into log values ('${nth}')`).finally(() => void client.end()),
          (error: { readonly code: string }) => error.code,
        );
        seen.add(`${end}, ${db.query('select from log where entry = $1', [nth]).length === 1 ? 'stored' : 'not stored'}`);
      }
    }).finished;
  };
  await runs(10, program, { faults: [id], latencyMs: 1 });
  expect([...seen].sort()).toEqual([expected, 'INSERT, stored'].sort());
});
