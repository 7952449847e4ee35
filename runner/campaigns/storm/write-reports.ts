/** Writes the reports of a storm to its folder. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { junit } from '../../../reports/junit.js';
import { stormJson } from '../../../reports/storm-json.js';
import type { StormReport } from '../../../reports/storm-report.js';
import { unwritten, writeWhole } from '../../files/write-whole.js';
import { printableStorm } from '../../output/printable-reporters.js';
import { refuseForeign } from '../../files/foreign-files.js';

/** Throws UsageError if the reports or the page of a storm would replace another file. */
export const refuseForeignReports = (folder: string): void =>
  refuseForeign(...['report.json', 'junit.xml', 'index.html'].map((name) => join(folder, name)));

/** Throws UsageError when they cannot be written. Each file is then whole, or as it was. */
export async function writeReports(folder: string, report: StormReport): Promise<void> {
  refuseForeignReports(folder);
  try {
    await mkdir(folder, { recursive: true });
    await writeWhole(join(folder, 'report.json'), stormJson.report(report));
    await writeWhole(join(folder, 'junit.xml'), printableStorm(junit).report(report));
  } catch (error) {
    throw unwritten(folder, 'reports', error);
  }
}
