/** Bundles a module of this package from its sources, with some of them edited. */
import { readFileSync } from 'node:fs';
import { basename, join, relative, sep } from 'node:path';
import { build, type Plugin } from 'esbuild';
import { type Edit, EDITED_DIRECTORY } from '../../../src/core/known-bug.js';
import { packageRoot } from '../../tla/model-checkers/package-root.js';
import { withAssertionValues } from './assertion-values.js';
import type { Bundle } from './bundle-cache.js';
import { editedSources } from './edited-source.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { messageOf } from '../../../src/core/values.js';

/** Paths are relative to the root of the package. */
export interface BundleOrder {
  readonly entry: string;
  readonly edits: readonly Edit[];
  /** The modules that are left out. The bundle requires them by these paths. */
  readonly shared: readonly string[];
}

/** The unedited files of the runtime as the build compiles them, by path. `bugs` makes many bundles in one thread. */
const compiled = new Map<string, string>();

function runtimeSource(path: string, edited: string | undefined): string {
  if (edited !== undefined) return withAssertionValues(path, edited);
  return compiled.getOrInsertComputed(path, () => withAssertionValues(path, readFileSync(path, 'utf8')));
}

function editing(root: string, { edits, shared }: BundleOrder): Plugin {
  const edited = editedSources(edits);
  // Each call of a plugin is a message from esbuild's process, so the filters are narrow.
  const mayBeShared = new RegExp(`/(?:${shared.map((path) => basename(path, '.ts')).join('|')})\\.js$`);
  const runtime = join(root, EDITED_DIRECTORY) + sep;
  return {
    name: 'editing',
    setup(bundler) {
      bundler.onResolve({ filter: mayBeShared }, ({ path, resolveDir }) => {
        const name = relative(root, join(resolveDir, path)).replaceAll(sep, '/').replace(/\.js$/, '.ts');
        return shared.includes(name) ? { path: name, external: true } : undefined;
      });
      bundler.onLoad({ filter: /[\\/]src[\\/]/ }, ({ path }) =>
        path.startsWith(runtime) ? { contents: runtimeSource(path, edited.get(path)), loader: 'ts' } : undefined,
      );
    },
  };
}

/** The code is CommonJS. Rejects with UsageError for an edit that does not fit, or does not compile. */
export async function editedBundle(order: BundleOrder): Promise<Bundle> {
  const root = packageRoot();
  const { outputFiles, metafile } = await build({
    entryPoints: [order.entry],
    absWorkingDir: root,
    // Nothing is written there, but the source map names the files from there.
    outfile: 'dist/edited.js',
    write: false,
    bundle: true,
    format: 'cjs',
    platform: 'node',
    target: 'node26',
    packages: 'external',
    banner: { js: "'use strict';" },
    // The package does not ship its tsconfig.json.
    tsconfigRaw: {},
    sourcemap: 'external',
    sourcesContent: false,
    metafile: true,
    logLevel: 'silent',
    plugins: [editing(root, order)],
  }).catch((error: unknown) => {
    throw new UsageError(`the edited source does not compile: ${messageOf(error)}`, { cause: error });
  });
  const inputs = Object.keys(metafile.inputs);
  const idle = order.edits.find(({ file }) => !inputs.includes(`${EDITED_DIRECTORY}/${file}`));
  if (idle !== undefined)
    throw new UsageError(
      `an edit of ${idle.file} can have no effect, because the bundle of ${order.entry} does not contain that file; edit another one`,
    );
  const textOf = (extension: string): string => outputFiles.find(({ path }) => path.endsWith(extension))?.text ?? '';
  return { code: textOf('.js'), map: textOf('.map'), inputs };
}
