/**
 * Bundles what runs in the page of a failure: its script, its style, and the simulator with Kelpie's scenarios. A page contains them, so each
 * is one text.
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { bundleWithNotices } from './bundle-notices.js';

/** @param {string} root folder of the sources. @param {string} out folder of the build, in which everything is compiled already. */
export async function buildPage(root, out) {
  const { PAGE_BUILD } = await import(pathToFileURL(join(out, 'runner', 'pages', 'page-build.js')).href);
  const page = join(root, 'reports', 'page');
  await bundleWithNotices({
    absWorkingDir: root,
    entryPoints: {
      page: join(page, 'browser', 'main.ts'),
      style: join(page, 'browser', 'style.css'),
      simulator: join(root, 'runner', 'pages', 'simulator', 'kelpie-simulator.ts'),
    },
    outdir: join(out, 'reports', 'page', 'assets'),
    ...PAGE_BUILD,
    logLevel: 'warning',
  });
}
