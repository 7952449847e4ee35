/** `races` in a user's project, on a service whose state is in Redis, files, memory and an outside service. */
// @module-tag slow
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { UserProject } from '../fixtures/user-project.js';
import { withoutExits } from './fixtures/exits.js';

const DESK = `import http from 'node:http';
import { defineRaces, redis } from 'kelpie-dst';
export default defineRaces({
  app: './desk.js',
  env: { BUGS: process.env.BUGS ?? '' },
  hosts: { redis: redis(), bank: () => void http.createServer((request, response) => request.resume().on('end', () => response.end())).listen(80) },
  requests: {
    like: ['POST', '/likes'],
    take: ['POST', '/stock'],
    pay: ['POST', '/pay', { order: 'a7', cents: 500 }],
    note: ['POST', '/notes', { text: 'hello' }],
    book: ['POST', '/seats', { guest: 'ann' }],
    seats: ['GET', '/seats'],
    job: ['POST', '/jobs'],
  },
});`;

const project = new UserProject({
  // These services catch no error of Redis. See `withoutExits`.
  'kelpie-dst.config.js': 'export default { failsOnCrash: false };',
  'service/desk.js': readFileSync(join(import.meta.dirname, 'fixtures', 'desk.js'), 'utf8'),
  'service/desk.races.js': DESK,
  'polls.js': `import http from 'node:http';
    import { Redis } from 'ioredis';
    const redis = new Redis({ host: 'redis' });
    const add = (account, amount) => redis.incrby('account:' + account, amount);
    setInterval(() => add(9, 0), 700);
    http.createServer(async (request, response) => {
      if (request.url === '/transfer') await add(1, -5).then(() => add(2, 5));
      else if (request.url === '/renew') await redis.set('until', Number((await redis.get('until')) ?? Date.now()) + 30 * 86_400_000);
      else await redis.incr('visits');
      response.end();
    }).listen(80);`,
  'polls.races.js': `import { redis } from 'kelpie-dst';
    const requests = Object.fromEntries(['transfer', 'renew', 'visit'].map((name) => [name, ['POST', '/' + name]]));
    export default { app: './polls.js', hosts: { redis: redis() }, requests };`,
  'small.js': `import http from 'node:http';
    import fs from 'node:fs';
    let count = 0;
    let ticket = 0;
    http.createServer(async (request, response) => {
      if (request.url === '/ticket') return response.end(String(++ticket));
      if (request.url === '/fails') { console.log('no such thing'); return response.writeHead(500).end('sorry'); }
      if (request.url === '/secret' && request.headers.authorization !== 'ann') return response.writeHead(401).end();
      if (request.method === 'GET') return response.end(String(count));
      if (request.url === '/file') return response.end(fs.appendFileSync('added', 'x'));
      const seen = count;
      await new Promise((resolve) => setTimeout(resolve, 5));
      count = seen + 1;
      response.end();
    }).listen(80);`,
});
afterAll(() => project.remove());

function races(flags: string, env = '') {
  const { code, output } = project.shell(`${env} npx kelpie-dst races ${flags} --json`);
  expect(output).toMatch(/^\{/);
  return { code, ...withoutExits(JSON.parse(output)) };
}
const describing = (fields: string) => project.write({ 'small.races.js': `export default { app: './small.js', ${fields} };` });
const COUNTS = "requests: { add: ['POST', '/'], count: ['GET', '/'] }";
/** A search needs something to compare, even if the count is ignored. */
const WITH_TICKET = COUNTS.replace('{', "{ ticket: ['POST', '/ticket'],");

describe('a service with bugs', () => {
  let report: ReturnType<typeof races>;
  beforeAll(() => void (report = races('service/desk.races.js', 'BUGS=1')));
  const finding = (id: string) => report.findings.find((one: { id: string }) => one.id === id);

  test('has one finding for each, of its kind', { tags: 'full' }, () => {
    const ids = ['lost-update/like', 'lost-update/take', 'repeated-call/pay', 'race-in-the-app/note', 'race-in-the-app/book'];
    expect(report.findings.map(({ id }: { id: string }) => id)).toEqual(ids);
    expect(report.code).toBe(1);
    expect(finding('lost-update/take').how).toContain('on a second instance');
    expect(project.read('.kelpie-dst/races/junit.xml')).toContain('tests="7" failures="5"');
  });

  test('names a second instance only for a race that needs one, and gives a remedy for Redis', { tags: 'full' }, () => {
    expect(finding('lost-update/like')).toMatchObject({
      how: 'like ran together with another like. They left a state that no serial order leaves.',
      remedy: expect.stringMatching(/^Let Redis compute/),
    });
  });

  test('shows the commands in their order with their lines, and the serial outcome', { tags: 'full' }, () => {
    const { steps, outcomes } = finding('lost-update/like');
    expect(steps.map(({ request, text }: Record<string, string>) => `${request} ${text.slice(0, 3).toLowerCase()}`)).toEqual([
      'like get',
      'like #2 get',
      'like set',
      'like #2 set',
    ]);
    expect(steps[0].source).toMatch(/^service\/desk\.js:\d+$/);
    expect(outcomes.map(({ facts }: { facts: string[] }) => facts[0])).toEqual([
      expect.stringContaining('value="2"'),
      expect.stringContaining('value="1"'),
    ]);
  });

  test('has cases that replay, and are gone after the fix', { tags: 'full' }, () => {
    const { reproduce } = finding('repeated-call/pay');
    const { code, output } = project.shell(`BUGS=1 ${reproduce} --html page.html`);
    expect(code).toBe(1);
    expect(output).toContain('reproduced');
    expect(project.shell(`BUGS=1 ${finding('lost-update/like').reproduce}`).output).toContain('at the same time');
    expect(project.read('page.html')).toContain('bank');
    expect(project.shell(reproduce)).toMatchObject({ code: 0, output: expect.stringContaining('gone') });
  });
});

test('the correct service has no finding, whatever it generates and polls', { tags: 'full' }, () => {
  const { code, findings, tried, notCompared } = races('service/desk.races.js --seed 5');
  expect({ code, findings }).toEqual({ code: 0, findings: [] });
  expect(tried.crashPoints).toBe(10);
  expect(notCompared).toContain('redis heartbeat.value');
});

test('a counter that every route changes is a journal, also with --only', { tags: 'full' }, () => {
  project.write({
    'counted.js': `import http from 'node:http';
      import { Redis } from 'ioredis';
      const redis = new Redis({ host: 'redis' });
      http.createServer((request, response) => redis.incr('hits').then(() => redis.set(request.url, 1)).then(() => response.end())).listen(80);`,
    'counted.races.js': `import { redis } from 'kelpie-dst';
      export default { app: './counted.js', hosts: { redis: redis() }, requests: { a: ['POST', '/a'], b: ['POST', '/b'], c: ['POST', '/c'] } };`,
  });
  const { code, findings, notCompared } = races('counted.races.js --only b --triples 0');
  expect({ code, findings }).toEqual({ code: 0, findings: [] });
  expect(notCompared).toContain('redis hits (after a rejection or interruption)');
});

test('finds a lost update behind a lock in memory that gives a warning, and one in a file that a GET may create', { tags: 'full' }, () => {
  project.write({
    'hidden.js': `import fs from 'node:fs';
      import http from 'node:http';
      import { setTimeout as sleep } from 'node:timers/promises';
      import { Redis } from 'ioredis';
      const redis = new Redis({ host: 'redis' });
      let isBusy = false;
      http.createServer(async (request, response) => {
        if (request.url === '/locked') {
          if (isBusy) return response.writeHead(400).end();
          isBusy = true;
          await redis.set('n', Number(await redis.get('n')) + 1);
          isBusy = false;
        } else {
          if (!fs.existsSync('count')) fs.writeFileSync('count', '0');
          if (request.method === 'POST') fs.writeFileSync('count', await sleep(10, String(Number(fs.readFileSync('count', 'utf8')) + 1)));
        }
        response.end();
      }).listen(80);`,
    'hidden.races.js': `import { redis } from 'kelpie-dst';
      const requests = { locked: ['POST', '/locked'], file: ['POST', '/file'], look: ['GET', '/file'] };
      export default { app: './hidden.js', hosts: { redis: redis() }, requests };`,
  });
  const errors = races('hidden.races.js --triples 0').findings.filter(({ level }: { level: string }) => level === 'error');
  expect(errors.map(({ id }: { id: string }) => id)).toEqual(expect.arrayContaining(['lost-update/locked', 'race-in-the-app/file']));
});

test('tells correct rejections of overlapping requests from those that leave work behind', { tags: 'full' }, () => {
  project.write({
    'busy.js': `import http from 'node:http';
      import { Redis } from 'ioredis';
      const redis = new Redis({ host: 'redis' });
      const claim = (key, seconds) => redis.set(key, 'pending', 'EX', seconds, 'NX');
      const once = (name, seconds) => async () => {
        if (!(await claim(name, seconds))) return (await redis.get(name)) === 'done' ? 200 : 409;
        return redis.multi().incr(name + ':work').set(name, 'done').exec().then(() => 200);
      };
      const routes = {
        '/counts': async () => (await claim('a', 9)) ? redis.multi().incr('a:work').del('a').exec().then(() => 200) : redis.incr('busy').then(() => 409),
        '/leaks': async () => {
          await redis.incr('b:slots');
          return (await claim('b', 9)) ? redis.multi().incr('b:work').del('b', 'b:slots').exec().then(() => 200) : redis.del('b:work').then(() => 429);
        },
        '/limit': async () => {
          const [[, running]] = await redis.multi().incr('running').expire('running', 30).exec();
          if (running === 1) await redis.incr('e:work');
          return redis.decr('running').then(() => (running === 1 ? 200 : 429));
        },
        '/lease': once('c', 300),
        '/stuck': once('d', 86_400),
      };
      http.createServer(async (request, response) => response.writeHead(await routes[request.url]()).end()).listen(80);`,
    'busy.races.js': `import { redis } from 'kelpie-dst';
      const requests = Object.fromEntries(['counts', 'leaks', 'limit', 'lease', 'stuck'].map((name) => [name, ['POST', '/' + name]]));
      export default { app: './busy.js', hosts: { redis: redis() }, requests };`,
  });
  const { findings } = races('busy.races.js --triples 0');
  const of = (name: string) => findings.filter(({ requests }: { requests: string[] }) => requests[0] === name);
  expect(of('counts')).toMatchObject([{ level: 'warning', kind: 'write after a rejection' }]);
  expect(of('limit')).toEqual([]);
  expect(of('lease')).toMatchObject([{ level: 'warning', kind: 'half done until retried' }]);
  expect(of('stuck')).toMatchObject([{ level: 'error', kind: 'partial write' }]);
  expect(of('leaks')[0]).toMatchObject({
    level: 'error',
    outcomes: [{ label: 'only leaks' }, { label: 'at the same time' }],
    remedy: expect.stringMatching(/^A rejected request must leave nothing behind/),
  });
  expect(project.shell(of('lease')[0].reproduce).output).toContain('reproduced');
});

test('a rate limit may count a killed or rejected request, but must keep its TTL and its limit', { tags: 'full' }, () => {
  project.write({
    'limited.js': `import http from 'node:http';
      import { Redis } from 'ioredis';
      const redis = new Redis({ host: 'redis' });
      const count = (key) => redis.multi().incr(key).expire(key, 900).exec();
      const routes = {
        '/locked': async () => {
          await count('a:limit');
          return (await redis.set('a', 1, 'EX', 9, 'NX')) ? redis.multi().incr('a:work').del('a').exec().then(() => 200) : 409;
        },
        '/ttl': async () => {
          if ((await redis.incr('b:limit')) === 1) await redis.expire('b:limit', 900);
          return redis.incr('b:work').then(() => 200);
        },
        '/late': () => redis.incr('c:work').then(() => count('c:quota')).then(() => 200),
        '/checks': async () => (Number(await redis.get('d:limit')) >= 2 ? 429 : count('d:limit').then(() => redis.incr('d:work')).then(() => 200)),
      };
      http.createServer(async (request, response) => response.writeHead(await routes[request.url]()).end()).listen(80);`,
    'limited.races.js': `import { redis } from 'kelpie-dst';
      const requests = Object.fromEntries(['locked', 'ttl', 'late', 'checks'].map((name) => [name, ['POST', '/' + name]]));
      export default { app: './limited.js', hosts: { redis: redis() }, requests };`,
  });
  const { findings, notCompared } = races('limited.races.js --triples 0');
  expect(findings.map(({ level, id }: Record<string, string>) => `${level} ${id}`)).toEqual([
    'error check-then-update/checks',
    'error key-that-never-expires/ttl',
    'error partial-write/late',
  ]);
  expect(notCompared).toContain('redis a:limit (after a rejection or interruption)');
});

test.each([
  ['Redis', 'await redis.set("n", Number(await redis.get("n")) + 1)'],
  ['memory', 'const seen = n; await redis.get("other"); n = seen + 1'],
])('finds a rejected request that releases the lock of another, with a count in %s', { tags: 'full' }, (_store, work) => {
  project.write({
    'unlocks.js': `import http from 'node:http';
      import { Redis } from 'ioredis';
      const [redis, locks] = [new Redis({ host: 'redis' }), new Redis({ host: 'redis' })];
      let n = 0;
      http.createServer(async (request, response) => {
        if (request.method === 'GET') return response.end(String(n));
        const isTaken = await locks.set('lock', 1, 'EX', 9, 'NX');
        if (isTaken) { ${work}; }
        await locks.del('lock');
        response.writeHead(isTaken ? 200 : 409).end();
      }).listen(80);`,
    'unlocks.races.js': `import { redis } from 'kelpie-dst';
      export default { app: './unlocks.js', hosts: { redis: redis() }, ${COUNTS} };`,
  });
  const { findings, tried } = races('unlocks.races.js --triples 4');
  expect(findings).toMatchObject([{ level: 'error', id: 'lock-released-by-another/add' }]);
  expect(tried.triples).toBe(4);
  expect(project.shell(findings[0].reproduce).output).toContain('reproduced');
});

test('finds bugs at commands that polling sends too, and in values of Date.now()', { tags: 'full' }, () => {
  const { findings } = races('polls.races.js');
  expect(findings.map(({ id }: { id: string }) => id).sort()).toEqual(['lost-update/renew', 'partial-write/transfer']);

  // The bug stays, but the command at which the case kills the app is another.
  const { reproduce } = findings.find(({ id }: { id: string }) => id === 'partial-write/transfer');
  expect(project.shell(reproduce).output).not.toContain('has tried nothing');
  project.write({ 'polls.js': project.read('polls.js').replace('incrby', 'incrbyfloat') });
  expect(project.shell(reproduce)).toEqual({ code: 1, output: expect.stringContaining('drifted: the failure again') });
});

describe('a small description', () => {
  test('gives the same report with any number of workers', { tags: 'full' }, () => {
    describing(COUNTS);
    const [one, two] = [1, 2].map((workers) => ({ ...races(`small.races.js --workers ${workers}`), wallMs: 0 }));
    expect(one.findings).toMatchObject([{ id: 'race-in-the-app/add' }]);
    expect(two).toEqual(one);
  });

  test('has a case for a request that ignores its idempotency key', () => {
    describing("requests: { add: ['POST', '/file', {}, { 'idempotency-key': 'k' }] }");
    const { reproduce } = races('small.races.js').findings.find(({ id }: { id: string }) => id.startsWith('repeated-despite'));
    expect(project.shell(reproduce)).toMatchObject({ code: 1, output: expect.stringContaining('add had its effect twice') });
  });

  test('stays quiet about a finding that is accepted with a reason', { tags: 'full' }, () => {
    describing(COUNTS);
    project.write({ 'small.races.accepted.json': '{ "race-in-the-app/add": " " }' });
    expect(project.shell('npx kelpie-dst races small.races.js')).toMatchObject({
      code: 2,
      output: expect.stringContaining('without a reason'),
    });
    project.write({ 'small.races.accepted.json': '{ "race-in-the-app/add": "only a statistic", "race/old": "fixed" }' });
    const { code, output } = project.shell('npx kelpie-dst races small.races.js; code=$?; rm small.races.accepted.json; exit $code');
    expect(output).toMatch(/^0 errors, 0 warnings, 1 accepted[\s\S]*accepts race\/old, which was not found/);
    expect(code).toBe(0);
  });

  test('accepts all findings with one command, and then passes', { tags: 'full' }, () => {
    describing(COUNTS);
    const command = 'npx kelpie-dst races small.races.js --triples 0';
    expect(project.shell(`${command} --accept-all --fail-fast`)).toMatchObject({ code: 2, output: expect.stringContaining('--fail-fast') });
    expect(project.shell(`${command} --fail-on note`)).toMatchObject({ code: 2, output: expect.stringContaining("not 'note'") });
    expect(project.shell(`${command} --accept-all`).code).toBe(0);
    const { code, output } = project.shell(`${command} --fail-on warning; code=$?; rm small.races.accepted.json; exit $code`);
    expect(output).toMatch(/^0 errors, 0 warnings, 1 accepted/);
    expect(code).toBe(0);
  });

  test('takes its requests from a HAR file, and names what fails alone', { tags: 'full' }, () => {
    const entries = [
      ['POST', '/'],
      ['GET', '/'],
      ['POST', '/fails'],
    ].map(([method, path]) => ({ request: { method, url: `http://localhost:5173${path}` } }));
    project.write({ 'session.har': `\uFEFF${JSON.stringify({ log: { entries } })}` });
    describing("har: './session.har'");
    expect(races('small.races.js')).toMatchObject({
      code: 1,
      findings: [{ requests: ['POST /', 'POST /'] }],
      notTried: expect.arrayContaining([expect.stringMatching(/\/fails.* 500/)]),
    });
  });

  test('takes its requests from an OpenAPI document, with parameters and headers', { tags: 'full' }, () => {
    const post = { operationId: 'add', parameters: [{ name: 'name', in: 'path', example: 'fails' }] };
    project.write({ 'api.json': JSON.stringify({ openapi: '3.0.0', paths: { '/{name}': { post }, '/': { get: {} } } }) });
    describing("openapi: './api.json', parameters: { name: 'secret' }");
    expect(races('small.races.js')).toMatchObject({ code: 3, notTried: expect.arrayContaining([expect.stringMatching(/^add .* 401/)]) });
    describing("openapi: './api.json', parameters: { name: 'secret' }, setUp: () => 'ann', headers: (user) => ({ Authorization: user })");
    expect(races('small.races.js').findings).toMatchObject([{ id: 'race-in-the-app/add' }]);
  });

  test('finds a race at a limit that is kept in memory', { tags: 'full' }, () => {
    project.write({
      'stock.cjs': `let stock = 3;
        require('http').createServer((request, response) => {
          if (request.method === 'GET') response.end(String(stock));
          else if (stock === 0) response.writeHead(409).end();
          else setTimeout(() => response.end(void stock--), 5);
        }).listen(80);`,
      'stock.races.js': `export default { app: './stock.cjs', instances: 1, ${COUNTS} };`,
    });
    expect(races('stock.races.js --triples 0')).toMatchObject({ code: 1, tried: { limits: 1 }, findings: [{ requests: ['add', 'add'] }] });
  });

  test('may ignore state, and have one instance', { tags: 'full' }, () => {
    describing(`${WITH_TICKET}, ignore: ['read count', 'response count'], instances: 1, settleMs: 100`);
    expect(races('small.races.js')).toMatchObject({ code: 0, findings: [], tried: { onTwoInstances: 0 } });
  });

  test('names the patterns and accepted ids that match nothing, even in a test that passes', { tags: 'full' }, () => {
    describing(`${WITH_TICKET}, ignore: ['read count', 'response count', 'read cuont'], instances: 1`);
    project.write({
      'small.races.accepted.json': '{ "race/old": "fixed" }',
      'quiet.js': "import { checkRaces } from 'kelpie-dst'; await checkRaces('./small.races.js', { triples: 0, workers: 1 });",
    });
    const { output } = project.shell('node quiet.js; rm small.races.accepted.json');
    expect(output.trim().split('\n')).toEqual([
      // Only the responses show the tickets, and the count is ignored.
      ...['ticket', 'add'].map((name) => expect.stringMatching(`${name} .* changes nothing that is compared`)),
      expect.stringContaining("'read cuont' in 'ignore' matched nothing in any run; did you mean 'read count'?"),
      expect.stringContaining('accepts race/old, which was not found'),
    ]);
  });

  test('runs from a test', { tags: 'full' }, () => {
    describing(COUNTS);
    project.write({
      'small.test.js':
        "import test from 'node:test'; import { checkRaces } from 'kelpie-dst'; test('races', () => checkRaces('./small.races.js', { triples: 0, only: ['add'], seed: 3, workers: 1 }));",
    });
    expect(project.shell('node --test small.test.js')).toMatchObject({
      code: 1,
      output: expect.stringContaining('race in the app in add'),
    });
  });

  test('prints its caveats in a test that passes', { tags: 'full' }, () => {
    project.write({
      'child.cjs': "throw new Error('nobody looks');",
      'forks.cjs': `require('child_process').fork(__dirname + '/child.cjs');
        let count = 0;
        require('http').createServer((request, response) => response.end(String(request.method === 'POST' ? ++count && '' : count))).listen(80);`,
      'forks.races.js': "export default { app: './forks.cjs', requests: { add: ['POST', '/'], count: ['GET', '/'] } };",
      'passes.js': "import { checkRaces } from 'kelpie-dst'; await checkRaces('./forks.races.js', { triples: 0, workers: 1 });",
    });
    expect(project.shell('node passes.js')).toEqual({ code: 0, output: expect.stringContaining('forks.races.js: caveat: ') });
  });

  test('without a request that writes has no result', { tags: 'full' }, () => {
    describing("requests: { count: ['GET', '/'] }");
    expect(races('small.races.js')).toMatchObject({ code: 3, verdict: 'unknown' });
  });

  test.each([
    ["requests: { bad: ['POST', '/fails'] }", /bad \(POST \/fails\) gets 500 sorry[\s\S]*no such thing/],
    [`setUp: [['POST', '/fails']], ${COUNTS}`, /setUp has failed[\s\S]*POST \/fails -> 500[\s\S]*no such thing/],
    [`url: 'http://app:81', ${COUNTS}`, /does not listen on port 81, but on 80/],
    [`app: './broken.js', ${COUNTS}`, /no configuration[\s\S]*starting up/],
    ["requests: { add: 'POST /' }", /the request 'add' must look like/],
    [`host: {}, ${COUNTS}`, /'host'.*hosts/],
    ["openapi: './small.js'", /small\.js' (?:is no OpenAPI document|cannot be read)/],
  ])('with a mistake is a usage error: %s', { tags: 'full' }, (fields, message) => {
    project.write({ 'broken.js': "console.log('starting up'); throw new Error('no configuration');" });
    describing(fields);
    expect(project.shell('npx kelpie-dst races small.races.js')).toEqual({ code: 2, output: expect.stringMatching(message) });
  });

  test('is no scenario for a storm', { tags: 'full' }, () => {
    describing(COUNTS);
    expect(project.shell('npx kelpie-dst storm --scenario ./small.races.js')).toEqual({
      code: 2,
      output: expect.stringContaining('kelpie-dst races'),
    });
  });
});

describe('finds a race', () => {
  const SERVICE = `import http from 'node:http';
    import { Redis } from 'ioredis';
    const redis = new Redis({ host: 'redis' });
    let seats = 1000;
    const next = (bytes) => Buffer.from([(bytes?.[0] ?? 200) + 1]);
    const routes = {
      '/seats': () => void (seats = 2),
      '/book': async () => (Number(await redis.get('used')) >= seats ? 409 : void (await redis.incr('used'))),
      '/spend': async () => (Number(await redis.get('used')) >= 3 ? 402 : void (await redis.incr('used'))),
      '/use': async () => void (await redis.incr('used')),
      '/string': async () => void (await redis.set('string', next(await redis.getBuffer('string')))),
      '/hash': async () => void (await redis.hset('hash', 'n', next(await redis.hgetBuffer('hash', 'n')))),
    };
    http.createServer(async (request, response) => response.writeHead((await routes[request.url]()) ?? 200).end()).listen(80);`;
  function idsOf(names: readonly string[], flags: string, setUp: readonly unknown[] = []): readonly string[] {
    const requests = Object.fromEntries(names.map((name) => [name, ['POST', `/${name}`]]));
    project.write({
      'edges.js': SERVICE,
      'edges.races.js': `import { redis } from 'kelpie-dst';
        export default { app: './edges.js', instances: 1, hosts: { redis: redis() }, ...${JSON.stringify({ setUp, requests })} };`,
    });
    return races(`edges.races.js --triples 0 ${flags}`).findings.map(({ id }: { id: string }) => id);
  }

  test('at a limit that the setup puts into memory', { tags: 'full' }, () =>
    expect(idsOf(['book'], '', [['POST', '/seats']])).toEqual(['check-then-update/book']),
  );

  test('at a limit that is counted in a journal', { tags: 'full' }, () =>
    expect(idsOf(['spend', 'book', 'use'], '--only spend')).toEqual(['check-then-update/spend']),
  );

  test('in binary values of Redis', { tags: 'full' }, () =>
    expect(idsOf(['string', 'hash'], '')).toEqual(['lost-update/string', 'lost-update/hash']),
  );
});

test('a setup runs once, unless the app keeps its result in memory', { tags: 'full' }, () => {
  project.write({
    'rooms.js': `import express from 'express';
      import pg from 'pg';
      const pool = new pg.Pool({ host: 'db', user: 'postgres' }).on('error', () => {});
      let isOpen = !process.env.IN_MEMORY;
      express()
        .post('/rooms', async (_, response) => {
          isOpen = true;
          response.json((await pool.query("insert into rooms (tags) values ('{a}') returning id, code")).rows[0]);
        })
        .post('/rooms/:id/:code', async ({ params }, response) => {
          const { rowCount } = await pool.query('insert into bookings select id from rooms where id = $1 and code = $2 and not exists (select from bookings)', [params.id, params.code]);
          response.status(!isOpen ? 403 : rowCount === 1 ? 200 : 422).end();
        })
        .listen(80);`,
    'rooms.races.js': `import { postgres } from 'kelpie-dst';
      const schema = \`create table rooms (id int generated always as identity primary key, code uuid default gen_random_uuid(), tags text[], twice int generated always as (id * 2) stored);
        create table bookings (room int references rooms)\`;
      export default {
        app: './rooms.js', env: { IN_MEMORY: process.env.IN_MEMORY ?? '' }, hosts: { db: postgres({ schema }) },
        setUp: async (send) => (await send(['POST', '/rooms'])).body,
        requests: ({ id, code }) => ({ book: ['POST', \`/rooms/\${id}/\${code}\`] }),
      };`,
  });
  for (const env of ['', 'IN_MEMORY=1']) {
    const { findings } = races('rooms.races.js --triples 0', env);
    // The race lies within one statement.
    expect(findings).toMatchObject([{ id: 'check-then-insert/book' }]);
    expect(findings[0].steps.map(({ source }: { source: string }) => source)).toEqual(['rooms.js:11', 'rooms.js:11']);
    expect(project.read(findings[0].saved).includes('insert into rooms')).toBe(env !== '');
    expect(project.shell(`${env} ${findings[0].reproduce}`).output).toContain('reproduced');
  }
});

test('init --races writes a description from the routes and packages of a project', { tags: 'full' }, () => {
  project.write({ 'package.json': '{ "type": "module", "dependencies": { "ioredis": "*" } }' });
  expect(project.shell('npx kelpie-dst init --races service/desk.js').output).toContain('npx kelpie-dst races ./desk.races.js');
  expect(project.read('.github/workflows/races-desk.yml')).toContain('run: npx kelpie-dst races ./desk.races.js');
  expect(project.read('desk.races.js')).toContain("'POST /likes': ['POST', '/likes', {}],");
  project.write({ 'desk.races.js': project.read('desk.races.js').replace(/.*\/pay.*/, '') });
  expect(races("desk.races.js --only 'POST /likes'")).toMatchObject({ code: 0, tried: { pairs: 1 } });
});
