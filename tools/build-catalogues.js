/**
 * Copies the parts of each large catalogue into its compiled `index.js`. Node takes longer to find and open a small module than to run it,
 * and every thread of a command loads all of them. Parts share no state, so a program that also imports one by itself sees no difference.
 */
import { basename, join, relative, sep } from 'node:path';
import { build } from 'esbuild';

const CATALOGUES = ['faults', 'invariants', 'scenarios/bugs'];

/** Leaves the imports of the parts alone, so that the modules which they share exist once. */
const onlyParts = (folder) => ({
  name: 'only-parts',
  setup(bundler) {
    bundler.onResolve({ filter: /^\./ }, ({ path, importer, resolveDir }) => {
      if (basename(importer) === 'index.js') return undefined;
      return { path: `./${relative(folder, join(resolveDir, path)).replaceAll(sep, '/')}`, external: true };
    });
  },
});

/** @param built the folder with the compiled code */
export async function buildCatalogues(built) {
  for (const catalogue of CATALOGUES) {
    const folder = join(built, catalogue);
    const index = join(folder, 'index.js');
    await build({
      entryPoints: [index],
      outfile: index,
      absWorkingDir: built,
      allowOverwrite: true,
      bundle: true,
      format: 'esm',
      packages: 'external',
      sourcemap: true,
      sourcesContent: false,
      plugins: [onlyParts(folder)],
    });
  }
}
