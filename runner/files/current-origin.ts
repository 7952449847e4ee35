/** The version of this package, the commit of the current directory and the running Node, which reports and stored results name. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Origin } from '../../reports/origin.js';
import { packageRoot } from '../tla/model-checkers/package-root.js';

/** Looking for changes may take long in a large repository on a slow disk. */
const GIT_TIMEOUT_MS = 2_000;

let current: Origin | undefined;

export const packageVersion = (): string =>
  (JSON.parse(readFileSync(join(packageRoot(), 'package.json'), 'utf8')) as { readonly version: string }).version;

/** Read once in each thread. */
export const currentOrigin = (): Origin => (current ??= originIn(process.cwd()));

export function originIn(directory: string): Origin {
  const installed = { version: packageVersion(), node: process.versions.node, platform: process.platform, arch: process.arch };
  const commit = git(directory, 'rev-parse', '--verify', 'HEAD');
  if (commit === undefined) return installed;
  const changes = git(directory, 'status', '--porcelain', '--untracked-files=no') ?? '';
  return { ...installed, commit, ...(changes === '' ? {} : { modified: true }) };
}

/** Undefined without Git, without a repository, and before its first commit. */
function git(cwd: string, ...words: readonly string[]): string | undefined {
  try {
    // Without the flag, `git status` locks the index, and another Git command of the user could fail.
    const output = execFileSync('git', ['--no-optional-locks', ...words], {
      cwd,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
      timeout: GIT_TIMEOUT_MS,
    });
    return output.trim();
  } catch {
    return undefined;
  }
}
