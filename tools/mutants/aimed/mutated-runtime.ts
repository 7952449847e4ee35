/** Bundles the simulator with one edit of the runtime's source. */
import { randomUUID } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { packageRoot } from '../../../runner/spec-checking/model-checkers/package-root.js';
import type { Edit } from './aimed-mutants.js';

/** Resolves to the exports of `entry`, a module in this directory. */
export async function mutated({ defect, file, original, replacement }: Edit, entry: string): Promise<unknown> {
  const root = packageRoot();
  const path = join(root, 'src/kelpie', file);
  const source = readFileSync(path, 'utf8');
  if (source.split(original).length !== 2) throw new Error(`the original of the mutant '${defect}' must occur once in ${file}`);
  const contents = source.replace(original, () => replacement);
  const outfile = join(root, '.kelpie-dst', `aimed-${randomUUID()}.js`);
  await build({
    entryPoints: [join(root, 'tools/mutants/aimed', entry)],
    outfile,
    bundle: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    plugins: [
      {
        name: 'mutant',
        setup: (bundler) =>
          bundler.onLoad({ filter: /\.ts$/ }, (loaded) => (loaded.path === path ? { contents, loader: 'ts' } : undefined)),
      },
    ],
  });
  try {
    return await import(pathToFileURL(outfile).href);
  } finally {
    rmSync(outfile);
  }
}
