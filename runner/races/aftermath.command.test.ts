/** What `races` finds after a request has ended: locks that stay, retries that fail, and work that a timer does. */
// @module-tag slow
import { afterAll, describe, expect, test } from 'vitest';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({});
afterAll(() => project.remove());

/** @param handler the body of a route, which may return a status */
function races(handler: string, { top = '', fields = '' } = {}) {
  project.write({
    'app.js': `import http from 'node:http';
      import { Redis } from 'ioredis';
      const redis = new Redis({ host: 'redis' });
      ${top}
      const handle = async (request, response) => { ${handler} };
      http.createServer(async (request, response) => response.writeHead((await handle(request, response)) ?? 200).end()).listen(80);`,
    'app.races.js': `import { redis } from 'kelpie-dst';
      export default { app: './app.js', skip: ['drop'], hosts: { redis: redis() }, requests: { add: ['POST', '/'] }, ${fields} };`,
  });
  const { findings, caveats, notCompared } = JSON.parse(
    project.shell('npx kelpie-dst races app.races.js --triples 0 --workers 1 --json').output,
  );
  return {
    found: findings.map(({ level, kind }: Record<string, string>) => `${level}: ${kind}`),
    caveats: caveats.map(({ text }: { text: string }) => text),
    notCompared,
    reproduce: findings[0]?.reproduce,
  };
}
const LEFT = ['error: lock left behind'];

describe('after an interruption', () => {
  const locked = (ttl: string) =>
    `if (!(await redis.set('lock', 1, ${ttl} 'NX'))) return 409; await redis.incr('n'); await redis.del('lock');`;

  test('a lock must expire while a client still waits', { tags: 'full' }, () => {
    expect(races(locked('')).found).toEqual(LEFT);
    const { found, reproduce } = races(locked("'EX', 30000,"));
    expect(found).toEqual(LEFT);
    expect(project.shell(reproduce).output).toContain('reproduced');
    expect(races(locked("'PX', 30000,")).found).toEqual([]);
    expect(project.shell(reproduce).output).toContain('gone');
  });

  test('a count of running requests must expire, even if another request deletes such a count', { tags: 'full' }, () => {
    const counting = (take: string) =>
      races(
        `if (request.url === '/close') return void (await redis.del('active:2'));
        await ${take}; await redis.sadd('done', 'x'); await redis.decr('active:1');`,
        { fields: "requests: { work: ['POST', '/work'], close: ['POST', '/close'] }" },
      ).found;
    expect(counting("redis.incr('active:1')")).toEqual(['error: partial write']);
    expect(counting("redis.multi().incr('active:1').expire('active:1', 30).exec()")).toEqual([]);
  });

  test('a temporary key that blocks nothing may stay', () =>
    expect(
      races("const key = 'upload:' + crypto.randomUUID(); await redis.setex(key, 7200, 1); await redis.incr('n'); await redis.del(key);")
        .found,
    ).toEqual([]));

  test.each([
    ['finish', 'return 423', LEFT],
    ['finish', 'await new Promise((resolve) => waiting.push(resolve))', LEFT],
    ['finish', 'return 500', ['warning: unhandled conflict', 'warning: failing retry']],
    ['close', 'return 423', []],
  ])('a lock in memory is released on %s, and others %s', { tags: 'full' }, (event, others, found) => {
    const handler = `while (isBusy) ${others};
      isBusy = true;
      response.on('${event}', () => { isBusy = false; waiting.shift()?.(); });
      for (let nth = 0; nth < 5; nth++) await redis.get('settings');
      await redis.incr('n');`;
    expect(races(handler, { top: 'let isBusy = false; const waiting = [];' }).found).toEqual(found);
  });
});

describe('work that a timer does', () => {
  const LOST = { found: ['error: work lost after the response'], caveats: [] };
  const delayed = (ms: number) => `setTimeout(() => redis.incr('n'), ${ms});`;

  test('is awaited for 10 s', { tags: 'full' }, () => expect(races(delayed(10_000))).toMatchObject(LOST));

  test.each([2_000, 5_000])('is awaited if a buffer is flushed every %i ms', { tags: 'full' }, (ms) => {
    const top = `const buffer = []; setInterval(() => buffer.length > 0 && redis.incrby('n', buffer.splice(0).length), ${ms});`;
    expect(races('buffer.push(1);', { top })).toMatchObject(LOST);
  });

  test.each([60_000, 300_000])('is awaited for %i ms', { tags: 'full' }, (ms) => expect(races(delayed(ms))).toMatchObject(LOST));

  test('is not awaited if that would hide a race', { tags: 'full' }, () => {
    const reserves = "if (await redis.get('seat')) return 422; await redis.set('seat', 1); setTimeout(() => redis.del('seat'), 9000);";
    expect(races(reserves)).toMatchObject({
      found: [expect.stringMatching(/^error: check then/)],
      caveats: [expect.stringContaining('redis seat')],
    });
  });

  test('does not include a key that expires', { tags: 'full' }, () =>
    expect(races("await redis.setex('seen', 8, 1);")).toMatchObject({ found: [], caveats: [] }),
  );

  test('after the setup precedes the trials', { tags: 'full' }, () => {
    const handler = `if (request.url === '/join') setTimeout(() => redis.set('member', 1), 20_000); else if (!(await redis.getset('member', 2))) return 403;`;
    expect(races(handler, { fields: "setUp: [['POST', '/join']]" }).found).toEqual([]);
  });

  test('after the setup is not awaited if a request has to come first', { tags: 'full' }, () => {
    const handler = `if (request.url !== '/offer') return (await redis.getdel('offer')) ? 200 : 410;
      await redis.set('offer', 1);
      setTimeout(() => redis.del('offer'), 30_000);`;
    expect(races(handler, { fields: "setUp: [['POST', '/offer']]" }).found).toEqual([]);
  });

  test('after the start is no finding', { tags: 'full' }, () =>
    expect(races("await redis.incr('n');", { top: "setTimeout(() => redis.set('warm', 1), 9000);" }).found).toEqual([]),
  );
});

test('a published message is listed as not compared', { tags: 'full' }, () =>
  expect(races("await redis.publish('paid', 1);").notCompared).toEqual(['publish paid']),
);

test('a GET that uses up a key is raced, and its keys are no caches', { tags: 'full' }, () => {
  const top = "await redis.setnx('started', 1) && await redis.set('coupon', 1);";
  const redeem = (handler: string) => races(handler, { top, fields: "requests: { add: ['GET', '/'] }" });
  expect(redeem("if (await redis.get('coupon')) await redis.multi().incr('balance').del('coupon').exec();")).toMatchObject({
    found: [expect.stringMatching(/^error: /)],
    notCompared: [],
  });
  expect(redeem(`await redis.eval("if redis.call('del', 'coupon') == 1 then redis.call('incr', 'balance') end", 0);`).found).toEqual([]);
});

test('a request that is redirected before it changes anything is a caveat', { tags: 'full' }, () => {
  expect(races('return 302;').caveats).toEqual([expect.stringMatching(/^add \(POST \/\) gets 302, but changes nothing/)]);
  expect(races("await redis.incr('n'); return 302;").caveats).toEqual([]);
});

test('redirects are compared by their targets', { tags: 'full' }, () => {
  const booking = (isWinner: string) =>
    races(`response.setHeader('location', 'http://' + request.headers.host + (${isWinner} ? '/booked' : '/sold-out')); return 303;`).found;
  expect(booking("!(await redis.get('seat')) && (await redis.set('seat', 1))")).toEqual(['error: stale check']);
  expect(booking("(await redis.setnx('seat', 1))")).toEqual([]);
});

test('a value that is derived from a new id may differ after a kill has used one up', { tags: 'full' }, () =>
  expect(races("await redis.set('link:' + (await redis.incr('next_id')).toString(36), 1);").found).toEqual([]),
);
