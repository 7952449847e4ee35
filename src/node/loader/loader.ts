/** The modules of one process. Loading takes no simulated time, and the same steps whether or not the thread has compiled the files before. */
import type fs from 'node:fs';
import { isBuiltin } from 'node:module';
import { posix } from 'node:path';
import { unescape } from 'node:querystring';
import { pathToFileURL } from 'node:url';
import type { Caveat } from '../../core/run.js';
import type { OwnGlobal } from '../process/own-global.js';
import { type CommonJs, commonJs, moduleError, type OwnModule, pathOf } from './commonjs.js';
import { decoratorHelpers } from './decorator-helpers.js';
import { EsModules, type Linkable, type OtherModule, type WrittenImport } from './es-modules.js';
import { jsonKeywordOf, LENIENT_IMPORTS_MAX, lenientImport } from './lenient-imports.js';
import type { ModuleFile } from './module-file.js';
import { functionWith } from './module-text.js';
import { isWithin, WORKING_DIRECTORY } from './places.js';
import type { Package, Project } from './project.js';
import { isTyped, type Manner } from './resolution.js';

/** What the loader needs of its process. */
export interface LoadingProcess {
  readonly global: OwnGlobal;
  /** The disk of the host. */
  readonly files: typeof fs;
  /** Paths that the option `files` has put over the project. */
  readonly installed: ReadonlySet<string>;
  /** The files that stand for specifiers, or for other files. */
  readonly replaced: ReadonlyMap<string, string>;
  /** The directories of `NODE_PATH`, in which `require` looks last. */
  readonly searched: readonly string[];
  /** Whether `provided` has a package of this name. */
  provides(name: string): boolean;
  /** One of Node's modules, or a package that the simulation serves. */
  provided(name: string): unknown;
  addon(path: string): unknown;
  /** Makes the files of a package that lies outside the project readable. */
  usesPackage(found: Package): void;
  /** Called with each module that comes from the project. */
  reads(path: string, source: string): void;
  /** Called before a module is evaluated. */
  evaluates(): void;
  refuse(api: string): never;
  caveat(caveat: Caveat): void;
}

const isPath = (specifier: string): boolean => /^(?:\.\.?(?:\/|$)|\/)/.test(specifier);
const withoutQuery = (id: string): string => id.replace(/\?.*/, '');
/** Becomes a query, which also makes a separate module. Names of directories may contain `#`. */
const FRAGMENT = /^([^?]*\.\w+)(#[^/]*)$/;
const ENDINGS = ['', '.js', '.json', '/index.js'];

export class Loader {
  readonly #project: Project;
  readonly #own: LoadingProcess;
  readonly #commonJs: CommonJs;
  readonly #esModules: EsModules;
  /** Modules that only the disk of the host has. */
  readonly #onDisk: Set<string>;
  /** Specifiers of the option `modules` that the program has imported. */
  readonly #replacedSoFar = new Set<string>();
  /** Ids of their caveats. */
  readonly #lenientImports = new Set<string>();
  #entry = '';
  #evaluated: { readonly source: string; readonly path: string } | undefined;

  constructor(project: Project, own: LoadingProcess) {
    this.#project = project;
    this.#own = own;
    this.#onDisk = new Set(own.installed);
    this.#commonJs = commonJs(
      {
        locate: (specifier, from) => this.#locate(specifier, from, 'require'),
        provided: (id) => (id.startsWith('/') ? undefined : this.provided(id)),
        source: (path) => this.#source(path),
        run: (module, source, path) => this.#run(module, project.module(path, source)),
        addon: (path) => own.addon(path),
        refuse: (api) => own.refuse(api),
      },
      WORKING_DIRECTORY,
    );
    this.#esModules = new EsModules({
      locate: (specifier, from, written) => this.#imported(specifier, from, written),
      open: (id) => this.#open(id),
    });
  }

  get mainModule(): OwnModule | undefined {
    return this.#commonJs.main();
  }

  /** Runs the entry module. Resolves when its top-level code has run. */
  async main(path: string): Promise<void> {
    this.#entry = path;
    if (this.#file(path).links === undefined) this.#commonJs.load(path, true);
    else await this.#esModules.import(path, path);
  }

  /** The module that the command line of a process names. A path may name the source in TypeScript by its compiled form. */
  find(specifier: string, directory: string, manner: Manner = 'require'): string {
    const [given, from] = [pathOf(specifier), `${directory}/_`];
    for (const name of [given, given.replace(/\.([cm]?)js$/, '.$1ts')]) {
      const found = this.#locate(name, from, manner);
      if (found !== undefined) return found;
    }
    throw moduleError('MODULE_NOT_FOUND', `Cannot find module '${specifier}'`);
  }

  /** Runs code that is in no file, as `node -e` does. */
  async evaluate(source: string, path: string): Promise<void> {
    this.#evaluated = { source, path };
    if (this.#file(path).links === undefined) this.#commonJs.moduleAt(path, false)._compile(source, path);
    else await this.#esModules.import(path, path);
  }

  import(path: string): Promise<object> {
    // A preloaded module comes before the entry.
    return this.#esModules.import(path, this.#entry === '' ? path : this.#entry);
  }

  /** Specifiers of the option `modules` that nothing has imported so far, and that name no module. */
  unknownReplacements(): readonly string[] {
    const isKnown = (name: string): boolean =>
      name.startsWith('/') ||
      isBuiltin(name) ||
      this.#replacedSoFar.has(name) ||
      this.#project.resolve(name, this.#entry, 'import') !== undefined;
    return [...this.#own.replaced.keys()].filter((name) => !isKnown(name));
  }

  provided(name: string): unknown {
    return name === 'module' || name === 'node:module' ? this.#commonJs.Module : this.#own.provided(name);
  }

  #source(path: string): string {
    if (path === this.#evaluated?.path) return this.#evaluated.source;
    if (this.#onDisk.has(path)) return this.#own.files.readFileSync(path, 'utf8');
    const source = this.#project.source(path);
    this.#own.reads(path, source);
    return source;
  }

  #file(path: string): ModuleFile {
    return this.#project.module(path, this.#source(path));
  }

  #locate(specifier: string, from: string, manner: Manner): string | undefined {
    if (specifier === this.#evaluated?.path) return specifier;
    const { replaced } = this.#own;
    // A replacement may wrap the original.
    const instead = (id: string): string | undefined => (replaced.get(id) === from ? undefined : replaced.get(id));
    const replacement = replaced.size === 0 ? undefined : instead(specifier.replace(/^node:/, ''));
    if (replacement !== undefined) {
      this.#replacedSoFar.add(specifier);
      return replacement;
    }
    if (isBuiltin(specifier) || this.#own.provides(specifier)) return specifier;
    const found = this.#project.resolve(specifier, from, manner);
    if (found === undefined && isPath(specifier)) return this.#findOnDisk(posix.resolve(posix.dirname(from), specifier));
    if (found === undefined) {
      const failure = this.#project.failure(specifier, from, manner);
      if (failure !== undefined) throw moduleError(failure.code, `'${specifier}' ${failure.why}, imported from ${from}`);
      return manner === 'require' ? this.#search(specifier, from) : undefined;
    }
    if (!isPath(specifier) && !isWithin(found, WORKING_DIRECTORY, '/')) {
      const owner = this.#project.packageOf(found);
      if (owner !== undefined) this.#own.usesPackage(owner);
    }
    return instead(found) ?? found;
  }

  #search(specifier: string, from: string): string | undefined {
    for (const directory of this.#own.searched) {
      const found = this.#locate(posix.join(directory, specifier), from, 'require');
      if (found !== undefined) return found;
    }
    return undefined;
  }

  #findOnDisk(path: string): string | undefined {
    const isFile = (one: string): boolean => {
      try {
        return this.#own.files.statSync(one).isFile();
      } catch {
        return false;
      }
    };
    // Packages probe for their optional parts, which must not cost steps of the disk.
    const found = path.includes('/node_modules/') ? undefined : ENDINGS.map((ending) => path + ending).find(isFile);
    if (found !== undefined) this.#onDisk.add(found);
    return found;
  }

  #imported(specifier: string, from: string, written?: WrittenImport): string {
    const isAddress = isPath(specifier) || specifier.startsWith('file:');
    const [, name = specifier, query = ''] = isAddress ? (/^([^?]*)(.*)$/.exec(specifier.replace(FRAGMENT, '$1?$2')) ?? []) : [];
    if (/^(?:data|https?):/.test(specifier)) this.#own.refuse(`import of a ${specifier.split(':')[0]} URL`);
    const [path, importer] = [isPath(name) ? unescape(name) : pathOf(name), withoutQuery(from)];
    const found = this.#locate(path, importer, 'import');
    if (found === undefined) {
      throw moduleError('ERR_MODULE_NOT_FOUND', `Cannot find ${isAddress ? 'module' : 'package'} '${specifier}' imported from ${from}`);
    }
    if (!found.startsWith('/')) return found.replace(/^(?:node:)?/, isBuiltin(found) ? 'node:' : '');
    if (written !== undefined) this.#compareWithNode(path, importer, found, written);
    return found + query;
  }

  #compareWithNode(name: string, from: string, loaded: string, written: WrittenImport): void {
    if (this.#lenientImports.size === LENIENT_IMPORTS_MAX || isBuiltin(name)) return;
    // Node would load the original of a module that the option `modules` replaces.
    const found = this.#onDisk.has(loaded) ? loaded : this.#project.resolve(name, from, 'import');
    const caveat = found === undefined ? undefined : lenientImport(this.#project, { name, from, found, ...written });
    if (caveat === undefined) return;
    this.#lenientImports.add(caveat.id);
    this.#own.caveat(caveat);
  }

  #scope(path: string, record?: object): readonly unknown[] {
    const { object: global, bind } = this.#own.global;
    const ownImport = (specifier: unknown, options?: unknown): Promise<object> =>
      this.#esModules.import(String(specifier), path, { json: jsonKeywordOf(options) });
    ownImport.Function = functionWith(ownImport);
    this.#own.evaluates();
    return [bind, global, global, decoratorHelpers, ownImport, record];
  }

  #parameters(module: OwnModule, path: string): readonly unknown[] {
    return [module.exports, this.#commonJs.requireOf(module), module, path, posix.dirname(path)];
  }

  #run(module: OwnModule, file: ModuleFile): void {
    if (file.links !== undefined) module.exports = this.#esModules.require(file.path);
    else file.instantiate(...this.#scope(file.path)).call(module.exports, ...this.#parameters(module, file.path));
  }

  #open(id: string): Linkable {
    const path = withoutQuery(id);
    if (!path.startsWith('/')) return exportsOf(() => this.provided(id), id);
    if (/\.(?:json|node)$/.test(path)) return exportsOf(() => this.#commonJs.load(path, false));
    const file = this.#file(path);
    if (file.links === undefined) {
      const load = (): ((name: string) => unknown) => {
        const exports = this.#commonJs.load(path, false) as Readonly<Record<string, unknown>> | undefined;
        // It was written with `export default`.
        const hasOwnDefault = isTyped(path) && exports?.__esModule === true;
        return (name) => (name === 'default' && !hasOwnDefault ? exports : exports?.[name]);
      };
      return { names: () => this.#project.exportNames(file), load };
    }
    // Tools that run TypeScript give it `require` and `__dirname` in any kind of module.
    const parameters = (): readonly unknown[] =>
      isTyped(path) ? this.#parameters(this.#commonJs.moduleAt(path, id === this.#entry), path) : [];
    return {
      links: file.links,
      isTyped: isTyped(path),
      start: (record) => file.instantiate(...this.#scope(path, record), ...parameters())() as Iterator<unknown>,
      meta: () =>
        Object.assign(Object.create(null) as object, {
          dirname: posix.dirname(path),
          filename: path,
          main: id === this.#entry,
          resolve: (specifier: string) => this.#addressOf(specifier, path),
          url: pathToFileURL(path).href + id.slice(path.length),
        }),
    };
  }

  /** `import.meta.resolve`, for which a relative path need not exist. */
  #addressOf(specifier: string, from: string): string {
    if (isPath(specifier)) return new URL(specifier, pathToFileURL(from)).href;
    const id = this.#imported(specifier, from);
    return id.startsWith('/') ? pathToFileURL(id).href : id;
  }
}

/** A module whose names are known only from its value. @param builtin has further names, which may be imported although they are not simulated */
function exportsOf(load: () => unknown, builtin = ''): OtherModule {
  let names: ReadonlySet<string> | undefined;
  return {
    names: () => (names ??= new Set(['default', ...Object.keys(load() ?? {}), ...Object.keys(process.getBuiltinModule(builtin) ?? {})])),
    load: () => {
      const exports = load() as Readonly<Record<string, unknown>>;
      return (name) => (name === 'default' ? exports : exports[name]);
    },
  };
}
