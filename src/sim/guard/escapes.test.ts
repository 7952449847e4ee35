/** A program that waits for something real never passes. */
// @own-process It looks at the globals before the guard is installed, or leaves it in a failed state.
import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks';
import crypto from 'node:crypto';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { draw } from '../../../runner/cases/draw.js';
import { runHere } from '../../../runner/testing/run-here.js';
import { simulation } from '../../node/simulation.js';
import { simulate } from '../simulate.js';

const real = { setTimeout, setImmediate, clearTimeout, stat: fs.stat, readFile: fs.promises.readFile, pbkdf2: crypto.pbkdf2 };

/** Nothing waits for the host, so only the guard can notice what it does. */
async function run(program: () => unknown, drain: 'auto' | 'fallback' = 'auto') {
  let value: unknown;
  const scenario = simulation('waits', async (sim) => {
    sim.host('one', async () => void (value = await program()));
    await sim.sleep(1_000);
  });
  const { verdict, reason } = (await simulate(draw(1, scenario, { faults: [] }), { scenario, faults: [], drain })).run;
  return { verdict, reason, value };
}

describe.each(['auto', 'fallback'] as const)('with the drain %s', (drain) => {
  test.each<readonly [string, (done: () => void) => unknown]>([
    ['setTimeout', (done) => real.setTimeout(done, 1)],
    ['setTimeout', (done) => real.setTimeout(done, 1).unref()],
    ['setImmediate', (done) => real.setImmediate(done)],
    ['file system', (done) => real.stat('.', done)],
    ['thread pool', (done) => real.pbkdf2('a', 'b', 1, 8, 'sha256', done)],
  ])('the real %s fails the run, and never continues the program', async (api, start) => {
    let hasContinued = false;
    const { verdict, reason } = await run(() => start(() => void (hasContinued = true)), drain);
    expect(verdict).toBe('crash');
    expect(reason).toContain(`one used the real ${api}, which no simulation can repeat`);
    await new Promise((resolve) => setTimeout(resolve, 20));
    expect(hasContinued).toBe(false);
  });

  test('a real file promise fails the run', async () => {
    expect((await run(() => real.readFile(import.meta.filename), drain)).reason).toContain('the real file system');
  });

  test.each<readonly [string, () => unknown, unknown]>([
    ['a real timer that is cleared at once', () => real.clearTimeout(real.setTimeout(() => undefined, 1)), undefined],
    ['synchronous crypto', () => crypto.pbkdf2Sync('a', 'b', 1, 8, 'sha256').length, 8],
    ['an AsyncResource', () => new AsyncResource('own').runInAsyncScope(() => 1), 1],
    ['structuredClone', () => structuredClone([1]), [1]],
    ['the stream of a Blob', () => new Response(new Blob(['a', 'b']).stream()).text(), 'ab'],
  ])('%s is no escape', async (_name, program, value) => {
    expect(await run(program, drain)).toEqual({ verdict: 'pass', reason: undefined, value });
  });
});

describe('a synchronous function of fs that was saved before', () => {
  const saved = { ...fs };
  const directory = () => {
    const made = fs.mkdtempSync(join(tmpdir(), 'kelpie-real-disk-'));
    fs.writeFileSync(join(made, 'old'), 'old');
    onTestFinished(() => fs.rmSync(made, { recursive: true }));
    return made;
  };

  test.each<readonly [string, (old: string, fresh: string) => unknown]>([
    ['writeFileSync', (old) => saved.writeFileSync(old, 'new')],
    ['openSync', (old) => saved.openSync(old, 'w')],
    ['mkdirSync', (_old, fresh) => saved.mkdirSync(fresh)],
    ['renameSync', (old, fresh) => saved.renameSync(old, fresh)],
    ['copyFileSync', (old, fresh) => saved.copyFileSync(old, fresh)],
    ['unlinkSync', (old) => saved.unlinkSync(old)],
  ])('%s fails the run, even if its error is caught, and leaves the real disk alone', async (_name, change) => {
    const at = directory();
    const { reason } = await run(() =>
      Promise.resolve()
        .then(() => change(join(at, 'old'), join(at, 'fresh')))
        .catch(String),
    );
    expect(reason).toContain('one used the real file system, which no simulation can repeat; a function of fs was saved');
    expect([fs.readdirSync(at), fs.readFileSync(join(at, 'old'), 'utf8')]).toEqual([['old'], 'old']);
  });

  test.each<readonly [string, (fd: number) => unknown]>([
    ['writeSync of a string', (fd) => saved.writeSync(fd, 'new')],
    ['writeSync of a buffer', (fd) => saved.writeSync(fd, Buffer.from('new'))],
    ['writevSync', (fd) => saved.writevSync(fd, [Buffer.from('new')])],
    ['ftruncateSync', (fd) => saved.ftruncateSync(fd)],
    ['fchmodSync', (fd) => saved.fchmodSync(fd, 0o400)],
    ['futimesSync', (fd) => saved.futimesSync(fd, 1, 1)],
  ])('%s on a real descriptor fails the run, and leaves the file alone', async (_name, change) => {
    const old = join(directory(), 'old');
    const fd = fs.openSync(old, 'r+');
    onTestFinished(() => fs.closeSync(fd));
    const state = () => [fs.readFileSync(old, 'utf8'), fs.statSync(old).mode, fs.statSync(old).mtimeMs];
    const before = state();
    expect((await run(() => Promise.resolve(fd).then(change).catch(String))).reason).toContain('one used the real file system');
    expect(state()).toEqual(before);
  });

  test('may write to stdout and stderr', async () => {
    const print = () => [saved.writeSync(1, ''), saved.writeSync(2, Buffer.alloc(0)), saved.writeFileSync(1, '')];
    expect((await run(print)).verdict).toBe('pass');
  });

  test('may read', async () => {
    const old = join(directory(), 'old');
    expect(await run(() => saved.readFileSync(old, 'utf8'))).toEqual({ verdict: 'pass', reason: undefined, value: 'old' });
  });
});

describe('require() in a host function', () => {
  const require = createRequire(import.meta.url);
  const modules = (files: Record<string, string>) => {
    const made = fs.mkdtempSync(join(tmpdir(), 'kelpie-lazy-'));
    for (const [name, text] of Object.entries(files)) fs.writeFileSync(join(made, name), text);
    onTestFinished(() => fs.rmSync(made, { recursive: true }));
    return (name: string) => run(() => require(join(made, name)));
  };

  test('loads an ES module that imports CommonJS', async () => {
    const load = modules({ 'a.mjs': "export { default as b } from './b.cjs';", 'b.cjs': 'module.exports = 7;' });
    expect(await load('a.mjs')).toMatchObject({ verdict: 'pass', value: { b: 7 } });
  });

  test('lets a hook read the real file', async () => {
    require.extensions['.txt'] = (module, file) => void (module.exports = fs.readFileSync(file, 'utf8'));
    onTestFinished(() => void delete require.extensions['.txt']);
    expect(await modules({ 'a.txt': 'text' })('a.txt')).toMatchObject({ verdict: 'pass', value: 'text' });
  });

  test("gives the module's own code the simulated disk", async () => {
    const load = modules({ 'a.cjs': "module.exports = require('node:fs').existsSync(__filename);" });
    expect(await load('a.cjs')).toMatchObject({ verdict: 'pass', value: false });
  });
});

describe('import() in a host function finishes in simulated time, or fails the run', () => {
  test("with Node's loader", async () => {
    // Node itself loads a data: module, so an import() in it does not use the loader of the test runner.
    const importer: string = 'data:text/javascript,export const load = (name) => import(name)';
    const { load } = (await import(importer)) as { load(name: string): Promise<unknown> };
    const url = new URL('../../../node_modules/chalk/source/utilities.js', import.meta.url).href;
    const { verdict, reason, value } = await run(() => load(url));
    expect([verdict, reason?.split(',')[0]]).toEqual(value === undefined ? ['crash', 'one used import()'] : ['pass', undefined]);
  });

  test('before the first seed, since Node would give later runs an error that they can catch', async () => {
    const fresh: string = './swap.js?caught';
    const scenario = simulation('catches', async (sim) => void (await sim.host('one', () => import(fresh).catch(() => 0)).finished));
    await expect(scenario.prepare?.(undefined)).rejects.toThrow(/^simulation 'catches': one used import\(\).*top of the file/);
  });

  test("with the test runner's loader", async () => {
    const fresh: string = './swap.js?fresh';
    const scenario = simulation('imports', async (sim) => {
      sim.assert(await sim.host('one', async () => Object.keys(await import(fresh)).length > 0).finished, 'it has no exports');
    });
    const once = async () => (await runHere(draw(1, scenario, { faults: [] }), { scenario, faults: [] })).run;
    const cold = await once();
    expect(cold.verdict).toBe('pass');
    expect((await once()).traceHash).toBe(cold.traceHash);
  });
});

test('AsyncLocalStorage follows promises in its first run and in later ones', async () => {
  const storage = new AsyncLocalStorage<number>();
  const program = () => storage.run(7, () => new Promise((resolve) => setTimeout(resolve, 1)).then(() => storage.getStore()));
  expect([(await run(program)).value, (await run(program)).value]).toEqual([7, 7]);
  expect(await storage.run(8, () => Promise.resolve().then(() => storage.getStore()))).toBe(8);
});
