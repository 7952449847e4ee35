/** The program of a production node, unchanged, under faults. */
// @module-tag full
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { bin } from '../../runner/fixtures/built.js';

test('kelpie-node on simulated machines loses no call that it has acknowledged to a client over TCP', () => {
  const seeds = 12;
  const scenario = join(import.meta.dirname, 'kelpie-nodes.sim.ts');
  const { stdout, stderr } = spawnSync(process.execPath, [bin, 'storm', '--scenario', scenario, '--seeds', String(seeds), '--json'], {
    encoding: 'utf8',
  });
  const report = JSON.parse(stdout || `{"stderr":${JSON.stringify(stderr)}}`) as {
    readonly passed: number;
    readonly failures: readonly object[];
    readonly faults: readonly { readonly id: string; readonly seedsFired: number }[];
  };
  expect(report).toMatchObject({ passed: seeds, failures: [] });
  // Nodes were killed, and connections broke.
  const fired = report.faults.filter(({ seedsFired }) => seedsFired > 0).map(({ id }) => id);
  expect(fired).toEqual(expect.arrayContaining(['crash/kill', expect.stringMatching(/^network\/(?:partition|isolate)$/)]));
});
