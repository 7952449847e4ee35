/**
 * `module.register`. Hooks are asynchronous and linking is not, so an `import()` first takes its whole graph through the hooks, and the linker then
 * finds what they have changed. Node runs hooks in a thread of their own; here they run in the process that has registered them.
 */
import { importerAt, pathOf } from './commonjs.js';
import type { Links } from './module-text.js';
import { WORKING_DIRECTORY } from './places.js';
import { isTypeScriptHook } from './typescript-loaders.js';
import { pathToFileURL } from '../linux/file-urls.js';

/** These wrap the exports of every module, and talk to their thread. Their callers go on without them. */
const INSTRUMENTATION = /import-in-the-middle|@opentelemetry|@sentry|@apm-js-collab|dd-trace|newrelic|elastic-apm-node/;
const SCRIPT = /\.(?:[cm]?[jt]s|[jt]sx)$/;
const CONDITIONS = ['node', 'import', 'module-sync', 'node-addons'];

/** What hooks need of the loader of their process. An id is a path with its query, or the name of a module that is no file. */
export interface HooksHost {
  /** Without hooks. Throws if there is no such module. */
  locate(specifier: string, from: string): string;
  /** Without hooks. */
  import(specifier: string, from: string): Promise<object>;
  isLoaded(id: string): boolean;
  source(path: string): string;
  /** Undefined for CommonJS. Throws SyntaxError. */
  linksOf(path: string): Links | undefined;
  /** Gives the module at this path its code, whether or not there is such a file. */
  define(path: string, source: string): void;
  refuse(api: string): never;
}

type Context = Readonly<Record<string, unknown>>;
type Step<Result> = (subject: string, context: Context) => Promise<Result>;
type Hook<Result> = (subject: string, context: Context, next: (subject: string, context?: Context) => Promise<Result>) => Promise<Result>;

interface Resolved {
  readonly url: string;
  readonly format?: string | null;
}

interface Loaded {
  readonly format?: string | null;
  readonly source?: string | ArrayBuffer | Uint8Array | null;
}

interface Hooks {
  readonly initialize?: (data: unknown) => unknown;
  readonly resolve?: Hook<Resolved>;
  readonly load?: Hook<Loaded>;
}

interface RegisterOptions {
  readonly parentURL?: string | URL;
  readonly data?: unknown;
}

const withoutQuery = (id: string): string => id.replace(/\?.*/, '');

const chained = <Result>(hook: Hook<Result> | undefined, next: Step<Result>): Step<Result> =>
  hook === undefined ? next : async (subject, context) => hook(subject, context, (other, more) => next(other, { ...context, ...more }));

const textOf = (source: Loaded['source']): string | undefined =>
  typeof source === 'string' || source === undefined || source === null ? (source ?? undefined) : new TextDecoder().decode(source);

export class ImportHooks {
  readonly #host: HooksHost;
  /** What to locate instead, by the id of the importer and the specifier. */
  readonly #redirected = new Map<string, string>();
  /** By URL. Each resolves to the path of a module whose code a hook has made. */
  readonly #loads = new Map<string, Promise<string | undefined>>();
  /** The URLs of those paths. */
  readonly #urls = new Map<string, string>();
  #resolve: Step<Resolved> = async (specifier, { parentURL }) => ({ url: this.#usualUrl(specifier, this.#importerOf(String(parentURL))) });
  #load: Step<Loaded> = async (url, { format }) => this.#usualLoad(url, format);
  /** Undefined until a hook is registered. */
  #ready: Promise<unknown> | undefined;

  constructor(host: HooksHost) {
    this.#host = host;
  }

  get isUsed(): boolean {
    return this.#ready !== undefined;
  }

  register(given: string | URL, parent?: string | URL | RegisterOptions, more?: RegisterOptions): void {
    const options = typeof parent === 'string' || parent instanceof URL ? { ...more, parentURL: parent } : parent;
    const specifier = String(given);
    if (!specifier.startsWith('data:') && INSTRUMENTATION.test(specifier)) this.#host.refuse('module.register');
    const from = this.#importerOf(String(options?.parentURL ?? ''));
    const id = this.#host.locate(specifier, from);
    if (isTypeScriptHook(id)) return;
    this.#ready = Promise.resolve(this.#ready).then(async () => {
      const { initialize, resolve, load } = (await this.#host.import(specifier, from)) as Hooks;
      await initialize?.(options?.data);
      this.#resolve = chained(resolve, this.#resolve);
      this.#load = chained(load, this.#load);
    });
  }

  /** Call it before the import is linked. */
  async prepare(specifier: string, from: string, type = ''): Promise<void> {
    await this.#ready;
    await this.#visit(specifier, from, type, new Set());
  }

  /** Undefined if the hooks have changed nothing. */
  redirected(specifier: string, from: string): string | undefined {
    return this.#ready === undefined ? undefined : this.#redirected.get(`${from}\0${specifier}`);
  }

  /** @param seen the URLs that this import has reached */
  async #visit(specifier: string, from: string, type: string, seen: Set<string>): Promise<void> {
    const shared = { conditions: CONDITIONS, importAttributes: type === '' ? {} : { type } };
    const { url, format } = await this.#resolve(specifier, { ...shared, parentURL: this.#urlOf(from) });
    const loading = this.#loads.get(url) ?? this.#loadOnce(url, { ...shared, format });
    this.#loads.set(url, loading);
    const made = await loading;
    // A package that the loader serves has no URL, and keeps its name.
    const target = made === undefined ? url : pathToFileURL(made).href;
    if (made !== undefined || !this.#isUsual(url, specifier, from)) this.#redirected.set(`${from}\0${specifier}`, target);
    if (seen.has(url)) return;
    seen.add(url);

    if (!target.startsWith('file:') && !target.startsWith('data:')) return;
    const id = this.#host.locate(target, from);
    if (!SCRIPT.test(withoutQuery(id)) || this.#host.isLoaded(id)) return;
    const { requests = [], types = [] } = this.#host.linksOf(withoutQuery(id)) ?? {};
    for (const [at, request] of requests.entries()) await this.#visit(request, id, types[at] ?? '', seen);
  }

  async #loadOnce(url: string, context: Context): Promise<string | undefined> {
    const { format, source } = await this.#load(url, context);
    const code = textOf(source);
    const file = url.startsWith('file:') ? pathOf(url) : undefined;
    const isCode = file !== undefined && SCRIPT.test(file);
    if (code === undefined || ((isCode || format === 'json') && code === this.#usualSource(url))) return undefined;
    const ending = format === 'json' ? '.json' : format?.startsWith('commonjs') === true ? '.cjs' : '.mjs';
    const path = isCode ? file : `${file ?? `${WORKING_DIRECTORY}/[hook ${this.#urls.size}]`}${ending}`;
    this.#urls.set(path, url);
    this.#host.define(path, code);
    return path;
  }

  #usualLoad(url: string, format: unknown): Loaded {
    if (!/^(?:file|data):/.test(url)) return { format: 'builtin', source: null };
    const path = withoutQuery(this.#host.locate(url, `${WORKING_DIRECTORY}/_`));
    const source = Buffer.from(this.#host.source(path));
    if (typeof format === 'string') return { format, source };
    if (path.endsWith('.json')) return { format: 'json', source };
    // As in Node, the loader of CommonJS reads its files itself. So it does with assets and addons.
    return SCRIPT.test(path) && this.#isModule(path) ? { format: 'module', source } : { format: 'commonjs', source: null };
  }

  #isModule(path: string): boolean {
    try {
      return this.#host.linksOf(path) !== undefined;
    } catch {
      // A hook may be there to compile it.
      return true;
    }
  }

  #usualSource(url: string): string | undefined {
    try {
      return this.#host.source(withoutQuery(this.#host.locate(url, `${WORKING_DIRECTORY}/_`)));
    } catch {
      return undefined;
    }
  }

  #usualUrl(specifier: string, from: string): string {
    return specifier.startsWith('data:') ? specifier : this.#urlOf(this.#host.locate(specifier, from));
  }

  #isUsual(url: string, specifier: string, from: string): boolean {
    try {
      return url === this.#usualUrl(specifier, from);
    } catch {
      return false;
    }
  }

  #urlOf(id: string): string {
    const path = withoutQuery(id);
    return this.#urls.get(id) ?? (id.startsWith('/') ? pathToFileURL(path).href + id.slice(path.length) : id);
  }

  /** The URL may be that of a directory, or of no file. */
  #importerOf(url: string): string {
    return /^(?:file:|\/)/.test(url) ? importerAt(url) : `${WORKING_DIRECTORY}/_`;
  }
}
