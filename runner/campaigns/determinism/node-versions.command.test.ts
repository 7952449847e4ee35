/** One seed gives one trace in another process, and on every release line of Node in another time zone and locale. The versions come from the registry. */
// @module-tag slow
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { fullOnly, scaled } from '../../../src/fixtures/effort.js';
import { npm } from '../../fixtures/user-project.js';

const ELSEWHERE = { TZ: 'Asia/Kathmandu', LANG: 'tr_TR.UTF-8' };
const directory = mkdtempSync(join(tmpdir(), 'kelpie-dst-versions-'));
afterAll(() => rmSync(directory, { recursive: true }));

function installed(version: string): string {
  if (!existsSync(join(directory, version))) npm(directory, 'install', '--prefix', version, `node@${version}`);
  return join(directory, version, 'node_modules', '.bin', 'node');
}

function passingHashes(node: string, args: readonly string[], env = {}): readonly string[] {
  const output = execFileSync(node, args, { encoding: 'utf8', env: { ...process.env, ...env } });
  const lines = output.trim().split('\n');
  expect(lines.filter((line) => !/ pass \w+$/.test(line))).toEqual([]);
  expect(lines.length).toBeGreaterThanOrEqual(scaled(10));
  return lines;
}

const KELPIE = ['.ci/hashes.js', '1', '20'];
const PACKAGES = ['.ci/package-hashes.js', '1'];
let known: readonly string[] | undefined;
const hashesHere = () => (known ??= passingHashes(process.execPath, [...KELPIE, 'auto']));

test('a process that drains microtasks in the other way has the same hashes', () => {
  expect(hashesHere()).toHaveLength(20);
  expect(passingHashes(process.execPath, [...KELPIE, 'fallback'])).toEqual(hashesHere());
});

test.each(['20.19.0', ...fullOnly('22', '24', '26')])('Node %s has the same hashes', (version) => {
  const node = installed(version);
  expect(passingHashes(node, [...KELPIE, 'auto'], ELSEWHERE)).toEqual(hashesHere());
});

const DEPLOYED = ['.ci/platform-hashes.js', String(scaled(10)), 'kelpie-node'];
let deployed: readonly string[] | undefined;

// Node 20.19.0 gives this scenario other hashes, as install.md says.
test.each(['20.20.2', ...fullOnly('22', '24', '26')])('kelpie-node has the same hashes on Node %s', (version) => {
  deployed ??= passingHashes(process.execPath, DEPLOYED);
  expect(deployed).toHaveLength(scaled(10));
  expect(passingHashes(installed(version), DEPLOYED, ELSEWHERE)).toEqual(deployed);
});

test('packages have the same hashes in a second process', { tags: 'full' }, () => {
  expect(passingHashes(process.execPath, PACKAGES)).toEqual(passingHashes(process.execPath, PACKAGES));
});

// Node 20 sends other headers, so the programs' bytes differ there.
test('packages have the same hashes on Node 22 and 24', { tags: 'full' }, () => {
  expect(passingHashes(installed('22'), PACKAGES)).toEqual(passingHashes(installed('24'), PACKAGES));
});
