/** `races` on services whose work is resumed after a kill. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({
  'app.js': `import http from 'node:http';
    import { Queue, Worker } from 'bullmq';
    import { Redis } from 'ioredis';
    const redis = new Redis({ host: 'redis', maxRetriesPerRequest: null });
    const mail = (key) => fetch('http://mail', { method: 'POST', headers: { 'idempotency-key': key } }).then(() => undefined);
    const record = ({ id }) => redis.sadd('done', id);
    function queued(work, options) {
      const settings = { connection: redis, prefix: 'shop' };
      const queue = new Queue('jobs', settings);
      if (work && process.env.ROLE !== 'api') new Worker('jobs', work, settings);
      return () => queue.add('job', {}, options);
    }
    const handle = {
      idempotent: () => queued(record),
      delayed: () => queued(record, { delay: 8000, removeOnComplete: true }),
      retried: () => queued(({ id }) => mail(id), { attempts: 3, backoff: 5000 }),
      counting: () => queued(() => redis.incr('n')),
      'not retried': () => queued(({ id }) => mail(id)),
      'added after a write'() {
        const add = queued(record);
        return () => redis.incr('n').then(add);
      },
      'added after a check'() {
        const add = queued();
        return async () => (await redis.exists('added')) || Promise.all([add(), redis.set('added', 1)]);
      },
      leased() {
        setInterval(async () => {
          const { sent, until } = await redis.hgetall('outbox');
          if (sent !== 'no' || until > Date.now()) return;
          await redis.multi().hset('outbox', 'until', Date.now() + 30_000).hincrby('outbox', 'attempts', 1).exec();
          await mail('welcome').then(() => redis.hset('outbox', 'sent', 'yes'), () => undefined);
        }, 1000);
        return () => redis.hsetnx('outbox', 'sent', 'no');
      },
    }[process.env.JOB]();
    http.createServer((request, response) => handle().then(() => response.end())).listen(80);`,
  'app.races.js': `import http from 'node:http';
    import { redis } from 'kelpie-dst';
    const mail = () => void http.createServer((request, response) => response.end()).listen(80);
    const { JOB, WORKER } = process.env;
    const worker = WORKER && { worker: { program: './app.js', env: { JOB }, outside: WORKER === 'outside' } };
    const env = { JOB, ROLE: WORKER ? 'api' : 'all' };
    export default { app: './app.js', env, instances: 1, hosts: { redis: redis(), mail, ...worker }, requests: { add: ['POST', '/'] } };`,
});
afterAll(() => project.remove());

function expectFinding(variables: string, kind: string | undefined) {
  const run = (command: string) => project.shell(`${variables} ${command}`).output;
  const [first] = JSON.parse(run('npx kelpie-dst races app.races.js --triples 0 --workers 1 --json')).findings;
  expect(first?.kind).toBe(kind);
  expect(first && run(first.reproduce)).toEqual(kind && expect.stringContaining('reproduced'));
}

test.each([
  ...fullOnly(
    ['idempotent', undefined],
    ['delayed', undefined],
    ['retried', undefined],
    ['leased', undefined],
    ['counting', 'unsafe recovery'],
    ['not retried', 'failed job'],
    ['added after a write', 'partial write'],
  ),
  ['added after a check', 'check then update'],
])('a job that is %s has the finding %s', (job, kind) => expectFinding(`JOB='${job}'`, kind));

test.each([
  ['idempotent', 'ordinary', undefined],
  ['counting', 'ordinary', 'unsafe recovery'],
  ['counting', 'outside', undefined],
])('a job that is %s, in an %s worker on another host, has the finding %s', { tags: 'full' }, (job, worker, kind) =>
  expectFinding(`JOB='${job}' WORKER=${worker}`, kind),
);
