/** What is read and restored by pages must be what a scan of the whole table shows. */
import pg from 'pg';
import { expect, test } from 'vitest';
import { resultOfOneRun } from '../../../node/fixtures/result-of.js';
import { postgres, type PostgresMethods } from '../../../servers/postgres/server.js';
import { randomOf } from '../../../sim/random.js';
import type { Store, StorePlace } from '../store.js';
import { layoutsOf, ROWS_SCANNED_MAX } from './layout.js';
import { postgresKind } from './postgres.js';

const ROWS = ROWS_SCANNED_MAX + 100;
const COLUMNS = '(id int, note text, twice int generated always as (id * 2) stored)';
const FILL = `insert into t select n / 2, 'a ")(\\\\ ''' || n / 2 from generate_series(1, ${ROWS}) n`;
const PLAIN = `create table t ${COLUMNS}; create index on t (id); ${FILL}`;
const PARTITIONED = `create table t ${COLUMNS} partition by range (id); create table low partition of t for values from (minvalue) to (500);
  create table high partition of t default; ${FILL}`;

function placeOfThread(): StorePlace {
  let remembered: unknown;
  return { nth: 0, remember: <T>(make: () => T) => (remembered ??= make()) as T };
}

const contentOf = (db: PostgresMethods) => db.query('select count(*), sum(hashtextextended(t::text, 0))::text from t');
const sorted = (rows: readonly unknown[]) => rows.map((row) => JSON.stringify(row)).sort();
const factsOf = (store: Store) => sorted(store.facts().map(([, row]) => row));

/** Prepares the store. Returns the facts that a scan finds. */
function scanAfterPrepare(db: PostgresMethods, store: Store): () => string[] {
  store.prepare?.({} as never, 1);
  const [{ id } = { id: 0 }] = db.query<{ id: number }>('select txid_current() as id');
  return () => {
    const written = db.query('select * from t where xmin::text::bigint > $1', [id]);
    return sorted([...written, ...db.query('select count(*) as "other rows" from t where xmin::text::bigint <= $1', [id])]);
  };
}

const CHANGES: readonly ((id: number) => string)[] = [
  (id) => `update t set note = 'changed' where id = ${id}`,
  (id) => `update t set id = 1000 - id where id between ${id} and ${id + 3}`,
  (id) => `update t set note = (select string_agg(md5(n::text), '') from generate_series(1, 300) n) where id = ${id}`,
  (id) => `delete from t where id = ${id}`,
  (id) => `delete from t where ctid = (select min(ctid) from t where id = ${id})`,
  (id) => `insert into t values (${id}, null)`,
  (id) => `savepoint a; delete from t where id > ${id}; rollback to a`,
  (id) => `update t set note = note || '!' where id % 50 = ${id % 50}`,
];
const REWRITES = ['truncate t', 'vacuum t', 'vacuum full t', 'delete from t'];

test.each([
  ['a table', PLAIN],
  ['a partitioned table', PARTITIONED],
])('random changes of %s are seen and undone', { tags: 'slow' }, async (_what, schema) => {
  const random = randomOf(1);
  const pairs = await resultOfOneRun(async (sim) => {
    const db = sim.host('db', postgres({ schema }));
    await db.ready;
    const store = postgresKind.open(db, placeOfThread());
    const saved = store.save();
    const original = contentOf(db);
    const seen: unknown[][] = [];
    for (let trial = 0; trial < 8; trial++) {
      const client = new pg.Client({ host: 'db', user: 'postgres' });
      await client.connect();
      const scan = scanAfterPrepare(db, store);
      for (let nth = 0; nth < 3; nth++) {
        await client.query(`begin; ${CHANGES[random.int(CHANGES.length)]?.(random.int(ROWS / 2))}`);
        seen.push([factsOf(store), scan()]);
        await client.query(random.int(4) === 0 ? 'rollback' : 'commit');
        seen.push([factsOf(store), scan()]);
      }
      await client.query(REWRITES[trial - 4] ?? '');
      await client.end();
      seen.push([factsOf(store), scan()]);
      store.restore(saved);
      seen.push([contentOf(db), original]);
    }
    return seen;
  });
  for (const [paged, scanned] of pairs) expect(paged).toEqual(scanned);
});

test.each(['select', 'alter table t set unlogged'])(
  'a run does not take the changes of another for its own, after `%s`',
  { tags: 'slow' },
  async (first) => {
    const place = placeOfThread();
    const states = [];
    let saved: unknown;
    for (const note of ['one', 'two']) {
      const state = await resultOfOneRun(async (sim) => {
        const db = sim.host('db', postgres({ schema: PLAIN }));
        await db.ready;
        // Both runs write at the same place of the log.
        db.query(`update t set note = '${note}' where id = 7`);
        const store = postgresKind.open(db, place);
        saved ??= store.save();
        db.query(first);
        store.restore(saved);
        db.query("update t set note = 'three' where id = 8");
        db.crash();
        store.restore(saved);
        return [...contentOf(db), ...db.query('select note from t where id = 7')];
      });
      states.push(state);
    }
    expect(states[1]).toEqual(states[0]);
    expect(states[1]).toContainEqual({ note: 'one' });
  },
);

test('a later run reads and writes only the rows near a change', { tags: 'slow' }, async () => {
  const place = placeOfThread();
  let saved: unknown;
  const bytesOfRun = () =>
    resultOfOneRun(async (sim) => {
      const db = sim.host('db', postgres({ schema: `${PLAIN}; ${`${FILL};`.repeat(9)}` }));
      await db.ready;
      let bytes = 0;
      const { query } = db;
      db.query = <Row>(...args: Parameters<typeof query>) => {
        const rows = query<Row>(...args);
        bytes += JSON.stringify([args, rows]).length;
        return rows;
      };
      const store = postgresKind.open(db, place);
      saved ??= store.save();
      store.prepare?.({} as never, 1);
      db.query("update t set note = 'changed' where ctid = '(3,1)'");
      store.facts();
      store.restore(saved);
      return bytes;
    });
  const ofCensus = await bytesOfRun();
  expect(await bytesOfRun()).toBeLessThan(ofCensus / 5);
});

test('a census does not hold for another schema, even with the same LSNs', { tags: 'full' }, async () => {
  for (const note of ['one', 'two']) {
    const rows = await resultOfOneRun(async (sim) => {
      const db = sim.host('db', postgres({ schema: `${PLAIN}; insert into t values (-1, '${note}')` }));
      await db.ready;
      const store = postgresKind.open(db, placeOfThread());
      const saved = store.save();
      db.query('delete from t where id = -1');
      store.restore(saved);
      return db.query('select note from t where id = -1');
    });
    expect(rows).toEqual([{ note }]);
  }
});

test('the bound on scanned rows holds for all large tables together', async () => {
  const sizes = { a: ROWS_SCANNED_MAX / 2, b: ROWS_SCANNED_MAX / 2, c: ROWS_SCANNED_MAX / 2, d: 10 };
  const schema = Object.entries(sizes)
    .map(([name, rows]) => `create table ${name} as select generate_series(1, ${rows});`)
    .join('');
  const [{ tables }] = await resultOfOneRun(async (sim) => {
    const db = sim.host('db', postgres({ schema }));
    await db.ready;
    return layoutsOf(db, '');
  });
  expect(tables.filter(({ isPaged }) => isPaged).map(({ source }) => source)).toEqual(['c']);
});
