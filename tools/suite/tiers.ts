/**
 * Which tests a command runs. A test without a tag runs in `npm test`, one with the tag `slow` in `npm run check -- slow`, and one with `full`
 * only in `npm run test:full`. Vitest would import every file to see its tags, so this reads them from the source.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

export type Tier = 'quick' | 'slow' | 'full';

export const tierOf = (tags: readonly string[]): Tier => (['full', 'slow'] as const).find((tag) => tags.includes(tag)) ?? 'quick';

export const tierOfFile = (source: string): Tier => tierOf(source.match(/(?<=^\/\/ @module-tag )\w+/gm) ?? []);

/** Most tests share their processes, which then load the simulator and start PostgreSQL once. The others have a line `// @own-process REASON`. */
export const needsOwnProcess = (source: string): boolean => /^\/\/ @own-process\b/m.test(source);

/** It errs towards yes, which costs only an import. */
export function mayHaveTests(source: string, tier: Tier): boolean {
  const own = tierOfFile(source);
  return own === tier || (own === 'quick' && /\btags\b|@module-tag/.test(source) && source.includes(tier));
}

export interface TestFile {
  readonly path: string;
  readonly source: string;
}

/** Their paths are relative to `root`. */
export function testFiles(root: string, directory = ''): TestFile[] {
  return readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = posix.join(directory, entry.name);
    if (entry.isDirectory()) return /^(?:\.|dist\b|node_modules$)/.test(entry.name) ? [] : testFiles(root, path);
    return path.endsWith('.test.ts') ? [{ path, source: readFileSync(join(root, path), 'utf8') }] : [];
  });
}
