/** Links and evaluates the ES modules of one process. `module-text.ts` says how their code takes part. */
import { moduleError } from './commonjs.js';
import type { Foreign, JsonKeyword, Links } from './module-text.js';

/** What the linker needs to know of a module. */
export type Linkable = EsModule | OtherModule;

export interface EsModule {
  readonly links: Links;
  /** TypeScript may import a type like a value. */
  readonly isTyped: boolean;
  /** Returns the generator of the module. */
  start(record: object): Iterator<unknown> | AsyncIterator<unknown>;
  meta(): object;
  /** Its exports after it has thrown. Undefined if its importer must get the error. */
  placeholder(): Readonly<Record<string, unknown>> | undefined;
}

/** CommonJS, JSON, or one of Node's. */
export interface OtherModule {
  readonly links?: undefined;
  names(): ReadonlySet<string>;
  /** Evaluates it. Returns the function that reads a name. */
  load(): (name: string) => unknown;
  /** After `load`: the exports that Node does not detect. */
  furtherNames?(): readonly string[];
  /** Whether its namespace lists the further names, or only serves them. */
  readonly listsFurtherNames?: boolean;
}

export interface WrittenImport {
  readonly json: JsonKeyword;
  /** The value of its attribute `type`, or empty. */
  readonly type: string;
  /** Whether it takes a name other than `default`. */
  readonly takesName?: () => boolean;
}

export interface EsHost {
  /** The id of the module that a specifier names. Throws if there is none. @param written left out where the program did not write the import */
  locate(specifier: string, from: string, written?: WrittenImport): string;
  open(id: string): Linkable;
  /** JavaScript imports a name that Node does not find in a module of another kind. */
  importsUndetected(from: string, name: string): void;
}

type Setter = (value: unknown) => void;

/** An exported variable, and the variables of importers that follow it. */
class Binding {
  readonly #importers: Setter[] = [];

  constructor(public value?: unknown) {}

  follow(setter: Setter): void {
    this.#importers.push(setter);
    setter(this.value);
  }

  set(value: unknown): void {
    this.value = value;
    for (const setter of this.#importers) setter(value);
  }
}

/** A step in the search for the module that defines a name. */
interface Asked {
  readonly record: ModuleRecord;
  readonly name: string;
}

const exportsByLinks = new WeakMap<Links, ReadonlyMap<string, number | Foreign>>();

function exportsOf(links: Links): ReadonlyMap<string, number | Foreign> {
  const exports = exportsByLinks.get(links) ?? new Map(links.exports);
  exportsByLinks.set(links, exports);
  return exports;
}

class ModuleRecord {
  readonly id: string;
  readonly module: Linkable;
  needs: readonly ModuleRecord[] = [];
  setters: readonly Setter[] = [];
  steps: Iterator<unknown> | AsyncIterator<unknown> | undefined;
  state: 'new' | 'linked' | 'evaluating' | 'evaluated' | 'failed' = 'new';
  /** By the index of the getter, or by the name for a module of another kind. */
  readonly #bindings = new Map<number | string, Binding>();
  /** By the exported name, also for what it passes on. */
  readonly #found = new Map<string, Binding>();
  #getters: readonly (() => unknown)[] = [];
  #read: ((name: string) => unknown) | undefined;
  #namespace: object | undefined;
  #meta: object | undefined;
  #pending: Promise<unknown> | undefined;
  #error: unknown;

  constructor(id: string, module: Linkable) {
    this.id = id;
    this.module = module;
  }

  /** For the code of the module. */
  accessors(getters: readonly (() => unknown)[], setters: readonly Setter[]): void {
    this.#getters = getters;
    this.setters = setters;
  }

  /** For the code of the module: these variables may have changed. Returns the value. */
  publish<T>(value: T, ...indexes: readonly number[]): T {
    for (const index of indexes) {
      try {
        this.#own(index).set(this.#getters[index]?.());
      } catch {
        // An inner variable of the same name was assigned before the exported one exists.
      }
    }
    return value;
  }

  /** For the code of the module: `import.meta`. */
  get meta(): object {
    this.#meta ??= (this.module as EsModule).meta();
    return this.#meta;
  }

  get namespace(): object {
    if (this.#namespace !== undefined) return this.#namespace;
    const namespace = Object.create(null, { [Symbol.toStringTag]: { value: 'Module' } }) as object;
    this.#namespace = namespace;
    for (const name of [...new Set(this.#names(new Set()))].sort()) {
      let binding: Binding | undefined;
      Object.defineProperty(namespace, name, {
        enumerable: true,
        get: () => (binding ??= this.binding(name) ?? this.undetected(name))?.value,
      });
    }
    if (this.module.links !== undefined || this.#read !== undefined) this.#closeNamespace();
    return namespace;
  }

  #closeNamespace(): void {
    const { module } = this;
    if (this.#namespace === undefined) return;
    if (module.links === undefined) {
      const enumerable = module.listsFurtherNames === true;
      for (const name of module.furtherNames?.() ?? [])
        Object.defineProperty(this.#namespace, name, { enumerable, get: () => this.#read?.(name) });
    }
    Object.preventExtensions(this.#namespace);
  }

  /** Like `binding`, but a name that no module declares may come from any CommonJS module that this one passes on. */
  undetected(name: string, asked: Asked[] = []): Binding | undefined {
    const { links } = this.module;
    if (links === undefined) return this.#own(name);
    if (asked.some((one) => one.record === this && one.name === name)) return undefined;
    asked.push({ record: this, name });
    const source = exportsOf(links).get(name);
    if (typeof source === 'object') return this.needs[source[0]]?.undetected(source[1], asked);
    const candidates = name === 'default' ? [] : links.stars.flatMap((request) => this.needs[request]?.undetected(name, asked) ?? []);
    if (candidates.length === 0) return undefined;
    const first = new Binding();
    for (const candidate of candidates) candidate.follow((value) => first.set(first.value ?? value));
    return first;
  }

  /** Undefined if the module does not export the name. @param isLenient whether any property of CommonJS exports counts */
  binding(name: string, isLenient = false, asked: Asked[] = []): Binding | undefined {
    if (name === '*') return new Binding(this.namespace);
    const { module } = this;
    if (module.links === undefined) return isLenient || module.names().has(name) ? this.#own(name) : undefined;
    const known = this.#found.get(name);
    // Modules that pass a name round in a circle do not define it.
    if (known !== undefined || asked.some((one) => one.record === this && one.name === name)) return known;
    asked.push({ record: this, name });
    const found = this.#search(module, name, asked);
    asked.pop();
    if (found !== undefined) this.#found.set(name, found);
    return found;
  }

  #search({ links, isTyped }: EsModule, name: string, asked: Asked[]): Binding | undefined {
    const source = exportsOf(links).get(name);
    if (typeof source === 'number') return this.#own(source);
    if (source !== undefined) return this.needs[source[0]]?.binding(source[1], isTyped, asked);
    for (const request of name === 'default' ? [] : links.stars) {
      const found = this.needs[request]?.binding(name, false, asked);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Whether it, or a module that it imports, has top-level await that has not ended. */
  waits(seen = new Set<ModuleRecord>()): boolean {
    if (seen.has(this) || (this.state === 'evaluated' && this.#pending === undefined)) return false;
    seen.add(this);
    return this.module.links?.isAsync === true || this.needs.some((need) => need.waits(seen));
  }

  /** Returns a promise only if there is something to wait for. */
  evaluate(): Promise<unknown> | undefined {
    if (this.state === 'failed') throw this.#error;
    if (this.state !== 'linked') return this.#pending;
    this.state = 'evaluating';
    try {
      const waiting = this.needs.flatMap((need) => need.evaluate() ?? []);
      const pending = waiting.length === 0 ? this.#run() : Promise.all(waiting).then(() => this.#run());
      this.#pending = pending?.then(() => (this.#pending = undefined));
    } catch (error) {
      this.state = 'failed';
      this.#error = error;
      throw error;
    }
    this.state = 'evaluated';
    return this.#pending;
  }

  #run(): Promise<unknown> | undefined {
    const { module } = this;
    if (module.links !== undefined) {
      const step = this.#runCode(module);
      return module.links.isAsync ? (step as Promise<unknown>) : undefined;
    }
    const read = module.load();
    this.#read = read;
    this.#closeNamespace();
    for (const [name, binding] of this.#bindings) binding.set(read(String(name)));
    return undefined;
  }

  #runCode(module: EsModule): unknown {
    try {
      return this.steps?.next();
    } catch (error) {
      const exports = module.placeholder();
      if (exports === undefined) throw error;
      for (const [name, source] of module.links.exports) if (typeof source === 'number') this.#own(source).set(exports[name]);
      return undefined;
    }
  }

  #own(key: number | string): Binding {
    const known = this.#bindings.get(key);
    if (known !== undefined) return known;
    const binding = new Binding(this.#read?.(String(key)));
    this.#bindings.set(key, binding);
    return binding;
  }

  #names(seen: Set<ModuleRecord>): readonly string[] {
    const { module } = this;
    if (seen.has(this)) return [];
    seen.add(this);
    if (module.links === undefined) return [...module.names()];
    const passedOn = module.links.stars.flatMap((request) => (this.needs[request] as ModuleRecord).#names(seen));
    return [...exportsOf(module.links).keys(), ...passedOn.filter((name) => name !== 'default')];
  }
}

export class EsModules {
  readonly #host: EsHost;
  readonly #records = new Map<string, ModuleRecord>();
  /** An asynchronous generator needs a microtask to reach its first `yield`. */
  #starting: unknown[] = [];

  constructor(host: EsHost) {
    this.#host = host;
  }

  /** `import()`. Resolves to the namespace. */
  async import(specifier: string, from: string, written?: WrittenImport): Promise<object> {
    await Promise.resolve();
    const id = this.#host.locate(specifier, from, written);
    const record = this.#linked(id);
    if (this.#starting.length > 0) await Promise.all(this.#starting);
    this.#starting = [];
    await record.evaluate();
    return record.namespace;
  }

  has(id: string): boolean {
    return this.#records.has(id);
  }

  /** `require` of an ES module. */
  require(path: string): unknown {
    const record = this.#linked(path);
    if (record.waits()) {
      throw moduleError('ERR_REQUIRE_ASYNC_MODULE', `require() cannot load ${path}, because it has top-level await; use import()`);
    }
    void record.evaluate();
    const { namespace } = record;
    if ('module.exports' in namespace) return namespace['module.exports'];
    if (!('default' in namespace) || '__esModule' in namespace) return namespace;
    return Object.create(null, { ...Object.getOwnPropertyDescriptors(namespace), __esModule: { value: true, enumerable: true } });
  }

  #record(id: string): ModuleRecord {
    const record = this.#records.get(id) ?? new ModuleRecord(id, this.#host.open(id));
    this.#records.set(id, record);
    return record;
  }

  #linked(id: string): ModuleRecord {
    const record = this.#record(id);
    const fresh: ModuleRecord[] = [];
    try {
      this.#start(record, fresh);
      for (const one of fresh) connect(one, this.#host);
    } catch (error) {
      for (const one of fresh) this.#records.delete(one.id);
      throw error;
    }
    return record;
  }

  #start(record: ModuleRecord, fresh: ModuleRecord[]): void {
    const { module } = record;
    if (record.state !== 'new') return;
    record.state = 'linked';
    if (module.links === undefined) return;
    fresh.push(record);
    const { links } = module;
    record.needs = links.requests.map((specifier, at) => this.#record(this.#host.locate(specifier, record.id, writtenImport(links, at))));
    record.steps = module.start(record);
    const first = record.steps.next();
    if (module.links.isAsync) this.#starting.push(first);
    record.publish(undefined, ...module.links.hoisted);
    for (const need of record.needs) this.#start(need, fresh);
  }
}

function writtenImport({ jsonKeywords, types, imports, exports }: Links, request: number): WrittenImport {
  const isName = (one: number | Foreign): boolean =>
    typeof one !== 'number' && one[0] === request && one[1] !== 'default' && one[1] !== '*';
  return {
    json: jsonKeywords[request] ?? '',
    type: types[request] ?? '',
    takesName: () => imports.some(isName) || exports.some(([, source]) => isName(source)),
  };
}

function connect({ id, module, needs, setters }: ModuleRecord, host: EsHost): void {
  const { links, isTyped } = module as EsModule;
  for (const [index, [request, name]] of links.imports.entries()) {
    const declared = needs[request]?.binding(name);
    const binding = declared ?? needs[request]?.undetected(name);
    if (binding !== declared && !isTyped) host.importsUndetected(id, name);
    if (binding !== undefined) binding.follow(setters[index] as Setter);
    // The metadata of decorators keeps the imports of interfaces.
    else if (!isTyped) {
      throw new SyntaxError(`The requested module '${links.requests[request]}' does not provide an export named '${name}' (in ${id})`);
    }
  }
}
