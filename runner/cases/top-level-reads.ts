/**
 * The top-level code of a simulation's modules runs again in each run, on a host whose disk is empty. It must find the files that it found when
 * Node loaded it, whether it reads them synchronously, with a promise or with a callback, and before or after a top-level `await`.
 */
import fs from 'node:fs';
import type { Call, Callable } from '../../src/core/ambient.js';
import { NOT_PROVIDED, running, unguarded } from '../../src/sim/guard/gate.js';
import { noteGivenPath } from '../../src/node/real-inputs.js';

const READ = /^fs(\/promises)?\.(readFile|readdir|readlink|realpath|stat|lstat|access|exists(?=Sync))(Sync)?$/;

/** Reads at once, so that the speed of the real disk cannot change the run. Errors and descriptors are left to the simulated disk. */
function readReal(api: string, { ambient, args }: Call): unknown {
  const [, promises, name, sync] = READ.exec(api) ?? [];
  if (name === undefined || typeof args[0] === 'number') return NOT_PROVIDED;
  const hasCallback = promises === undefined && sync === undefined;
  unguarded(() => noteGivenPath(args[0]));
  let value: unknown;
  try {
    value = unguarded(() => (Reflect.get(fs, `${name}Sync`) as Callable)(...(hasCallback ? args.slice(0, -1) : args)));
  } catch {
    return NOT_PROVIDED;
  }
  if (!hasCallback) return sync === undefined ? Promise.resolve(value) : value;
  ambient.after(0, () => (args.at(-1) as Callable)(null, value));
  return undefined;
}

/** Serves the reads of the running process from the real disk until its modules are loaded. */
export async function withRealReads<T>(load: () => Promise<T>): Promise<T> {
  const ambient = running();
  if (ambient?.provide === undefined) return load();
  const { provide } = ambient;
  const whileLoading: typeof provide = (api, call) => {
    const result = readReal(api, call);
    return result === NOT_PROVIDED ? provide(api, call) : result;
  };
  Object.assign(ambient, { provide: whileLoading });
  try {
    return await load();
  } finally {
    Object.assign(ambient, { provide });
  }
}
