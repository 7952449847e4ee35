/** The program of a production node, unchanged, under faults. */
// @module-tag full
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';

test.each([
  ['kelpie-nodes.sim.ts', 'loses no acknowledged call', 12],
  ['kelpie-http.sim.ts', 'answers over HTTP as the reference model does', 8],
])('%s: kelpie-node on simulated machines %s', (file, _, seeds) => {
  const scenario = join(import.meta.dirname, file);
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
