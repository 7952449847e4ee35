/** `process`, and the parts of Node that read it, belong to the simulated process. */
// @own-process AsyncLocalStorage changes how every later promise is printed.
import { expect, test } from 'vitest';
import { expectAsInNode } from '../fixtures/as-in-node.js';
import { resultOf } from '../fixtures/result-of.js';
import { printed } from '../loader/fixtures/projects.js';

const TOOLS = `const fs = require('fs'); const os = require('os'); const path = require('path'); const util = require('util'); const vm = require('vm');
  const log = (...all) => console.log(JSON.stringify(all)); const codeOf = (work) => { try { work() } catch (error) { return error.code ?? error.name } };`;

const PROGRAMS: Readonly<Record<string, string>> = {
  'variables are strings': `process.env.A = 3; process.env.B = undefined; delete process.env.C;
    log(process.env.A, process.env.B, codeOf(() => (process.env.D = Symbol())), Object.prototype.toString.call(process));`,
  'errors of ticks and microtasks are no rejections': `const rejected = Promise.reject(1);
    process.on('unhandledRejection', (reason, promise) => log('rejection', promise === rejected)).on('uncaughtException', (error, origin) => log(error, origin));
    setTimeout(() => process.nextTick(() => { throw 'tick' }), 10); setTimeout(() => queueMicrotask(() => { throw 'microtask' }), 20);`,
  'a rejection without an error is raised as one':
    "process.on('uncaughtException', ({ code }, origin) => log(code, origin)); Promise.reject();",
  'a late handler of a rejection is announced': `const rejected = Promise.reject(1);
    process.on('unhandledRejection', log).on('uncaughtException', log).on('rejectionHandled', (promise) => { log(promise === rejected); throw 'listener' });
    setTimeout(async () => { try { await rejected } catch { log('caught') } }, 10);`,
  'ports are instances of MessagePort, and structuredClone transfers them': `const { port1, port2 } = new MessageChannel();
    const { moved } = structuredClone({ moved: port1 }, { transfer: [port1] });
    log([port2, moved, {}].map((one) => one instanceof MessagePort), MessagePort === require('worker_threads').MessagePort, codeOf(structuredClone));
    moved.once('message', (message) => { log(message); moved.close() }); port2.postMessage('hello');`,
  'bare console and process follow globalThis': `const [old, own] = [console, process]; globalThis.console = { log: (line) => old.log('new', line) };
    Object.defineProperty(globalThis, 'process', { value: { title: 'fake' } }); const { title } = process; globalThis.process = own; log(title);`,
  'the delay of the event loop has percentiles': `const delay = require('perf_hooks').monitorEventLoopDelay();
    log([...delay.percentiles], typeof delay.maxBigInt, typeof delay.percentileBigInt(99));`,
  'chdir moves files and paths': `const top = process.cwd(); fs.mkdirSync('a'); fs.writeFileSync('file', ''); process.chdir('a'); fs.writeFileSync('b', '');
    log(path.relative(top, path.resolve('b')), fs.existsSync(top + '/a/b'), codeOf(() => process.chdir('none')), codeOf(() => process.chdir('../file')));`,
  'a recursive listing follows links': `fs.mkdirSync('a/b', { recursive: true }); fs.writeFileSync('a/b/c', '');
    for (const [to, name] of [['b', 'directory'], ['b/c', 'file'], ['none', 'broken']]) fs.symlinkSync(to, 'a/' + name);
    log(fs.readdirSync('a', { recursive: true }).sort());`,
  'umask masks new files': `process.umask(0o22); log(process.umask('077'), process.umask()); fs.writeFileSync('a', ''); fs.mkdirSync('b');
    log(...['a', 'b'].map((name) => (fs.statSync(name).mode & 0o777).toString(8)), fs.statSync('a').uid === process.getuid(), os.userInfo().gid === process.getegid());`,
  'standard input is a stream':
    "(async () => { for await (const line of require('readline').createInterface(process.stdin)) log(line); })();",
  'standard input is a descriptor': "log(fs.readFileSync(0, 'utf8'));",
  'modules of Node read its arguments and variables': `process.argv.push('--port', '80'); Object.assign(process.env, { TMPDIR: '/scratch/', HOME: '/home/own' });
    log(util.parseArgs({ options: { port: { type: 'string' } } }).values, os.tmpdir(), os.homedir(), util.debuglog('none').enabled, util.debug('none').enabled);`,
  'warnings reach its listeners': `process.removeAllListeners('warning').on('warning', ({ name, code, detail }) => log(name, code, detail));
    const old = util.deprecate(() => {}, 'old', 'OLD'); old(); old(); process.emitWarning('x', { code: 'C', detail: 'd' }); setTimeout(() => {}, 2 ** 31);
    new (require('events'))().setMaxListeners(1).on('a', log).on('a', log);`,
  'TZ sets its time zone': `for (const zone of ['America/New_York', 'Asia/Kolkata', 'UTC']) { process.env.TZ = zone; const date = new Date(1772953200000);
    log(String(date), date.getHours(), date.getTimezoneOffset(), date.setHours(0), date.toLocaleString('en-GB'), Intl.DateTimeFormat('en', { timeZoneName: 'short' }).format(0));
    log(+new Date(2026, 2, 8, 2, 30), +new Date(2026, 10, 1, 1, 30), Date.parse('2026-07-01T12:00'), +new Date('July 1, 2026'), +new Date('2026-07-01')); }`,
  'all clocks agree': `const near = (a, b) => Math.abs(a - b) < 1000; const now = performance.now();
    log(near(vm.runInNewContext('new Date().getTime()'), Date.now()), near(new File([], 'a').lastModified, Date.now()), near(new Event('a').timeStamp, now),
    near(new PerformanceMark('a').startTime, now), near(process.uptime() * 1000, now), near(performance.timeOrigin + now, Date.now()), now < 30000);`,
  'active resources are listed':
    'const timer = setTimeout(log, 9); setImmediate(() => {}); log(process.getActiveResourcesInfo().filter((name) => /^[TI]/.test(name)).sort()); clearTimeout(timer);',
  'async hooks see only their own process': `const hooks = require('async_hooks'); const types = new Map(); const thread = new (require('worker_threads').Worker)("new (require('async_hooks').AsyncResource)('FOREIGN')", { eval: true });
    hooks.createHook({ init: (id, type) => /^(OWN|FOREIGN)$/.test(type) && types.set(id, type), destroy: (id) => types.has(id) && fs.writeSync(1, 'destroyed\\n') }).enable();
    new hooks.AsyncResource('OWN').emitDestroy(); thread.on('exit', () => log(...types.values()));`,
  'directories, reads and aborted writes fail with the codes of Node': `const dir = fs.opendirSync('.'); dir.read(); const fd = fs.openSync(__filename); const stop = new AbortController();
    log(codeOf(() => dir.closeSync()), codeOf(() => fs.readSync(fd, Buffer.alloc(1), 0, 1, 2n ** 63n)), fs.readSync(fd, Buffer.alloc(1), 0, 1, 2 ** 50), codeOf(() => fs.createReadStream('a', 1)));
    dir.close(); fs.promises.writeFile('a', 'x', { signal: stop.signal }).catch((error) => log(error.code)); stop.abort();`,
  'a handler of errors may exit':
    "process.on('exit', log).on('uncaughtException', () => process.exit(0)); setTimeout(() => { throw new Error('handled'); });",
  'exit may be called again while it exits':
    "process.on('exit', (code) => { log(code); process.exit(0); }); log(codeOf(() => (process.exitCode = 'x'))); process.exit(1);",
  'a pipe does not end its output':
    "require('stream').Readable.from(['a\\n']).on('close', () => setTimeout(log, 5, 'b')).pipe(process.stdout);",
  'output cannot be destroyed': "process.stdout.destroy(); setImmediate(log, 'still here');",
  'appendFile appends with an empty flag': `fs.writeFileSync('a', '1'); fs.appendFileSync('a', '2', { flag: undefined });
    fs.promises.appendFile('a', '3', { flag: undefined }).then(() => log(fs.readFileSync('a', 'utf8')));`,
};

test.each(Object.entries(PROGRAMS))('as in Node: %s', (_name, program) => expectAsInNode(TOOLS + program, 'one\ntwo'));

test('stacks have the frames of the program, and none of the simulator', async () => {
  const program = `const names = () => new Error().stack.split('\\n').slice(1).map((line) => line.trim().split(' (')[0]);
    async function inner() { await fs.promises.stat('.'); log(...names()); } (async function outer() { await inner(); })();
    (function deep(left) { return left === 0 ? log(names().length) : deep(left - 1); })(40);`;
  const [count, frames] = await printed({ 'main.cjs': TOOLS + program });
  expect([count, (JSON.parse(frames ?? '') as string[]).map((frame) => /names|inner|outer/.exec(frame)?.[0])]).toEqual([
    '[10]',
    ['names', 'inner', 'outer'],
  ]);
});

test('nothing of the real machine reaches the output', async () => {
  const values = [
    "vm.runInNewContext('Math.random() + Date()')",
    "vm.compileFunction('return Math.random()', [], { parsingContext: vm.createContext() })()",
    'URL.createObjectURL(new Blob([]))',
    "[new File([], 'a').lastModified, new Event('a').timeStamp, process.resourceUsage(), process.cpuUsage(), os.uptime()]",
  ];
  // `printed` compares the hashes of two runs of each seed. A failed call puts its path, and so each value, into the trace.
  const program = values
    .map((value) => `fs.mkdirSync(path.join('/tmp', encodeURIComponent(JSON.stringify(${value})).slice(0, 250)));`)
    .join('\n');
  const files = {
    'main.cjs': `${TOOLS} ${program} for (const name of fs.readdirSync('/tmp')) codeOf(() => fs.mkdirSync('/tmp/' + name)); log(os.tmpdir(), os.homedir(), os.release());`,
  };
  expect(await printed(files)).toEqual(['["/tmp","/home/node","6.1.0"]']);
});

test('the CPUs of navigator and the utilization of the event loop are the same on every machine', async () => {
  const main = `const { hardwareConcurrency = 4, language = 'en-US' } = globalThis.navigator ?? {};
    console.log(hardwareConcurrency, language, performance.eventLoopUtilization().utilization);`;
  expect(await printed({ 'main.js': main })).toEqual(['4 en-US 0']);
});

test('a host function has a simulated pid, which loggers print', async () =>
  expect(await resultOf((sim) => sim.host('one', () => process.pid).finished)).toBe(
    Number(await printed({ 'main.cjs': 'console.log(process.pid)' })),
  ));
