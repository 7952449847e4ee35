/** Loads a second copy of a module of this package, in which some source files are edited. */
import { hash } from 'node:crypto';
import { createRequire } from 'node:module';
import { compileFunction } from 'node:vm';
import type { Edit } from '../../../src/core/known-bug.js';
import { addressOfBundle, cacheBundle, cachedCode } from './bundle-cache.js';

/** By their paths from the root of the package, or as packages by their names: the modules that the copy takes from the running program. */
export type SharedModules = ReadonlyMap<string, object>;

/** A copy takes some megabytes, and `bugs` loads one for each known bug. */
const KEPT_MAX = 4;
const NAME_LENGTH = 16;

/** By name, the least recently used first. */
const loaded = new Map<string, Promise<unknown>>();

/**
 * Resolves to the exports of the copy. Rejects with UsageError for an edit that does not fit.
 * @param entry a path from the root of the package
 */
export function editedModule(entry: string, edits: readonly Edit[], shared: SharedModules): Promise<unknown> {
  const order = { entry, edits, shared: [...shared.keys()] };
  const name = hash('sha1', JSON.stringify(order)).slice(0, NAME_LENGTH);
  const bundled = async (): Promise<string> => {
    // Only here: a cached bundle needs no compiler.
    const { editedBundle } = await import('./edited-bundle.js');
    const bundle = await editedBundle(order);
    await cacheBundle(name, bundle);
    return bundle.code;
  };
  const load = async (): Promise<unknown> => evaluate(cachedCode(name) ?? (await bundled()), addressOfBundle(name), shared);
  const copy = loaded.get(name) ?? load();
  loaded.delete(name);
  loaded.set(name, copy);
  for (const oldest of [...loaded.keys()].slice(0, -KEPT_MAX)) loaded.delete(oldest);
  return copy;
}

/** Unlike `import`, this needs no file beside the packages, and the copy can be freed. */
function evaluate(code: string, address: string, shared: SharedModules): unknown {
  const requirePackage = createRequire(address);
  const module = { exports: {} };
  const run = compileFunction(code, ['module', 'require'], { filename: address }) as (...given: readonly unknown[]) => void;
  run(module, (path: string): unknown => shared.get(path) ?? requirePackage(path));
  return module.exports;
}
