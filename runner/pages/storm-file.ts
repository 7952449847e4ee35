/** Writes the page of a storm, beside the pages of its failures. */
import { readdir, readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { z } from 'zod';
import { maskedData } from '../../reports/credentials.js';
import { listedGroups } from '../../reports/failure-groups.js';
import type { SavedPage } from '../../reports/page/storm-cards.js';
import { stormPage } from '../../reports/page/storm-page.js';
import type { StormReport } from '../../reports/storm-report.js';
import { slashed } from '../cases/case-module.js';
import type { Project } from '../cases/project.js';
import { writeResult } from '../files/write-whole.js';
import { commandSetting, withRelativePaths } from './command-setting.js';
import { pageAssets, replayFlagsOf } from './failure-file.js';

/** Where `storm --out` keeps the failures, inside of its directory. */
const FAILURES = 'failures';

const SAVED = z.object({
  case: z.object({ scenario: z.string(), seed: z.union([z.number(), z.string()]) }),
  files: z.record(z.string(), z.string()).default({}),
});

interface Saved extends Omit<SavedPage, 'commands'> {
  /** The files that its programs have read. */
  readonly programs: readonly string[];
}

/** By scenario and seed. The numbers in their names are those of the groups when they were saved. */
async function savedPages(directory: string): Promise<ReadonlyMap<string, Saved>> {
  const pages = new Map<string, Saved>();
  const names = await readdir(directory).catch((): string[] => []);
  for (const stem of names.filter((name) => name.endsWith('.html')).map((name) => name.slice(0, -'.html'.length))) {
    const isShrunk = names.includes(`${stem}.min.json`);
    const read = (ending: string) => readFile(join(directory, stem + ending), 'utf8').then((text) => SAVED.parse(JSON.parse(text)));
    const [own, shown] = await Promise.all([read('.json'), read(isShrunk ? '.min.json' : '.json')]).catch(() => []);
    if (own === undefined || shown === undefined) continue;
    pages.set(`${own.case.scenario} ${own.case.seed}`, {
      address: `${FAILURES}/${stem}.html`,
      isShrunk,
      programs: Object.keys(shown.files),
    });
  }
  return pages;
}

/** Only these fields are commands. All other text is the user's, and stays as it is. */
const withPortableCommands = (storm: StormReport): StormReport =>
  JSON.parse(JSON.stringify(storm), (name, value: unknown) =>
    (name === 'reproduce' || name === 'reproduceWithHash') && typeof value === 'string' ? withRelativePaths(value) : value,
  ) as StormReport;

/** Writes `index.html` and resolves to its path. */
export async function writeStormPage(folder: string, storm: StormReport, { moduleOf }: Pick<Project, 'moduleOf'>): Promise<string> {
  const saved = await savedPages(join(folder, FAILURES));
  const modules = storm.scenarios.flatMap(({ id }) => moduleOf(id) ?? []);
  const setting = await commandSetting(
    [...new Set(modules)],
    [...saved.values()].flatMap(({ programs }) => programs),
  );
  const pages = listedGroups(storm).map(({ scenario, smallest }): SavedPage | undefined => {
    const page = saved.get(`${scenario} ${smallest.seed}`);
    if (page === undefined) return undefined;
    const path = slashed(relative(process.cwd(), join(folder, page.address)));
    return { ...page, commands: { ...setting, path, replayFlags: replayFlagsOf(moduleOf(scenario)) } };
  });
  const path = join(folder, 'index.html');
  const shown = withPortableCommands(maskedData(storm));
  await writeResult(path, 'page', stormPage({ storm: shown, pages, setting, assets: await pageAssets('storm.js') }));
  return path;
}
