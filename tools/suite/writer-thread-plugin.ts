/** Tests run from the sources, but a worker thread cannot load TypeScript. This plugin of Vitest bundles the thread of the embedded store. */
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { buildSync } from 'esbuild';
import type { Plugin } from 'vitest/config';

const isWriter = (path: string): boolean => path.endsWith('/src/real/embedded/writer.ts');

export const writerThreadPlugin = (): Plugin => ({
  name: 'writer-thread',
  enforce: 'pre',
  configureVitest(context) {
    // A cached transform would leave the bundle out of date.
    context.defineCacheKeyGenerator(({ id }) => (isWriter(id) ? false : undefined));
  },
  transform(source, path) {
    if (!isWriter(path)) return undefined;
    // Inside the project, so that the bundle finds its packages.
    const bundle = join(path, '../../../../.kelpie-dst/writer-thread.js');
    const entryPoints = [join(path, '../writer-thread.ts')];
    const { outputFiles } = buildSync({ entryPoints, bundle: true, format: 'esm', platform: 'node', packages: 'external', write: false });
    mkdirSync(dirname(bundle), { recursive: true });
    // Another run of the tests may be loading the file.
    writeFileSync(`${bundle}.${process.pid}`, outputFiles[0]?.contents ?? '');
    renameSync(`${bundle}.${process.pid}`, bundle);
    return { code: source.replace("'./writer-thread.js', import.meta.url", `'${pathToFileURL(bundle).href}'`), map: null };
  },
});
