/** Members that Node 26 has added or changed. Each program must print what plain Node does. */
import { expect, test } from 'vitest';
import { expectAsInNode, outputsOf } from '../fixtures/as-in-node.js';
import { resultOf } from '../fixtures/result-of.js';
import { printed } from '../loader/fixtures/projects.js';

const PRELUDE = `const fs = require('node:fs'), util = require('node:util'), { setTimeout: sleep } = require('node:timers/promises');
  process.removeAllListeners('warning');
  const say = (...values) => console.log(JSON.stringify(values));
  const tried = async (action) => { try { return await action(); } catch ({ code, message }) { return [code, message]; } };`;
const program = (body) => `${PRELUDE} (async () => { ${body} })();`;

test.each(
  Object.entries({
    'options and arguments that fs rejects': `fs.mkdirSync('d'); fs.writeFileSync('f', 'abc');
      say(await tried(() => fs.rmdirSync('d', { recursive: true })), await tried(() => fs.promises.rmdir('d', { recursive: false })));
      say(await tried(() => fs.truncateSync(fs.openSync('f', 'r+')).slice(0, 1)).then(([code]) => code), fs.F_OK);
      say(await tried(() => fs.rmSync('f', { maxRetries: -1 })), await tried(() => fs.promises.stat('f', { signal: AbortSignal.abort() })));`,
    'stat without an entry, and instants of files': `say(await fs.promises.stat('none', { throwIfNoEntry: false }));
      await new Promise((done) => fs.stat('none', { throwIfNoEntry: false }, (...results) => done(say(results[0], results[1]))));
      fs.writeFileSync('f', ''); fs.utimesSync('f', 1000.25, 2000.5);
      say(fs.statSync('f').mtimeInstant, fs.statSync('f', { bigint: true }).atimeInstant);`,
    'readFile into a buffer': `fs.writeFileSync('f', 'abc'); const buffer = Buffer.alloc(5, '-');
      say(String(fs.readFileSync('f', { buffer })), String(buffer), await tried(() => fs.promises.readFile('f', { buffer: () => Buffer.alloc(1) })));`,
    'temporary files and directories': `const made = fs.mkdtempDisposableSync('a'), later = await fs.promises.mkdtempDisposable('b');
      fs.writeFileSync(later.path + '/f', ''); process.chdir(made.path); await later[Symbol.asyncDispose](); process.chdir('..'); made.remove();
      const { path, handle } = await fs.promises.mkstemp('c'); await handle.writeFile('x'); await handle.close();
      say(fs.existsSync(made.path), fs.existsSync(later.path), path.length, fs.readFileSync(path, 'utf8'), fs.statSync(path).mode);`,
    glob: `fs.mkdirSync('a/b', { recursive: true }); for (const name of ['a/1.txt', 'a/b/2.txt', 'a/3.md']) fs.writeFileSync(name, '');
      say(fs.globSync('**/*.txt').sort(), await Array.fromAsync(fs.promises.glob('*.md', { cwd: 'a' })));
      say(fs.globSync('a/b', { withFileTypes: true }).map((entry) => [entry.name, entry.isDirectory()]), await tried(() => fs.globSync(1)));
      fs.glob('a/*.{txt,md}', { exclude: ['**/*.md'] }, say);`,
    Utf8Stream: `const log = new fs.Utf8Stream({ dest: 'logs/app', mkdir: true, minLength: 100 });
      log.write('one '); log.write('two'); log.end(); log.on('close', () => say(fs.readFileSync('logs/app', 'utf8')));`,
    'a ZIP file on the disk': `const { ZipEntry, ZipFile, createZipArchive } = require('node:zlib');
      await require('node:stream/promises').pipeline(createZipArchive([await ZipEntry.create('a', Buffer.from('text'))]), fs.createWriteStream('z'));
      const file = await ZipFile.open('z'), entry = await file.get('a');
      say(String(await entry.content()), Math.abs(entry.modified - Date.now()) < 5000); await file.close();`,
    'debounce and throttle': `const saved = [], save = util.debounce((one) => saved.push(one), 50);
      await Promise.all([save(1), save(2)]); say(saved);
      const send = util.throttle(() => 'sent', 1, 200, { overflow: 'drop' });
      say(await send(), await tried(send), await sleep(250).then(send), await tried(() => util.throttle(say, 0, 1)));`,
    'members of process': `const beat = setInterval(say, 1000); process.unref(beat); say(beat.hasRef());
      globalThis.kept = {}; process.finalization.register(kept, (_kept, event) => say(event));
      process.addUncaughtExceptionCaptureCallback((error) => { say(error.message); return true; });
      setTimeout(() => { throw new Error('taken'); });`,
    sessionStorage: `sessionStorage.setItem('a', 1); sessionStorage.b = 2; delete sessionStorage.a;
      say(sessionStorage.length, sessionStorage.getItem('b'), sessionStorage.a, sessionStorage.key(0), Object.keys(sessionStorage));`,
    'the two names of a database': `const { Database, DatabaseSync } = require('node:sqlite');
      say(Database === DatabaseSync, new Database(':memory:').prepare('select 1 as one').get());`,
    'a line feed after a carriage return': `for (const wait of [0, 400]) {
        const input = new (require('node:stream').PassThrough)(), lines = [];
        require('node:readline').createInterface({ input, crlfDelay: 200 }).on('line', (line) => lines.push(line));
        input.write('a\\r'); await sleep(wait); input.write('\\nb\\n'); await sleep(10); say(lines);
      }`,
    'an address as the name of a server': `say(await tried(() => require('node:tls').connect({ port: 1, servername: '127.0.0.1' })));`,
    'data on an idle connection of an agent': `const http = require('node:http'), agent = new http.Agent({ keepAlive: true });
      const server = http.createServer(({ socket }, response) => { response.end(); setTimeout(() => socket.write('late'), 50); }).listen(0);
      const request = http.get({ port: server.address().port, agent }, (response) => response.resume());
      await sleep(500); say(request.socket.destroyed); server.close(); agent.destroy();`,
    'types are stripped': `say(require('node:module').stripTypeScriptTypes('let a: number = 1;'));`,
  }),
)('%s', { tags: 'slow' }, (_name, body) => expectAsInNode(program(body)));

test('Temporal formats in the zone and locale of its host, including in a vm context', async () => {
  const main = `const instant = Temporal.Instant.from('2026-03-01T20:00Z'), date = new Date(instant.epochMilliseconds);
    console.log(instant.toLocaleString() === date.toLocaleString(), Temporal.PlainDate.from('2026-03-02').toLocaleString());
    console.log(require('node:vm').runInNewContext('Temporal.Now.zonedDateTimeISO().toString()').replace(/-.*\\[/, '['));`;
  const lines = await printed({ 'main.cjs': main }, { env: { TZ: 'Asia/Tokyo', LANG: 'de_DE.UTF-8' } });
  expect(lines).toEqual(['true 2.3.2026', '2026[Asia/Tokyo]']);
});

test('an ES module imports these members by name', () =>
  expectAsInNode({
    'main.mjs': `import { Utf8Stream } from 'node:fs'; import { throttle } from 'node:util'; import { ZipEntry } from 'node:zlib';
      process.removeAllListeners('warning');
      console.log(Utf8Stream.name, await throttle(() => 1, 1, 10)(), Date.now() - ZipEntry.createSync('a', Buffer.alloc(1)).modified < 5000);`,
  }));

/** Imports `twice` from ./env.mjs, and exports it as `run`. */
const WASM = '0061736d0100000001060160017f017f021301092e2f656e762e6d6a7305747769636500000707010372756e0000';

test('a program imports WebAssembly, and no other work runs during an import', () =>
  expectAsInNode({
    'main.mjs': `process.removeAllListeners('warning'); setImmediate(() => console.log('later'));
      console.log((await import('./a.wasm')).run(21));`,
    'env.mjs': 'export const twice = (number) => 2 * number;',
    'a.wasm': Buffer.from(WASM, 'hex'),
  }));

test('import defer fails, as it does in Node', async () => {
  const files = {
    'main.mjs': "await import('./a.mjs').catch(({ name }) => console.log(name));",
    'a.mjs': "import defer * as os from 'node:os';",
  };
  await expectAsInNode(files);
});

test('two reads of Temporal.Now differ in some seed', async () => {
  expect(await outputsOf('console.log(Temporal.Now.instant().equals(Temporal.Now.instant()))', 20)).toContain('false');
});

test('a throttle and a histogram count simulated time', async () => {
  const [seconds, delta] = await resultOf(async () => {
    const histogram = process.getBuiltinModule('perf_hooks').createHistogram();
    const send = process.getBuiltinModule('util').throttle(() => histogram.recordDelta(), 1, 20_000);
    const start = Date.now();
    await Promise.all([send(), send(), send()]);
    return [Math.round((Date.now() - start) / 1_000), Math.round(histogram.max / 1e9)];
  });
  expect([seconds, delta]).toEqual([40, 20]);
});

test('timerify records simulated time in its histogram', async () => {
  const seen = await resultOf(async () => {
    const { createHistogram, timerify } = process.getBuiltinModule('perf_hooks');
    const histogram = createHistogram();
    const sum = timerify((a, b) => a + b, { histogram })(1, 2);
    await performance.timerify(() => new Promise((resolve) => setTimeout(resolve, 20_000)), { histogram })();
    return [sum, histogram.count, Math.round(histogram.max / 1e9)];
  });
  expect(seen).toEqual([3, 2, 20]);
});

test('no process has a terminal, whatever the real one has', async ({ onTestFinished }) => {
  const before = process.env.COLORTERM;
  onTestFinished(() => void (before === undefined ? delete process.env.COLORTERM : (process.env.COLORTERM = before)));
  process.env.COLORTERM = 'truecolor';
  const main = `const tty = require('node:tty'); console.log(tty.isatty(1), tty.WriteStream.prototype.getColorDepth());
    try { new tty.WriteStream(1); } catch ({ code }) { console.log(code); }`;
  expect(await printed({ 'main.cjs': main })).toEqual(['false 1', 'ERR_FEATURE_UNAVAILABLE_ON_PLATFORM']);
});
