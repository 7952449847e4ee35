/** SQLite, compiled to WebAssembly, on the simulated disk. It reads, writes, syncs, truncates and removes files as a careful program does. */
// @module-tag slow
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { compileFunction } from 'node:vm';
import { build } from 'esbuild';
import { beforeAll, expect, test } from 'vitest';
import { fullOnly } from '../../fixtures/effort.js';
import { Rig } from '../../sim/disk/fixtures/rig.js';
import type { Disk } from '../../core/ports.js';
import type { CrashBehaviour, DiskVerdict } from '../../core/seams.js';
import type { Fs } from './fixtures/both.js';
import { simulatedFs } from './simulated-fs.js';

type Sqlite = typeof import('node-sqlite3-wasm');

const require = createRequire(import.meta.url);
const entry = require.resolve('node-sqlite3-wasm');
const FOLDER = '/app/node_modules/sqlite';
const PATH = '/app/my.db';
let evaluate: (...globals: unknown[]) => void;
let installed: Readonly<Record<string, Uint8Array>>;

beforeAll(async () => {
  const { outputFiles } = await build({ entryPoints: [entry], bundle: true, platform: 'node', format: 'cjs', write: false });
  evaluate = compileFunction(outputFiles[0]?.text ?? '', ['require', 'module', 'exports', '__dirname', '__filename']) as typeof evaluate;
  const binary = readdirSync(dirname(entry)).find((name) => name.endsWith('.wasm')) ?? '';
  installed = { [join(FOLDER, binary)]: readFileSync(join(dirname(entry), binary)) };
});

/** The package in a new process. */
function load(disk: Disk, change: (fs: Fs) => void = () => {}): Sqlite {
  const fs = simulatedFs({ disk, workingDirectory: () => '/app', clock: { wallMicros: () => 0 }, installed });
  // The package locks with a directory, which remains when its process dies, and then refuses to open the database.
  fs.rmSync(`${PATH}.lock`, { recursive: true, force: true });
  change(fs);
  const module = { exports: {} };
  evaluate(
    (name: string) => (name === 'node:fs' || name === 'fs' ? fs : require(name)),
    module,
    module.exports,
    FOLDER,
    join(FOLDER, 'index.js'),
  );
  return module.exports as Sqlite;
}

const BLOB = 'x'.repeat(3_000);

/** Makes the names in a directory durable. */
function syncDirectory(fs: Fs, path: string): void {
  const fd = fs.openSync(path, 'r');
  fs.fsyncSync(fd);
  fs.closeSync(fd);
}

interface Loss {
  readonly seed: number;
  readonly behaviour: CrashBehaviour;
  /** Power fails at an operation of the disk, so within a transaction that is being committed. Otherwise it fails between two. */
  readonly withinCommit?: boolean;
  /** Changes the file functions of the first process. */
  change?(fs: Fs): void;
}

/** Commits transactions until power fails. Returns what the database says then. */
async function afterPowerLoss({ seed, behaviour, withinCommit = false, change }: Loss): Promise<string> {
  let left = Number.POSITIVE_INFINITY;
  const answer = (): DiskVerdict | undefined => (--left === 0 ? { kind: 'crash', when: 'after' } : undefined);
  const rig = new Rig({ seed, judge: { seam: 'disk', answer } });
  rig.disk.setCrashBehaviour(behaviour);
  const transactions = withinCommit ? 30 : 1 + (seed % 7);
  let committed = 0;
  let found = '';
  await rig.run(
    {
      run: async (disk, owner) => {
        new (load(disk).Database)(PATH).exec('create table t (x, y)');
        const database = new (load(disk, (fs) => {
          syncDirectory(fs, '/app');
          change?.(fs);
        }).Database)(PATH);
        if (withinCommit) left = 1 + rig.kernel.random('power').int(150);
        try {
          for (; committed < transactions; committed++) {
            database.exec('begin');
            for (let row = 0; row < 3; row++) database.run('insert into t values (?, ?)', [committed, BLOB]);
            database.run('update t set y = ? where x = ?', [`${BLOB}${committed}`, Math.floor(committed / 2)]);
            database.exec('commit');
          }
        } catch (error) {
          if (owner.alive) throw error;
        }
      },
    },
    {
      run: async (disk) => {
        left = Number.POSITIVE_INFINITY;
        try {
          const database = new (load(disk).Database)(PATH);
          const intact = database.get('pragma integrity_check')?.integrity_check === 'ok';
          const rows = Number(database.get('select count(*) as n from t')?.n);
          found = intact && rows === committed * 3 ? 'every committed row' : `${rows} rows after ${committed} transactions`;
        } catch (error) {
          found = String(error);
        }
      },
    },
  );
  return found;
}

async function outcomes(loss: Omit<Loss, 'seed'>, seeds: number): Promise<string[]> {
  const found = new Set<string>();
  for (let seed = 0; seed < seeds; seed++) found.add(await afterPowerLoss({ ...loss, seed }));
  return [...found];
}

test.each<CrashBehaviour>(['mixed', ...fullOnly('lose', 'keep', 'tear', 'reorder', 'lose-names')])(
  'has every committed row after a power loss between transactions (%s)',
  async (behaviour) => expect(await outcomes({ behaviour }, 12)).toEqual(['every committed row']),
);

test('loses rows without its syncs', { tags: 'full' }, async () => {
  const change = (fs: Fs): void => void Object.assign(fs, { fsyncSync: () => {} });
  expect((await outcomes({ behaviour: 'lose', change }, 12)).some((found) => found !== 'every committed row')).toBe(true);
});

test('is damaged in this build when its process dies within a commit, as on a real disk after SIGKILL', { tags: 'full' }, async () => {
  expect(await outcomes({ behaviour: 'keep', withinCommit: true }, 30)).toContain('SQLite3Error: database disk image is malformed');
});
