/** Bundles the scripts and the style of pages. A page contains them, so each is one file. */
import { join } from 'node:path';
import { bundleWithNotices } from './bundle-notices.js';

/** @param {string} root directory of the sources. @param {string} out directory of the build. */
export async function buildPage(root, out) {
  const browser = join(root, 'reports', 'page', 'browser');
  await bundleWithNotices({
    absWorkingDir: root,
    entryPoints: { page: join(browser, 'main.ts'), storm: join(browser, 'storm.ts'), style: join(browser, 'style.css') },
    outdir: join(out, 'reports', 'page', 'assets'),
    bundle: true,
    platform: 'browser',
    format: 'iife',
    target: 'es2022',
    minify: true,
    charset: 'utf8',
    legalComments: 'none',
    logLevel: 'warning',
  });
}
