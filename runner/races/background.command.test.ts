/** Polling, rare jobs and the delayed jobs of a start neither hide a race, nor cause a false alarm, nor make trials cold. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../fixtures/user-project.js';
import { withoutExits } from './fixtures/exits.js';

const project = new UserProject({
  'polls.js': `import http from 'node:http'; import { Redis } from 'ioredis';
    const redis = new Redis({ host: 'redis' });
    const poller = new Redis({ host: 'redis' });
    setInterval(() => poller.get('settings'), 1000);
    let last = Promise.resolve();
    const add = async (key) => redis.set(key, Number(await redis.get(key)) + 1);
    http.createServer(({ url }, response) => (last = last.then(() => add(url)).then(() => response.end()))).listen(80);`,
  'polls.races.js': `import { redis } from 'kelpie-dst';
    export default { app: './polls.js', skip: ['drop'],
      hosts: { redis: redis() }, requests: { a: ['POST', '/a'], b: ['POST', '/b'], c: ['POST', '/c'] } };`,
  'jobs.js': `import http from 'node:http'; import { Redis } from 'ioredis';
    const redis = new Redis({ host: 'redis' });
    const jobs = new Redis({ host: 'redis' });
    for (let nth = 0; nth < 20; nth++) {
      const name = 'expired-' + 'abcdefghijklmnopqrst'[nth];
      setTimeout(() => jobs.del(name).then(() => setInterval(() => jobs.del(name), 70_000)), 2000 + nth * 3000 + Math.random() * 3000);
    }
    http.createServer(async ({ url }, response) => response.end(await redis.set(url, Number(await redis.get(url)) + 1))).listen(80);`,
  'jobs.races.js': `import { redis } from 'kelpie-dst';
    export default { app: './jobs.js', instances: 1, hosts: { redis: redis() }, setUp: [['POST', '/a']], requests: { a: ['POST', '/a'], b: ['POST', '/b'] } };`,
  'statistics.js': `import http from 'node:http'; import { Redis } from 'ioredis';
    const redis = new Redis({ host: 'redis' });
    for (const name of 'abcdefghijklmnopqrst')
      setTimeout(async () => redis.hset('statistics', name, await redis.scard('users')), Math.random() * 10_000);
    http.createServer(async (request, response) => response.end(String(await redis.sadd('users', 'ann')))).listen(80);`,
  'statistics.races.js': `import { redis } from 'kelpie-dst';
    export default { app: './statistics.js', instances: 1, skip: ['job'], hosts: { redis: redis() }, requests: { join: ['POST', '/'] } };`,
  'cron.js': `import http from 'node:http'; import { Redis } from 'ioredis';
    const redis = new Redis({ host: 'redis' });
    setInterval(() => redis.incr('reports'), 300_000);
    setInterval(() => redis.incr('reminders'), 90_000);
    http.createServer(async ({ url }, response) => response.end(String(await redis.incr(url)))).listen(80);`,
  'cron.races.js': `import { redis } from 'kelpie-dst';
    const requests = Object.fromEntries([...'abcdefghij'].map((name) => [name, ['POST', '/' + name]]));
    export default { app: './cron.js', instances: 1, skip: ['job'], hosts: { redis: redis() }, requests };`,
  'summary.js': `import http from 'node:http'; import { Redis } from 'ioredis';
    const redis = new Redis({ host: 'redis' });
    for (const name of 'abcdefghijklmnopqrst')
      setTimeout(async () => redis.hset('statistics', name, await redis.scard('users')), Math.random() * 10_000);
    async function count() {
      let users = await redis.get('count');
      if (users === null) await redis.set('count', users = String(await redis.scard('users')), 'EX', 3600);
      return users;
    }
    const routes = {
      cached: async () => ({ users: await count(), statistics: await redis.hgetall('statistics') }),
      uncached: async () => ({ users: await redis.scard('users'), statistics: await redis.hgetall('statistics') }),
      async join() { if (await redis.sadd('users', 'ann')) await redis.del('count'); },
      countAndJoin: () => count().then(routes.join),
    };
    http.createServer(async ({ url }, response) => {
      response.setHeader('content-type', 'application/json').end(JSON.stringify((await routes[url.slice(1)]()) ?? {}));
    }).listen(80);`,
  'page.js': `import http from 'node:http'; import { Redis } from 'ioredis';
    const redis = new Redis({ host: 'redis' });
    for (const name of 'abcde')
      setTimeout(async () => redis.hset('statistics', name, await redis.scard('users')), Math.random() * 10_000);
    http.createServer(async ({ method }, response) => {
      if (method === 'POST') return response.end(String(await redis.sadd('users', 'ann')));
      const numbers = [await redis.scard('users'), ...(await redis.hmget('statistics', ...'abcde'))];
      response.end(numbers.map((number) => '<p>' + (number ?? 0) + '</p>').join(''));
    }).listen(80);`,
  'page.races.js': `import { redis } from 'kelpie-dst';
    export default { app: './page.js', instances: 1, skip: ['job'], hosts: { redis: redis() }, requests: { join: ['POST', '/'], page: ['GET', '/'] } };`,
  'timers.js': `import http from 'node:http'; import { Redis } from 'ioredis';
    const redis = new Redis({ host: 'redis' });
    const poller = new Redis({ host: 'redis' });
    if (process.env.DOES === 'a job') setTimeout(() => redis.set('ready', 1), 5000);
    if (process.env.DOES === 'polling') setInterval(() => poller.get('settings'), 1000);
    const wasGranted = await redis.exists('granted');
    let last = Promise.resolve();
    const routes = {
      async order() {
        await redis.incr('orders');
        setTimeout(async () => redis.set('points', Number(await redis.get('points')) + 10), 5000);
      },
      async pay() { if (await redis.set('seen', 1, 'EX', 30, 'NX')) await redis.incr('paid'); },
      async book() { if (!(await redis.exists('booked'))) await redis.incr('seats').then(() => redis.set('booked', 1, 'EX', 30)); },
      offer: () => redis.set('offer', 1, 'EX', 30),
      async use() { if (await redis.get('offer')) await redis.multi().del('offer').incr('bonus').exec(); },
      grant: () => (last = last.then(async () => {
        if (!wasGranted && !(await redis.exists('granted'))) await redis.multi().set('granted', 1).incr('bonus').exec();
      })),
    };
    http.createServer(({ url }, response) => routes[url.slice(1)]().then(() => response.end())).listen(80);`,
});
afterAll(() => project.remove());

const races = (flags: string) => withoutExits(JSON.parse(project.shell(`npx kelpie-dst races ${flags} --triples 0 --json`).output));
const idsOf = ({ findings }) => findings.map(({ id }) => id);

test('trials on two instances of an app that polls are warm, and find what cold ones find', { tags: 'full' }, () => {
  const warm = races('polls.races.js --workers 1');
  expect(idsOf(warm)).toEqual(['lost-update/a', 'lost-update/b', 'lost-update/c']);
  expect(warm.findings[0].how).toContain('on a second instance');
  // The confirmation of each race takes new starts, to let the service settle.
  expect(warm.tried.runs - warm.tried.warmRuns).toBeLessThan(30);
  expect(idsOf(races('polls.races.js --workers 1 --cold'))).toEqual(idsOf(warm));
});

test('a rare job that falls into a trial is no part of its request', { tags: 'full' }, () => {
  const { findings, notes, tried } = races('jobs.races.js --workers 1');
  expect(idsOf({ findings })).toEqual(['lost-update/a', 'lost-update/b']);
  expect(notes.filter((note) => /start/.test(note))).toEqual([]);
  expect(tried).toMatchObject({ pairs: 2, crashPoints: 2 });
});

test('jobs that run every few minutes are neither late work of a request nor state in memory', { tags: 'full' }, () => {
  const { findings, notes, tried, caveats = [] } = races('cron.races.js --workers 1');
  expect(findings).toEqual([]);
  expect(notes.filter((note) => /start/.test(note))).toEqual([]);
  expect(caveats).toEqual([]);
  expect(tried.runs - tried.warmRuns).toBeLessThan(40);
});

test('the jobs that a restarted app begins after random delays are no partial write', { tags: 'full' }, () => {
  const { findings, excuses } = races('statistics.races.js --workers 1');
  expect(findings).toEqual([]);
  expect(excuses).toMatchObject([{ what: 'redis statistics', why: expect.stringContaining('after a restart') }]);
});

function racesOfSummary(name: string, parts: object) {
  const description = JSON.stringify({ app: './summary.js', instances: 1, skip: ['job'], ...parts });
  project.write({ [name]: `import { redis } from 'kelpie-dst'; export default { ...${description}, hosts: { redis: redis() } };` });
  return races(`${name} --workers 1`);
}

test('a GET may show the data of such jobs', { tags: 'full' }, () => {
  const { findings, excuses } = racesOfSummary('shown.races.js', { requests: { join: ['POST', '/join'], summary: ['GET', '/uncached'] } });
  expect(findings).toEqual([]);
  expect(excuses.map(({ what }) => what)).toContain('redis statistics');
});

test('one page may show both the work of a request and the data of such jobs', { tags: 'full' }, () =>
  expect(races('page.races.js --workers 1 --seed 2').findings).toEqual([]),
);

test('a stale field beside the data of such jobs is a partial write, and a cached 0 is no lock', () => {
  const { findings } = racesOfSummary('stale.races.js', { requests: { join: ['POST', '/countAndJoin'], summary: ['GET', '/cached'] } });
  expect(idsOf({ findings })).toEqual(['partial-write/join']);
  const [, once, interrupted] = findings[0].outcomes.map(({ facts }) => facts.join());
  expect(once).toContain('body.users="1"');
  expect(interrupted).toContain('body.users="0"');
  expect(interrupted).not.toContain('statistics');
});

test('such jobs do not pass for the recovery of a killed request', { tags: 'full' }, () => {
  const report = racesOfSummary('filled.races.js', { setUp: [['GET', '/cached']], requests: { join: ['POST', '/join'] } });
  expect(idsOf(report)).toEqual(['partial-write/join']);
});

test.each([
  ['late work that the setup also causes', 'order', 'nothing', ['order'], 'lost-update/order'],
  ['a claim that expires soon after a kill', 'pay', 'a job', [], 'partial-write/pay'],
  ['a marker that expires soon after a kill', 'book', 'a job', [], 'partial-write/book'],
  ['data of the setup that expires soon', 'use', 'a job', ['offer'], 'check-then-update/use'],
  ['a second instance that reads at its start', 'grant', 'polling', [], 'check-then-update/grant'],
])('a bug is found despite %s', { tags: 'full' }, (_what, name, does, setUp, id) => {
  const post = (route: string) => ['POST', `/${route}`];
  const description = { app: './timers.js', env: { DOES: does }, setUp: setUp.map(post), requests: { [name]: post(name) } };
  const module = `import { redis } from 'kelpie-dst'; export default { ...${JSON.stringify(description)}, hosts: { redis: redis() } };`;
  project.write({ [`${name}.races.js`]: module });
  expect(idsOf(races(`${name}.races.js --workers 1`))).toContain(id);
});
