import { expect, test } from 'vitest';
import { buildIn, installedDirectory } from '../binary/builds.js';
import { DirectSession } from '../direct-session.js';
import { PreparedCluster } from '../setup/prepared-clusters.js';
import { scriptSetup } from '../setup/scripts.js';
import { SLOT_BYTES } from './heaps.js';
import { InstantWorld } from './instant-world.js';

const WORK = [
  'create extension pgcrypto; create extension hstore; create table t (k int primary key, v text)',
  "insert into t select n, encode(gen_random_bytes(100), 'hex') from generate_series(1, 3000) n",
  "select pg_sleep(1), to_tsvector('running'), 'a=>1'::hstore, 'a' < 'B' collate \"und-x-icu\"",
  'listen a; notify a; analyze t; select count(*) from t a join t b using (v)',
  'checkpoint',
];

test('no write to memory escapes the barrier, as a comparison of all pages shows', { tags: 'slow' }, async () => {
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

test('backends keep their own memory when it is larger than their slots, even while they wait', { tags: 'full' }, async () => {
  const prepared = await PreparedCluster.start(buildIn(installedDirectory()));
  await prepared.reset(scriptSetup([]));
  const world = new InstantWorld();
  prepared.cluster.world = world;
  const bytes = 2 * SLOT_BYTES;
  const sessions = ['a', 'b', 'c'].map((letter) => ({ letter, session: new DirectSession(prepared.cluster, 'postgres') }));
  for (const { letter, session } of sessions)
    session.send(`select length(set_config('my.text', repeat('${letter}', ${bytes}), false)), pg_sleep(1)`);
  world.advanceUntil(() => sessions.every(({ session }) => !session.isBusy));
  for (const { letter, session } of sessions) {
    expect(session.run(`select current_setting('my.text') = repeat('${letter}', ${bytes}) as same`)?.rows).toEqual([{ same: true }]);
  }
  expect(prepared.cluster.machine.unnoticed()).toEqual([]);
});
