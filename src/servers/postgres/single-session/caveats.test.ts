// @module-tag slow
// @own-process A thread decides only once whether PostgreSQL has one session.
import pg from 'pg';
import { expect, test, vi } from 'vitest';
import { faults } from '../../../../faults/index.js';
import { draw } from '../../../../runner/cases/draw.js';
import { runHere } from '../../../../runner/testing/run-here.js';
import { simulation } from '../../../node/simulation.js';
import { SessionFeatures } from './caveats.js';
import { postgres } from '../server.js';

vi.stubEnv('KELPIE_DST_SINGLE_SESSION', '1');

const LOCKING = 'create function take() returns void language sql as $$ select pg_advisory_lock(1) $$';

test.each<readonly [string, string, readonly string[]]>([
  ['/* jobs */ LISTEN jobs', 'notify jobs', ['postgres/listen']],
  ['select PG_TRY_ADVISORY_LOCK (1)', 'select pg_advisory_xact_lock($1)', ['postgres/advisory-locks']],
  [LOCKING, 'select take()', ['postgres/advisory-locks']],
  ["do $$ begin execute format('LISTEN %I', 'jobs'); end $$", 'notify jobs', ['postgres/listen']],
  ["create function sub(c text) returns void language plpgsql as $$ begin execute 'listen ' || c; end $$", 'select 1', ['postgres/listen']],
  ['create view claim as select * from jobs where pg_try_advisory_lock(id)', 'select * from claim', ['postgres/advisory-locks']],
  ["do $$ begin execute 'select pg_advisory_lock(1)'; end $$", 'select pg_advisory_lock(1)', ['postgres/advisory-locks']],
  ['select pg_advisory_lock(1)', 'select 1', []],
  ['create table t (n int); select pg_advisory_lock(1)', 'select 1', []],
  ["select '; listen to pg_advisory_lock(1)'", 'select listen from t -- pg_advisory_lock(1)', []],
])('%s, and %s from another connection', (first, second, ids) => {
  const features = new SessionFeatures();
  expect(features.after(first, 1)).toEqual([]);
  expect(features.after(second, 2).map(({ id }) => id)).toEqual(ids);
});

test.each([
  ['overlap', 0, ['postgres/serialized-transactions']],
  ['follow each other', 2_000, undefined],
])('with an unknown build of PGlite, transactions that %s', { tags: 'full' }, async (_, laterMs, ids) => {
  const scenario = simulation('transactions', { latencyMs: 1 }, async (sim) => {
    sim.host('db', postgres());
    await sim.sleep(100);
    const clients = [0, laterMs].map((ms, nth) =>
      sim.host(`c${nth}`, async (host) => {
        await host.sleep(ms);
        const client = new pg.Client({ host: 'db', user: 'postgres' });
        await client.connect();
        await client.query('do $$ begin end $$');
        await client.query('begin');
        await host.sleep(500);
        await client.query('commit');
        await client.end();
      }),
    );
    await Promise.all(clients.map(({ finished }) => finished));
  });
  const { run } = await runHere(draw(0, scenario, { faults }), { scenario, faults });
  expect(run.verdict).toBe('pass');
  expect(run.caveats?.map(({ id }) => id)).toEqual(ids);
  for (const { text } of run.caveats ?? []) expect(text).toContain('npm install --save-dev --save-exact @electric-sql/pglite@');
});
