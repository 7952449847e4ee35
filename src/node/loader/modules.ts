/** What `require` returns in a program that runs as a process of its own: Node's modules, with the parts that each process has for itself. */
import { createRequire, isBuiltin } from 'node:module';
import type { Database } from '../../core/ports.js';
import { foundationdb } from '../foundationdb.js';
import type { Agents } from '../http/http.js';
import { pathsFrom, urlsFrom } from './own-paths.js';
import type { OwnProcess } from '../process/own-process.js';

const nodesRequire = createRequire(import.meta.url);

/** A plain copy with other properties, because programs change modules, and copy their properties. */
const copyWith = (name: string, properties: PropertyDescriptorMap): object =>
  Object.defineProperties({}, { ...Object.getOwnPropertyDescriptors(nodesRequire(name) as object), ...properties });

const values = (properties: Readonly<Record<string, unknown>>): PropertyDescriptorMap =>
  Object.fromEntries(
    Object.entries(properties).map(([key, value]) => [key, { value, writable: true, enumerable: true, configurable: true }]),
  );

/** An accessor, so that a program can replace the agent of its requests. */
const agentOf = (agents: Agents, key: 'http' | 'https'): PropertyDescriptorMap => ({
  globalAgent: {
    get: () => agents[key],
    set: (agent: Agents['https']) => {
      agents[key] = agent;
    },
    enumerable: true,
    configurable: true,
  },
});

export interface OwnModules {
  readonly process: OwnProcess;
  /** The module `fs`. */
  readonly files: object;
  readonly agents: Agents;
  readonly database: Database;
  readonly path: string;
}

type Require = ((name: string) => unknown) & { resolve(name: string): string; readonly cache: object; main?: object };

export function requireOf({ process, files, agents, database, path }: OwnModules): Require {
  const loaded = new Map<string, unknown>();
  const paths = pathsFrom(process.cwd());
  const made: Readonly<Record<string, () => unknown>> = {
    process: () => process,
    console: () => process.console,
    http: () => copyWith('http', agentOf(agents, 'http')),
    https: () => copyWith('https', agentOf(agents, 'https')),
    module: () => copyWith('module', values({ createRequire: () => require })),
    worker_threads: () => copyWith('worker_threads', values({ isMainThread: true, parentPort: null, workerData: null, threadId: 0 })),
    cluster: () => copyWith('cluster', values({ isPrimary: true, isMaster: true, isWorker: false })),
    fs: () => files,
    'fs/promises': () => Reflect.get(files, 'promises') as unknown,
    path: () => paths,
    'path/posix': () => paths,
    url: () => urlsFrom(process.cwd()),
    foundationdb: () => foundationdb(database),
  };
  const load = (name: string): unknown => {
    const bare = name.replace(/^node:/, '');
    if (Object.hasOwn(made, bare)) return made[bare]?.();
    if (isBuiltin(name)) return nodesRequire(name);
    const why = name.endsWith('.node')
      ? 'native addons cannot be simulated'
      : 'entry modules are bundled, so name it in an import or require';
    throw Object.assign(new Error(`Cannot find module '${name}' from ${path}; ${why}`), { code: 'MODULE_NOT_FOUND' });
  };
  const require: Require = Object.assign(
    (name: string): unknown => {
      if (!loaded.has(name)) loaded.set(name, load(name));
      return loaded.get(name);
    },
    { resolve: (name: string) => name, cache: {} },
  );
  return require;
}
