import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { packageRoot } from '../../runner/tla/model-checkers/package-root.js';
import { compiling } from './compile-check.js';

test('only changes that the compiler accepts are mutants', { tags: 'slow' }, () => {
  const file = 'src/core/time.ts';
  const end = readFileSync(`${packageRoot()}/${file}`, 'utf8').length;
  const changes = ['1', 'undefined', '2'].map((value) => ({
    file,
    start: end,
    end,
    replacement: `export const added: number = ${value};`,
  }));
  expect(compiling(packageRoot(), changes)).toEqual([changes[0], changes[2]]);
});
