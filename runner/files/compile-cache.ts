/**
 * Node's compile cache, in its usual place: the temporary directory, or `NODE_COMPILE_CACHE`. It holds for one thread, and only for modules that
 * are imported later. Node's variable would reach all threads, but also the user's simulations and child processes.
 */
import { enableCompileCache } from 'node:module';

/** Does nothing if the directory is not writable, or with `NODE_DISABLE_COMPILE_CACHE`. */
export function useCompileCache(): void {
  // V8's coverage is less precise for cached code. The loader of programs does not use this cache, so their coverage stays exact.
  if ((process.env['NODE_V8_COVERAGE'] ?? '') === '') enableCompileCache();
}
