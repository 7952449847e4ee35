// @module-tag slow
import { beforeAll, describe, expect, test } from 'vitest';
import { cacheDirectory } from '../../lockstep/bridge.js';
import { findProgram, MYSQLD } from '../../lockstep/programs.js';
import { startRelay } from './relay.js';
import { COPIED_LENGTH_MIN } from './tablespace.js';

const hasServer = await findProgram(MYSQLD).then(Boolean, () => false);
const ROWS = COPIED_LENGTH_MIN / 100;
const VALUES = Array.from({ length: ROWS }, (_, at) => `(${2 * at + 2}, ${at % 7}, '${'x'.repeat(100)}')`).join();
const COLUMNS = 'k int auto_increment primary key, v int, name varchar(100), key (v)';
const NEIGHBOURS = `create table child (k int, foreign key (k) references t (k) on delete cascade);
  create trigger adds after insert on t for each row insert into child select new.k where new.k < 9`;

describe.skipIf(!hasServer)('a large table', () => {
  let relay;
  beforeAll(async () => {
    relay = await startRelay(cacheDirectory());
  });
  async function rowsOf(sql: string) {
    const result = await relay.query(sql, 'shop', { wallMicros: 1e15, random: 0 });
    expect(result.error, sql).toBeUndefined();
    return result.rows;
  }
  const inserted = async () => Number((await rowsOf("show global status like 'Innodb_rows_inserted'"))[0].Value);

  test.each([
    ['with a trigger and a foreign key', `create table t (${COLUMNS}); ${NEIGHBOURS}`, true],
    ['with a descending index', `create table t (${COLUMNS}, key (name(9) desc))`, true],
    ['with generated columns', `create table t (${COLUMNS}, a int as (v + 1), b int as (v + 2) stored, key (a))`, true],
    ['with compressed rows', `create table t (${COLUMNS}) row_format = compressed`, true],
    ['with an index on an expression', `create table t (${COLUMNS}, key ((v + 1)))`, false],
    ['with a full-text index', `create table t (${COLUMNS}, fulltext (name))`, false],
    ['with partitions', `create table t (${COLUMNS}) partition by hash (k) partitions 2`, false],
  ])('%s gets its rows, counter, statistics and gaps back', async (_what, create, isCopied) => {
    await relay.begin({ scripts: [{ name: 'the schema', sql: `${create}; insert into t (k, v, name) values ${VALUES}` }] });
    const state = async () => ({
      estimate: await rowsOf('explain format = traditional select k from t force index (v) where v = 3'),
      // This counts deleted records too, as long as they are in the index.
      records: await rowsOf('explain format = traditional select k from t where k between 3 and 9'),
      statistics: await rowsOf('show index from t'),
      rows: await rowsOf('select * from t order by k'),
      counter: await rowsOf("select auto_increment from information_schema.tables where table_name = 't'"),
    });
    const before = await state();
    expect(before.rows).toHaveLength(ROWS);
    expect(Number(before.statistics[0].Cardinality)).toBe(ROWS);
    const image = await relay.image();
    for (const write of ['insert into t (k, v) values (5, 3), (null, 3)', 'update t set v = 3 where k = 2', 'delete from t where k = 4']) {
      await rowsOf(write);
      expect(await state()).not.toEqual(before);
      const insertedBefore = await inserted();
      await relay.restore(image);
      expect((await inserted()) - insertedBefore < ROWS).toBe(isCopied);
      expect(await state()).toEqual(before);
    }
  });
});
