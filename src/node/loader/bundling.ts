/** Bundles the module of a simulation with its packages into the body of a function, which can run again and again and begins with new module state each time. */
import { dirname } from 'node:path';
import type { BuildFailure, BuildOptions, BuildResult, Message } from 'esbuild';
import { UsageError } from '../../core/usage-error.js';

export interface Bundle {
  readonly code: string;
  /** True if a module has top-level await, which the function must then be able to do. */
  readonly isAsync: boolean;
}

/** The parameter of the function that stands for `import.meta.url`. */
export const MODULE_URL = 'importMetaUrl$';
const TRIES_MAX = 6;
const NOT_FOUND = /^Could not resolve "([^./][^"]*)"/;
const NO_TOP_LEVEL_AWAIT = /^Top-level await is currently not supported/;

/** Missing packages that a package of the program can do without. Requiring one throws, as in Node. */
const optionalPackages = (errors: readonly Message[]): readonly string[] =>
  errors.flatMap(({ text, location }) => {
    const [, name] = NOT_FOUND.exec(text) ?? [];
    return name !== undefined && location?.file.includes('node_modules') === true ? [name] : [];
  });

/** The first error of a build, as a message that names file and line. Errors of the compiler itself stay as they are. */
export function compileError(path: string, error: unknown, errors = (error as Partial<BuildFailure>).errors ?? []): unknown {
  const [first] = errors;
  if (first === undefined) return error;
  const { file, line, column } = first.location ?? { file: path, line: 0, column: 0 };
  return new UsageError(`'${path}' does not compile: ${file}:${line}:${column + 1}: ${first.text}`);
}

/** One try to build a program. The next one differs in what the last one could not do. */
export class Bundling {
  readonly #path: string;
  readonly #external = ['*.node'];
  #format: 'cjs' | 'esm' = 'cjs';
  #tries = 0;

  constructor(path: string) {
    this.#path = path;
  }

  get options(): BuildOptions & { readonly write: false } {
    return {
      entryPoints: [this.#path],
      bundle: true,
      platform: 'node',
      format: this.#format,
      target: 'node26',
      // Node's own import would load the real module, in real time.
      supported: { 'dynamic-import': false },
      external: this.#external,
      sourcemap: 'inline',
      sourcesContent: false,
      write: false,
      outdir: dirname(this.#path),
      logLevel: 'silent',
      define: { 'import.meta.url': MODULE_URL, 'import.meta.dirname': '__dirname', 'import.meta.filename': '__filename' },
    };
  }

  result({ outputFiles }: BuildResult): Bundle {
    // A hashbang is none inside of a function.
    const code = (outputFiles?.[0]?.text ?? '').replace(/^#!.*/, '');
    return this.#format === 'cjs' ? { code, isAsync: false } : { code: withoutImports(code), isAsync: true };
  }

  /** Prepares the next try. Throws where that would fail as well. */
  retry(error: unknown): void {
    const errors = (error as Partial<BuildFailure>).errors ?? [];
    const missing = optionalPackages(errors);
    const others = errors.filter((one) => !NO_TOP_LEVEL_AWAIT.test(one.text) && !missing.some((name) => one.text.includes(`"${name}"`)));
    if (others.length > 0 || errors.length === 0 || ++this.#tries === TRIES_MAX) throw compileError(this.#path, error, others);
    this.#external.push(...missing);
    if (errors.some(({ text }) => NO_TOP_LEVEL_AWAIT.test(text))) this.#format = 'esm';
  }
}

const IMPORT = /^import (?:([\w$]+)(?:, )?)?(?:\* as ([\w$]+)|\{([^}]*)\})?(?: from )?("[^"]+");$/gm;
const EXPORTS = /^export \{([^}]*)\};$/gm;

/** Only ES modules may have top-level await, and only functions can run again. Turns the imports and exports that a bundle still has into calls. */
function withoutImports(code: string): string {
  return code
    .replace(IMPORT, (_all, byDefault?: string, all?: string, named?: string, name = '') => {
      const names = [byDefault, all].filter((one) => one !== undefined).map((one) => `${one} = require(${name})`);
      if (named !== undefined) names.push(`{${named.replaceAll(' as ', ': ')}} = require(${name})`);
      return names.length === 0 ? `require(${name});` : `const ${names.join(', ')};`;
    })
    .replace(EXPORTS, (_all, names: string) => {
      const pairs = names.split(',').map((one) => one.trim().split(' as '));
      return `Object.assign(exports, {${pairs.map(([own = '', name = own]) => `${name}: ${own}`).join(', ')}});`;
    });
}
