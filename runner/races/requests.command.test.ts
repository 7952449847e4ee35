/** How the requests of a description reach the app. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({});
afterAll(() => project.remove());

function races(app: string, fields: string): string {
  project.write({ 'app.js': app, 'app.races.js': `export default { app: './app.js', instances: 1, ${fields} };` });
  return project.shell('npx kelpie-dst races app.races.js --triples 0 --workers 1').output;
}

test("an upload with Headers reaches Fastify's default address, and a compressed response is read", () => {
  const app = `import { gzipSync } from 'node:zlib'; import fastify from 'fastify';
    let total = 0;
    const app = fastify().addContentTypeParser('*', { parseAs: 'buffer' }, async (_, body) => body);
    app.get('/', (_, reply) => reply.header('content-encoding', 'gzip').send(gzipSync(JSON.stringify({ total }))));
    app.post('/', async ({ body, headers }) => {
      const form = await new Response(body, { headers }).formData();
      const next = total + form.get('file').size + Number(form.get('more')) + Number(headers['x-more']);
      await new Promise((wake) => setTimeout(wake, 10));
      total = next;
      return {};
    });
    await app.listen({ port: 3000 });`;
  const fields = `headers: new Headers({ 'X-More': '100' }), requests() {
    const form = new FormData(); form.set('file', new Blob(['abc']), 'a.txt'); form.set('more', '20');
    return { add: ['POST', '/', form], total: ['GET', '/'] };
  }`;
  expect(races(app, fields)).toMatch(/add, then add .*total=246.*\n.*at the same time .*total=123/);
});

test('one handler behind two routes is one finding, and its copy is another', () => {
  const add = "async () => db.set('n', Number(await db.get('n')) + 1)";
  const app = `import fastify from 'fastify'; import { Redis } from 'ioredis';
    const db = new Redis('redis://db');
    const add = ${add};
    const copy = ${add};
    await fastify().post('/a', add).post('/b', add).post('/c', copy).listen({ port: 3000 });`;
  const fields = `hosts: { db: (await import('kelpie-dst')).redis() }, skip: ['start', 'burst', 'abort', 'sigterm', 'job', 'stall', 'drop'],
    requests: { a: ['POST', '/a'], b: ['POST', '/b'], c: ['POST', '/c'] }`;
  const output = races(app, fields);
  expect(output.match(/^error: .*/gm)).toEqual(['error: lost update in a', 'error: lost update in c']);
  expect(output).toContain('2 errors, 0 warnings');
});

test.each(['', "setUp: [['POST', '/']]"])(
  'a request that fails at the first of two ports names the other, with {%s}',
  { tags: 'full' },
  (setUp) => {
    const app =
      "import http from 'node:http'; for (const port of [9090, 3000]) http.createServer((_, response) => response.writeHead(404).end()).listen(port);";
    expect(races(app, `requests: { add: ['POST', '/'] }, ${setUp}`)).toContain("set url: 'http://app:3000'");
  },
);
