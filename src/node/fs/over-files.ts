/** Members of `fs` that Node writes in JavaScript over the others. Node's own code runs here, over the simulated disk. */
import type { Dirent } from 'node:fs';
import { pathsFrom } from '../loader/own-paths.js';
import { nodeSources } from '../node-sources.js';
import { callbackOf } from './arguments.js';

interface Glob {
  glob(): AsyncIterable<string | Dirent>;
  globSync(): (string | Dirent)[];
}

type Module = Record<string, unknown>;

export function addCodeOverFiles(fs: Module, promises: Module, workingDirectory: () => string): void {
  let sources: ReturnType<typeof nodeSources> | undefined;
  const source = (name: string): Readonly<Module> => {
    sources ??= nodeSources({ fs, 'fs/promises': promises, path: pathsFrom(workingDirectory) });
    return sources(name);
  };
  const search = (pattern: unknown, options: unknown): Glob =>
    Reflect.construct(source('internal/fs/glob')['Glob'] as () => void, [pattern, options]) as Glob;

  fs['globSync'] = (pattern: unknown, options?: unknown) => search(pattern, options).globSync();
  fs['glob'] = (pattern: unknown, ...rest: unknown[]): void => {
    const [options, last] = typeof rest[0] === 'function' ? [undefined, rest[0]] : rest;
    const callback = callbackOf(last);
    Array.fromAsync(search(pattern, options).glob()).then((found) => callback(null, found), callback);
  };
  promises['glob'] = async function* glob(pattern: unknown, options?: unknown): AsyncGenerator<string | Dirent> {
    yield* search(pattern, options).glob();
  };
  // Evaluating the class takes milliseconds, so that waits for its first use.
  fs['Utf8Stream'] = function Utf8Stream(options: unknown): object {
    const Base = source('internal/streams/fast-utf8-stream') as unknown as new (options: unknown) => object;
    Object.setPrototypeOf(Utf8Stream.prototype, Base.prototype as object);
    return Reflect.construct(Base, [options], new.target) as object;
  };
}
