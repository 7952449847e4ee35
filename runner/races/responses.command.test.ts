/** What `races` learns from responses: caches in memory, errors in bodies, and values that count time. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({});
afterAll(() => project.remove());

/** The bodies of two routes, which return their responses. Each has its own connection. */
function races(post: string, get?: string, options = ''): readonly string[] {
  project.write({
    'app.js': `import http from 'node:http'; import { Redis } from 'ioredis';
      const clients = { GET: new Redis('redis://redis/2'), POST: new Redis('redis://redis/2') };
      let cached;
      const routes = { async POST(redis) { ${post} }, async GET(redis) { ${get} } };
      http.createServer(async ({ method }, response) => response.end(JSON.stringify(await routes[method](clients[method])))).listen(80);`,
    'app.races.js': `import { redis } from 'kelpie-dst';
      export default { ${options} app: './app.js', skip: ['drop'], instances: 1, hosts: { redis: redis() }, requests: { add: ['POST', '/'], ${get ? "show: ['GET', '/']" : ''} } };`,
  });
  const { findings } = JSON.parse(project.shell('npx kelpie-dst races app.races.js --triples 0 --workers 1 --json').output);
  return findings.map(({ level, kind }) => `${level}: ${kind}`);
}

test('a slow reply puts an old value into a cache in memory, unless the cache holds the promise', { tags: 'full' }, () => {
  const add = "await redis.incr('n'); cached = undefined;";
  expect(races(add, "return cached ??= await redis.mget('n');")).toEqual(['error: stale cache']);
  expect(races(add, "return cached ??= redis.mget('n');")).toEqual([]);
});

test('an old response is found if only a flag has moved to another item', () => {
  const show = "const [n] = cached ??= await redis.mget('n'); return [0, 1, 2, 3].map((id) => ({ id, isCurrent: id === Number(n) }));";
  expect(races("await redis.incr('n'); cached = undefined;", show)).toEqual(['error: stale cache']);
});

test('a moved flag is found in a large list with a random name, unless the cache holds the promise', { tags: 'full' }, () => {
  const add = "await redis.incr('n'); cached = undefined;";
  const list = 'Array.from({ length: 3400 }, (_, sku) => ({ sku, isCurrent: sku === Number(n), name: Math.random().toFixed(4) }))';
  expect(races(add, `const [n] = cached ??= await redis.mget('n'); return ${list};`)).toEqual(['error: stale cache']);
  expect(races(add, `const [n] = await (cached ??= redis.mget('n')); return ${list};`)).toEqual([]);
});

test('an error in the body marks a limit', () =>
  expect(races("if (await redis.get('sold') >= 3) return { errors: [{ message: 'sold out' }] }; await redis.incr('sold');")).toEqual([
    'error: check then update',
  ]));

test('a declared rejection in the body is a conflict, and no lost update', { tags: 'full' }, () => {
  const add = "if (cached) return { ok: false }; cached = true; await redis.incr('n'); cached = false;";
  expect(races(add)).toEqual(['error: race']);
  expect(races(add, undefined, 'rejections: [{ ok: false }],')).toEqual(['warning: unhandled conflict']);
});

test('a remaining TTL may differ after a kill', { tags: 'full' }, () =>
  expect(races("await redis.setex('code', 600, 1);", "return { left: await redis.ttl('code') };")).toEqual([]),
);

test('a counter that names keys may skip a number, unless it has a limit', { tags: 'full' }, () => {
  const add = (limit: number) => `const n = await redis.incr('count'); if (n <= ${limit}) await redis.set('seat:' + n, 1);`;
  expect(races(add(Number.POSITIVE_INFINITY))).toEqual([]);
  expect(races(add(100))).toEqual(['error: partial write']);
});

test('one old value in a large response is found', { tags: 'full' }, () => {
  const show =
    "const [n] = cached ??= await redis.mget('n'); return Array.from({ length: 6000 }, (_, id) => ({ id, n: id === 4321 ? n : null }));";
  expect(races("await redis.incr('n'); cached = undefined;", show)).toEqual(['error: stale cache']);
});

test.each([
  ['plain', "response.setHeader('content-length', 500_000_001).write('a')"],
  ['compressed', "response.setHeader('content-encoding', 'gzip').end(Buffer.concat(Array(51).fill(zlib.gzipSync(Buffer.alloc(1e7)))))"],
])('a %s response above the limit is refused', { tags: 'full' }, (_what, respond) => {
  project.write({
    'huge.js': `import http from 'node:http'; import zlib from 'node:zlib'; http.createServer((request, response) => ${respond}).listen(80);`,
    'huge.races.js': "export default { app: './huge.js', requests: { dump: ['POST', '/'] } };",
  });
  const { code, output } = project.shell('npx kelpie-dst races huge.races.js --workers 1 2>&1');
  expect(output).toContain("request 'dump': the response has more than 500 MB");
  expect(code).toBe(2);
});

test('a deeply nested response is refused', { tags: 'full' }, () => {
  project.write({
    'deep.js':
      "import http from 'node:http'; http.createServer((_, response) => response.end('['.repeat(1e5) + ']'.repeat(1e5))).listen(80);",
    'deep.races.js': "export default { app: './deep.js', requests: { tree: ['POST', '/'] } };",
  });
  const { code, output } = project.shell('npx kelpie-dst races deep.races.js --workers 1 2>&1');
  expect([code, output]).toEqual([2, expect.stringContaining("request 'tree': the response is nested more than")]);
});

/** Without a change of state, a search is undecided. */
const WRITE = "fs.writeFileSync('state', 'served');";

test('a response that is too deep to take apart is compared as a string', { tags: 'full' }, () => {
  project.write({
    'deep.js': `import fs from 'node:fs'; import http from 'node:http';
      http.createServer((_, response) => { ${WRITE} response.end('['.repeat(1600) + ']'.repeat(1600)); }).listen(80);`,
    'deep.races.js': "export default { app: './deep.js', requests: { tree: ['POST', '/'] } };",
  });
  const { code, output } = project.shell('npx kelpie-dst races deep.races.js --workers 1 2>&1');
  expect(code, output).toBe(0);
});

test('a response above 50 MB is compared', { tags: 'full' }, () => {
  project.write({
    'large.js': `import fs from 'node:fs'; import http from 'node:http'; import zlib from 'node:zlib';
      const body = Buffer.concat(Array(51).fill(zlib.gzipSync(Buffer.alloc(1e6, 'a'))));
      http.createServer((request, response) => { ${WRITE} response.setHeader('content-encoding', 'gzip').end(body); }).listen(80);`,
    'large.races.js': "export default { app: './large.js', instances: 1, skip: ['burst'], requests: { dump: ['POST', '/'] } };",
  });
  const { code, output } = project.shell('npx kelpie-dst races large.races.js --workers 1 --triples 0 2>&1');
  expect(code, output).toBe(0);
});

test('setUp gets a large response whole', () => {
  project.write({
    'export.js': `import http from 'node:http'; import zlib from 'node:zlib';
      const body = zlib.gzipSync(Buffer.alloc(50_000_001, 'a'), { level: 1 });
      http.createServer((request, response) => response.setHeader('content-encoding', 'gzip').end(body)).listen(80);`,
    'export.races.js': `export default { app: './export.js', instances: 1, requests: { dump: ['POST', '/'] },
      async setUp(send) { throw new Error('got ' + (await send(['GET', '/'])).body.length); } };`,
  });
  expect(project.shell('npx kelpie-dst races export.races.js --workers 1 2>&1').output).toContain('got 50000001');
});
