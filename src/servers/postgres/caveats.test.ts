import { expect, test } from 'vitest';
import { answer, connect, database, runs } from './fixtures/clients.js';

const DUPLICATE = 'insert into t values (1, 0)';
const COLLATION = "create collation any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false)";

test.each([
  [['begin', 'begin'], ['nested-begin']],
  [['begin', 'commit', 'rollback', 'begin'], []],
  [['begin', DUPLICATE, 'COMMIT;'], ['commit-rolled-back']],
  [['begin', DUPLICATE, 'rollback'], []],
  [['begin', 'savepoint a', DUPLICATE, 'rollback to a', 'commit'], []],
  [['/* poll */ select * from outbox'], ['invalid-sql/relation "outbox" does not exist']],
  [["insert into log values ('O'Brien')"], ['invalid-sql/syntax error']],
  [['select id from "worker".migrations', 'drop table outbox'], []],
  [['select from pgboss.version', 'select from schemaversion', 'select from goose_db_version'], []],
  [['select from conversions'], ['invalid-sql/relation "conversions" does not exist']],
  [['select from document_versions'], ['invalid-sql/relation "document_versions" does not exist']],
  [['select oid from pg_class, pg_type'], ['invalid-sql/column reference "oid" is ambiguous']],
  [['create table u (a int)', 'insert into u values (1) on conflict (a) do nothing'], [expect.stringContaining('ON CONFLICT')]],
  [['begin', DUPLICATE, "/* service='shop' */ commit"], ['commit-rolled-back']],
  [['begin; select from outbox; commit'], ['invalid-sql/relation "outbox" does not exist']],
  [[COLLATION], ['collation']],
])('a client that ignores the responses to %j leaves the caveats %j', async (statements, expected) => {
  const [run] = await runs(1, async (sim) => {
    await database(sim);
    await sim.host('app', async () => {
      const client = await connect();
      for (const sql of statements) await answer(client, sql);
    }).finished;
  });
  expect(run.verdict).toBe('pass');
  expect((run.caveats ?? []).map(({ id }) => id.replace('postgres/', ''))).toEqual(expected);
});

test('a collation of the schema is a caveat in every run', { tags: 'slow' }, async () => {
  const all = await runs(2, async (sim) => void (await database(sim, { schema: COLLATION })));
  expect(all.map(({ caveats }) => caveats?.map(({ id }) => id))).toEqual([['postgres/collation'], ['postgres/collation']]);
});
