/** Bundles a user's module with its packages, so that threads can evaluate all of it anew for each run. */
import { readFileSync } from 'node:fs';
import type { Plugin } from 'esbuild';
import { type Bundle, Bundling } from '../../src/node/loader/bundling.js';
import { OwnModules } from '../../src/node/loader/own-modules.js';
import { bundleFolder, noteBundled, ownExports, storeBundle } from './bundle.js';
import { ownPlaces } from './own-places.js';

/** This package is the same for the program and the tool. */
const oneCopy: Plugin = {
  name: 'one-copy',
  setup(build) {
    const own = ownExports();
    build.onResolve({ filter: /^kelpie-dst(?:\/|$)/ }, ({ path }) => ({ path: own.get(path) ?? path, external: true }));
  },
};

/** Writes the bundle to a file. Undefined for a module whose packages cannot be bundled: these keep their state from run to run. */
export async function bundleProgram(entry: string): Promise<string | undefined> {
  const { build } = await import('esbuild');
  const bundling = new Bundling(entry);
  let bundle: Bundle | undefined;
  while (bundle === undefined) {
    try {
      const built = await build({ ...bundling.options, metafile: true, plugins: [oneCopy, ownPlaces] });
      noteBundled(built.metafile);
      bundle = bundling.result(built);
    } catch (error) {
      try {
        bundling.retry(error);
      } catch {
        return undefined;
      }
    }
  }
  return storeBundle(bundleFolder(entry), 'json', Buffer.from(JSON.stringify(bundle)));
}

/** The modules of a bundle that `bundleProgram` has written. */
export async function programModules(entry: string, file: string): Promise<OwnModules> {
  const addresses = [...new Set(ownExports().values())];
  const shared = new Map<string, object>();
  const bundle = JSON.parse(readFileSync(file, 'utf8')) as Bundle;
  for (const address of addresses)
    if (bundle.code.includes(JSON.stringify(address))) shared.set(address, (await import(address)) as object);
  // Undici keeps its connections in the global object, unless Node's own are there. So Node has to put them there before the first run.
  if (bundle.code.includes('undici.globalDispatcher')) void new Response();
  return new OwnModules(entry, bundle, shared);
}
