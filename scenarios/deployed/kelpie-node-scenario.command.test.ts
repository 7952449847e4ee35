// @module-tag slow
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { bin } from '../../runner/fixtures/built.js';

const json = (...words) => JSON.parse(spawnSync(process.execPath, [bin, ...words, '--json'], { encoding: 'utf8' }).stdout);

test('the deployed program passes while it is killed and stopped, with the same trace in another process, and says that a bug cannot change it', () => {
  const report = json('run', '--scenario', 'kelpie-node', '--seed', '5', '--check-determinism', '--bug', 'racy-claim');
  expect(report).toMatchObject({ verdict: 'pass', caveats: [{ id: 'bug-without-effect' }] });
  expect(report.faults.filter(({ fired }) => fired > 0).map(({ id }) => id)).toEqual(
    expect.arrayContaining(['crash/kill', 'crash/graceful-stop']),
  );
});

test('invariants and specs judge the deployed program while an operator replaces a node', () => {
  const { verdict, overview } = json('run', '--scenario', 'kelpie-node', '--seed', '6');
  expect([verdict, overview.hosts.includes('n4')]).toEqual(['pass', true]);
  const judging = overview.checks.specs.filter(({ steps, invariants }) => steps > 0 && invariants.some(({ result }) => result === 'holds'));
  expect(judging.map(({ module }) => module)).toEqual(expect.arrayContaining(['KelpieWAL', 'KelpieActorState', 'KelpieSingleActivation']));
});

test('nodes keep their names and recover when their disks are swapped', { tags: 'full' }, () => {
  const report = json('run', '--scenario', 'kelpie-node', '--seed', '5', '--profile', 'beyond-budget', '--fault', 'disk/swapped');
  expect([report.verdict, report.caveats]).toEqual(['pass', undefined]);
  expect(report.faults[0].fired).toBeGreaterThan(0);
});
