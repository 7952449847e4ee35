/**
 * Builds `dist/`: compiles to a new folder and then replaces the old one. So no file of an old build remains, a failed build changes nothing, and
 * running commands are hardly disturbed. Also makes the programs of the package executable. Does nothing if the sources have not changed.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, renameSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { buildFetch } from './build-fetch.js';
import { buildFoundationdb } from './build-foundationdb.js';
import { buildPage } from './build-page.js';
import { bundlePackage } from './bundle-package.js';
import { isCurrent, readSources, writeStamp } from './build-stamp.js';
import { pruneDeclarations } from './prune-declarations.js';

const require = createRequire(import.meta.url);
const manifest = require('../package.json');
const compiler = join(dirname(require.resolve('typescript/package.json')), 'bin', 'tsc');
const root = join(import.meta.dirname, '..');
// Benchmarks name a configuration with more files, so that they measure the build that users get.
const [config = 'tsconfig.build.json'] = process.argv.slice(2);
const fresh = join(root, `dist.${process.pid}`);
const old = join(root, `dist.${process.pid}.old`);

/** `npx` runs `prepare` and hides its output. The command then rebuilds by itself, and says so. */
const isLeftToCommand = () =>
  process.env.npm_command === 'exec' &&
  process.env.npm_lifecycle_event === 'prepare' &&
  existsSync(join(root, 'dist', 'build-sources.json'));

async function build() {
  if (isLeftToCommand()) return 0;
  const sources = readSources(root);
  if (isCurrent(join(root, 'dist'), sources, config)) return 0;
  // `npm run types` checks the types, which would be most of the build's time.
  const args = [compiler, '-p', config, '--outDir', fresh, '--emitDeclarationOnly', '--noCheck'];
  const declared = once(spawn(process.execPath, args, { cwd: root, stdio: 'inherit' }), 'close');
  try {
    await bundlePackage(root, fresh, manifest, config === 'tsconfig.bench.json');
    await buildPage(root, fresh);
    await buildFoundationdb(root, fresh);
    await buildFetch(root, fresh);
  } finally {
    // The compiler must have ended before its folder is removed.
    await declared;
  }
  const [status] = await declared;
  if (status !== 0) return status ?? 1;
  const typed = Object.values(manifest.exports).flatMap(({ types }) => (types === undefined ? [] : relative('dist', types)));
  pruneDeclarations(fresh, typed);
  for (const program of Object.values(manifest.bin)) chmodSync(join(fresh, relative('dist', program)), 0o755);
  writeStamp(fresh, sources, config);
  try {
    renameSync(join(root, 'dist'), old);
  } catch (error) {
    if (error.code !== 'ENOENT') throw error;
  }
  renameSync(fresh, join(root, 'dist'));
  return 0;
}

try {
  process.exitCode = await build();
} finally {
  for (const folder of [fresh, old]) rmSync(folder, { recursive: true, force: true });
}
