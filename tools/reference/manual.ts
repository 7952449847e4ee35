/** Finds the pages of the manual, for the checks of their links, snippets and printed output. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { GENERATED } from './markdown.js';

/** As paths from the root of the repository. */
export const allPages = (root: string): readonly string[] =>
  readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name.replaceAll('\\', '/')}`)
    .sort();

/** The pages that `npm run reference` does not generate. */
export const writtenPages = (root: string): readonly string[] =>
  allPages(root).filter((page) => !readFileSync(join(root, page), 'utf8').includes(GENERATED));
