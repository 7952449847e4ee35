/**
 * What a program that runs as a process gets for a function that cannot be simulated: an error that it can catch, as on a platform without that
 * feature. Packages probe for optional features in this way. The run then has a caveat, since the program may have skipped something.
 */
import type { RunningProcess } from '../core/environment.js';

const REMEDIES: readonly (readonly [api: RegExp, remedy: string])[] = [
  [/^(?:child_process|cluster)\./, "start each process as a host of its own: sim.host('worker', './worker.js')"],
  [
    /^worker_threads\.|^Atomics\./,
    "do the work in the main thread, or replace the module that starts the thread with the option 'modules'",
  ],
  [/^dgram\./, "UDP is not simulated; replace the module that uses it with the option 'modules'"],
  [/^SQLite/, 'use the package node-sqlite3-wasm, whose files are on the simulated disk'],
  [/^net\./, 'use a port or a path, not a descriptor or a handle'],
  [/^the native addon/, "if it only computes, name its package in the option 'addons'; otherwise replace it with the option 'modules'"],
  [/^module\.register|^import of/, 'import files and packages directly; TypeScript needs no hook here'],
  [/^(?:crypto|ECDH|DiffieHellman)/, "no seed can repeat it; make the key before the run, and pass it in the option 'files' or 'env'"],
];
const OTHER_REMEDY = "replace the module that calls it with the option 'modules' of sim.host";

export function refusalOf(process: RunningProcess, api: string): Error {
  const remedy = REMEDIES.find(([names]) => names.test(api))?.[1] ?? OTHER_REMEDY;
  process.caveat({
    id: `refused/${api}`,
    text: `A program used ${api}, which cannot be simulated, and got an error. If it needs that: ${remedy}.`,
  });
  return Object.assign(new Error(`host ${process.node} used ${api}, which cannot be simulated; ${remedy}`), {
    code: 'ERR_FEATURE_UNAVAILABLE_ON_PLATFORM',
  });
}
