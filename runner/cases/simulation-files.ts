/** Finds a project's source files, and among them those that hold simulations: `*.sim.ts`, `*.sim.mjs` and the like. */
import { type Dirent, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { projectFolder } from '../../src/node/loader/project-folder.js';
import { UsageError } from '../../src/core/usage-error.js';
import { isWithin } from '../../src/node/loader/places.js';

const SIMULATION_FILE = /\.sim\.[cm]?[jt]sx?$/;
const PACKAGES = new Set(['node_modules', 'bower_components', 'jspm_packages']);
/** Only beside a package.json: `src/build/` holds sources. */
const BUILD_OUTPUT = ['build', 'coverage', 'dist', 'out'];
/** Outside a project, the search may start in a home directory. */
const DIRECTORIES_MAX = 50_000;

/** An unreadable file or directory has nothing that could be run. */
function orElse<T>(read: () => T, fallback: T): T {
  try {
    return read();
  } catch {
    return fallback;
  }
}

const textOf = (path: string): string => orElse(() => readFileSync(path, 'utf8'), '');

/** A string may contain what begins a comment, as `"@/*"` does. */
const withoutComments = (json: string): string => json.replace(/("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[\s\S]*?\*\//g, '$1');

/** The build output that the files of this directory imply. A tsconfig may have comments, so it is not parsed as JSON. */
function outputsOf(directory: string, names: readonly string[]): readonly string[] {
  const configured = names
    .filter((name) => /^tsconfig.*\.json$/.test(name))
    .flatMap((name) => /"outDir"\s*:\s*"([^"]+)"/.exec(withoutComments(textOf(join(directory, name))))?.[1] ?? [])
    .map((path) => path.replace(/^\$\{configDir\}/, '.'));
  return [...configured, ...(names.includes('package.json') ? BUILD_OUTPUT : [])].map((path) => resolve(directory, path));
}

/** Whether a compiler wrote this file: its source or its source map is beside it. */
const isCompiled = (name: string, names: readonly string[]): boolean =>
  name.endsWith('js') && ['ts', 'tsx', 'jsx', 'js.map'].some((ending) => names.includes(name.replace(/js$/, ending)));

/**
 * The sorted absolute paths of the project's source files that `accepts` takes. Throws UsageError when there are too many directories.
 * @param loaded files that runs have loaded. Build output and hidden directories that contain one count as sources.
 */
export function sourceFiles(
  accepts: (path: string) => boolean,
  root = projectFolder(process.cwd()),
  loaded: readonly string[] = [],
): readonly string[] {
  const isInUse = (directory: string): boolean => loaded.some((path) => isWithin(path, directory));
  const found: string[] = [];
  const outputs = new Set<string>();
  const isInOutput = (directory: string): boolean => [...outputs].some((output) => isWithin(directory, output) && isInUse(output));
  const directories = [root];
  for (const directory of directories) {
    if (directories.length > DIRECTORIES_MAX) {
      throw new UsageError(`'${root}' has too many directories to search; run the command in your project, or name a file with --scenario`);
    }
    const entries = orElse<Dirent[]>(() => readdirSync(directory, { withFileTypes: true }), []);
    const names = entries.map(({ name }) => name);
    for (const output of outputsOf(directory, names)) outputs.add(output);
    const takesCompiled = loaded.some((path) => dirname(path) === directory && isCompiled(basename(path), names)) || isInOutput(directory);
    for (const entry of entries) {
      const path = join(directory, entry.name);
      const isHidden = entry.name.startsWith('.');
      if (entry.isDirectory()) {
        const isGenerated = isHidden || outputs.has(path);
        if (!PACKAGES.has(entry.name) && (!isGenerated || isInUse(path))) directories.push(path);
        continue;
      }
      const isSource = !isHidden && accepts(path) && (takesCompiled || !isCompiled(entry.name, names));
      if (isSource && orElse(() => statSync(path).isFile(), false)) found.push(path);
    }
  }
  return found.sort((a, b) => (a < b ? -1 : 1));
}

/** Whether the command runs in a clone of kelpie-dst, whose `*.sim.*` files are examples and test inputs. */
export const isClone = (): boolean =>
  orElse(() => (JSON.parse(textOf(join(projectFolder(process.cwd()), 'package.json'))) as { name?: unknown }).name === 'kelpie-dst', false);

/** The simulation files of the project in which the command runs. */
export const simulationFiles = (): readonly string[] => (isClone() ? [] : sourceFiles((path) => SIMULATION_FILE.test(path)));

const WILDCARDS: Readonly<Record<string, string>> = { '**/': '(?:.*/)?', '**': '.*', '*': '[^/]*' };

/** The simulation files below `root` that match a pattern: `*` stands for any part of a name, `**` for any directories. */
export function simulationFilesLike(pattern: string, root: string): readonly string[] {
  const source = pattern.replace(/^\.\//, '').replace(/\*\*\/?|[^\w/]/g, (part) => WILDCARDS[part] ?? `[\\${part}]`);
  const matcher = new RegExp(`^${source}$`);
  return sourceFiles((path) => SIMULATION_FILE.test(path) && matcher.test(relative(root, path).replaceAll('\\', '/')), root);
}
