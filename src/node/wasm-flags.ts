/**
 * Lets V8 optimise a large module of WebAssembly, such as PostgreSQL, only where that saves more than it costs. A flag holds for all WebAssembly
 * of its process. So our commands may set one at their start, and the library only when it starts such a module. None changes what a program does.
 */
import { setFlagsFromString } from 'node:v8';

/**
 * Unoptimised WebAssembly counts its calls for later inlining, which takes a fifth of PostgreSQL's time. These flags are only for
 * the start of a process. Later they crash it, at the next instance of a module that has run before, such as the parser of `fetch`.
 */
export const WITHOUT_CALL_COUNTS = ['--no-wasm-inlining', '--no-wasm-inlining-call-indirect'];

/** For a process that may run few seeds or many. The number is about how many bytes of code a function executes before V8 optimises it. */
export const OPTIMISED_LATE = '--wasm-tiering-budget=400000000';
const NEVER_OPTIMISED = ['--no-wasm-dynamic-tiering', '--no-wasm-tier-up'];
/** Optimising pays after about so many. */
const FEW_RUNS = 10;

let hasFewRuns = false;

/** For a command that knows about how many runs it makes. Call it before `tuneCompiler`, in the same thread. */
export function expectRuns(count: number): void {
  hasFewRuns = count <= FEW_RUNS;
}

/** For a command that makes a few runs, unless they turn out to need a search. Call it before the threads start. */
export function optimiseLate(): void {
  setFlagsFromString(OPTIMISED_LATE);
}

/** Call it before a large module is compiled. */
export function tuneCompiler(): void {
  if (hasFewRuns) for (const flag of NEVER_OPTIMISED) setFlagsFromString(flag);
}

/**
 * V8 never optimises a function of WebAssembly that is first called between this call and that of its result. It is meant for the SQL parser,
 * whose one function takes Node 24 three seconds and 1.2 GB.
 */
export function suspendOptimising(): () => void {
  // Only the function with this index may be optimised, and that is an import.
  setFlagsFromString('--wasm-tier-up-filter=0');
  return () => setFlagsFromString('--wasm-tier-up-filter=-1');
}

/** Call it first in a program. It does nothing after a preloaded module, which may have run WebAssembly. */
export function stopCountingCalls(): void {
  const options = [...process.execArgv, process.env['NODE_OPTIONS'] ?? ''].join(' ');
  if (/(?:^|\s)(?:-r\b|--require|--import|--(?:experimental-)?loader)/.test(options)) return;
  for (const flag of WITHOUT_CALL_COUNTS) setFlagsFromString(flag);
}
