/** Writes the page of a storm, beside the pages of its failures. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { maskedData } from '../../reports/credentials.js';
import { listedGroups } from '../../reports/failure-groups.js';
import { stormPage } from '../../reports/page/storm-page.js';
import { withoutPaths } from '../../reports/page/without-paths.js';
import type { StormReport } from '../../reports/storm-report.js';
import { writeResult } from '../files/write-whole.js';
import { ownFolders, pageAssets } from './failure-file.js';

/** Where `storm --out` keeps the failures, inside of its folder. */
const FAILURES = 'failures';

const SAVED = z.object({ case: z.object({ scenario: z.string(), seed: z.union([z.number(), z.string()]) }) });

/** By scenario and seed. The numbers in their names are those of the groups when they were saved. */
async function savedPages(directory: string): Promise<ReadonlyMap<string, string>> {
  const pages = new Map<string, string>();
  for (const name of (await readdir(directory).catch(() => [])).filter((one) => one.endsWith('.html'))) {
    const saved = await readFile(join(directory, name.replace(/\.html$/, '.json')), 'utf8')
      .then((text) => SAVED.parse(JSON.parse(text)))
      .catch(() => undefined);
    if (saved !== undefined) pages.set(`${saved.case.scenario} ${saved.case.seed}`, `${FAILURES}/${name}`);
  }
  return pages;
}

/** Writes `index.html` and resolves to its path. */
export async function writeStormPage(folder: string, storm: StormReport): Promise<string> {
  const saved = await savedPages(join(folder, FAILURES));
  const pages = listedGroups(storm).map(({ scenario, smallest }) => saved.get(`${scenario} ${smallest.seed}`));
  const path = join(folder, 'index.html');
  const { style } = await pageAssets();
  const shown = JSON.parse(withoutPaths(JSON.stringify(maskedData(storm)), ownFolders())) as StormReport;
  await writeResult(path, 'page', stormPage({ storm: shown, pages, style }));
  return path;
}
