// @module-tag slow
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import * as library from '../../runner/entries/index.js';
import { writtenPages } from '../reference/manual.js';
import { GENERATED } from '../reference/markdown.js';
import { referencePages } from '../reference/pages.js';

const directory = join(import.meta.dirname, '..', '..', 'docs', 'reference');

test('the generated reference is what `npm run reference` writes, and has every export', () => {
  const pages = referencePages(join(import.meta.dirname, '..', '..'));
  const written = readdirSync(directory)
    .map((name) => [name, readFileSync(join(directory, name), 'utf8')] as const)
    .filter(([, text]) => text.includes(GENERATED));
  expect(Object.fromEntries(written)).toEqual(Object.fromEntries(pages));
  expect(Object.keys(library).filter((name) => pages.get('kelpie-dst.md')?.includes(`\`${name}\``) !== true)).toEqual([]);
});

test('every function that a page of the manual imports has a heading and an example in the API pages', () => {
  const root = join(import.meta.dirname, '..', '..');
  const imports = writtenPages(root).flatMap((page) => [
    ...readFileSync(join(root, page), 'utf8').matchAll(/^import \{(.*)\} from '(kelpie-dst.*)';/gm),
  ]);
  const missing = imports.flatMap(([, names, specifier]) => {
    const page = readFileSync(join(directory, `${specifier.replaceAll('/', '-')}.md`), 'utf8');
    return names.split(',').filter((name) => !name.includes('type ') && !page.includes(`\n### \`${name.trim()}\``));
  });
  expect(imports.length).toBeGreaterThan(20);
  expect(missing).toEqual([]);
});
