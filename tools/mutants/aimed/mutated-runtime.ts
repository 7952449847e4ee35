/** Bundles the simulator with one edit of the runtime's source. */
import { randomUUID } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { packageRoot } from '../../../runner/spec-checking/model-checkers/package-root.js';
import type { Edit } from './aimed-mutants.js';

const pathOf = ({ file }: Edit): string => join(packageRoot(), 'src/kelpie', file);

/** Throws if the edit no longer fits the runtime. */
export function editedSource(edit: Edit): string {
  return [edit, ...(edit.further ?? [])].reduce(
    (source, { original, replacement }) => {
      if (source.split(original).length !== 2)
        throw new Error(`'${original}' of the mutant '${edit.defect}' must occur once in ${edit.file}`);
      return source.replace(original, () => replacement);
    },
    readFileSync(pathOf(edit), 'utf8'),
  );
}

/** Resolves to the exports of `entry`, a module in this directory. */
export async function mutated(edit: Edit, entry: string): Promise<unknown> {
  const root = packageRoot();
  const path = pathOf(edit);
  const contents = editedSource(edit);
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
