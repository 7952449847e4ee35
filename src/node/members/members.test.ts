/** Every public member of the running Node is known to be pure, or is simulated, or is refused by name. */
// @own-process it loads every module of Node, and `domain` changes EventEmitter
import { readFileSync } from 'node:fs';
import { builtinModules, createRequire } from 'node:module';
import { join } from 'node:path';
import util from 'node:util';
import { runInThisContext } from 'node:vm';
import { expect, onTestFinished, test } from 'vitest';
import { printedBy, projectWith } from '../loader/fixtures/projects.js';
import { membersOfNode, standings } from './fixtures/walk.js';

/** Base classes come first, so that their members get their names. */
const MODULES = [...new Set(['events', 'stream', 'util', 'net', 'tls', ...builtinModules])].filter((name) => !name.startsWith('_'));

/** Runs in plain Node and in the program. */
const ROOTS = `async (require, modules, global) => {
  const fs = require('fs');
  const { createHistogram, createSlidingWindowHistogram } = require('perf_hooks');
  const directory = require('os').tmpdir();
  const handle = await fs.promises.open('/dev/null');
  const timeout = setTimeout(Object);
  const immediate = setImmediate(Object);
  const watcher = fs.watch(directory);
  const dir = fs.opendirSync(directory);
  const returned = {
    FileHandle: handle,
    BigIntStats: fs.statSync(directory, { bigint: true }),
    StatFs: fs.statfsSync(directory),
    FSWatcher: watcher,
    Dir: dir,
    Timeout: timeout,
    Immediate: immediate,
    Histogram: createHistogram(),
    IntervalHistogram: require('perf_hooks').monitorEventLoopDelay(),
    SlidingWindowHistogram: createSlidingWindowHistogram?.({ chunks: 1, recordsPerChunk: 1 }),
  };
  watcher.close();
  dir.closeSync();
  await handle.close();
  return { globals: global, ...Object.fromEntries(modules.map((name) => [name.replace('node:', ''), require(name)])), returned };
}`;

/** What a program does not find, and why that is right. */
const MISSING = {
  'module.registerHooks': 'tools that find none use module.register, which the loader understands',
  'module.prototype.parent': 'each module has it',
  'module.prototype.isPreloading': 'each module has it',
  'child_process.ChildProcess.prototype.spawn': 'not public',
  'returned.FileHandle.getAsyncId': 'not public',
  'returned.FSWatcher.start': 'not public',
};
/** Only a forked process has them, as this one of Vitest is. */
const OF_FORKS = /\bprocess\.(?:channel|send|connected|disconnect)$/;

const UNCHANGED = new Set(
  readFileSync(new URL('./fixtures/unchanged.txt', import.meta.url), 'utf8')
    .split('\n')
    .filter((line) => !line.startsWith('#'))
    .flatMap((line) => {
      const [owner, ...names] = line.split(' ');
      return names.map((name) => `${owner.slice(0, -1)}.${name}`);
    }),
);

const unaccounted = (found) =>
  found.filter(([path, standing]) => (standing === 'node' ? !UNCHANGED.has(path) : standing === 'missing' && !(path in MISSING)));

async function standingsInProgram(members) {
  let found;
  globalThis.takeRoots = (roots) => void (found = [...standings(members, roots)]);
  onTestFinished(() => void delete globalThis.takeRoots);
  const root = projectWith({ 'main.cjs': `(${ROOTS})(require, ${JSON.stringify(MODULES)}, globalThis).then(takeRoots)` });
  await printedBy(join(root, 'main.cjs'));
  return found.filter(([path]) => !OF_FORKS.test(path));
}

const membersOfThisNode = async () => membersOfNode(await runInThisContext(ROOTS)(createRequire(import.meta.url), MODULES, globalThis));

// Deprecated and experimental modules warn when they are loaded.
process.removeAllListeners('warning');

test('each member is simulated, refused, or listed in unchanged.txt', async () => {
  const found = await standingsInProgram(await membersOfThisNode());
  expect(unaccounted(found)).toEqual([]);
  expect(found).toEqual(
    expect.arrayContaining([
      ['util.throttle', 'own'],
      ['globals.Temporal.Instant.prototype.toLocaleString', 'own'],
    ]),
  );
});

test('a member that a later Node adds is noticed, whether a program would get it or not', async () => {
  const additions = [
    [util, 'sleep'],
    [Temporal.Now, 'weekday'],
    [process, 'age'],
  ];
  for (const [owner, name] of additions) owner[name] = () => Date.now();
  onTestFinished(() => additions.forEach(([owner, name]) => delete owner[name]));
  expect(unaccounted(await standingsInProgram(await membersOfThisNode())).toSorted()).toEqual([
    ['globals.Temporal.Now.weekday', 'node'],
    ['process.age', 'missing'],
    ['util.sleep', 'node'],
  ]);
});
