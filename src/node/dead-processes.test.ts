/** A run keeps no dead program in memory, whatever that program had open. */
// @module-tag slow
import http from 'node:http';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterAll, expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { prepareHere, runHere } from '../../runner/testing/run-here.js';
import { projectWith } from './loader/fixtures/projects.js';
import { simulation } from './simulation.js';

const STARTS = 16;
/** The running process, the first one (the disk reads the project through it), and the last users of the parsers in Node's pool. */
const KEPT_MAX = 6;

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc');
const RealWeakRef = WeakRef;
let states: WeakRef<object>[] = [];

/** Returns a function that stands for any callback of an application: it refers to the application's state. */
function callbackWithState(): () => object {
  const state = {};
  states.push(new RealWeakRef(state));
  return () => state;
}

Object.assign(globalThis, { callbackWithState });
afterAll(() => void Reflect.deleteProperty(globalThis, 'callbackWithState'));

const PEER = `require('http').createServer((request, response) => request.url === '/hang' || response.end()).listen(80);
require('net').createServer({ allowHalfOpen: true }, (socket) => socket.on('error', () => {}).resume()).listen(7000);
require('http2').createServer().on('stream', (stream) => stream.on('error', () => {})).listen(81);`;

const entryOf = (source: string): string => join(projectWith({ 'main.cjs': source }), 'main.cjs');

/** The number of incarnations whose state is still in memory at the end of the run. */
async function keptOf(program, { exits = false, record = false } = {}): Promise<number> {
  const peer = entryOf(PEER);
  let kept = Number.NaN;
  const scenario = simulation('dead processes', { faults: [], timeoutMs: 600_000 }, async (sim) => {
    states = [];
    await sim.host('peer', peer).listening();
    const app = sim.host('app', program, { restart: 'always' });
    while (states.length < STARTS) {
      await sim.sleep(200);
      fetch('http://app/').catch(() => undefined);
      await sim.sleep(200);
      if (exits) continue;
      app.crash();
      app.restart();
    }
    await sim.sleep(200);
    collectGarbage();
    kept = states.filter((state) => state.deref() !== undefined).length;
  });
  await prepareHere(scenario);
  const { run } = await runHere(draw(1, scenario, { faults }), { scenario, faults, record });
  expect(run.verdict, run.reason).toBe('pass');
  return kept;
}

const programWith = (code: string): string =>
  entryOf(`const use = globalThis.use = callbackWithState(); setInterval(() => {}, 100); ${code}`);

const REQUESTS = `require('http').get('http://peer/', (response) => response.resume()).on('error', use);
require('http').get('http://peer/hang', use).on('error', use);`;

test.each([
  ['pending timers', 'setTimeout(use, 3_600_000); setInterval(use, 3_600_000)'],
  ['a request that it serves', "require('http').createServer(use).listen(80)"],
  ['requests of http', REQUESTS],
  ['requests of fetch', "fetch('http://peer/').then(use, use); fetch('http://peer/hang').then(use, use)"],
  ['a stream of http2', "require('http2').connect('http://peer:81').on('error', use).request().on('error', use)"],
  ['a connection that its peer keeps open', "require('net').connect(7000, 'peer').on('error', use).write('x')"],
  ['an async hook', "require('async_hooks').createHook({ init: use }).enable()"],
  ['a store of AsyncLocalStorage', "new (require('async_hooks').AsyncLocalStorage)().enterWith(use)"],
  ['a database of SQLite', "new (require('node:sqlite').DatabaseSync)('/tmp/db').function('use', use)"],
  ['a worker thread', "new (require('worker_threads').Worker)('setInterval(() => {}, 1e6)', { eval: true }).on('message', use)"],
])('a killed program with %s is freed', async (_name, code) => {
  expect(await keptOf(programWith(code))).toBeLessThanOrEqual(KEPT_MAX);
});

test('a program that exits during its requests is freed', async () => {
  expect(await keptOf(programWith(`${REQUESTS} setTimeout(process.exit, 300)`), { exits: true })).toBeLessThanOrEqual(KEPT_MAX);
});

test('a recorded run frees its programs too', async () => {
  expect(await keptOf(programWith("process.stdout.write('no line break')"), { record: true })).toBeLessThanOrEqual(KEPT_MAX);
});

test('a killed function is freed', async () => {
  const serve = (): void => {
    const use = callbackWithState();
    setTimeout(use, 3_600_000);
    http.createServer(use).listen(80);
  };
  expect(await keptOf(serve)).toBeLessThanOrEqual(KEPT_MAX);
});
