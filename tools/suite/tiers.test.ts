import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { mayHaveTests, testFiles } from './tiers.js';

test('every test file runs in exactly one project', () => {
  const output = execFileSync(process.execPath, ['node_modules/vitest/vitest.mjs', 'list', '--filesOnly', '--json'], { encoding: 'utf8' });
  const listed = (JSON.parse(output) as { file: string }[]).map(({ file }) => resolve(file));
  const existing = testFiles('.').map(({ path }) => resolve(path));
  expect(listed.sort()).toEqual(existing.sort());
});

const moduleTag = (tag: string) => `// @module-tag ${tag}\n`;

test.each([
  ["test('a slow disk', run)", ['quick']],
  ["test('a', { tags: 'slow' }, run)", ['quick', 'slow']],
  ["test('a', { tags: 'full' }, run)", ['quick']],
  [`${moduleTag('slow')}test('a quick one', { tags: 'full' }, run)`, ['slow']],
  [`${moduleTag('full')}test('a', run)`, []],
])('CI loads the file %j for %j', (source, tiers) => {
  expect((['quick', 'slow'] as const).filter((tier) => mayHaveTests(source, tier))).toEqual(tiers);
});
