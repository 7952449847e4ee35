/** A function of a simulation starts worker threads as a program does. */
// @module-tag slow
import { once } from 'node:events';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { SHARE_ENV, Worker } from 'node:worker_threads';
import { Tinypool } from 'tinypool';
import { expect, test } from 'vitest';
import { checkSeeds } from '../../runner/testing/check-seeds.js';
import { resultOf, resultOfOneRun } from './fixtures/result-of.js';
import { projectWith } from './loader/fixtures/projects.js';
import { simulation } from './simulation.js';

const project = (): string =>
  projectWith({
    'double.mjs': `import { parentPort, workerData } from 'node:worker_threads';
      import { twice } from './twice.mjs';
      setTimeout(() => parentPort.postMessage(twice(workerData)), 3_600);`,
    'twice.mjs': 'export const twice = (number) => 2 * number;',
  });

test.each([String, pathToFileURL])('a thread runs in simulated time', async (named) => {
  const file = named(join(project(), 'double.mjs'));
  const seen = await resultOf(async () => {
    const [begun, worker] = [Date.now(), new Worker(file, { workerData: 21 })];
    const [[message], [code]] = await Promise.all([once(worker, 'message'), once(worker, 'exit')]);
    return [worker instanceof Worker, message, code, Math.floor((Date.now() - begun) / 100)];
  });
  expect(seen).toEqual([true, 42, 0, 36]);
});

test('code runs, and errors are events', async () => {
  const root = project();
  const seen = await resultOf(async () => {
    const [[thrown], [missing]] = await Promise.all([
      once(new Worker('throw new RangeError("no")', { eval: true }), 'error'),
      once(new Worker(join(root, 'missing.mjs')), 'error'),
    ]);
    return [thrown.message, missing.code];
  });
  expect(seen).toEqual(['no', 'MODULE_NOT_FOUND']);
});

test('a pool finds its module by the real path, and each seed repeats', async () => {
  const filename = new URL('./fixtures/packages/pools.js', import.meta.url).href;
  const scenario = simulation('pool', async () => {
    const pool = new Tinypool({ filename, maxThreads: 2, minThreads: 2 });
    expect(await Promise.all([2, 3].map((number) => pool.run(number)))).toEqual([4, 9]);
    await pool.destroy();
  });
  const failure = await checkSeeds(scenario, { seeds: 3 }, {});
  expect(failure?.run.reason ?? failure).toBeUndefined();
});

test('shared variables are refused by name', () =>
  resultOfOneRun(async () => {
    expect(() => new Worker('', { eval: true, env: SHARE_ENV })).toThrow('SHARE_ENV');
  }));
