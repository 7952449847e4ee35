/** Popular packages that keep files run unmodified on the simulated disk. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import { build } from 'esbuild';
import { beforeAll, describe, expect, test } from 'vitest';
import { inOneIncarnation, Rig } from '../../sim/disk/fixtures/rig.js';
import type { Disk } from '../../core/ports.js';
import type { Process } from '../../sim/kernel/process.js';
import { type Fs, fsOf } from './fixtures/both.js';

type Packages = typeof import('./fixtures/packages.js');
type Evaluate = (...globals: unknown[]) => void;

const require = createRequire(import.meta.url);
const GLOBALS = [
  'global',
  'globalThis',
  '__filename',
  'require',
  'module',
  'exports',
  'process',
  'Date',
  'setTimeout',
  'clearTimeout',
  'setInterval',
  'clearInterval',
];
let evaluate: Evaluate;

beforeAll(async () => {
  const { outputFiles } = await build({
    entryPoints: [join(import.meta.dirname, 'fixtures', 'packages.ts')],
    bundle: true,
    platform: 'node',
    format: 'cjs',
    write: false,
    logLevel: 'error',
  });
  evaluate = compileFunction(outputFiles[0]?.text ?? '', GLOBALS) as Evaluate;
});

interface Host {
  readonly fs: Fs;
  readonly packages: Packages;
  wait(millis: number): Promise<void>;
}

/** A new process whose packages have the simulated files, clock and timers. */
function hostOf(rig: Rig, disk: Disk, owner: Process): Host {
  const fs = fsOf(rig, disk, owner);
  const now = (): number => Math.floor(owner.clock.wallMicros(rig.kernel.now()) / 1_000);
  class SimulatedDate extends Date {
    constructor(...values: readonly [number?]) {
      super(values[0] ?? now());
    }
    static override now = now;
  }
  const setTimeout = (callback: (...args: unknown[]) => void, millis = 0, ...args: unknown[]): object => {
    const timer = rig.kernel.timer(Math.max(1, millis) * 1_000, owner, () => callback(...args));
    return { cancel: () => timer.cancel(), ref: () => {}, unref: () => {} };
  };
  const clearTimeout = (timer?: { cancel(): void }): void => timer?.cancel();
  // Packages listen for the end of the process, which must not be that of the test.
  const process = Object.assign(Object.create(globalThis.process) as object, {
    env: {},
    on: () => {},
    once: () => {},
    removeListener: () => {},
  });
  const served: Readonly<Record<string, unknown>> = { fs, 'fs/promises': fs.promises };
  const module = { exports: {} };
  const load = (name: string): unknown => served[name.replace(/^node:/, '')] ?? require(name);
  const ownGlobal: unknown = Object.create(globalThis, { process: { value: process } });
  evaluate(
    ownGlobal,
    ownGlobal,
    '/app/bundle.js',
    load,
    module,
    module.exports,
    process,
    SimulatedDate,
    setTimeout,
    clearTimeout,
    setTimeout,
    clearTimeout,
  );
  const wait = (millis: number): Promise<void> => new Promise((resolve) => void setTimeout(() => resolve(), millis));
  return { fs, packages: module.exports as Packages, wait };
}

const run = <T>(program: (host: Host) => Promise<T>): Promise<T> => {
  const rig = new Rig();
  return inOneIncarnation(rig, (disk, owner) => program(hostOf(rig, disk, owner)));
};

describe('on the simulated disk', () => {
  test('write-file-atomic replaces files', () =>
    run(async ({ fs, packages: { writeFileAtomic } }) => {
      await writeFileAtomic('f', 'one', { mode: 0o600 });
      expect([fs.readFileSync('f', 'utf8'), fs.statSync('f').mode & 0o777]).toEqual(['one', 0o600]);
      await Promise.all([writeFileAtomic('f', 'two'), writeFileAtomic('f', 'three')]);
      writeFileAtomic.sync('g', 'four');
      expect([fs.readFileSync('f', 'utf8'), fs.readFileSync('g', 'utf8'), fs.readdirSync('.')]).toEqual(['three', 'four', ['f', 'g']]);
    }));

  test('proper-lockfile locks, keeps the lock fresh, and takes over a stale one', () =>
    run(async ({ fs, packages: { lockfile }, wait }) => {
      fs.writeFileSync('f', '');
      const release = await lockfile.lock('f', { stale: 5_000 });
      const second = lockfile.lock('f', { retries: 0 });
      await expect(second).rejects.toMatchObject({ code: 'ELOCKED' });
      await wait(60_000);
      expect(await lockfile.check('f', { stale: 5_000 })).toBe(true);
      await release();
      expect(await lockfile.check('f')).toBe(false);
      fs.mkdirSync('f.lock');
      await expect(lockfile.lock('f', { stale: 5_000 })).rejects.toMatchObject({ code: 'ELOCKED' });
      await wait(10_000);
      await lockfile.lock('f', { stale: 5_000 });
    }));

  test('pino logs to files and to the standard output', () =>
    run(async ({ fs, packages: { pino }, wait }) => {
      pino({ base: null }, pino.destination({ dest: 'sync.log', sync: true })).info('at once');
      const later = pino.destination({ dest: 'logs/later.log', sync: false, mkdir: true });
      pino({ base: null }, later).info('later');
      await wait(100);
      expect(JSON.parse(fs.readFileSync('sync.log', 'utf8'))).toEqual({ level: 30, time: 1_767_225_600_000, msg: 'at once' });
      expect(JSON.parse(fs.readFileSync('logs/later.log', 'utf8'))).toMatchObject({ msg: 'later' });
    }));

  test('winston logs to a file', () =>
    run(async ({ fs, packages: { winston }, wait }) => {
      const logger = winston.createLogger({ transports: [new winston.transports.File({ filename: 'w.log', dirname: 'logs' })] });
      for (const text of ['one', 'two']) logger.info(text);
      await wait(1_000);
      const lines = fs.readFileSync('logs/w.log', 'utf8').trim().split('\n');
      expect(lines.map((line) => (JSON.parse(line) as { message: string }).message)).toEqual(['one', 'two']);
    }));

  test('graceful-fs waits when too many files are open', async () => {
    const rig = new Rig({ disk: { openFilesMax: 5 } });
    await inOneIncarnation(rig, async (disk, owner) => {
      const { fs, packages } = hostOf(rig, disk, owner);
      const write = (name: string): Promise<void> =>
        new Promise((resolve, reject) =>
          packages.gracefulFs.writeFile(name, name, (error) => (error === null ? resolve() : reject(error))),
        );
      const names = Array.from({ length: 40 }, (_, i) => `f${i}`);
      await expect(Promise.all(names.map((name) => fs.promises.writeFile(name, name)))).rejects.toMatchObject({ code: 'EMFILE' });
      await Promise.all(names.map(write));
      expect(names.map((name) => fs.readFileSync(name, 'utf8'))).toEqual(names);
      const lines: string[] = [];
      for await (const part of packages.gracefulFs.createReadStream('f7', 'utf8')) lines.push(String(part));
      expect(lines).toEqual(['f7']);
    });
  });

  test('fs-extra moves, copies and empties trees', () =>
    run(async ({ fs, packages: { fsExtra } }) => {
      await fsExtra.outputJson('a/b/c.json', { n: 1 });
      await fsExtra.copy('a', 'd');
      await fsExtra.move('a', 'e/f');
      await fsExtra.ensureSymlink('d', 'l');
      await fsExtra.emptyDir('d/b');
      expect([await fsExtra.readJson('e/f/b/c.json'), await fsExtra.pathExists('a'), fs.readdirSync('.', { recursive: true })]).toEqual([
        { n: 1 },
        false,
        ['d', 'e', 'l', 'd/b', 'e/f', 'l/b', 'e/f/b', 'e/f/b/c.json'],
      ]);
      fsExtra.removeSync('e');
      expect(fs.existsSync('e')).toBe(false);
    }));

  test('lowdb stores its data', () =>
    run(async ({ fs, packages: { JSONFilePreset } }) => {
      const database = await JSONFilePreset<{ posts: string[] }>('db.json', { posts: [] });
      await database.update(({ posts }) => posts.push('first'));
      expect((await JSONFilePreset('db.json', {})).data).toEqual({ posts: ['first'] });
      expect(fs.readdirSync('.')).toEqual(['db.json']);
    }));
});

/** What is in `f` after a power loss during the second of two writes. `seeds` runs. */
async function afterPowerLoss(write: (host: Host, text: string) => unknown, seeds: number): Promise<ReadonlySet<string>> {
  const seen = new Set<string>();
  for (let seed = 0; seed < seeds; seed++) {
    const rig = new Rig({ seed });
    await rig.run(
      {
        run: async (disk, owner) => {
          const host = hostOf(rig, disk, owner);
          host.fs.writeFileSync('f', '"old"', { flush: true });
          host.fs.fsyncSync(host.fs.openSync('.', 'r'));
          rig.kernel.after(rig.kernel.random('power').int(3_000), undefined, 'power loss', () => rig.kernel.kill(owner, 'power loss'));
          await write(host, 'new'.repeat(1_000));
          await host.wait(10);
        },
      },
      { run: async (disk, owner) => void seen.add(fsOf(rig, disk, owner).readFileSync('f', 'utf8').slice(0, 6)) },
    );
  }
  return seen;
}

test('after a power loss, write-file-atomic leaves the old or the new content, and lowdb may leave none', { tags: 'slow' }, async () => {
  const atomic = await afterPowerLoss(({ packages }, text) => packages.writeFileAtomic('f', text), 60);
  expect([...atomic].sort()).toEqual(['"old"', 'newnew']);
  // It renames a file that it has not synced.
  const unsynced = await afterPowerLoss(async ({ packages }, text) => {
    const database = await packages.JSONFilePreset('f', '');
    database.data = text;
    await database.write();
  }, 60);
  expect(unsynced).toContain('');
});
