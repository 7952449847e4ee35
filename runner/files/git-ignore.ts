/** Keeps files with credentials out of Git. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { unwritten } from './write-whole.js';

const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');

/** The lines of the directory's own `.gitignore`. */
export const ignoredIn = (directory: string): readonly string[] => textOf(join(directory, '.gitignore')).split(/\r?\n/);

/** Adds the patterns that it lacks. Call it before writing the files. Throws UsageError. */
export function ignoreInGit(directory: string, patterns: readonly string[]): void {
  const path = join(directory, '.gitignore');
  try {
    const lines = patterns.filter((line) => !ignoredIn(directory).includes(line));
    if (lines.length > 0) appendFileSync(path, `${/[^\n]$/.test(textOf(path)) ? '\n' : ''}${lines.join('\n')}\n`);
  } catch (error) {
    throw unwritten(path, 'file', error);
  }
}
