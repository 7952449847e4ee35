/** Finds the real file that a specifier names, by Node's rules. The project's own files may also import as TypeScript and bundlers allow. */
import { existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { NapiResolveOptions, ResolverFactory } from 'oxc-resolver';
import { library } from './libraries.js';

/** `exact` is `import` as in Node itself, which completes no path. `bundler` finds more than the others, and is tried last. */
export type Manner = 'require' | 'import' | 'exact' | 'bundler';

const NODES_EXTENSIONS = ['.js', '.json', '.node'];
const OWN_FILES: NapiResolveOptions = {
  extensions: ['.js', '.ts', '.tsx', '.jsx', '.json', '.node'],
  extensionAlias: { '.js': ['.js', '.ts', '.tsx'], '.mjs': ['.mjs', '.mts'], '.cjs': ['.cjs', '.cts'] },
};
/** As in tsc and tsx, TypeScript imports the source. A JavaScript file beside it may be left from an old build. */
const SOURCES_FIRST: NapiResolveOptions = {
  extensions: ['.ts', '.tsx', '.js', '.jsx', '.json', '.node'],
  extensionAlias: { '.js': ['.ts', '.tsx', '.js'], '.mjs': ['.mts', '.mjs'], '.cjs': ['.cts', '.cjs'] },
};
const AS_BUNDLER: NapiResolveOptions = {
  conditionNames: ['node', 'module'],
  mainFields: ['main', 'module'],
  extensionAlias: { ...SOURCES_FIRST.extensionAlias, '.jsx': ['.jsx', '.ts', '.tsx'] },
};
const BY_IMPORTER = { package: {}, javascript: OWN_FILES, typescript: SOURCES_FIRST } as const;

type Importer = keyof typeof BY_IMPORTER;

export const isPackaged = (path: string): boolean => /[\\/]node_modules[\\/]/.test(path);
export const isTyped = (path: string): boolean => /\.(?:[cm]?ts|tsx)$/.test(path);

const importerOf = (from: string, manner: Manner): Importer =>
  manner === 'exact' || isPackaged(from) ? 'package' : isTyped(from) ? 'typescript' : 'javascript';

/** Node reads a module from a named pipe too. The resolver finds only regular files. */
function pipeAt(specifier: string, from: string): string | undefined {
  const path = resolve(dirname(from), specifier);
  return specifier.startsWith('.') && existsSync(path) && statSync(path).isFIFO() ? path : undefined;
}

/** The paths that the nearest tsconfig.json or jsconfig.json gives to a specifier. None if it cannot be read. */
function aliasesOf(specifier: string, from: string): readonly string[] {
  const { getTsconfig, createPathsMatcher } = library('get-tsconfig');
  try {
    const configs = ['tsconfig.json', 'jsconfig.json'].flatMap((name) => getTsconfig(dirname(from), name) ?? []);
    return configs.flatMap((config) => createPathsMatcher(config)?.(specifier) ?? []);
  } catch {
    return [];
  }
}

/** Node's code for each message of the resolver that means more than a missing file. */
const FAILURES: readonly (readonly [message: RegExp, code: string, why: string])[] = [
  [/ is not exported /, 'ERR_PACKAGE_PATH_NOT_EXPORTED', 'is not defined by "exports" of its package'],
  [/^Package import specifier /, 'ERR_PACKAGE_IMPORT_NOT_DEFINED', 'is not defined by "imports" of the package'],
  [/^Invalid "\w+" target /, 'ERR_INVALID_PACKAGE_TARGET', 'has an invalid target in package.json'],
];

/** Without the resolver's own message, whose real paths differ between machines. */
export interface Failure {
  readonly code: string;
  readonly why: string;
}

export class Resolution {
  #base: ResolverFactory | undefined;
  readonly #resolvers = new Map<string, ResolverFactory>();

  /** Undefined if there is no such file. @param from the real path of the importing file */
  find(specifier: string, from: string, manner: Manner): string | undefined {
    if (manner === 'bundler') return this.#findAsBundler(specifier, from);
    const importer = importerOf(from, manner);
    const by = (tried: Manner, hasPaths: boolean): string | undefined =>
      this.#resolver(tried, importer, hasPaths).resolveFileSync(from, specifier).path;
    // A tsconfig.json that cannot be read must not hide the packages.
    const found = (importer === 'typescript' ? by(manner, true) : undefined) ?? by(manner, false) ?? pipeAt(specifier, from);
    // TypeScript that is compiled to CommonJS may import a package that only has ES modules.
    const usual = found ?? (isTyped(from) && manner === 'require' ? by('import', false) : undefined);
    if (usual !== undefined || importer !== 'typescript') return usual;
    // The resolver skips a tsconfig.json that does not list the file, but TypeScript also applies it to what listed files import.
    return aliasesOf(specifier, from)
      .map((path) => this.#resolver(manner, importer, false).resolveFileSync(from, path).path)
      .find((path) => path !== undefined);
  }

  #findAsBundler(specifier: string, from: string): string | undefined {
    const names = [...(isPackaged(from) ? [] : aliasesOf(specifier, from)), specifier];
    const resolver = this.#resolver('bundler', 'typescript', false);
    return names.map((name) => resolver.resolveFileSync(from, name).path).find((path) => path !== undefined);
  }

  /** The source or the `.d.ts` file that a specifier names in the project or its workspace. */
  findTypes(specifier: string, from: string): string | undefined {
    const found = this.find(specifier, from, 'require') ?? this.find(`${specifier.replace(/\.js$/, '')}.d.ts`, from, 'require');
    const path = found?.replace(/\.([cm]?)js$/, '.d.$1ts');
    return path !== undefined && isTyped(path) && !isPackaged(path) && existsSync(path) ? path : undefined;
  }

  /** Why `find` has no file. Undefined if it is only missing. */
  failure(specifier: string, from: string, manner: Manner): Failure | undefined {
    const { error = '' } = this.#resolver(manner, importerOf(from, manner), false).resolveFileSync(from, specifier);
    const found = FAILURES.find(([message]) => message.test(error));
    return found === undefined ? undefined : { code: found[1], why: found[2] };
  }

  #resolver(manner: Manner, importer: Importer, hasPaths: boolean): ResolverFactory {
    const key = `${manner} ${importer} ${hasPaths}`;
    const known = this.#resolvers.get(key);
    if (known !== undefined) return known;
    this.#base ??= new (library('oxc-resolver').ResolverFactory)();
    const resolver = this.#base.cloneWithOptions({
      conditionNames: ['node', 'node-addons', 'module-sync', manner === 'require' ? 'require' : 'import'],
      fullySpecified: manner === 'exact',
      mainFields: ['main'],
      extensions: NODES_EXTENSIONS,
      nodePath: false,
      ...BY_IMPORTER[importer],
      ...(manner === 'bundler' ? AS_BUNDLER : {}),
      ...(hasPaths ? { tsconfig: 'auto' } : {}),
    });
    this.#resolvers.set(key, resolver);
    return resolver;
  }
}
