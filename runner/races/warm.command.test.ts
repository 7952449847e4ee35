/** Trials in a running app find what trials in new ones find, whatever the app keeps in memory. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../fixtures/user-project.js';
import { withoutExits } from './fixtures/exits.js';

const project = new UserProject({
  'app.js': `import http from 'node:http'; import { Redis } from 'ioredis';
    const redis = new Redis({ host: 'redis' });
    const spare = [new Redis({ host: 'redis' }), new Redis({ host: 'redis' })];
    let isTaken = false, isKnown = false, total = 0;
    const routes = {
      async plain() { await redis.set('n', Number(await redis.get('n')) + 1); },
      async remembersRejection() {
        if (isTaken || (isTaken = (await redis.llen('seats')) > 0)) return 409;
        await redis.rpush('seats', 'ann');
      },
      async skipsKnownWrite() { if (!isKnown) isKnown = (await redis.sadd('tags', 'a')) === 0; },
      async storesTotal() { await spare[++total % 2].set('total', total); },
    };
    http.createServer(async ({ url }, response) => response.writeHead((await routes[url.slice(1)]()) ?? 200).end()).listen(80);`,
  'app.races.js': `import { redis } from 'kelpie-dst';
    const requests = Object.fromEntries(['plain', 'remembersRejection', 'skipsKnownWrite', 'storesTotal'].map((name) => [name, ['POST', '/' + name]]));
    export default { app: './app.js', instances: 1, hosts: { redis: redis() }, requests };`,
  'timer.js': `import http from 'node:http'; import { Redis } from 'ioredis';
    const redis = new Redis({ host: 'redis' });
    setTimeout(() => redis.incrby('n', 100), 9000);
    http.createServer(async (request, response) => response.end(await redis.set('n', Number(await redis.get('n')) + 1))).listen(80);`,
  'timer.races.js': `import { redis } from 'kelpie-dst';
    export default { app: './timer.js', hosts: { redis: redis() }, requests: { add: ['POST', '/'] } };`,
  'files.js': `import http from 'node:http'; import { writeFileSync } from 'node:fs'; import { Redis } from 'ioredis';
    const redis = new Redis({ host: 'redis' });
    if (process.env.BINARY) await redis.set('logo', Buffer.from([255]));
    http.createServer(async ({ url }, response) => {
      if (url === '/render') writeFileSync('page.html', 'constant');
      response.end(String(await redis.incr('n')));
    }).listen(80, () => writeFileSync('started.json', JSON.stringify({ at: Date.now() })));`,
  ...Object.fromEntries(
    Object.entries({ files: '', ignored: "ignore: ['file /app/page.html']", binary: "env: { BINARY: '1' }" }).map(([name, option]) => [
      `${name}.races.js`,
      `import { redis } from 'kelpie-dst';
      export default { app: './files.js', hosts: { redis: redis() }, requests: { add: ['POST', '/'], render: ['POST', '/render'] }, ${option} };`,
    ]),
  ),
  'migrates.js': `import http from 'node:http'; import pg from 'pg';
    const pool = new pg.Pool({ connectionString: 'postgres://shop@db/shop' });
    if ((await pool.query("select to_regclass('totals') as found")).rows[0].found === null) await pool.query('create table totals as select 0 n');
    http.createServer(async (request, response) => {
      await pool.query('update totals set n = $1', [(await pool.query('select n from totals')).rows[0].n + 1]);
      response.end();
    }).listen(80);`,
  'migrates.races.js': `import { postgres } from 'kelpie-dst';
    export default { app: './migrates.js', instances: 1, skip: ['drop'], hosts: { db: postgres() }, requests: { add: ['POST', '/'] } };`,
});
afterAll(() => project.remove());

const races = (flags: string) =>
  withoutExits({ ...JSON.parse(project.shell(`npx kelpie-dst races ${flags} --triples 0 --json`).output), wallMs: 0 });
const coldNotes = ({ notes }) => notes.filter((note) => note.includes(' the app again')).sort();
const idsOf = ({ findings }) => findings.map(({ id }) => id);

test('state in memory neither hides a race nor causes a false alarm, with any number of workers', { tags: 'full' }, () => {
  const warm = races('app.races.js --workers 1');
  expect(warm.findings.map(({ requests }) => requests[0])).toEqual(['plain', 'remembersRejection', 'storesTotal']);
  expect(coldNotes(warm)).toEqual([
    expect.stringMatching(/^Trials of remembersRejection .* responds 409 once it has run for a while, and 200 after a start\. Keep /),
    expect.stringMatching(/^Trials of skipsKnownWrite .* writes nothing once it has run for a while, and redis tags after a start/),
    expect.stringMatching(/^Trials of storesTotal .* redis total\S* is not the same as after a start/),
  ]);
  expect(races('app.races.js --workers 2')).toEqual(warm);

  const cold = races('app.races.js --workers 1 --cold');
  expect(idsOf(cold)).toEqual(idsOf(warm));
  expect(cold.tried.warmRuns).toBe(0);
});

test('trials are warm after the work that the start leaves to a timer', { tags: 'full' }, () => {
  const { findings, tried } = races('timer.races.js --workers 1');
  expect(findings).toMatchObject([{ id: 'lost-update/add' }]);
  expect(tried.warmRuns).toBeGreaterThan(tried.runs / 2);
  expect(project.shell(findings[0].reproduce).output).toContain('reproduced');
});

test.each([
  ['files', [/^Trials of render start .* writes file \/app\/page\.html, .* 'ignore'/]],
  ['ignored', []],
  ['binary', [/^Every trial .* the Redis key logo \(binary data\) cannot be restored/]],
])('a note names what makes trials cold, which is never a file of the start: %s', { tags: 'full' }, (name, notes) => {
  const report = races(`${name}.races.js --workers 1`);
  expect(report.tried.onTwoInstances).toBeGreaterThan(0);
  expect(coldNotes(report)).toEqual(notes.map((note) => expect.stringMatching(note)));
});

test('an app migrates once, most trials share its process, and its finding replays', () => {
  const { findings, tried } = races('migrates.races.js --workers 1');
  expect(findings).toMatchObject([{ id: 'lost-update/add' }]);
  // The write that overtakes a held one has its own request.
  expect(findings[0].how).toContain('was held before');
  const steps = findings[0].steps.map(({ request, text }) => `${request}: ${text.split(' ')[0]}`);
  expect(steps.toSorted()).toEqual(['add #2: select', 'add #2: update', 'add: select', 'add: update']);
  expect(tried.warmRuns).toBeGreaterThan(2 * (tried.runs - tried.warmRuns));
  expect(project.read(findings[0].saved)).toContain('to_regclass');
  expect(project.read(findings[0].saved)).not.toContain('create table');
  expect(project.shell(findings[0].reproduce).output).toContain('reproduced');
});
