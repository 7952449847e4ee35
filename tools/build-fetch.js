/** Bundles the `fetch` of undici as Node's own build does. The scenario `kelpie-node` uses it, so that its runs are the same on every Node. */
import { join } from 'node:path';
import { bundleWithNotices } from './bundle-notices.js';

export async function buildFetch(root, out) {
  await bundleWithNotices({
    entryPoints: ['undici/index-fetch.js'],
    absWorkingDir: root,
    outfile: join(out, 'fetch.cjs'),
    bundle: true,
    platform: 'node',
    keepNames: true,
    define: { esbuildDetection: '1' },
  });
}
