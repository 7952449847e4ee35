// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { bin } from '../../fixtures/built.js';

const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-guided-'));
afterAll(() => rmSync(folder, { recursive: true }));

const kelpie = (line: string) => spawnSync(process.execPath, [bin, ...line.split(' ')], { cwd: folder, encoding: 'utf8' });
const reportOf = (line: string) => ({ ...JSON.parse(kelpie(`${line} --json`).stdout), wallMs: 0, seedsPerSecond: 0 });

test('a guided storm does not depend on its workers, and its failures replay from their files', { tags: 'full' }, () => {
  const storm = 'storm --scenario wal-recovery --bug wal-no-fsync --seeds 72 --no-shrink';
  const report = reportOf(`${storm} --guided 80 --workers 1 --out one`);
  expect(report.guidedRuns).toBeGreaterThan(20);
  expect(report.untried.api).toContain('kv.clear');
  expect(reportOf('report one')).toEqual(report);
  const other = reportOf(`${storm} --guided 80 --workers 2 --out two`);
  expect(JSON.stringify(other).replaceAll('two/', 'one/')).toBe(JSON.stringify(report));
  const [file] = readdirSync(join(folder, 'one', 'guided'));
  expect(reportOf(`replay one/guided/${file}`).outcome).toBe('reproduced');
  expect(kelpie(`${storm} --out one --resume`)).toMatchObject({ status: 2, stderr: expect.stringContaining('has guided 80') });
  const results = join(folder, 'two', 'results.jsonl');
  writeFileSync(results, readFileSync(results, 'utf8').replace(/[^\n]*\n$/, ''));
  expect(reportOf(`${storm} --guided 80 --workers 1 --out two --resume`)).toMatchObject({ seeds: 72, notRun: 0 });
});

test.each([
  ['--guided 50', 'with --out'],
  ['--guided 100 --out x', '90'],
  ['--guided 50 --out x --shard 1/2', '--from of its own'],
])('storm %s is refused', (flags, remedy) => {
  expect(kelpie(`storm ${flags}`)).toMatchObject({ status: 2, stderr: expect.stringContaining(remedy) });
});
