/** The wallet as a user's project. It has its own caches, which begin empty. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../../runner/spec-checking/model-checkers/package-root.js';

/** Its caches lie beside its real path. */
const COPIED = '@electric-sql';

export async function inUserProject<T>(work: (directory: string) => Promise<T>): Promise<T> {
  const root = packageRoot();
  const directory = mkdtempSync(join(tmpdir(), 'kelpie-dst-bench-'));
  const packages = join(directory, 'node_modules');
  try {
    mkdirSync(packages);
    for (const name of readdirSync(join(root, 'node_modules')).filter((one) => one === '.bin' || !one.startsWith('.'))) {
      if (name === COPIED) cpSync(join(root, 'node_modules', name), join(packages, name), { recursive: true });
      else symlinkSync(join(root, 'node_modules', name), join(packages, name));
    }
    for (const name of ['package.json', 'dist', 'specs']) cpSync(join(root, name), join(packages, 'kelpie-dst', name), { recursive: true });
    for (const name of ['app.js', 'workload.ts', 'wallet.sim.ts']) cpSync(join(root, 'bench', 'wallet', name), join(directory, name));
    writeFileSync(join(directory, 'package.json'), JSON.stringify({ name: 'wallet', type: 'module' }));
    return await work(directory);
  } finally {
    rmSync(directory, { recursive: true });
  }
}
