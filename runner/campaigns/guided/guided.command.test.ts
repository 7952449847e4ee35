import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { bin } from '../../fixtures/built.js';

const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-guided-'));
afterAll(() => rmSync(folder, { recursive: true }));

const kelpie = (line: string) => spawnSync(process.execPath, [bin, ...line.split(' ')], { cwd: folder, encoding: 'utf8' });
const reportOf = (line: string) => ({ ...JSON.parse(kelpie(`${line} --json`).stdout), wallMs: 0, seedsPerSecond: 0 });

test('a guided storm does not depend on its workers, and its failures replay from their files', () => {
  const storm = 'storm --scenario wal-recovery --bug wal-reused-id --seeds 72 --no-shrink';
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

test('a long storm of a simulation with goals is guided after its first 1000 seeds, unless it began without that', () => {
  mkdirSync(join(folder, 'own', 'node_modules'), { recursive: true });
  symlinkSync(join(import.meta.dirname, '..', '..', '..'), join(folder, 'own', 'node_modules', 'kelpie-dst'));
  writeFileSync(
    join(folder, 'own', 'ping.mjs'),
    `import { simulation } from 'kelpie-dst';
    export default simulation('ping', { faults: ['crash/kill'] }, async (sim) => {
      sim.host('server', (host) => host.handle(() => true));
      await sim.host('client', (host) => host.request('server', 'ping').catch(() => false)).finished;
      sim.sometimes('the client ends');
    });`,
  );
  const storm = 'storm --scenario ./own/ping.mjs --seeds 1040 --workers 1';
  const planOf = (out: string): unknown => JSON.parse(readFileSync(join(folder, out, 'storm.json'), 'utf8')).plan;
  const report = reportOf(`${storm} --out long`);
  expect(report).toMatchObject({ seeds: 1040, coverage: { decides: true } });
  expect(report.guidedRuns).toBeGreaterThan(0);
  expect(report.guidedRuns).toBeLessThan(40);
  kelpie(`${storm} --out plain --guided 0 --budget 1ms`);
  expect(planOf('plain')).not.toHaveProperty('guided');
  expect(reportOf(`${storm} --out plain --resume --budget 1ms`)).not.toHaveProperty('guidedRuns');
});

test.each([
  ['--guided 50', 'with --out'],
  ['--guided 100 --out x', '90'],
  ['--guided 50 --out x --shard 1/2', '--from of its own'],
])('storm %s is refused', (flags, remedy) => {
  expect(kelpie(`storm ${flags}`)).toMatchObject({ status: 2, stderr: expect.stringContaining(remedy) });
});
