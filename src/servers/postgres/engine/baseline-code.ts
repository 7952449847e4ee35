/**
 * Keeps V8 from optimising WebAssembly. Optimising PostgreSQL takes a gigabyte, and more CPU time than it saves on short statements. V8 has no such
 * setting for one module: it reads the flags whenever a function is first called. So they are set only in a process that starts PostgreSQL.
 */
import { setFlagsFromString } from 'node:v8';

/** Since Node 24, unoptimised WebAssembly counts its calls for later inlining, which takes a fifth of PostgreSQL's time. */
const WITHOUT_CALL_COUNTS = ['--no-wasm-inlining', '--no-wasm-inlining-call-indirect'];

export const BASELINE_FLAGS: readonly string[] = [
  '--no-wasm-dynamic-tiering',
  '--no-wasm-tier-up',
  ...(Number.parseInt(process.versions.node, 10) >= 24 ? WITHOUT_CALL_COUNTS : []),
];

/** Call it before PGlite is compiled. It holds for all threads of the process from then on. */
export function keepBaselineCode(): void {
  for (const flag of BASELINE_FLAGS) setFlagsFromString(flag);
}
