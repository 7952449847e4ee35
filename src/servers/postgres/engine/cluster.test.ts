import { expect, test } from 'vitest';
import { buildIn, installedDirectory } from '../binary/builds.js';
import { DirectSession } from '../direct-session.js';
import { PreparedCluster } from '../setup/prepared-clusters.js';
import { scriptSetup } from '../setup/scripts.js';
import { InstantWorld } from './instant-world.js';

const WORK = [
  'create extension pgcrypto; create extension hstore; create table t (k int primary key, v text)',
  "insert into t select n, encode(gen_random_bytes(100), 'hex') from generate_series(1, 3000) n",
  "select pg_sleep(1), to_tsvector('running'), 'a=>1'::hstore, 'a' < 'B' collate \"und-x-icu\"",
  'listen a; notify a; analyze t; select count(*) from t a join t b using (v)',
  'checkpoint',
];

test('no write to memory escapes the barrier, as a comparison of all pages shows', async () => {
  const build = buildIn(installedDirectory());
  const prepared = await PreparedCluster.start(build);
  await prepared.reset(scriptSetup([]));
  const { cluster } = prepared;
  const world = new InstantWorld();
  cluster.world = world;
  const session = new DirectSession(cluster, 'postgres');
  for (const sql of WORK) {
    session.send(sql);
    world.advanceUntil(() => !session.isBusy);
    expect([sql, session.result().error, cluster.machine.unnoticed()]).toEqual([sql, undefined, []]);
  }
  cluster.recover();
  expect(cluster.machine.unnoticed()).toEqual([]);

  const page = 100 << 20;
  cluster.machine.memory.bytes[page] = 1;
  expect(cluster.machine.unnoticed()).toEqual([page]);
});
