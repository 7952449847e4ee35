/** Loads `run-worker.ts` through the compile cache. */
import { useCompileCache } from '../files/compile-cache.js';

useCompileCache();
await import('./run-worker.js');
