/** What `races` finds where the schema does the work. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({});
afterAll(() => project.remove());

/** @param routes the statements of each request */
function levels(schema: string, routes: readonly (readonly string[])[], seed = 1): readonly string[] {
  const requests = Object.fromEntries(routes.map((_, at) => [`request${at}`, ['POST', `/${at}`]]));
  project.write({
    'app.js': `import http from 'node:http'; import pg from 'pg';
      const pool = new pg.Pool({ host: 'db', user: 'postgres' });
      http.createServer(async ({ url }, response) => {
        const db = await pool.connect();
        for (const sql of ${JSON.stringify(routes)}[url.slice(1)]) await db.query(sql);
        response.end(db.release());
      }).listen(80);`,
    'app.races.js': `import { postgres } from 'kelpie-dst';
      export default { app: './app.js', skip: ['drop'], hosts: { db: postgres(${JSON.stringify({ schema })}) }, requests: ${JSON.stringify(requests)} };`,
  });
  const { findings } = JSON.parse(project.shell(`npx kelpie-dst races app.races.js --seed ${seed} --triples 0 --workers 1 --json`).output);
  return findings.map(({ level }) => level);
}

test.each([
  ['(select count(*) from likes)', ['error']],
  ['n + 1', []],
])('a trigger that sets a total to %s gives %j', (total, expected) => {
  const schema = `create table likes (); create table totals as select 0 n;
    create function f() returns trigger as $$ begin update totals set n = ${total}; return null; end $$ language plpgsql;
    create trigger counts after insert on likes execute function f()`;
  expect(levels(schema, [['insert into likes default values']])).toEqual(expected);
});

test.each([1, 2, 3])('seed %i finds write skew between single statements of two requests', { tags: 'full' }, (seed) => {
  const leave = (id: number) => [`delete from on_call where id = ${id} and (select count(*) from on_call) > 1`];
  expect(levels('create table on_call as select generate_series(1, 2) id', [leave(1), leave(2)], seed)).toEqual(['error']);
});

test('a killed transaction may use up an id of smallserial', { tags: 'full' }, () =>
  expect(levels('create table tags (id smallserial)', [['begin', 'insert into tags default values', 'commit']])).toEqual([]),
);

const numbering = (lock: string) => `create table bills (n int);
  create function next() returns int as '${lock} select coalesce(max(n), 0) + 1 from bills' language sql;`;

test.each([
  ['insert into bills values (next())', ''],
  ['insert into bills default values', 'alter table bills alter n set default next()'],
  ['select * from bill()', "create function bill() returns setof int as 'insert into bills values (next()) returning n' language sql"],
  [
    'insert into bills values (0)',
    `create function f() returns trigger as 'begin new.n := next(); return new; end' language plpgsql;
     create trigger numbers before insert on bills for each row execute function f()`,
  ],
])('a function behind "%s" gives out a number twice', { tags: 'full' }, (sql, schema) =>
  expect(levels(numbering('') + schema, [[sql]])).toEqual(['error']),
);

test('a function that takes a lock first does not', { tags: 'full' }, () =>
  expect(levels(numbering('select pg_advisory_xact_lock(1);'), [['insert into bills values (next())']])).toEqual([]),
);

test.each([
  'merge into t using (values (1)) v (n) on t.n = v.n when not matched then insert values (1)',
  'update t set n = old.n + 1 from t old',
  'do $$ begin perform from t where n = 1; if not found then insert into t values (1); end if; end $$',
])('"%s" races with itself', { tags: 'full' }, (sql) => expect(levels('create table t as select 0 n', [[sql]])).toEqual(['error']));

test('a trigger races even if only a cascade reaches its table', { tags: 'full' }, () => {
  const schema = `create table users (id int primary key); create table likes (id int references users on delete cascade);
    insert into users values (1), (2); insert into likes values (1), (2); create table totals as select 2 n;
    create function f() returns trigger as $$ begin update totals set n = (select count(*) from likes); return null; end $$ language plpgsql;
    create trigger counts after delete on likes for each row execute function f()`;
  expect(levels(schema, [['delete from users where id = 1'], ['delete from users where id = 2']])).toEqual(['error']);
});
