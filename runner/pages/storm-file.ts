/** Writes the page of a storm, beside the pages of its failures. */
import { mkdir, readdir, readFile } from 'node:fs/promises';
import { basename, join, relative, resolve } from 'node:path';
import { z } from 'zod';
import { maskedData } from '../../reports/credentials.js';
import { listedGroups } from '../../reports/failure-groups.js';
import type { CommandSetting } from '../../reports/page/page-commands.js';
import type { SavedPage } from '../../reports/page/storm-cards.js';
import { stormPage } from '../../reports/page/storm-page.js';
import type { StormReport } from '../../reports/storm-report.js';
import { slashed } from '../cases/case-module.js';
import type { Project } from '../cases/project.js';
import { refuseForeign } from '../files/foreign-files.js';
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
  /** That of its storm. */
  readonly folder: string;
  /** The files that its programs have read. */
  readonly programs: readonly string[];
}

/** By scenario and seed. The numbers in their names are those of the groups when they were saved. */
async function savedPages(folder: string): Promise<ReadonlyMap<string, Saved>> {
  const directory = join(folder, FAILURES);
  const pages = new Map<string, Saved>();
  const names = await readdir(directory).catch((): string[] => []);
  for (const stem of names.filter((name) => name.endsWith('.html')).map((name) => name.slice(0, -'.html'.length))) {
    const isShrunk = names.includes(`${stem}.min.json`);
    const read = (ending: string) => readFile(join(directory, stem + ending), 'utf8').then((text) => SAVED.parse(JSON.parse(text)));
    const [own, shown] = await Promise.all([read('.json'), read(isShrunk ? '.min.json' : '.json')]).catch(() => []);
    if (own === undefined || shown === undefined) continue;
    pages.set(`${own.case.scenario} ${own.case.seed}`, {
      address: `${FAILURES}/${stem}.html`,
      folder,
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

type Modules = Pick<Project, 'moduleOf'>;

/**
 * What the commands of a storm need of the current shell.
 * @param folder has its saved failures, which know the files of their programs.
 */
export async function stormSetting(scenarios: readonly string[], { moduleOf }: Modules, folder?: string): Promise<CommandSetting> {
  const saved = folder === undefined ? [] : [...(await savedPages(folder)).values()];
  return commandSetting(
    [...new Set(scenarios.flatMap((id) => moduleOf(id) ?? []))],
    saved.flatMap(({ programs }) => programs),
  );
}

interface StormPageOptions {
  readonly project: Modules;
  readonly setting: CommandSetting;
  /** The directories of the storm or its shards. Their pages are copied, so that `folder` can be moved alone. */
  readonly sources: readonly string[];
}

/** Resolves to the address of the page in `folder`. */
async function placed({ folder: source, address }: Saved, place: number, folder: string): Promise<string> {
  if (resolve(source) === resolve(folder)) return address;
  const own = `${FAILURES}/${basename(address).replace(/^\d+/, String(place + 1).padStart(2, '0'))}`;
  refuseForeign(join(folder, own));
  await mkdir(join(folder, FAILURES), { recursive: true });
  await writeResult(join(folder, own), 'page', await readFile(join(source, address), 'utf8'));
  return own;
}

/** Writes `index.html` and resolves to its path. */
export async function writeStormPage(folder: string, storm: StormReport, { project, setting, sources }: StormPageOptions): Promise<string> {
  const saved = new Map((await Promise.all(sources.map(savedPages))).flatMap((ofSource) => [...ofSource]));
  const pages = listedGroups(storm).map(async ({ scenario, smallest }, place): Promise<SavedPage | undefined> => {
    const page = saved.get(`${scenario} ${smallest.seed}`);
    if (page === undefined) return undefined;
    const address = await placed(page, place, folder);
    const path = slashed(relative(process.cwd(), join(folder, address)));
    return { address, isShrunk: page.isShrunk, commands: { ...setting, path, replayFlags: replayFlagsOf(project.moduleOf(scenario)) } };
  });
  const path = join(folder, 'index.html');
  const shown = withPortableCommands(maskedData(storm));
  await writeResult(
    path,
    'page',
    stormPage({ storm: shown, pages: await Promise.all(pages), setting, assets: await pageAssets('storm.js') }),
  );
  return path;
}
