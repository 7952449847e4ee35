/**
 * Bundles the JavaScript of the npm package `foundationdb`, which simulated programs run over a simulated native layer. It cannot be a
 * dependency, because its install script fails without FoundationDB's client library. So it has its own lock file, and is installed without scripts.
 */
import { execSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundleWithNotices } from './bundle-notices.js';

function installed(root) {
  const manifests = join(root, 'tools', 'foundationdb');
  const lock = readFileSync(join(manifests, 'package-lock.json'));
  const directory = join(root, 'node_modules', '.cache', `foundationdb-${createHash('sha256').update(lock).digest('hex').slice(0, 12)}`);
  // npm writes this file last.
  if (existsSync(join(directory, 'node_modules', '.package-lock.json'))) return directory;
  cpSync(manifests, directory, { recursive: true });
  // The settings of an outer `npm install --global` or `npm pack --dry-run` are inherited.
  execSync('npm ci --prefix . --ignore-scripts --no-global --no-dry-run --no-audit --no-fund', { cwd: directory, stdio: 'pipe' });
  return directory;
}

export async function buildFoundationdb(root, out) {
  const directory = installed(root);
  await bundleWithNotices({
    entryPoints: ['foundationdb'],
    absWorkingDir: directory,
    outfile: join(out, 'foundationdb.cjs'),
    bundle: true,
    platform: 'node',
    external: ['node-gyp-build'],
  });
}
