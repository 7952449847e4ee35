/** Tests the built `bugs` command. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Detection } from '../campaigns/known-bugs/detection.js';
import { mixOf, scenarioOfSeed } from '../cases/seed-scenario.js';
import { catalogue } from '../../scenarios/kelpie-catalogue.js';
import { bin } from '../fixtures/built.js';
import { counterProject } from '../fixtures/counter-project.js';

const counter = counterProject();
let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-bugs-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

function bugs(...args: readonly string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [bin, 'bugs', ...args], { cwd: folder, encoding: 'utf8' });
  return { code: status, stdout, stderr };
}

const documentOf = (stdout: string): readonly Detection[] => JSON.parse(stdout) as readonly Detection[];

test('known bugs are found with any number of workers, and --gate reads the page', { tags: 'full' }, () => {
  const asked = ['kv-write-through', 'state-only-commit', '--storms', '2', '--json'];
  const one = bugs(...asked, '--workers', '1', '--out', 'page.md');
  expect({ code: one.code, stderr: one.stderr }).toEqual({ code: 0, stderr: '' });
  const rows = documentOf(one.stdout);
  expect(rows).toMatchObject([
    { id: 'kv-write-through', found: true, spec: 'KelpieActorState/WriteThrough', agrees: true, alsoWithout: 0 },
    { id: 'state-only-commit', found: true, spec: 'KelpieActorState/StateOnlyCommit', agrees: true, alsoWithout: 0 },
  ]);
  for (const { seedsMedian, seeds, invariant } of rows) {
    expect(seeds).toHaveLength(2);
    expect(seeds).toContain(seedsMedian);
    expect(invariant).toBeTruthy();
  }
  const withoutTime = (row: Detection): Detection => ({ ...row, seconds: 0 });
  const two = bugs(...asked, '--workers', '2');
  expect(documentOf(two.stdout).map(withoutTime)).toEqual(rows.map(withoutTime));

  expect(readFileSync(join(folder, 'page.md'), 'utf8')).toContain('2 of 2 bugs are found');
  const gate = bugs('--gate', 'page.md', '--storms', '1', '--from', '5');
  expect(gate.code).toBe(0);
  expect(gate.stdout).toMatch(/^2 of 2 known bugs found$/m);
});

test('--gate leaves out a bug that takes few runs, but more seeds than the storm has', { tags: 'full' }, () => {
  writeFileSync(join(folder, 'narrow.md'), '| `kv-write-through` | | 1 | 1 |\n| `snapshot-weak-checksum` | | 33 | 99 |\n');
  const { stdout } = bugs('--gate', 'narrow.md', '--storms', '1', '--seeds', '25', '--workers', '1', '--json');
  expect(documentOf(stdout).map(({ id }) => id)).toEqual(['kv-write-through']);
});

test('a bug that is not found is exit code 1', () => {
  const { code, stdout } = counter.run('kelpie-dst bugs no-sync --from 1 --seeds 1 --workers 1');
  expect(code).toBe(1);
  expect(stdout).toContain('0 of 1 known bug found; not found: no-sync');
});

test('a bug counts only by its own check, in a run that the default storm has', () => {
  const asked = ['--default-storm', '1000', '--from', '3000', '--from', '5000', '--workers', '1', '--json'];
  const [row] = documentOf(bugs('kv-write-through', ...asked).stdout);
  // `buffer-empty-when-idle` would end each of these runs first.
  expect(row).toMatchObject({ found: true, violates: 'no-partial-state', invariant: 'no-partial-state' });
  expect(row?.checks).toEqual(expect.arrayContaining(['buffer-empty-when-idle', 'no-partial-state', 'KelpieActorState']));
  const seeds = [3000, 5000].map((from, storm) => from + (row?.seeds[storm] ?? Number.NaN) - 1);
  for (const seed of seeds) expect(row?.scenarios).toContain(scenarioOfSeed(seed, mixOf(catalogue)));
});

test('a failure by another check does not find a bug', { tags: 'full' }, () => {
  // There the model of the log notices the bug, and `idempotency` gets no events.
  const asked = ['--scenario', 'wal-model', '--seeds', '3', '--storms', '1', '--workers', '1'];
  expect(spawnSync(process.execPath, [bin, 'storm', '--bug', 'wal-duplicate-key', ...asked.slice(0, 4)], { cwd: folder }).status).toBe(1);
  expect(bugs('wal-duplicate-key', ...asked)).toMatchObject({ code: 1, stdout: expect.stringContaining('not found: wal-duplicate-key') });
});
