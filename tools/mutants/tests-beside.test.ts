// @module-tag full
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import type { Mutation } from './mutant.js';
import { TestsBeside } from './tests-beside.js';

const root = fileURLToPath(new URL('../../', import.meta.url));
const file = 'src/kelpie/primitives/deadlines.ts';
const ignored = join(root, '.kelpie-dst');
mkdirSync(ignored, { recursive: true });
const folder = mkdtempSync(join(ignored, 'beside-test-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Inserts a text before the first line of the file. */
function mutation(replacement: string): Mutation {
  const start = { line: 0, column: 0 };
  return { file, mutator: 'Test', span: { start, end: start }, replacement };
}

test('the test file that finds a mutant is returned, and the sources stay unchanged', async () => {
  const before = readFileSync(join(root, file), 'utf8');
  const tests = new TestsBeside(root, folder, () => ['src/kelpie/primitives/deadlines.test.ts']);
  expect(await tests.killer(mutation("throw new Error('planted');\n"))).toBe('src/kelpie/primitives/deadlines.test.ts');
  // The copy must be unchanged too.
  expect(await tests.killer(mutation('// planted\n'))).toBeUndefined();
  tests.remove();
  expect(readdirSync(folder)).toEqual([]);
  expect(readFileSync(join(root, file), 'utf8')).toBe(before);
});

test('tests that fail without a mutant are rejected', async () => {
  const tests = new TestsBeside(root, folder, (mutated) => [`${mutated}.no-such-test`]);
  await expect(tests.killer(mutation(''))).rejects.toThrow('src/kelpie/primitives/deadlines.ts.no-such-test fail without a mutant');
  tests.remove();
});
