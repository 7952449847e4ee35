/** Child processes and worker threads behave as in Node. */
// @module-tag slow
// @own-process AsyncLocalStorage changes how every later promise is printed.
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { draw } from '../../../runner/cases/draw.js';
import { runHere } from '../../../runner/testing/run-here.js';
import { expectAsInNode, outputsOf } from '../fixtures/as-in-node.js';
import { resultOf } from '../fixtures/result-of.js';
import { type Files, printed, printedBy, projectWith } from '../loader/fixtures/projects.js';
import { simulation } from '../simulation.js';

const TOOLS = `const { fork, spawn, execFile, exec } = require('child_process'); const { once } = require('events'); const fs = require('fs');
  const threads = require('worker_threads'); const { Worker, parentPort, workerData } = threads; const log = (...all) => console.log(JSON.stringify(all));`;
const project = (main: string, child = ''): Files => ({
  'main.cjs': `${TOOLS} (async () => { ${main} })()`,
  'child.cjs': `${TOOLS} ${child}`,
});

const PROGRAMS: Readonly<Record<string, Files>> = {
  'events of children, ports and timeout signals keep the async context': project(
    `const store = new (require('async_hooks').AsyncLocalStorage)(); const alive = setInterval(() => {}, 99);
    const starts = [(done) => execFile(process.execPath, ['-e', '1'], done), (done) => fork('./child.cjs').once('message', done),
      (done) => new Worker('./child.cjs').once('message', done), (done) => new Worker('./child.cjs').once('exit', done),
      (done) => { const { port1, port2 } = new MessageChannel(); port1.once('message', done); port2.postMessage(1); },
      (done) => (globalThis.kept = AbortSignal.timeout(1)).addEventListener('abort', done)];
    for (const start of starts) log(await store.run('own', () => new Promise((resolve) => start(() => resolve(store.getStore())))));
    clearInterval(alive);`,
    'if (parentPort) parentPort.postMessage(1); else process.send(1);',
  ),
  'options that are empty have their defaults': project(
    `log(await once(spawn(process.execPath, ['-e', '1'], { stdio: ['ignore', 'ignore', 'ignore', null] }), 'exit'));
    exec(process.execPath + ' -e 1', { shell: undefined }, log);`,
  ),
  'a child follows argv0, NODE_OPTIONS and NODE_PATH': {
    ...project(
      `const env = { NODE_OPTIONS: '--import "' + require('url').pathToFileURL('with space.mjs') + '" --import dual --require=./first.cjs -r dual', NODE_PATH: 'none:lib' };
      const child = fork('./child.cjs', { argv0: 'named', env }); await once(child, 'exit'); log(child.spawnargs[0]);`,
      "log(process.argv0, require('found')); import('found').catch(({ code }) => log(code));",
    ),
    'first.cjs': "console.log('required')",
    'with space.mjs': "console.log('imported')",
    'node_modules/dual/package.json': '{ "exports": { "import": "./a.mjs", "require": "./b.cjs" } }',
    'node_modules/dual/a.mjs': "console.log('ES module')",
    'node_modules/dual/b.cjs': "console.log('CommonJS')",
    'lib/found/index.js': 'module.exports = 7',
  },
  'a fork has its own arguments, variables and globals, and exchanges JSON': project(
    `globalThis.mark = 1; const child = fork('./child.cjs', ['a'], { env: { NAME: 7 } }); child.send({ at: new Date(0) });
    const [reply] = await once(child, 'message'); log(reply.seen, reply.pid === child.pid, reply.ppid === process.pid);
    child.on('exit', (...all) => log(all, child.connected));
    child.disconnect(); child.send(1, (error) => log(error.code));`,
    `process.on('message', (got) => process.send({ seen: [got, process.argv.slice(2), process.env.NAME, typeof mark], pid: process.pid, ppid: process.ppid }));
    process.on('disconnect', () => (process.exitCode = 3));`,
  ),
  'a message waits for its listener, and may be a structured clone': project(
    `const child = fork('./child.cjs', { serialization: 'advanced' }); child.send(new Map([[1, 2n]])); log(await once(child, 'exit'));`,
    "setTimeout(() => process.once('message', (map) => console.log(map)), 50);",
  ),
  'signals end a child, or reach its handler': project(
    `for (const signal of ['SIGTERM', 'SIGKILL', 'SIGINT']) {
      const child = fork('./child.cjs'); await once(child, 'message'); log(process.kill(child.pid, 0), child.kill(signal), await once(child, 'exit'));
      try { process.kill(child.pid, 0); } catch (error) { log(error.code, child.kill()); }
    }`,
    "process.on('exit', () => log('exit event')).on('SIGINT', () => process.exit(5)); setInterval(() => {}, 1000); process.send('up');",
  ),
  'pipes carry input and output, and an error ends only the child': project(
    `const child = spawn(process.execPath, ['child.cjs']); child.stdin.write('one '); child.stdin.end('two');
    const closed = once(child, 'close'); log(...(await Promise.all([child.stdout, child.stderr].map(require('stream/consumers').text))).map((text) => /ONE TWO|Error: late/.exec(text)[0]), await closed);`,
    "process.stdin.on('data', (part) => process.stdout.write(String(part).toUpperCase())).on('end', () => { throw new Error('late'); });",
  ),
  'execFile and exec collect the output, and enforce a timeout': project(
    `const run = require('util').promisify(execFile); log(await run(process.execPath, ['-e', 'console.log(process.argv[1])', 'x']));
    await run(process.execPath, ['-e', 'setInterval(() => {}, 99)'], { timeout: 200 }).catch((error) => log(error.killed, error.signal));
    fs.mkdirSync('inner'); exec(process.execPath + ' ../child.cjs', { cwd: 'inner' }, (error, out) => log(error.code, out, fs.readFileSync('inner/note', 'utf8')));`,
    "fs.writeFileSync('note', 'written'); console.log(require('path').basename(process.cwd())); process.exit(2);",
  ),
  'evaluated code is CommonJS in a package of ES modules': {
    ...project(
      `log(await require('util').promisify(execFile)(process.execPath, ['-e', 'console.log(typeof require)']));
      log(await once(new Worker('require("worker_threads").parentPort.postMessage(typeof module)', { eval: true }), 'message'));`,
    ),
    'package.json': '{ "type": "module" }',
  },
  'a missing script or directory is an error of the child': project(
    `log(await once(fork('./none.cjs', { stdio: 'ignore' }), 'exit')); fork('./child.cjs', { cwd: 'none' }).on('error', (error) => log(error.code));`,
  ),
  'a thread gets data, ports and shared memory': project(
    `const { port1, port2 } = new MessageChannel(); const shared = new Int32Array(new SharedArrayBuffer(4)); const moved = new ArrayBuffer(8);
    threads.setEnvironmentData('key', 'value'); const worker = new Worker('./child.cjs', { workerData: { shared, port: port2, moved }, transferList: [port2, moved], argv: [1] });
    // Node sends 'online' and messages through separate ports, so either may come first.
    const [online, message, [code]] = await Promise.all(['online', 'message', 'exit'].map((event) => once(worker, event)));
    log(online, message, code, shared[0], moved.byteLength, threads.receiveMessageOnPort(port1), worker.threadId, threads.isMainThread);`,
    `workerData.shared[0] = 9; workerData.port.postMessage(workerData.moved.byteLength);
    parentPort.postMessage([threads.isMainThread, threads.threadId, threads.getEnvironmentData('key'), process.argv.slice(2)]); process.exit(4);`,
  ),
  'a thread fails, is terminated, or is not waited for': project(
    `const failing = new Worker('throw Object.assign(new RangeError("no"), { code: "X" })', { eval: true });
    failing.on('error', (error) => log(error.name, error.code)); await new Promise((resolve) => failing.on('exit', (code) => resolve(log(code))));
    const idle = new Worker('./child.cjs'); idle.postMessage('echo'); log(await once(idle, 'message'), await idle.terminate());
    new Worker('./child.cjs').unref(); try { new Worker('child.cjs'); } catch (error) { log(error.code); }`,
    "parentPort.on('message', (message) => parentPort.postMessage(message));",
  ),
  'a thread wakes another through shared memory': project(
    `const shared = new Int32Array(new SharedArrayBuffer(8)); const waiting = Atomics.waitAsync(shared, 1, 0).value;
    const worker = new Worker('./child.cjs', { workerData: shared }); log(await waiting, await Atomics.waitAsync(shared, 0, 0, 5).value); worker.postMessage('end');`,
    "Atomics.notify(workerData, 1); parentPort.once('message', () => {});",
  ),
};

test.each(Object.entries(PROGRAMS))('as in Node: %s', (_name, files) => expectAsInNode(files));

test('evaluated code with the syntax of an ES module runs as one, as from Node 22', async () => {
  const code = 'import os from "node:os"; await 0; console.log(typeof os.cpus, typeof require)';
  const main = `execFile(process.execPath, ['-e', ${JSON.stringify(code)}], (error, out) => log(error, out));`;
  expect(await printed(project(main))).toEqual([JSON.stringify([null, 'function undefined\n'])]);
});

test('the seed decides which thread is first', async () => {
  const files = project(
    "for (const workerData of 'ab') new Worker('./child.cjs', { workerData }).on('message', console.log);",
    'parentPort.postMessage(workerData);',
  );
  expect(await outputsOf(files, 8)).toEqual(['a b', 'b a']);
});

test('a thread that blocks delays its own messages only', async () => {
  const files = project(
    `const start = Date.now(); const seconds = () => log(Math.floor((Date.now() - start) / 1000));
    new Worker('./child.cjs').on('message', seconds); setTimeout(seconds, 1000);`,
    'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3000); parentPort.postMessage(0);',
  );
  expect(await printed(files)).toEqual(['[1]', '[3]']);
});

test.each([
  ["spawn('git', ['status'])", 'child_process.spawn of git', 'only programs of Node'],
  ["exec('node child.cjs | sort')", 'child_process.exec with a shell', "without a shell's syntax"],
  ["require('child_process').execSync('node child.cjs')", 'child_process.execSync', 'with fork, spawn, execFile or exec'],
  ["fork('./child.cjs', { execArgv: ['--frozen-intrinsics'] })", 'the flag --frozen-intrinsics of node', 'leave it out'],
  ["fork('./child.cjs').send('take', new (require('net').Socket)())", 'send of a socket', 'node:cluster'],
  ["fork('./child.cjs', { uid: 0 })", 'a child process of another user', "leave out the options 'uid'"],
  ["new Worker('./child.cjs').getHeapSnapshot()", 'Worker.getHeapSnapshot', 'leave the call out'],
  ['Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)', 'Atomics.wait', 'use Atomics.waitAsync'],
  [
    "const workerData = new Int32Array(new SharedArrayBuffer(4)); new Worker('./child.cjs', { workerData }); Atomics.wait(workerData, 0, 0, 500)",
    'Atomics.wait',
    'use Atomics.waitAsync',
  ],
])('%s is refused with a remedy', async (call, api, remedy) => {
  const [line] = await printed(project(`try { ${call} } catch (error) { console.log(error.code, error.message) }`));
  expect(line).toContain(`ERR_FEATURE_UNAVAILABLE_ON_PLATFORM host one used ${api}`);
  expect(line).toContain(remedy);
});

test('children pause, die and start again with their host', async () => {
  const root = projectWith(project("fork('./child.cjs'); new Worker('./child.cjs');", "setInterval(() => log('tick'), 1000);"));
  const ticks = await resultOf(async (sim) => {
    const host = sim.host('one', join(root, 'main.cjs'));
    const counts: number[] = [];
    for (const step of ['pause', 'resume', 'crash', 'restart', 'crash'] as const) {
      await sim.sleep(step === 'crash' && counts.length === 2 ? 500 : 1_500);
      counts.push(host.logs.length);
      host[step]();
    }
    return counts;
  });
  expect(ticks).toEqual([2, 2, 4, 4, 6]);
});

test('an error that ends a child is a caveat of the run', async () => {
  const entry = join(projectWith(project("fork('./child.cjs');", "throw new TypeError('bug');")), 'main.cjs');
  const scenario = simulation('failing child', async (sim) => void (await sim.host('one', entry).finished));
  const { run } = await runHere(draw(0, scenario, { faults }), { scenario, faults });
  expect([run.verdict, run.caveats?.[0]?.text]).toEqual(['pass', expect.stringContaining('nothing caught (TypeError: bug)')]);
});

test.each(['tinypool-threads', 'tinypool-processes', 'workerpool-thread', 'workerpool-process'])(
  '%s computes in its workers',
  async (pool) => {
    const entry = join(import.meta.dirname, '../fixtures/packages/pools.js');
    expect(await printedBy(entry, { args: pool.split('-') })).toEqual(['1 4 9 16 25', 'negative']);
  },
);

test('the transfer of a web stream is refused, since its reader would wait for ever', async () => {
  const main = `const stream = new Blob(['a']).stream();
    try { new MessageChannel().port1.postMessage(stream, [stream]); } catch (error) { console.log(error.code); }
    try { structuredClone(stream, { transfer: [stream] }); } catch (error) { console.log(error.code); }`;
  expect(await printed(project(main))).toEqual(['ERR_FEATURE_UNAVAILABLE_ON_PLATFORM', 'ERR_FEATURE_UNAVAILABLE_ON_PLATFORM']);
});
