/** Writes the page of a storm, beside the pages of its failures. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { maskedData } from '../../reports/credentials.js';
import { stormPage } from '../../reports/page/storm-page.js';
import { withoutPaths } from '../../reports/page/without-paths.js';
import type { StormReport } from '../../reports/storm-report.js';
import { writeResult } from '../files/write-whole.js';
import { ownFolders, pageAssets } from './failure-file.js';

/** Where `storm --out` keeps the failures, inside of its folder. Their names begin with the number of the group. */
const FAILURES = 'failures';

/** Writes `index.html` and resolves to its path. */
export async function writeStormPage(folder: string, storm: StormReport): Promise<string> {
  const files = await readdir(join(folder, FAILURES)).catch(() => []);
  const pages = storm.failures.map((_, place) => {
    const file = files.find((name) => name.endsWith('.html') && Number.parseInt(name, 10) === place + 1);
    return file === undefined ? undefined : `${FAILURES}/${file}`;
  });
  const path = join(folder, 'index.html');
  const { style } = await pageAssets();
  const shown = JSON.parse(withoutPaths(JSON.stringify(maskedData(storm)), ownFolders())) as StormReport;
  await writeResult(path, 'page', stormPage({ storm: shown, pages, style }));
  return path;
}
