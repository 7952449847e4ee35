/** One seed gives one trace in another process, and on the oldest supported Node in another time zone and locale. That version comes from the registry. */
// @module-tag slow
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { scaled } from '../../../src/fixtures/effort.js';
import { npm } from '../../fixtures/user-project.js';

const ELSEWHERE = { TZ: 'Asia/Kathmandu', LANG: 'tr_TR.UTF-8' };
const directory = mkdtempSync(join(tmpdir(), 'kelpie-dst-versions-'));
afterAll(() => rmSync(directory, { recursive: true }));

function oldestNode(): string {
  if (!existsSync(join(directory, 'oldest'))) npm(directory, 'install', '--prefix', 'oldest', 'node@26.0.0');
  return join(directory, 'oldest', 'node_modules', '.bin', 'node');
}

function passingHashes(node: string, args: readonly string[], env = {}): readonly string[] {
  const output = execFileSync(node, args, { encoding: 'utf8', env: { ...process.env, ...env } });
  const lines = output.trim().split('\n');
  expect(lines.filter((line) => !/ pass \w+$/.test(line))).toEqual([]);
  expect(lines.length).toBeGreaterThanOrEqual(scaled(10));
  return lines;
}

const SEEDS = scaled(20);
const KELPIE = ['.ci/hashes.js', '1', String(SEEDS)];
const PACKAGES = ['.ci/package-hashes.js', '1'];
let known: readonly string[] | undefined;
const hashesHere = () => (known ??= passingHashes(process.execPath, [...KELPIE, 'auto']));

test('a process that drains microtasks in the other way has the same hashes', () => {
  expect(hashesHere()).toHaveLength(SEEDS);
  expect(passingHashes(process.execPath, [...KELPIE, 'fallback'])).toEqual(hashesHere());
});

test('the oldest Node has the same hashes', () => {
  expect(passingHashes(oldestNode(), [...KELPIE, 'auto'], ELSEWHERE)).toEqual(hashesHere());
});

test('kelpie-node has the same hashes on the oldest Node', () => {
  const deployed = ['.ci/platform-hashes.js', String(scaled(10)), 'kelpie-node'];
  const hashes = passingHashes(process.execPath, deployed);
  expect(hashes).toHaveLength(scaled(10));
  expect(passingHashes(oldestNode(), deployed, ELSEWHERE)).toEqual(hashes);
});

test('packages have the same hashes in a second process', { tags: 'full' }, () => {
  expect(passingHashes(process.execPath, PACKAGES)).toEqual(passingHashes(process.execPath, PACKAGES));
});
