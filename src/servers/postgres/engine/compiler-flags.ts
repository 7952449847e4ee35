/**
 * Keeps V8 from optimising PostgreSQL where that costs more than it saves. V8 has no such setting for one module: it reads the
 * flags whenever a function is first called. So they are set only in a process that starts PostgreSQL.
 */
import { setFlagsFromString } from 'node:v8';

const NODE = Number.parseInt(process.versions.node, 10);

/**
 * Since Node 24, unoptimised WebAssembly counts its calls for later inlining, which takes a fifth of PostgreSQL's time. These flags are only for
 * the start of a process. Later they crash it, at the next instance of a module that has run before, such as the parser of `fetch`.
 */
export const WITHOUT_CALL_COUNTS = NODE >= 24 ? ['--no-wasm-inlining', '--no-wasm-inlining-call-indirect'] : [];

/** In Node 24, optimising PostgreSQL takes a gigabyte. */
export const NEVER_OPTIMISED: readonly string[] = ['--no-wasm-dynamic-tiering', '--no-wasm-tier-up'];

/** In Node 26 it takes little memory, and pays after about eight seeds. */
let isOptimised = NODE >= 26;

/** For a thread that runs a single seed. Call it before `tuneCompiler`. */
export function expectFewRuns(): void {
  isOptimised = false;
}

/** Call it before PGlite is compiled. It holds for all threads of the process from then on. */
export function tuneCompiler(): void {
  if (!isOptimised) for (const flag of NEVER_OPTIMISED) setFlagsFromString(flag);
}

/** Call it first in a program. It does nothing after a preloaded module, which may have run WebAssembly. */
export function stopCountingCalls(): void {
  const options = [...process.execArgv, process.env['NODE_OPTIONS'] ?? ''].join(' ');
  if (/(?:^|\s)(?:-r\b|--require|--import|--(?:experimental-)?loader)/.test(options)) return;
  for (const flag of WITHOUT_CALL_COUNTS) setFlagsFromString(flag);
}
