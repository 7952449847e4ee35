/** Writes the pages of `races` beside its cases. */
import { readFile } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { z } from 'zod';
import { maskedData } from '../../reports/credentials.js';
import { findingPage, racesIndex } from '../races/report/races-pages.js';
import type { RacesReport } from '../races/report/races-report.js';
import { isForeign } from '../files/foreign-files.js';
import { writeResult } from '../files/write-whole.js';
import { commandSetting, withRelativePaths } from './command-setting.js';
import { pageAssets } from './failure-file.js';

const SAVED = z.object({ files: z.record(z.string(), z.string()).default({}) });

/** Resolves to the path of the index. A page whose name another file has is left out. Throws UsageError. */
export async function writeRacesPages(out: string, report: RacesReport): Promise<string | undefined> {
  const cases = await Promise.all(report.findings.map(async ({ saved }) => saved && readFile(saved, 'utf8').catch(() => undefined)));
  const programs = cases.flatMap((text) => (text ? Object.keys(SAVED.parse(JSON.parse(text)).files) : []));
  const parts = { setting: await commandSetting([resolve(report.file)], programs), assets: await pageAssets('storm.js') };
  // A mask would change what a command does.
  const findings = report.findings.map(({ reproduce, ...finding }) => ({
    ...maskedData(finding),
    ...(reproduce !== undefined && { reproduce: withRelativePaths(reproduce) }),
  }));
  const addresses = report.findings
    .map(({ saved }) => saved && basename(saved).replace(/\.json$/, '.html'))
    .map((name) => (name === undefined || isForeign(join(out, name)) ? undefined : name));
  for (const [nth, finding] of findings.entries()) {
    const address = addresses[nth];
    if (address !== undefined) await writeResult(join(out, address), 'page', findingPage(finding, cases[nth], parts));
  }
  const index = join(out, 'index.html');
  if (isForeign(index)) return undefined;
  await writeResult(index, 'page', racesIndex({ ...maskedData(report), findings }, addresses, parts));
  return index;
}
