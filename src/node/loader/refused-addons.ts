/**
 * Lets a program start without a native addon that it loads and never calls. Loading the addon throws, since many packages then use JavaScript
 * instead. Only where nothing could catch that error, the failed module of the addon's package becomes a placeholder, which throws when it is used.
 */
import { isAddonOf, withoutPlatform } from './addons.js';
import type { Project } from './project.js';
import { isPackaged } from './resolution.js';

export type Placeholder = Readonly<Record<string, unknown>>;

interface Import {
  readonly specifier: string;
  readonly from: string;
}

/** What the search needs of the loader. */
interface Modules {
  isEntry(path: string): boolean;
  /** Whether an error of this import is sure to fail the importing module too. */
  passesErrorOn(one: Import): boolean;
  refuse(api: string): never;
}

/** Its properties are placeholders too, so it can be destructured, extended and promisified. */
function placeholder(use: () => never, names: Iterable<string> = []): Placeholder {
  const target = function () {
    use();
  };
  Object.assign(target, { [Symbol.toPrimitive]: use, [Symbol.iterator]: use });
  const get = (_target: object, key: string | symbol): unknown => {
    // With `then`, it would be taken for a promise.
    if (typeof key === 'string' && key !== 'then' && !(key in target)) Reflect.set(target, key, placeholder(use));
    return Reflect.get(target, key);
  };
  // Compiled imports copy the properties that exist.
  for (const name of names) get(target, name);
  return new Proxy<object>(target, { get }) as Placeholder;
}

export class RefusedAddons {
  readonly #project: Project;
  readonly #modules: Modules;
  /** By the imported file. */
  readonly #imports = new Map<string, Import[]>();
  /** The package of the addon whose error may still be on its way up. */
  #refused: string | undefined;

  constructor(project: Project, modules: Modules) {
    this.#project = project;
    this.#modules = modules;
  }

  noteImport(path: string, specifier: string, from: string): void {
    const known = this.#imports.get(path);
    if (known === undefined) this.#imports.set(path, [{ specifier, from }]);
    else if (!known.some((one) => one.from === from)) known.push({ specifier, from });
  }

  /** Throws the refusal of the addon in this file. */
  refuse(path: string): never {
    this.#refused = this.#packageOf(path);
    return this.#modules.refuse(`the native addon of ${withoutPlatform(this.#refused)}`);
  }

  /** The exports of a module that has thrown. Undefined if its importer must get the error. */
  placeholderFor(path: string, names: () => Iterable<string>): Placeholder | undefined {
    const refused = this.#refused;
    if (refused === undefined || this.#modules.isEntry(path)) return undefined;
    const isOfAddon = (isPackaged(path) || path.endsWith('.node')) && isAddonOf(refused, this.#packageOf(path));
    if (!isOfAddon || !this.#failsProgram(path)) return undefined;

    this.#refused = undefined;
    const use = (): never => {
      // A package such as sharp calls its addon while it loads, and so becomes a placeholder in turn.
      this.#refused = refused;
      return this.#modules.refuse(`the native addon of ${withoutPlatform(refused)} in a call`);
    };
    return placeholder(use, names());
  }

  #packageOf(path: string): string {
    return this.#project.packageOf(path)?.name ?? path;
  }

  #failsProgram(path: string): boolean {
    const failing = new Set([path]);
    for (const file of failing) {
      if (this.#modules.isEntry(file)) return true;
      for (const one of this.#imports.get(file) ?? [])
        if (!failing.has(one.from) && this.#modules.passesErrorOn(one)) failing.add(one.from);
    }
    return false;
  }
}
