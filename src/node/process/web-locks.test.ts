import { join } from 'node:path';
import workerThreads from 'node:worker_threads';
import { describe, expect, test } from 'vitest';
import { expectAsInNode } from '../fixtures/as-in-node.js';
import { resultOf } from '../fixtures/result-of.js';
import { projectWith } from '../loader/fixtures/projects.js';

const PRELUDE = `const { locks } = navigator;
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const hold = (who, options = {}) =>
  locks.request('a', options, async (lock) => {
    console.log(who, lock && [lock.name, lock.mode].join());
    await sleep(20);
    return who;
  }).catch((error) => error.name);
const show = async (...all) => console.log(JSON.stringify(await Promise.all(all)));
const modes = async () => Object.entries(await locks.query()).map(([kind, all]) => [kind, all.map(({ mode }) => mode)]);
`;

describe.runIf('locks' in workerThreads)('Web Locks', () => {
  test.each([
    ['requests wait in order', "show(hold(1), hold(2, { mode: 'shared' }), hold(3, { mode: 'shared' }), hold(4), modes())"],
    ['a shared request does not overtake', "show(hold(1, { mode: 'shared' }), hold(2), hold(3, { mode: 'shared' }), modes())"],
    ['ifAvailable', 'show(hold(1, { ifAvailable: true }), hold(2, { ifAvailable: true }))'],
    ['steal', 'show(hold(1), hold(2), hold(3, { steal: true }))'],
    ['a signal', 'const stop = new AbortController(); show(hold(1), hold(2, { signal: stop.signal }), hold(3)); stop.abort()'],
    ['an error releases the lock', "show(locks.request('a', async () => { throw new RangeError() }).catch(({ name }) => name), hold(2))"],
    [
      'wrong options',
      "show(hold(1, { mode: 'x' }), hold(2, { steal: true, ifAvailable: true }), locks.request('-', () => 0).catch(({ name }) => name))",
    ],
    ['both names', "console.log(locks === require('worker_threads').locks)"],
    [
      'threads share the locks of their process, until they end',
      `const code = "navigator.locks.request('a', () => { require('worker_threads').parentPort.postMessage(1); return new Promise(() => setInterval(() => 0, 99)) })";
       const worker = new (require('worker_threads').Worker)(code, { eval: true });
       worker.on('message', async () => { await hold(1, { ifAvailable: true }); await worker.terminate(); await hold(2); })`,
    ],
  ])('%s', (_name, program) => expectAsInNode(PRELUDE + program));

  test('each process has its own', async () => {
    const entry = join(projectWith({ 'main.cjs': `${PRELUDE} hold('has', { ifAvailable: true })` }), 'main.cjs');
    const logs = await resultOf(async (sim) => {
      const hosts = [sim.host('a', entry), sim.host('b', entry), sim.host('c', entry, { machine: 'a' })];
      await Promise.all(hosts.map(({ finished }) => finished));
      return hosts.flatMap((host) => host.logs);
    });
    expect(logs).toEqual(['has a,exclusive', 'has a,exclusive', 'has a,exclusive']);
  });
});
