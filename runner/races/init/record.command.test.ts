/** From a project's tests to a confirmed race, on the real PostgreSQL of KELPIE_DST_REAL_POSTGRES. It creates and drops a database there. */
// @module-tag slow
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { UserProject } from '../../fixtures/user-project.js';

const REAL = process.env['KELPIE_DST_REAL_POSTGRES'];
const NAME = `recorded_${process.pid}`;
const url = REAL?.replace(/[^/]*$/, NAME);
const TABLES = 'create table products (id int generated always as identity, name text, likes int)';

const FILES = {
  'package.json': '{ "type": "module", "dependencies": { "pg": "8" } }',
  'app.js': `import express from 'express'; import pg from 'pg';
    export const db = new pg.Client(process.env.DATABASE_URL);
    await db.connect();
    export const app = express().delete('/products/:id', (request, response) => response.status(403).end());
    app.post('/products/:id/like', async ({ params: { id } }, response) => {
      const { rows: [{ likes }] } = await db.query('select likes from products where id = $1', [id]);
      await new Promise((resolve) => setTimeout(resolve, 30));
      await db.query(\`update products set likes = \${process.env.FIXED ? 'likes' : likes} + 1 where id = $1\`, [id]);
      response.end();
    });`,
  'server.js': "import { app } from './app.js'; const server = app.listen(0, '127.0.0.1', () => console.log(server.address().port));",
  'suite.js': `import assert from 'node:assert'; import { once } from 'node:events'; import { app, db } from './app.js';
    const server = app.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const send = (method, path) => fetch(\`http://127.0.0.1:\${server.address().port}\${path}\`, { method });
    await db.query('drop table if exists products; ${TABLES}');
    await db.query('begin');
    await db.query('insert into products (name, likes) select $1, 3 from generate_series(1, $2)', ["it's \\\\ a\\nmug", process.argv[2] ?? 1]);
    await send('POST', '/products/1/like');
    await send('DELETE', '/products/1');
    assert.equal((await db.query('select likes from products where id = 1')).rows[0].likes, 4);
    await db.query('rollback; drop table products');
    console.log('the suite has passed');
    process.exit();`,
};

async function run(connectionString: string | undefined, sql: string) {
  const client = new pg.Client({ connectionString });
  await client.connect();
  const result = await client.query(sql);
  await client.end();
  return result;
}

function projectOf(files = {}) {
  const project = new UserProject({ ...FILES, ...files });
  onTestFinished(() => project.remove());
  const record = (tests: string, flags = '') =>
    project.shell(`UNREAD=hidden DATABASE_URL=${url} kelpie-dst init --races server.js --record '${tests}' ${flags}`);
  return { project, record };
}

test('a service on MySQL is refused before its tests run', () => {
  const { record } = projectOf({
    'package.json': '{ "type": "module", "dependencies": { "mysql2": "3" } }',
    'server.js': "import mysql from 'mysql2/promise';",
  });
  const { code, output } = record('echo $((6 * 7)) tests');
  expect([code, output]).toEqual([2, expect.stringContaining('but not MySQL; leave it out')]);
  expect(output).not.toContain('42 tests');
});

describe.skipIf(REAL === undefined)('with a real PostgreSQL', () => {
  beforeAll(() => run(REAL, `create database ${NAME}`));
  afterAll(async () => {
    for (const name of [NAME, `${NAME}_other`, `${NAME}_own`]) await run(REAL, `drop database if exists ${name} with (force)`);
    await run(REAL, `drop role if exists ${NAME}`);
  });

  test('a test in a transaction is recorded, and its race is found and confirmed', async () => {
    const { project, record } = projectOf();
    const { code, output } = record('API_TOKEN=short DB_PASS=madeUp4Tests NODE_OPTIONS= node suite.js');
    expect([code, output]).toEqual([0, expect.stringMatching(/has passed[^]*DELETE \/products\/:id: the tests got only 403/)]);
    expect(project.read('server.races.js')).not.toContain('hidden');
    expect(project.shell('find server.races.js .kelpie-dst/recording -type f ! -perm 600')).toEqual({ code: 0, output: '' });
    expect(project.shell('git init -q && git status --short').output).not.toMatch(/races\.js|kelpie-dst/);
    expect(project.read('.github/workflows/races-server-recorded.yml')).not.toMatch(/upload-artifact|cache|short|madeUp/);

    const searched = project.shell('kelpie-dst races server.races.js --workers 1 --triples 0 --fail-fast --confirm').output;
    const [script] = /node \S+lost-update\S+\.confirm\.mjs/.exec(searched) ?? [searched];
    await run(url, TABLES);
    const confirm = async (FIXED: string, DATABASE_URL = url) => {
      const server = spawn(process.execPath, ['server.js'], { cwd: project.directory, env: { DATABASE_URL, FIXED } });
      onTestFinished(() => void server.kill());
      const port = Number(await once(server.stdout, 'data'));
      return project.shell(`${script} --url http://127.0.0.1:${port} --database ${url} --times 5 --overwrite ${NAME}`);
    };
    expect(await confirm('')).toEqual({
      code: 1,
      output: expect.stringMatching(/"products.likes"\n +together: 4\n +in turn: +5\nConfirmed/),
    });
    expect(await confirm('yes')).toEqual({ code: 0, output: expect.stringContaining('Not seen in 5 tries') });
    await run(REAL, `create database ${NAME}_other`);
    await run(`${url}_other`, `${TABLES}; insert into products (likes) values (0)`);
    expect(await confirm('', `${url}_other`)).toEqual({ code: 2, output: expect.stringContaining('did not change the database') });
    expect((await run(`${url}_other`, 'select likes from products')).rows).toEqual([{ likes: 1 }]);
    expect(project.shell('rm .gitignore && git status --short -uall').output).not.toContain('confirm.mjs');
    const misnamed = project.shell(`${script} --url http://127.0.0.1 --database ${url} --overwrite other`);
    expect(misnamed).toEqual({ code: 2, output: expect.stringContaining('nothing was changed') });
  });

  test("a fetch handler runs in the simulator with its session's role, settings, rows and date", { tags: 'full' }, async () => {
    await run(REAL, `create role ${NAME} login password 'madeUp'`);
    await run(REAL, `create database ${NAME}_own`);
    await run(
      `${url}_own`,
      `create table notes as select n, n % 2 as tenant from generate_series(1, 600) n; create table hidden (a int);
      create materialized view total as select count(*) from notes; delete from notes where n = 1;
      create table versions as select 7 as version; grant all on notes, total, versions to ${NAME};
      alter table notes enable row level security; create policy own on notes using (tenant::text = current_setting('app.tenant'));
      alter database ${NAME}_own set default_transaction_isolation = serializable; alter role ${NAME} set app.plan = 'gold';
      alter role ${NAME} set timezone = 'Asia/Tokyo'; alter role ${NAME} set search_path = "$user", other, public`,
    );
    const { record } = projectOf({
      'app.js': `import { Hono } from 'hono'; import { cors } from 'hono/cors'; import pg from 'pg';
        export const db = new pg.Client(process.env.DATABASE_URL);
        await db.connect();
        const row = async (sql) => (await db.query({ text: sql, rowMode: 'array' })).rows.join();
        if ((await row('select version from versions')) !== '7') throw new Error('not migrated');
        export const app = new Hono().use(cors());
        app.post('/notes', async (context) => {
          await db.query('begin');
          await db.query('set local app.tenant = 1');
          const seen = await row(\`select count(*), (table total), row_security_active('notes'), current_setting('transaction_isolation'),
            current_setting('app.plan'), current_setting('timezone'), \${new Date().getUTCFullYear()} from notes\`);
          await db.query('commit');
          return context.text(seen, seen === (await context.req.text()) ? 201 : 500);
        });
        app.post('/mocked', async () => {
          await db.query('begin isolation level repeatable read');
          await db.query('set local app.tenant = 1');
          await db.query('select 1; commit');
          return new Response(null, { status: (await fetch('http://bank.invalid')).status + 2 });
        });`,
      'server.js': "import { serve } from '@hono/node-server'; import { app } from './app.js'; serve(app);",
      'suite.js': `import { app, db } from './app.js';
        (await import('node:test')).mock.timers.enable({ apis: ['Date'] });
        globalThis.fetch = async () => new Response();
        const body = '299,600,true,serializable,gold,Asia/Tokyo,1970';
        console.log('got', (await app.request('/notes', { method: 'POST', body })).status);
        await db.query('begin');
        console.log('got', (await app.fetch(new Request('http://localhost/mocked', { method: 'POST' }))).status);
        process.exit();`,
    });
    const own = Object.assign(new URL(`${url}_own`), { username: NAME, password: 'madeUp' });
    const { code, output } = record(`DATABASE_URL=${own.href} node suite.js`, '--strict');
    expect(output).toMatch(/got 201\ngot 202[^]*may not read: public.hidden[^]*needs rows when it starts/);
    expect(output).toMatch(
      /1 of 2 requests.*\n +ok +POST \/notes\n +differs +POST \/mocked\n.*500 instead of 202[^]*'bank.invalid'.*add a fake/,
    );
    expect(code).toBe(2);
  });

  test('a request that begins during the transaction of another does not disturb it', () => {
    const { record } = projectOf({
      'overlap.js': `import { once } from 'node:events'; import { app, db } from './app.js';
        const send = (path) => fetch(\`http://127.0.0.1:\${server.address().port}\${path}\`, { method: 'POST' });
        app.post('/inner', (request, response) => app.emit('inner', response));
        app.post('/outer', async (request, response) => {
          await db.query('begin');
          const sent = send('/inner');
          const [inner] = await once(app, 'inner');
          console.log(await db.query('set transaction isolation level serializable').then(() => 'undisturbed', String));
          await db.query('rollback');
          inner.end();
          await sent;
          response.end();
        });
        const server = app.listen(0, '127.0.0.1');
        await once(server, 'listening');
        await send('/outer');
        process.exit();`,
    });
    expect(record('node overlap.js').output).toMatch(/undisturbed[^]*POST \/inner: its connection was busy/);
  });

  test('refuses a large database and a suite without requests, and does without pg_dump', { tags: 'full' }, () => {
    const { project, record } = projectOf({ 'server.races.js': 'mine', 'schema.sql': TABLES });
    expect(record('node suite.js 20001')).toEqual({ code: 2, output: expect.stringContaining('has more than 20000 rows') });
    expect(record('exit 3')).toEqual({ code: 2, output: expect.stringContaining('ended with 3, and sent no request') });
    expect(record(`PATH= ${process.execPath} suite.js`).output).toContain('pg_dump is not installed');
    expect(project.read('server-2.races.js')).toContain("schema: { files: './schema.sql' }");
    expect(project.read('server.races.js')).toBe('mine');
  });
});
