/** Finds and bundles an entry module, and compiles it to a function that each process evaluates anew. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { loading } from '../../sim/guard/gate.js';
import { type Bundle, Bundling, MODULE_URL } from './bundling.js';
import { type CompiledBundle, compileBundle } from './compiled-bundle.js';
import { projectFolder } from './project-folder.js';
import { UsageError } from '../../core/usage-error.js';

/** What the code of an entry module finds as its own, instead of what belongs to the thread. */
export interface ModuleScope {
  readonly exports: object;
  readonly require: unknown;
  readonly module: object;
  readonly __filename: string;
  readonly __dirname: string;
  readonly process: unknown;
  readonly console: unknown;
  readonly global: unknown;
  readonly globalThis: unknown;
}

export interface EntryFile {
  /** As the program sees it: the same on every machine, whatever folder the project is in. */
  readonly path: string;
  /** Runs the module. Resolves when its top-level code has run. */
  evaluate(scope: ModuleScope): Promise<void>;
}

const SCOPE = ['exports', 'require', 'module', '__filename', '__dirname', 'process', 'console', 'global', 'globalThis'] as const;
/** Where the project of a program is on its machine. */
export const WORKING_DIRECTORY = '/app';

/** Packages that `require` serves itself. */
const STAND_INS: readonly string[] = ['foundationdb'];

const require = createRequire(import.meta.url);
const FRAME = /(?:\(|at (?:async )?)((?:file:\/\/|[a-z]:\\|\/)(?:[^()]|\([^()]*\))*?):\d+:\d+\)?$/i;

/** The file of the code that called this function. */
export function fileOfCaller(called: (...args: never) => unknown): string | undefined {
  const holder: { stack?: string } = {};
  Error.captureStackTrace(holder, called);
  const [, address] = FRAME.exec(holder.stack?.split('\n')[1]?.trim() ?? '') ?? [];
  if (address === undefined) return undefined;
  return address.startsWith('file:') ? fileURLToPath(address) : address;
}

function folderOfCaller(called: (...args: never) => unknown): string | undefined {
  const file = fileOfCaller(called);
  return file === undefined ? undefined : dirname(file);
}

/** A module that is written in TypeScript may be named as it is imported, with `.js`. */
const withSource = (path: string): readonly string[] => [path, path.replace(/\.([cm]?)js$/, '.$1ts')];

function locate(name: string, called: (...args: never) => unknown): string {
  const given = name.startsWith('file:') ? fileURLToPath(name) : name;
  const folders = [...new Set([folderOfCaller(called) ?? process.cwd(), process.cwd()])];
  const found = folders.flatMap((folder) => withSource(resolve(folder, given))).find((path) => existsSync(path));
  if (found === undefined) throw new UsageError(`there is no entry module '${name}' in ${folders.join(' or ')}`);
  return found;
}

function bundle(path: string): Bundle {
  // Loaded only here: simulations without entry modules need no compiler.
  const { buildSync } = require('esbuild') as typeof import('esbuild');
  const bundling = new Bundling(path, STAND_INS);
  for (;;) {
    try {
      return bundling.result(buildSync(bundling.options));
    } catch (error) {
      bundling.retry(error);
    }
  }
}

/** Compiled once for the thread. */
const compiled = new Map<string, CompiledBundle>();

/** @param called the function whose caller the path is relative to. */
export function entryFile(name: string, called: (...args: never) => unknown): EntryFile {
  return loading(() => {
    const path = locate(name, called);
    const code = compiled.get(path) ?? compileBundle(path, bundle(path), [...SCOPE, MODULE_URL]);
    compiled.set(path, code);
    const own = join(WORKING_DIRECTORY, relative(projectFolder(dirname(path)), path));
    const url = pathToFileURL(own).href;
    return {
      path: own,
      evaluate: async (scope) => code(...SCOPE.map((key) => scope[key]), url),
    };
  });
}
