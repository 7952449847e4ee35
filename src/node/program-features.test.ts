/** What programs use besides modules and sockets, and the options of their hosts. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { draw, simulate } from '../../runner/entries/library.js';
import { checkSeeds } from '../../runner/testing/check-seeds.js';
import type { Run } from '../core/run.js';
import { resultOf } from './fixtures/result-of.js';
import { printed, projectWith } from './loader/fixtures/projects.js';
import { simulation } from './simulation.js';

const entryOf = (text: string, name = 'main.mjs') => join(projectWith({ [name]: text }), name);
const PACKAGES = { node_modules: { link: join(import.meta.dirname, '..', '..', 'node_modules') } };

async function runsOf(entry: string, seeds = 1) {
  const [runs, logs]: [Run[], (readonly string[])[]] = [[], []];
  const scenario = simulation('tried', async (sim) => {
    const host = sim.host('one', entry);
    await host.finished;
    logs.push(host.logs);
  });
  await checkSeeds(scenario, { seeds }, {}, { onRun: (run) => void runs.push(run) });
  return { runs, logs: logs.slice(-seeds) };
}

describe('a refusal', () => {
  const probe = "require('child_process').execSync('true')";

  test('can be caught, and leaves a caveat', async () => {
    const { runs, logs } = await runsOf(entryOf(`try { ${probe} } catch ({ code }) { console.log(code) }`, 'main.cjs'));
    expect(logs).toEqual([['ERR_FEATURE_UNAVAILABLE_ON_PLATFORM']]);
    expect(runs).toMatchObject([{ verdict: 'pass', caveats: [{ id: 'refused/child_process.execSync' }] }]);
  });

  test.each([
    ["require('legacy')", 'used process.binding in the package legacy, which'],
    ["require('./own.cjs')", 'used process.binding, which'],
  ])('names the package that has made the call: %s', async (main, text) => {
    const binding = "try { process.binding('fs') } catch {}";
    const { runs } = await runsOf(
      join(projectWith({ 'main.cjs': main, 'own.cjs': binding, 'node_modules/legacy/index.js': binding }), 'main.cjs'),
    );
    expect(runs).toMatchObject([{ caveats: [{ text: expect.stringContaining(text) as string }] }]);
  });

  test.each([
    [probe, /child_process\.execSync, which cannot be simulated; only programs of Node can be started/],
    ["require('node:test')('adds', () => {})", /node:test, which cannot be simulated; call node:assert/],
    ["import('node:test').then(({ describe }) => describe.only('sums', () => {}))", /node:test, which cannot be simulated/],
    ["require('./native.node').sum()", /native addon of .*option 'addons'/],
  ])('that nothing catches fails the run: %s', async (text, reason) => {
    const { runs } = await runsOf(join(projectWith({ 'main.cjs': text, 'native.node': '' }), 'main.cjs'));
    expect(runs).toMatchObject([{ verdict: 'crash', reason: expect.stringMatching(reason) as string }]);
  });
});

test('an addon that is never called leaves a caveat', async () => {
  const { runs } = await runsOf(join(projectWith({ 'main.cjs': "require('./native.node')", 'native.node': '' }), 'main.cjs'));
  expect(runs).toMatchObject([{ verdict: 'pass', caveats: [{ text: expect.stringMatching(/native\.node.*'addons'/) as string }] }]);
});

test('an addon that is named is loaded', async () => {
  const main = "try { console.log(typeof require('msgpackr-extract').extractStrings) } catch { console.log('refused') }";
  expect(await printed({ 'main.cjs': main, ...PACKAGES })).toEqual(['refused']);
  for (const name of ['msgpackr-extract', '@msgpackr-extract/msgpackr-extract'])
    expect(await printed({ 'main.cjs': main, ...PACKAGES }, { addons: [name] })).toEqual(['function']);
});

test('a program takes NODE_OPTIONS and NODE_PATH from the option env', async () => {
  const files = { 'main.cjs': "console.log(require('named'))", 'first.cjs': "console.log('first')", 'lib/named.js': 'module.exports = 7' };
  expect(await printed(files, { env: { NODE_OPTIONS: '-C dev -r ./first.cjs', NODE_PATH: 'lib' } })).toEqual(['first', '7']);
});

test.each<Record<string, string>>([{ LANG: 'de_DE.UTF-8' }, { LC_ALL: 'tr_TR', LANG: 'de_DE' }, { LC_ALL: 'C', LANG: 'de_DE' }])(
  'a program with %j has the locale that it has in Node',
  async (locale) => {
    const env = { ...locale, TZ: 'UTC' };
    const main = `process.env.LC_ALL = 'fr_FR';
    const date = new Date(0);
    const values = [(1234.5).toLocaleString(), date.toLocaleDateString([]), date.toLocaleString('default', { month: 'long' }), date, 'ı'.localeCompare('i')];
    new (require('worker_threads').Worker)("require('worker_threads').parentPort.postMessage(Intl.NumberFormat().format(1.5))", { eval: true })
      .on('message', (ofThread) => console.log([...values, ofThread].join(' ')));`;
    const real = execFileSync(process.execPath, ['-e', main], { env, encoding: 'utf8' }).trim();
    expect(await printed({ 'main.cjs': main }, { env })).toEqual([real]);
  },
);

test("a misspelled name in 'modules' is a caveat", async () => {
  const entry = join(projectWith({ 'main.mjs': "import 'stripe'", 'fake.mjs': '' }), 'main.mjs');
  const modules = Object.fromEntries(['stripe', 'strpe', 'fs'].map((name) => [name, join(entry, '../fake.mjs')]));
  const runs: Run[] = [];
  const scenario = simulation('tried', async (sim) => void (await sim.host('one', entry, { modules }).finished));
  await checkSeeds(scenario, { seeds: 1 }, {}, { onRun: (run) => void runs.push(run) });
  expect(runs).toMatchObject([{ verdict: 'pass', caveats: [{ id: 'modules/strpe' }] }]);
});

test.each([
  ['process.exitCode = 1', {}, ['exit-code/one']],
  ['process.exit(3)', {}, ['exit-code/one']],
  ['process.exit(0)', {}, []],
  ["fetch('https://mail.example').catch(() => {})", {}, ['unknown-host/mail.example']],
  ["require('net').connect(6379).on('error', () => {})", {}, ['closed-port/one:6379']],
  ["require('net').connect(6379).on('error', () => {})", { ports: { 6379: 'cache' } }, ['unknown-host/cache']],
  ["require('net').connect(6379).on('error', () => require('net').createServer().listen(6379))", {}, []],
  ["require('http').createServer().listen(80); fetch('https://one').catch(() => {})", {}, ['closed-port/one:443', 'never-served/one']],
  ["try { require('fs').promises.lchmod('a', 0) } catch {}", {}, ['refused/fs.promises.lchmod']],
  ['', { env: { LANG: 'xx_YY' } }, ['locale/xx_YY']],
  ['', { env: { LANG: 'C.UTF-8' } }, []],
  ["require('node:test').mock.fn()()", {}, []],
  ['', { env: { TZ: 'JST-9' } }, ['time-zone/JST-9']],
  ['', { env: { TZ: 'europe/berlin' } }, ['time-zone/europe/berlin']],
  ["for (const name of ['', 'UTC', 'UTC0', ':Asia/Tokyo', 'America/Port-au-Prince']) process.env.TZ = name", {}, []],
  ['', { env: { NODE_OPTIONS: '--max-old-space-size=64 --conditions dev --import tsx' } }, ['node-options/--conditions']],
  ['', { env: { NODE_OPTIONS: '--max-http-header-size=80000' } }, ['node-options/--max-http-header-size=80000']],
  ["setTimeout(() => { throw new Error('soon'); }, 50)", { restart: 'on-failure' }, ['restarted/one', 'uncaught/one/Error: soon']],
  ["require('v8').setFlagsFromString('--no-trace-gc')", {}, ['real/v8.setFlagsFromString']],
  ["new (class extends require('inspector').Session {})()", {}, ['real/inspector.Session']],
  ["require('inspector').url()", {}, []],
  ["process.on('SIGTERM', () => process.exit(143)); setInterval(() => 0, 100)", {}, []],
  ["require('http2').createServer().listen(80)", { outside: true }, ['service/http2/one']],
  ["require('http2').createServer().listen(80)", {}, []],
  ["require('http').createServer().listen(80)", { outside: true }, []],
])('%s with %j has the caveats %j', async (text, options, ids) => {
  const entry = join(projectWith({ 'main.cjs': text }), 'main.cjs');
  const runs: Run[] = [];
  const scenario = simulation('tried', { failsOnCrash: false }, async (sim) => {
    const host = sim.host('one', entry, options);
    await sim.sleep(1_000);
    await host.stop();
  });
  await checkSeeds(scenario, { seeds: 1 }, {}, { onRun: (run) => void runs.push(run) });
  expect(runs.map(({ verdict, caveats = [] }) => [verdict, caveats.map(({ id }) => id)])).toEqual([['pass', ids]]);
});

test('a host that starts after its name was looked up is no caveat', async () => {
  const runs: Run[] = [];
  const scenario = simulation('tried', async (sim) => {
    await fetch('http://late').catch(() => undefined);
    await sim.host('late', async () => 0).finished;
  });
  await checkSeeds(scenario, { seeds: 1 }, {}, { onRun: (run) => void runs.push(run) });
  expect(runs.map(({ caveats }) => caveats)).toEqual([undefined]);
});

test('a pending call of foundationdb keeps the program running', async () => {
  const main = `const fdb = require('foundationdb'); fdb.setAPIVersion(720); const db = fdb.open(); const key = Buffer.from('key'); const write = db.rawCreateTransaction(); write.set(key, key);
    write.rawCommit().then(() => db.rawCreateTransaction().snapshot().get(key)).then((value) => console.log(String(value)));`;
  expect(await printed({ 'main.cjs': main })).toEqual(['key']);
});

describe('listening and ports', () => {
  const server = (port: number) =>
    `import http from 'node:http'; setTimeout(() => http.createServer((_, out) => out.end('${port}')).listen(${port}), ${port});`;

  test('a client waits for a slow server, and reaches it as localhost', async () => {
    const servers = entryOf(server(1_000) + server(3_000).replace(/^import.*?;/, ''));
    const client = entryOf("for (const at of ['localhost:1000', '127.0.0.1:80']) console.log(await (await fetch('http://' + at)).text());");
    const seen = await resultOf(async (sim) => {
      const host = sim.host('server', servers);
      const seconds = () => Math.round(sim.now() / 1_000);
      const times = [await host.listening().then(seconds), await host.listening(3_000).then(seconds), await host.listening().then(seconds)];
      const asking = sim.host('client', client, { ports: { 1000: 'server', 80: 'server:3000' } });
      await asking.finished;
      return [times, asking.logs];
    });
    expect(seen).toEqual([
      [1, 3, 3],
      ['1000', '3000'],
    ]);
  });

  test('a program that ends instead is named, with its output', async () => {
    const entry = entryOf("console.error('DATABASE_URL is not set'); process.exit(1);");
    const message = await resultOf((sim) =>
      sim
        .host('app', entry)
        .listening(80)
        .catch((error: Error) => error.message),
    );
    expect(message).toBe("host 'app' has ended, and does not listen on port 80\n  DATABASE_URL is not set");
  });

  test.each([{ ports: { db: '5432' } }, { ports: { 80: 'http://db' } }, { addons: 'sharp' }, { modules: { stripe: 5 } }])(
    '%j is refused with strict',
    async (options) => {
      const scenario = simulation('tried', (sim) => void sim.host('one', './main.js', options as never));
      await expect(checkSeeds(scenario, { seeds: 1 }, {})).rejects.toThrow(`${Object.keys(options).join()} must look like`);
    },
  );
});

test('new keys work, and follow the seed', async () => {
  const entry = entryOf(`import crypto from 'node:crypto'; import { promisify } from 'node:util';
    const data = Buffer.from('data'), seen = crypto.createHash('sha1'), { subtle } = globalThis.crypto, valid = [];
    for (const [type, options] of [['rsa', { modulusLength: 1024 }], ['ec', { namedCurve: 'P-521' }], ['ec', { namedCurve: 'secp256k1' }], ['ed25519'], ['ed448']]) {
      const { publicKey, privateKey } = await promisify(crypto.generateKeyPair)(type, options), hash = options ? 'sha256' : null;
      valid.push(crypto.verify(hash, data, publicKey, crypto.sign(hash, data, privateKey)));
      seen.update(publicKey.export({ type: 'spki', format: 'der' }));
    }
    for (const algorithm of [{ name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-384' }, { name: 'HMAC', hash: 'SHA-256' },
      { name: 'RSASSA-PKCS1-v1_5', modulusLength: 1024, publicExponent: new Uint8Array([1, 0, 1]), hash: 'SHA-256' }]) {
      const key = await subtle.generateKey(algorithm, false, ['sign', 'verify']), signature = await subtle.sign(algorithm, key.privateKey ?? key, data);
      valid.push(await subtle.verify(algorithm, key.publicKey ?? key, signature, data));
      seen.update(Buffer.from(signature));
    }
    console.log(valid.every(Boolean), seen.update(crypto.generateKeySync('aes', { length: 128 }).export()).digest('hex'));`);
  const [first, again] = [await runsOf(entry, 2), await runsOf(entry, 2)];
  expect(first.runs.map(({ reason }) => reason)).toEqual([undefined, undefined]);
  expect(first.logs.flat()).toEqual([expect.stringMatching(/^true /), expect.stringMatching(/^true /)]);
  expect(first.logs[0]).not.toEqual(first.logs[1]);
  expect(again.logs).toEqual(first.logs);
});

test('a program that prints a stack has the same trace with both ways to drain microtasks', async () => {
  const entry = entryOf("setTimeout(() => Promise.resolve().then(() => console.error(new Error('logged').stack)), 1);");
  const scenario = simulation('tried', async (sim) => void (await sim.host('one', entry).finished));
  const hashWith = async (drain: 'auto' | 'fallback') => (await simulate(draw(1, scenario), { scenario, drain })).run.traceHash;
  expect(await hashWith('auto')).toBe(await hashWith('fallback'));
});

test('the transports of pino run', async () => {
  const lines = await printed({
    'main.cjs':
      "require('pino')({ base: null, timestamp: false, transport: { targets: [{ target: 'pino/file' }, { target: './loud.mjs' }] } }).info('hello')",
    'loud.mjs':
      "import { Writable } from 'node:stream'; export default () => new Writable({ write: (text, _, done) => done(console.log(JSON.parse(text).msg + '!')) })",
    ...PACKAGES,
  });
  expect(lines.toSorted()).toEqual(['hello!', '{"level":30,"msg":"hello"}']);
});

test.each(['fail()', 'setTimeout(fail, 1000)'])("pino's last line before %s is not lost in its transport", async (call) => {
  const entry = entryWithPackages(`import pino from 'pino';
    const log = pino({ base: null, timestamp: false, transport: { targets: [{ target: 'pino/file' }, { target: 'pino/file', options: { destination: 'log' } }] } });
    const fail = () => process.exit(log.fatal('no database') ?? 1);
    ${call};`);
  const lines = await resultOf(async (sim) => {
    const host = sim.host('app', entry);
    await host.finished;
    return host.logs;
  });
  expect(lines).toContain('{"level":60,"msg":"no database"}');
});

const entryWithPackages = (text: string) => join(projectWith({ 'main.mjs': text, ...PACKAGES }), 'main.mjs');
// .ci/setup installs it.
const hasSqlite = existsSync('node_modules/better-sqlite3');

test.runIf(hasSqlite)('each process has the error class of its own better-sqlite3, which opens no real file', async () => {
  const entry = entryWithPackages(`import Database from 'better-sqlite3';
    const database = new Database(':memory:');
    await new Promise((resolve) => setTimeout(resolve, 100));
    const tries = [() => database.exec('nonsense'), () => new Database('none.db', { fileMustExist: true }), () => database.exec("attach '/tmp/x' as x")];
    for (const one of tries) try { one(); } catch (error) { console.log(error.code, error instanceof Database.SqliteError); }`);
  const lines = await resultOf(async (sim) => {
    const hosts = ['a', 'b'].map((name) => sim.host(name, entry));
    await Promise.all(hosts.map(({ finished }) => finished));
    return hosts.map(({ logs }) => logs);
  });
  const expected = ['SQLITE_ERROR true', 'SQLITE_CANTOPEN true', 'ERR_FEATURE_UNAVAILABLE_ON_PLATFORM false'];
  expect(lines).toEqual([expected, expected]);
});

test.runIf(hasSqlite).each([
  ['node:sqlite', '{ DatabaseSync as Database }'],
  ['better-sqlite3', 'Database'],
])('%s keeps what was committed over a restart', async (name, imported) => {
  const entry = entryWithPackages(`import ${imported} from '${name}';
    process.getBuiltinModule('fs').mkdirSync('var/lib/data/notes', { recursive: true });
    const database = new Database('var/lib/data/notes/notes.db');
    database.exec('pragma journal_mode = wal');
    database.exec("create table if not exists notes (id default (random()), at default current_timestamp)");
    const { rows, age } = database.prepare("select count(*) as rows, unixepoch() - unixepoch(min(at)) as age from notes").get();
    console.log(rows, age && Math.round(age / 60), Math.abs(database.prepare("select unixepoch('now') as now").get().now - Date.now() / 1000) < 1);
    database.exec('insert into notes default values; begin; insert into notes default values');
    setInterval(() => {}, 1000);`);
  const lines = await resultOf(
    async (sim) => {
      const host = sim.host('one', entry);
      await sim.sleep(120_000);
      host.crash();
      host.restart();
      await sim.sleep(1_000);
      return host.logs;
    },
    { timeoutMs: 200_000 },
  );
  expect(lines).toEqual(['0 null true', '1 2 true']);
});

test.runIf(hasSqlite).each([
  ['node:sqlite', '{ DatabaseSync as Database }'],
  ['better-sqlite3', 'Database'],
])('%s takes local time from the zone of its process', async (name, imported) => {
  const main = `import ${imported} from '${name}';
    const times = ["'2020-07-01 12:00', 'localtime'", "'2020-01-01 12:00', 'utc', '+1 day'", "'2020-01-01 12:00Z', 'utc'", "null, 'localtime'"];
    for (const time of times) console.log(new Database(':memory:').prepare('select time(' + time + ') as at').get().at);`;
  const lines = await printed({ 'main.mjs': main, ...PACKAGES }, { env: { TZ: 'Europe/Berlin' } });
  expect(lines).toEqual(['14:00:00', '11:00:00', '12:00:00', 'null']);
});

test('two processes share a database of SQLite, whose timediff has the simulated time', async () => {
  const entry = entryWithPackages(`import { fork } from 'node:child_process';
    import { once } from 'node:events';
    import { DatabaseSync } from 'node:sqlite';
    const database = new DatabaseSync('notes.db');
    database.exec('create table if not exists notes (at); insert into notes values (current_timestamp)');
    if (process.argv[2] !== 'child') {
      await once(fork(import.meta.filename, ['child']), 'exit');
      const { rows, age } = database.prepare("select count(*) as rows, timediff('now', min(at)) as age from notes").get();
      console.log(rows, age.slice(0, 17));
    }`);
  expect((await runsOf(entry)).logs).toEqual([['2 +0000-00-00 00:00']]);
});

test.runIf(hasSqlite)('the path of a database is relative to the working directory', async () => {
  const entry = entryWithPackages(`import { mkdirSync, readdirSync } from 'node:fs';
    import { DatabaseSync } from 'node:sqlite';
    import Database from 'better-sqlite3';
    mkdirSync('data'); process.chdir('data'); new DatabaseSync('a.db'); new Database('b.db');
    console.log(readdirSync('.').join());`);
  expect((await runsOf(entry)).logs).toEqual([['a.db,b.db']]);
});

test('the default metrics of prom-client can be collected', async () => {
  const main = `import { collectDefaultMetrics, register } from 'prom-client';
    collectDefaultMetrics();
    console.log((await register.metrics()).includes('nodejs_eventloop_lag_seconds'));`;
  const { runs, logs } = await runsOf(join(projectWith({ ...PACKAGES, 'main.mjs': main }), 'main.mjs'));
  expect(runs.map(({ verdict }) => verdict)).toEqual(['pass']);
  expect(logs).toEqual([['true']]);
});
