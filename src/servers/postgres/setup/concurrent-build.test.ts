// @module-tag slow
import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { installedDirectory, PACKAGE } from '../binary/builds.js';
import { Cluster } from '../engine/cluster.js';
import { concurrentBuild } from './concurrent-build.js';

const project = mkdtempSync(join(tmpdir(), 'kelpie-dst-pglite-'));
afterAll(() => rmSync(project, { recursive: true }));
const directory = join(project, 'node_modules', PACKAGE, 'dist');
const binary = join(directory, 'pglite.wasm');
cpSync(dirname(installedDirectory()), dirname(directory), { recursive: true });
// An empty custom section changes only the checksum.
appendFileSync(binary, Uint8Array.of(0, 2, 1, 120));

test('a release that is not known has concurrent sessions', async () => {
  expect(await concurrentBuild(directory)).toMatchObject({ isKnown: false, directory });
});

test('it is an error if the edits apply, but a waiting session is never woken', { tags: 'full' }, async () => {
  const alarms = vi.spyOn(Cluster.prototype, 'setAlarm').mockReturnValue();
  await expect(concurrentBuild(directory)).rejects.toThrow('Versions 0.6.0 to 0.6.4 work: npm install');
  expect(alarms).toHaveBeenCalled();
  alarms.mockRestore();
});

test('it is an error if an edit does not apply', async () => {
  writeFileSync(binary, readFileSync(binary, 'latin1').replace('Pending ops context', 'Waiting ops context'), 'latin1');
  await expect(concurrentBuild(directory)).rejects.toThrow('Versions 0.6.0 to 0.6.4 work: npm install');
});
