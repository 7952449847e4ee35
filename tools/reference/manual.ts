/** Finds the pages of the manual, for the checks of their links, snippets and printed output. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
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

/** The `ts` blocks of a page that are whole modules. */
export const modulesOf = (root: string, page: string): readonly string[] =>
  [...readFileSync(join(root, page), 'utf8').matchAll(/^```ts\n([\s\S]*?)^```$/gm)]
    .map(([, block = '']) => block)
    .filter((block) => /from 'kelpie-dst/.test(block));

/** Modules that import each other begin with their names. */
export function writeModules(directory: string, modules: readonly string[]): void {
  for (const [number, text] of modules.entries()) {
    writeFileSync(join(directory, /^\/\/ ([\w.-]+\.ts)\n/.exec(text)?.[1] ?? `page-${number}.ts`), text);
  }
}
