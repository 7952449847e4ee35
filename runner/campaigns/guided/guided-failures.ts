/** No seed repeats a guided run. So the case of one that fails is saved whole as soon as its result is known. */
import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Seed } from '../../../src/core/run.js';
import { writeCaseFile } from '../../cases/case-file.js';
import type { Project } from '../../cases/project.js';
import { expectedOf } from '../../runs/case-verdict.js';
import type { SeedResult } from '../storm/seed-result.js';
import { pathWord, toolCommand } from '../../../reports/shell-command.js';
import { moduleFor } from '../../cases/case-module.js';
import { unwritten } from '../../files/write-whole.js';
import { refuseForeign } from '../../files/foreign-files.js';

const pathOf = (folder: string, scenario: string, seed: Seed): string =>
  join(folder, 'guided', `${encodeURIComponent(scenario)}-${seed}.json`);

export const guidedCommandOf = (folder: string, scenario: string, seed: Seed): string =>
  toolCommand('replay', pathWord(pathOf(folder, scenario, seed)));

export async function saveGuidedFailures(
  folder: string,
  results: readonly SeedResult[],
  project: Pick<Project, 'moduleOf'>,
): Promise<void> {
  for (const { case: run, signature, ...result } of results) {
    if (run === undefined || signature === null) continue;
    const path = pathOf(folder, result.scenario, result.seed);
    refuseForeign(path);
    await mkdir(dirname(path), { recursive: true }).catch((error: unknown) => {
      throw unwritten(path, 'case', error);
    });
    const reproduce = guidedCommandOf(folder, result.scenario, result.seed);
    await writeCaseFile(path, {
      case: run,
      expected: expectedOf({ ...result, signature }),
      reproduce,
      ...moduleFor(path, project, run.scenario),
    });
  }
}
