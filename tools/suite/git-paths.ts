import { execFileSync } from 'node:child_process';

/** The paths that this command of git lists. */
export const gitPaths = (command: 'diff' | 'ls-files', ...words: readonly string[]): readonly string[] =>
  execFileSync('git', [command, '-z', ...words], { encoding: 'utf8' })
    .split('\0')
    .filter((path) => path !== '');
