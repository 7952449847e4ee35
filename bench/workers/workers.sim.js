/** Three workers that poll PostgreSQL for jobs. It uses only what 0.9.0 has, so that `bench:versions` can compare the two. */
import { postgres, workload } from 'kelpie-dst';

const schema = `
  create table jobs (
    id serial primary key, value int not null, state text not null default 'ready', attempts int not null default 0, worker text,
    available_at timestamptz not null default now(), deadline timestamptz
  );
  create index on jobs (state, available_at, id);
  create index on jobs (deadline) where deadline is not null;
  create table results (value int, worker text, attempt int);`;

const nodes = ['a', 'b', 'c'];
const env = { BUG: process.env.BUG ?? '' };

export default workload('workers', { guarantee: 'jobs', exactlyOnce: true, workers: true, failsOnCrash: false }, (sim) => {
  sim.host('db', postgres({ schema }));
  for (const node of nodes) sim.host(node, './worker.js', { env, callable: true, restart: 'always' });
  return { nodes };
});
