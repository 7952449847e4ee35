/**
 * Evaluates the modules of a simulation anew for each run, so that caches, pools and singletons of one run are unknown to the next. Their
 * top-level code runs in the simulated process that asks for them. Time and randomness are simulated there, but files are read from the real disk,
 * because packages keep data beside their code.
 */
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { pathToFileURL } from 'node:url';
import { actingAs, loading, NOT_PROVIDED, through, unguarded } from '../../sim/guard/gate.js';
import { noteGivenPath } from '../real-inputs.js';
import { type Bundle, MODULE_URL } from './bundling.js';
import { compileMapped } from './mapped-function.js';

const PARAMETERS = ['exports', 'require', 'module', '__filename', '__dirname', MODULE_URL] as const;
/** Only what returns at once: time stands still for the others. */
const FILE_FUNCTION = /^fs\.\w+Sync$/;
const READ_FUNCTION = /^fs\.(?:readFile|readdir|exists|open)Sync$/;

/** Each call evaluates all modules of the bundle again. */
type CompiledBundle = (...scope: readonly unknown[]) => Promise<void> | void;

function compileBundle(path: string, { code, isAsync }: Bundle): CompiledBundle {
  const map = code.lastIndexOf('//# sourceMappingURL=');
  const [body, comment] = map === -1 ? [code, ''] : [code.slice(0, map), code.slice(map)];
  const text = `${isAsync ? 'async ' : ''}function (${PARAMETERS.join(', ')}) {${body}\n}`;
  return compileMapped(`${path}.bundle.js`, text, comment) as CompiledBundle;
}

export class OwnModules {
  readonly #path: string;
  readonly #bundle: Bundle;
  readonly #shared: ReadonlyMap<string, object>;
  #compiled: CompiledBundle | undefined;

  /** @param shared modules that all runs have in common, by the names under which the bundle requires them */
  constructor(path: string, bundle: Bundle, shared: ReadonlyMap<string, object>) {
    this.#path = path;
    this.#bundle = bundle;
    this.#shared = shared;
  }

  /** What the entry module exports. */
  async exports(): Promise<Readonly<Record<string, unknown>>> {
    const path = this.#path;
    this.#compiled ??= loading(() => compileBundle(path, this.#bundle));
    const compiled = this.#compiled;
    const nodes = unguarded(() => createRequire(path));
    const require = Object.assign((name: string): unknown => this.#shared.get(name) ?? nodes(name), nodes);
    const module = { exports: {} as Readonly<Record<string, unknown>>, id: path, filename: path, require };
    const { exports } = module;
    await actingAs(
      ({ provide, ...ambient }) => ({
        ...ambient,
        // Programs that draw nothing at their top level must have the same randomness afterwards.
        random: ambient.random.fork('modules'),
        provide: (api, call) => {
          if (READ_FUNCTION.test(api)) unguarded(() => noteGivenPath(call.args[0]));
          if (FILE_FUNCTION.test(api)) return unguarded(() => through(call.original, call.receiver, call.args, call.newTarget));
          return provide === undefined ? NOT_PROVIDED : provide(api, call);
        },
      }),
      () => compiled(exports, require, module, path, dirname(path), pathToFileURL(path).href),
    );
    return module.exports;
  }
}
