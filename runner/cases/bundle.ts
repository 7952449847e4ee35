/** Turns a user's module, TypeScript or JavaScript, with all files that it imports into one module that worker threads can load. */
import { createHash } from 'node:crypto';
import { accessSync, constants, existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { up as findUp } from 'empathic/find';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { Metafile, Plugin } from 'esbuild';
import { notePrivateValues } from '../../src/node/ignored-files.js';
import { compileError } from '../../src/node/loader/bundling.js';
import { UsageError } from '../../src/core/usage-error.js';
import { writeWhole } from '../files/write-whole.js';
import { packageRoot } from '../tla/model-checkers/package-root.js';
import { ownPlaces } from './own-places.js';
import { refusePlugAndPlay } from '../../src/node/broken-installation.js';

const SOURCE = /\.[cm]?[jt]sx?$/;

/** Whether a `--scenario` names a file instead of a scenario that the tool knows. */
export const isModulePath = (text: string): boolean => SOURCE.test(text.replace(/#[^#]*$/, '')) || /[/\\]/.test(text);

/** Addresses of this package's own entry points, so that a user's module and the tool share one copy. */
export function ownExports(): ReadonlyMap<string, string> {
  const root = packageRoot();
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    readonly exports: Readonly<Record<string, string | { readonly default: string }>>;
  };
  return new Map(
    Object.entries(exports).map(([path, target]) => [
      join('kelpie-dst', path).replaceAll('\\', '/'),
      pathToFileURL(join(root, typeof target === 'string' ? target : target.default)).href,
    ]),
  );
}

const ownPackage: Plugin = {
  name: 'own-package',
  setup(build) {
    const own = ownExports();
    build.onResolve({ filter: /^kelpie-dst(?:\/|$)/ }, ({ path, kind }) => {
      const url = own.get(path);
      return url === undefined ? undefined : { path: kind === 'require-call' ? fileURLToPath(url) : url, external: true };
    });
  },
};

/** The nearest `node_modules`, which has the packages of the module. */
const packagesOf = (entry: string): string | undefined => findUp('node_modules', { cwd: dirname(entry) });

/**
 * Where the bundle can find the packages of the module: below its `node_modules`, or beside a link to them. It is a real path, because Node
 * resolves the relative names of a source map from there. Throws UsageError.
 */
export function bundleFolder(entry: string): string {
  refusePlugAndPlay();
  const packages = packagesOf(entry);
  if (packages !== undefined) {
    const cache = join(packages, '.cache', 'kelpie-dst');
    try {
      mkdirSync(cache, { recursive: true });
      accessSync(cache, constants.W_OK);
      return realpathSync(cache);
    } catch {
      // The project cannot be written.
    }
  }
  try {
    // Others must not be able to put code there.
    const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-'));
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
    if (packages !== undefined) symlinkSync(packages, join(folder, 'node_modules'), 'junction');
    return realpathSync(folder);
  } catch (error) {
    throw new UsageError(
      `'${entry}' cannot be compiled, because there is no directory for the result: ${(error as Error).message}; set TMPDIR to a writable directory`,
    );
  }
}

/** Bundles a module and returns the address of the result. Throws UsageError, with file and line, for one that is missing or does not compile. */
export async function bundle(path: string): Promise<URL> {
  const entry = resolve(path);
  if (!existsSync(entry))
    throw new UsageError(`'${path}' does not exist; --scenario takes the path of a module that exports simulations or scenarios`);
  const folder = bundleFolder(entry);
  // Loaded only here: most commands need no compiler.
  const { build } = await import('esbuild');
  let code: Uint8Array;
  try {
    const { outputFiles, metafile } = await build({
      entryPoints: [entry],
      bundle: true,
      platform: 'node',
      format: 'esm',
      target: 'node26',
      sourcemap: 'inline',
      sourcesContent: false,
      write: false,
      metafile: true,
      logLevel: 'silent',
      // Node loads packages as usual. The user's own files are bundled, including those behind `paths` and `imports`.
      packages: 'external',
      // For CommonJS files.
      banner: { js: `const require = process.getBuiltinModule('node:module').createRequire(${JSON.stringify(entry)});` },
      plugins: [ownPackage, ownPlaces],
      // Source maps name files relative to the bundle.
      outfile: join(folder, 'module.mjs'),
    });
    noteBundled(metafile);
    code = outputFiles[0]?.contents ?? new Uint8Array();
  } catch (error) {
    throw compileError(path, error);
  }
  return pathToFileURL(await storeBundle(folder, 'mjs', code));
}

/** Stores a bundle under its digest, and returns the path. A restored cache may have a damaged file of that name, which is replaced. */
export async function storeBundle(folder: string, extension: string, content: Uint8Array): Promise<string> {
  const digest = createHash('sha256').update(content).digest('hex').slice(0, 16);
  const file = join(folder, `${digest}.${extension}`);
  const stored = await readFile(file).catch(() => undefined);
  if (stored?.equals(content) !== true) await writeWhole(file, content);
  return file;
}

const bundled = new Set<string>();

/** The absolute paths of the files that this thread has bundled. */
export const bundledFiles = (): ReadonlySet<string> => bundled;

export function noteBundled({ inputs }: Metafile): void {
  for (const path of Object.keys(inputs).map((input) => resolve(input))) {
    bundled.add(path);
    notePrivateValues(path);
  }
}
