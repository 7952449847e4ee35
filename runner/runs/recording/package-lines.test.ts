import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { projectWith } from '../../../src/node/loader/fixtures/projects.js';
import { SCHEMA } from '../../../src/servers/postgres/fixtures/clients.js';
import { postgres } from '../../../src/servers/postgres/server.js';
import { recorded } from '../../fixtures/recorded.js';
import { packageRoot } from '../../spec-checking/model-checkers/package-root.js';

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
const HANDLER = "require('product').handle";

/** The number in each statement, and its line. */
async function linesOf(store: string, handler: string): Promise<readonly string[]> {
  const root = projectWith({
    '../node_modules': { link: join(packageRoot(), 'node_modules') },
    'node_modules/product/index.js': PRODUCT,
    'node_modules/product/store.js': `module.exports = ${store}`,
    'app.js': `require('http').createServer(${handler}).listen(80)`,
  });
  const { trace } = await recorded(async (sim) => {
    await sim.host('db', postgres({ schema: SCHEMA })).ready;
    await sim.host('app', join(root, 'app.js')).listening();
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
  ["a pool, behind the user's route", POOL, `async (request, response) => ${HANDLER}(request, response)`],
])('an application in node_modules has its own lines, through %s', async (_name, store, handler) => {
  expect(await linesOf(store, handler)).toEqual(['3 index.js:3', '4 index.js:4', '5 index.js:5']);
});

test('behind a helper that waits first, a statement has the line that awaits it', async () => {
  const store = `{ pool: ${POOL}, async query(sql) { await 0; return await this.pool.query(sql) } }`;
  expect(await linesOf(store, HANDLER)).toEqual(['3 index.js:3', '4 index.js:4', '5 index.js:4']);
});

test("a call of a library keeps the user's line", async () => {
  expect(await linesOf(POOL, "async (_, response) => { await require('product').lock(); response.end() }")).toEqual(['8 app.js:1']);
});
