/** What dec4951 has stored still opens, and its commands, documents and exports are still there. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePorts } from '../../src/fixtures/free-ports.js';
import { copyOf, kelpie } from './fixtures/command.js';
import { fieldsOf, lostFields } from './fixtures/fields.js';

const root = join(import.meta.dirname, '..', '..');

let folder: string;
let empty: string;
beforeAll(() => {
  folder = copyOf('dec4951');
  empty = mkdtempSync(join(tmpdir(), 'kelpie-dst-empty-'));
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(root, join(folder, 'node_modules', 'kelpie-dst'));
});
afterAll(() => {
  for (const path of [folder, empty]) rmSync(path, { recursive: true });
});

const read = (...path: readonly string[]): string => readFileSync(join(folder, ...path), 'utf8');

/** What a program prints. It must succeed. */
function printed(cwd: string, program: string, ...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(program, args, { cwd, encoding: 'utf8' });
  expect(status, stdout + stderr).toBe(0);
  return stdout;
}

/** The cases have bugs that no later version repairs. */
const AGAIN = /^(reproduced|drifted)/m;
const KILLED_STORM = 'storm --scenario wal-recovery --bug wal-no-fsync --seeds 40 --workers 1 --no-shrink --out storm-killed';

test.each([
  ['replay cases/saved/shelf.json', 1, AGAIN],
  ['replay cases/saved/shelf.min.json', 1, AGAIN],
  ['replay cases/saved/seats.json', 1, AGAIN],
  ['replay cases/saved/kelpie.json', 1, AGAIN],
  ['report storm-finished', 1, /7 of 12 runs passed, 5 failed/],
  ['report storm-killed', 1, /5 of (8|40) runs passed, 3 failed/],
  [`${KILLED_STORM} --resume`, 1, / of 40 runs passed/],
  ['spec trace events.jsonl', 0, /all allowed/],
])('%s', (command, expected, output) => {
  const { code, stdout, stderr } = kelpie(folder, command.split(' '));
  expect(code, stderr).toBe(expected);
  expect(stdout).toMatch(output);
});

/** Fields that describe one run, and that another run of the same command need not have. */
const RUN_DATA = /(?:^|\.)(?:case|specState|pairs|body|event|instances|counts|sometimes|judgements|spec|params|knobs|left)[.[]/;

test.each([
  ['run.json', 'run --scenario wal-recovery --seed 3 --trace new-events.jsonl', 0],
  ['run-failed.json', 'run --scenario ./seats.sim.ts --seed 0', 1],
  ['storm.json', 'storm --scenario ./shelf.sim.ts --seeds 12 --workers 1 --no-shrink --out new-storm', 1],
  ['replay.json', 'replay cases/saved/shelf.json', 1],
  ['shrink.json', 'shrink cases/saved/shelf.json --workers 1 --runs 20 --out new.min.json', 1],
  ['check-history.json', 'check-history history.edn --model register', 1],
])('every field of %s is in the document of: %s', (sample, command, expected) => {
  const { code, stdout, stderr } = kelpie(folder, [...command.split(' '), '--json']);
  expect(code, stderr).toBe(expected);
  const now = fieldsOf(JSON.parse(stdout));
  const isInEmptyList = (path: string): boolean =>
    [...path.matchAll(/\[\]/g)].some(({ index }) => path.slice(0, index) in now && !(path.slice(0, index + 2) in now));
  const then = Object.entries(fieldsOf(JSON.parse(read('documents', sample))));
  expect(lostFields(Object.fromEntries(then.filter(([path]) => !RUN_DATA.test(path) && !isInEmptyList(path))), now)).toEqual([]);
});

test.each(['exports', 'flags'])('every line of %s.txt is still offered', (list) => {
  // Beside simulations, `list scenarios` shows those in place of the built-in ones.
  const now = new Set(printed(empty, process.execPath, join(folder, 'surface.mjs'), root, list).split('\n'));
  expect(
    read(`${list}.txt`)
      .split('\n')
      .filter((line) => !now.has(line)),
  ).toEqual([]);
});

/** The files of the store and the snapshots are those of x64. Killed nodes take a minute, because their leases must expire. */
test.skipIf(process.arch !== 'x64').each(['stopped-in-order', 'killed'])(
  'nodes go on with the data of a cluster that was %s',
  async (name) => {
    printed(folder, 'tar', 'xzf', `cluster/${name}.tar.gz`, '-C', 'cluster');
    const ports = await freePorts(5);
    expect(printed(folder, process.execPath, 'cluster/cluster.mjs', 'read', `cluster/${name}`, ports.join(','))).toMatch(
      /\] all as expected$/m,
    );
  },
);
