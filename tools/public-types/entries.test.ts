import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { importsOf } from '../imports.js';

const read = (path: string) => readFileSync(join(import.meta.dirname, '..', '..', path), 'utf8');

test('the report of the public types covers every entry of the package', () => {
  const path = 'tools/public-types/entries.d.ts';
  const covered = importsOf({ path, text: read(path) }).map(({ specifier }) => specifier?.replace('kelpie-dst', '.'));
  const entries = Object.keys(JSON.parse(read('package.json')).exports).filter((entry) => !entry.endsWith('.json'));
  expect(new Set(covered)).toEqual(new Set(entries));
});
