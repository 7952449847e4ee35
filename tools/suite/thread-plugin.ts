/** Tests run from the sources, but a worker thread cannot load TypeScript. This plugin of Vitest bundles the threads that such tests start. */
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { buildSync } from 'esbuild';
import type { Plugin } from 'vitest/config';

/** The file that starts a thread, and how it names the thread's file. */
const THREADS = [
  ['/src/real/embedded/writer.ts', './writer-thread.js'],
  ['/runner/tla/model-checkers/embedded.ts', '../evaluator/search-thread.js'],
] as const;

const threadOf = (path: string) => THREADS.find(([starter]) => path.endsWith(starter));

export const threadPlugin = (): Plugin => ({
  name: 'threads',
  enforce: 'pre',
  configureVitest(context) {
    // A cached transform would leave the bundle out of date.
    context.defineCacheKeyGenerator(({ id }) => (threadOf(id) === undefined ? undefined : false));
  },
  transform(source, path) {
    const [starter, thread] = threadOf(path) ?? [];
    if (starter === undefined || thread === undefined) return undefined;
    // Inside the project, so that the bundle finds its packages.
    const bundle = join(path.slice(0, -starter.length), '.kelpie-dst', basename(thread));
    const entryPoints = [join(dirname(path), thread.replace(/\.js$/, '.ts'))];
    const { outputFiles } = buildSync({ entryPoints, bundle: true, format: 'esm', platform: 'node', packages: 'external', write: false });
    mkdirSync(dirname(bundle), { recursive: true });
    // Another run of the tests may be loading the file.
    writeFileSync(`${bundle}.${process.pid}`, outputFiles[0]?.contents ?? '');
    renameSync(`${bundle}.${process.pid}`, bundle);
    return { code: source.replace(`'${thread}', import.meta.url`, `'${pathToFileURL(bundle).href}'`), map: null };
  },
});
