/** Which pnpm a project uses. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The last major release that installs without `allowBuilds`, by the major version of the lock file. */
const BY_LOCK_FILE: Readonly<Record<string, string>> = { 5: '7', 6: '8', 9: '10' };

/** The major release that has installed the packages. Undefined if package.json names one, or nothing tells. */
export function unpinnedPnpmOf(directory: string): string | undefined {
  const found = (file: string, pattern: RegExp): string | undefined =>
    existsSync(join(directory, file)) ? pattern.exec(readFileSync(join(directory, file), 'utf8'))?.[1] : undefined;
  if (found('package.json', /"packageManager"\s*:\s*"(pnpm)@/) !== undefined) return undefined;
  return (
    found('node_modules/.modules.yaml', /packageManager\W+pnpm@(\d+)/) ??
    BY_LOCK_FILE[found('pnpm-lock.yaml', /^lockfileVersion: '?(\d+)/m) ?? '']
  );
}
