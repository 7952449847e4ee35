import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { SWEEPS } from './sweeps.js';

test('every test file runs in exactly one project, and every sweep exists', () => {
  const output = execFileSync(process.execPath, ['node_modules/vitest/vitest.mjs', 'list', '--filesOnly', '--json'], { encoding: 'utf8' });
  const listed = (JSON.parse(output) as { file: string }[]).map(({ file }) => resolve(file));
  const directories = readdirSync('.', { withFileTypes: true }).filter(
    (one) => one.isDirectory() && !/^(?:\.|dist|node_modules)/.test(one.name),
  );
  const existing = directories
    .flatMap(({ name }) => readdirSync(name, { recursive: true, encoding: 'utf8' }).map((path) => join(name, path)))
    .filter((path) => path.endsWith('.test.ts') && !path.includes('node_modules'));
  expect(listed.toSorted()).toEqual(existing.map((path) => resolve(path)).sort());
  expect(Object.keys(SWEEPS).filter((path) => !listed.includes(resolve(path)))).toEqual([]);
});
