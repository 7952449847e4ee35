import { basename, join } from 'node:path';
import { type BuildOptions, buildSync } from 'esbuild';
import { expect, test } from 'vitest';
import { projectWith } from '../../../src/node/loader/fixtures/projects.js';
import { SCHEMA } from '../../../src/servers/postgres/fixtures/clients.js';
import { postgres } from '../../../src/servers/postgres/server.js';
import { recorded } from '../../fixtures/recorded.js';
import { packageRoot } from '../../tla/model-checkers/package-root.js';

const URL = "'postgres://postgres@db/postgres'";
const POOL = `new (require('pg').Pool)({ connectionString: ${URL} })`;
const PRODUCT = `const ready = require('./store');
  exports.handle = async (request, response) => { const db = await ready;
    await db.query('select 3 from pg_am');
    await Promise.all([db.query('select 4 from pg_database'),
      db.query('select 5 from pg_language')]);
    response.end();
  };
  exports.lock = async () => (await ready).query('select 8 from pg_am');`;
const ADAPTER = `const pool = ${POOL};
  exports.query = (sql) => sql.includes('pg_am') ? pool.query(sql) :
    sql.includes('pg_database') ? pool.query(sql) :
    pool.query(sql);`;
const HANDLER = "require('product').handle";

/** The number in each statement, and its line. */
async function linesOf(store: string, handler: string, isBundled = false): Promise<readonly string[]> {
  const root = projectWith({
    '../node_modules': { link: join(packageRoot(), 'node_modules') },
    'node_modules/product/index.js': PRODUCT,
    'node_modules/product/store.js': `module.exports = ${store}`,
    'node_modules/@product/database/index.js': ADAPTER,
    'app.js': `require('http').createServer(${handler}).listen(80)`,
  });
  const outfile = join(root, 'dist/app.js');
  const options = { bundle: true, minify: true, sourcemap: true, platform: 'node', external: ['pg'] } satisfies BuildOptions;
  if (isBundled) buildSync({ ...options, entryPoints: [join(root, 'app.js')], outfile });
  const { trace } = await recorded(async (sim) => {
    await sim.host('db', postgres({ schema: SCHEMA })).ready;
    await sim.host('app', isBundled ? outfile : join(root, 'app.js')).listening();
    await Promise.all([fetch('http://app/'), fetch('http://app/')]);
  });
  const lines = trace.flatMap(({ observed, source = '' }) => {
    const number = /^select (\d) from/.exec(observed?.request ?? '')?.[1];
    return number === undefined ? [] : `${number} ${basename(source)}`;
  });
  return [...new Set(lines)].sort();
}

test.each([
  ['a pool', POOL, HANDLER],
  ['a full pool', POOL.replace('{', '{ max: 1,'), HANDLER],
  ['a helper of its own', `{ pool: ${POOL}, async query(sql) { return await this.pool.query(sql) } }`, HANDLER],
  ['an ORM', `new (require('typeorm').DataSource)({ type: 'postgres', url: ${URL} }).initialize()`, HANDLER],
  ["the product's own adapter", "require('@product/database')", HANDLER],
  ["a pool, behind the user's route", POOL, `async (request, response) => ${HANDLER}(request, response)`],
])('an application in node_modules has its own lines, through %s', { tags: 'slow' }, async (_name, store, handler) => {
  expect(await linesOf(store, handler)).toEqual(['3 index.js:3', '4 index.js:4', '5 index.js:5']);
});

test('behind a helper that waits first, a statement has the line that awaits it', async () => {
  const store = `{ pool: ${POOL}, async query(sql) { await 0; return await this.pool.query(sql) } }`;
  expect(await linesOf(store, HANDLER)).toEqual(['3 index.js:3', '4 index.js:4', '5 index.js:4']);
});

test("a call of a library keeps the user's line", async () => {
  expect(await linesOf(POOL, "async (_, response) => { await require('product').lock(); response.end() }")).toEqual(['8 app.js:1']);
});

test("a minified bundle has the user's line, above the packages in it", async () => {
  const handler = `async (_, response) => {
    await require('@product/database').query('select 1 from pg_am');
    await require('@product/database').query('select 2 from pg_am'); response.end() }`;
  expect(await linesOf('{}', handler, true)).toEqual(['1 app.js:2', '2 app.js:3']);
});

test('the file operations of a package have its lines', async () => {
  const root = projectWith({
    'node_modules/product/index.js': `const fs = require('fs/promises');
      require('http').createServer(async (_, response) => {
        await fs.writeFile('data.json', '{}');
        response.end(await fs.readFile('data.json'));
      }).listen(80)`,
  });
  const { trace } = await recorded(async (sim) => {
    await sim.host('app', join(root, 'node_modules/product/index.js')).listening();
    await fetch('http://app/');
  });
  const notes = trace.flatMap(({ observed }) => observed?.notes ?? []).map(({ kind, source = '' }) => `${kind} ${basename(source)}`);
  expect([...new Set(notes)]).toEqual(['unsynced index.js:3', 'read index.js:4']);
});

test('a request is known behind ticks and streams', async () => {
  const root = projectWith({
    'node_modules/product/index.js': `const fs = require('fs');
      require('http').createServer((_, response) => process.nextTick(() => fs.access('upload', () => {
        fs.writeFileSync('before', '-');
        const upload = new (require('stream').PassThrough)().end('data');
        upload.pipe(fs.createWriteStream('upload')).on('close', () =>
          fs.rename('upload', 'after', () => response.end()));
      }))).listen(80)`,
  });
  const { trace } = await recorded(async (sim) => {
    await sim.host('app', join(root, 'node_modules/product/index.js')).listening();
    await fetch('http://app/');
  });
  const notes = trace.flatMap(({ observed }) => observed?.notes ?? []).filter(({ within }) => within !== undefined);
  expect(notes.map(({ words, source = '' }) => `${words} ${basename(source)}`)).toEqual([
    'writes to app/before index.js:3',
    'writes to app/upload index.js:5',
    'renames app/upload index.js:6',
  ]);
});
