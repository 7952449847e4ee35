import { describe, expect, test } from 'vitest';
import { cacheDirectory } from '../../lockstep/bridge.js';
import { findProgram, MYSQLD } from '../../lockstep/programs.js';
import { ROWS_SENT_MAX } from './contents.js';
import { startRelay } from './relay.js';

const hasServer = await findProgram(MYSQLD).then(Boolean, () => false);
const ROWS = ROWS_SENT_MAX + 1;
const SCHEMA = `create table t (k int primary key, v int); insert into t values ${Array.from({ length: ROWS }, (_, k) => `(${k}, 0)`).join()}`;

describe.skipIf(!hasServer)('a very large table', () => {
  test('shows only the rows that a trial has written, even if a client names the database later', { tags: 'slow' }, async () => {
    const relay = await startRelay(cacheDirectory());
    await relay.begin({ scripts: [{ name: 'the schema', sql: SCHEMA }] });
    const image = await relay.image();
    const after = async (sql: string) => {
      await relay.spreadIds({ starts: {}, shift: 0 });
      await relay.query(sql, 'shop', { wallMicros: 1e15, random: 0 });
      const contents = await relay.contents({});
      await relay.restore(image);
      return contents['t'];
    };
    expect(await after('update t set v = 1 where k = 7')).toMatchObject({ rows: [{ k: 7, v: 1 }], others: ROWS - 1 });
    expect(await after('select 1')).toMatchObject({ rows: [], others: ROWS });
    expect(await after('delete from t where k = 8')).toMatchObject({ rows: [], others: ROWS - 1 });
    expect(await after('update t set v = 2 where k = 7')).toMatchObject({ rows: [{ k: 7, v: 2 }], others: ROWS - 1 });
  });
});
