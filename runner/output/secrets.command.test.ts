/** All secrets here are made up. No name stands beside them in the output, so only their values can mask them. */
// @module-tag slow
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({
  '.env': 'DATABASE_URL=postgres://app:madeUpInFile@db/shop',
  'app.js': `process.loadEnvFile(); console.log(process.env.MAIL_KEY, new URL(process.env.DATABASE_URL).password);`,
  '.gitignore': 'local*',
  'local-read.json': '{ "hook": "https://chat.example/services/madeUpInIgnoredUrl" }',
  'local-imported.json': '{ "phrase": "madeUp and imported phrase" }',
  'ignored.sim.js': `import { readFileSync } from 'node:fs';
    import { simulation } from 'kelpie-dst';
    import settings from './local-imported.json';
    const { hook } = JSON.parse(readFileSync('local-read.json', 'utf8'));
    export default simulation('ignored', { faults: 'none' }, (sim) => sim.assert(false, settings.phrase + ' ' + hook));`,
  'ignored.test.js': `import { simTest } from 'kelpie-dst/vitest';
    import settings from './local-imported.json';
    simTest('ignored', (sim) => sim.assert(false, 'lost with ' + settings.phrase));`,
  'shop.sim.js': `import { simulation } from 'kelpie-dst';
    export default simulation('shop', { faults: 'none' }, async (sim) => {
      const app = sim.host('app', './app.js', { env: { MAIL_KEY: 'madeUpInOption' } });
      await app.finished;
      sim.assert(false, 'lost with ' + app.logs + ' ' + process.env.SHOP_TOKEN);
    });`,
});
afterAll(() => project.remove());

const MESSAGE = 'lost with *** *** ***';
const shell = (command: string): string => project.shell(`SHOP_TOKEN=madeUpInShell ${command}`).output;

/** Looks at the names of files too, and into the compressed data of pages. */
function leaksIn(directory: string, output: string): readonly string[] {
  const names = readdirSync(join(project.directory, directory), { recursive: true, encoding: 'utf8' }).filter((name) => name.includes('.'));
  const unpacked = (text: string) => text.replace(/(?<=>)H4sI[^<]+/g, (data) => gunzipSync(Buffer.from(data, 'base64')).toString());
  const texts = [output, ...names.map((name) => `${name} ${unpacked(project.read(join(directory, name)))}`)];
  return texts.flatMap((text) => text.match(/.{0,40}madeUp\w*/gi) ?? []);
}

test('a storm, a trace and logs show no secret, and the saved case replays', { tags: 'full' }, () => {
  const storm = shell('npx kelpie-dst storm --scenario ./shop.sim.js --seeds 1 --workers 1 --out found');
  const run = shell('npx kelpie-dst run --scenario ./shop.sim.js --seed 0 --json --logs --trace found/trace.jsonl');
  for (const text of [storm, run]) expect(text).toContain(MESSAGE);
  expect(project.read('found/trace.jsonl')).toMatch(/lost with \*{3}\{#\w+\} \*{3}\{DATABASE_URL\} \*{3}\{SHOP_TOKEN\}/);
  expect(leaksIn('found', storm + run)).toEqual([]);
  expect(shell('npx kelpie-dst replay found/failures/01-assert-lost-with.json')).toMatch(/^reproduced/m);
});

test('a storm and a test show no long value of an ignored file', { tags: 'full' }, () => {
  const storm = shell('npx kelpie-dst storm --scenario ./ignored.sim.js --seeds 1 --workers 1 --no-shrink --out ignored');
  const tested = shell('npx vitest run ignored.test.js');
  expect(storm).toContain('*** https://chat.example/services/***');
  expect(tested).toContain('lost with ***');
  expect(leaksIn('ignored', storm + tested)).toEqual([]);
});

test('a failing test shows no secret', () => {
  project.write({ 'check.js': "import { check } from 'kelpie-dst'; import shop from './shop.sim.js'; await check(shop, { seeds: 1 });" });
  const output = shell('node check.js');
  expect(output).toContain(MESSAGE);
  expect(leaksIn('.kelpie-dst/cases', output)).toEqual([]);
});

test('races shows no secret of a HAR file, and a case that needs a variable replays', () => {
  const recorded = {
    method: 'POST',
    headers: [{ name: 'Cookie', value: 'sid=madeUpInCookie' }],
    postData: { text: '{"password":"madeUpInBody"}' },
  };
  const entries = ['/add/madeUpInShell', '/login'].map((path) => ({ request: { ...recorded, url: `http://localhost${path}` } }));
  project.write({
    'shop.har': JSON.stringify({ log: { entries } }),
    'shop.races.js': "export default { app: './server.js', instances: 1, har: './shop.har', requests: { count: ['GET', '/'] } };",
    'server.js': `import http from 'node:http'; import { json } from 'node:stream/consumers';
      let count = 0;
      http.createServer(async (request, response) => {
        if (request.method === 'GET') return response.end(String(count));
        if (request.url === '/login') return response.writeHead(401).end(request.headers.cookie.slice(4) + ' ' + (await json(request)).password);
        const next = count + 1;
        setTimeout(() => response.end(void (count = next)), 5);
      }).listen(80);`,
  });
  const output = shell('npx kelpie-dst races shop.races.js --triples 0 --workers 1 --out raced');
  expect(output).toContain('gets 401 *** ***');
  expect(leaksIn('raced', output)).toEqual([]);
  expect(shell('npx kelpie-dst replay raced/shop-*.json')).toMatch(/^reproduced/m);
});

test('a password that is the name of the project leaves the commands of a shard and its report usable', { tags: 'full' }, () => {
  project.write({
    'tea_house.races.js':
      "export default { app: './counter.js', instances: 1, requests: { 'tea_house add': ['POST', '/'], count: ['GET', '/'] } };",
    'counter.js': `import http from 'node:http';
      let count = 0;
      http.createServer((request, response) => {
        const next = count + 1;
        if (request.method === 'GET') response.end(String(count));
        else setTimeout(() => response.end(void (count = next)), 5);
      }).listen(80);`,
  });
  const shard = shell('DB_PASSWORD=tea_house npx kelpie-dst races tea_house.races.js --triples 0 --workers 1 --shard 1/1 --out tea_house');
  expect(shard).toContain('in *** add');
  expect(shard).toContain('tea_house.races.accepted.json');
  // The machine that merges has no credentials.
  const { findings } = JSON.parse(shell('npx kelpie-dst report tea_house --json'));
  expect(shard).toContain(findings[0].reproduce);
  expect(shell(`DB_PASSWORD=tea_house ${findings[0].reproduce}`)).toMatch(/^reproduced/m);
  project.write({ 'tea_house.races.accepted.json': JSON.stringify({ [findings[0].id.replace('***', 'tea_house')]: 'known' }) });
  shell('DB_PASSWORD=tea_house npx kelpie-dst races tea_house.races.js --triples 0 --workers 1 --shard 1/1 --out tea_house');
  expect(shell('npx kelpie-dst report tea_house')).toContain('1 accepted');
});

test('spec trace gets back the values that a trace refers to', { tags: 'full' }, () => {
  project.write({
    'lock/Lock.tla': `---- MODULE Lock ----
CONSTANT Clients
VARIABLE holder
Init == holder = "none"
Grant(c) == holder # c /\\ holder' = c
Next == \\E c \\in Clients : Grant(c)
====`,
    'lock/Lock.cfg': 'CONSTANT Clients = {"client-one", "client-two"}\nINIT Init\nNEXT Next\n',
    'lock/client.js': "console.log(JSON.stringify({ action: 'Grant', args: [process.env.SESSION_ID] }));",
    'lock/lock.js': `import { simulation } from 'kelpie-dst';
      const start = (instances) => ({
        observe: ({ text = '' }) => text.startsWith('{') && instances.see('the lock', { key: text, steps: [JSON.parse(text)] }),
      });
      export default simulation('lock', { specs: [{ module: './Lock.tla', mapping: { eventTypes: ['log'], start } }] }, async (sim) => {
        for (const name of ['one', 'two']) await sim.host(name, './client.js', { env: { SESSION_ID: 'client-' + name } }).finished;
      });`,
  });
  shell('npx kelpie-dst run --scenario ./lock/lock.js --seed 0 --trace lock.jsonl');
  expect(project.read('lock.jsonl')).not.toContain('client-one');
  expect(shell('npx kelpie-dst spec trace lock.jsonl --scenario ./lock/lock.js')).toContain('all allowed');
});
