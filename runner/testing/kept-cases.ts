/** The case files of a test: it saves one when it fails, and runs those that `keep` names. */
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { faults } from '../../faults/index.js';
import { pathWord, shellCommand } from '../../reports/shell-command.js';
import type { Case, Run } from '../../src/core/run.js';
import type { Scenario } from '../../src/core/scenario.js';
import { UsageError } from '../../src/core/usage-error.js';
import { projectFolder } from '../../src/node/loader/project-folder.js';
import { checkCase } from '../cases/case-check.js';
import { logOf, readCaseFile, recordedPartsOf, writeCaseFile } from '../cases/case-file.js';
import { workloadOf } from '../cases/draw.js';
import { moduleFor, replayCommandOf } from '../cases/case-module.js';
import { expectedOf, verdictOf } from '../runs/case-verdict.js';
import { messageOf } from '../../src/core/values.js';
import { modeOf } from '../../src/core/scenario-mode.js';
import type { Simulated } from '../../src/sim/simulate-options.js';
import type { CaseFile } from '../cases/case.js';

const HASH_LENGTH = 8;

const shown = (path: string): string => relative(process.cwd(), path);

const unfit = (file: string, why: string): UsageError =>
  new UsageError(
    `the kept case '${file}' no longer fits its simulation: ${why}. Put the bug back and save a new case, or remove this one from keep`,
  );

/** Why the case would no longer test what it did; undefined if it fits. */
function whyUnfit(run: Case, scenario: Scenario): string | undefined {
  if (run.scenario !== scenario.id) return `it belongs to '${run.scenario}', and the test runs '${scenario.id}'`;
  if (run.bug !== undefined) return `it needs the known bug '${run.bug}', which only the commands can build in`;
  if (modeOf(scenario).isDiscovered) {
    const now = scenario.budget(workloadOf(run.seed, scenario).workload, run.chaosMicros).nodes;
    const gone = scenario.budget(run.workload, run.chaosMicros).nodes.find((node) => !now.includes(node));
    if (gone !== undefined) return `it has the server '${gone}', and the simulation has ${now.join(', ') || 'none'}`;
  }
  try {
    checkCase(run, { scenarios: [scenario], faults, bugs: [] });
  } catch (error) {
    if (error instanceof UsageError) return error.message;
    throw error;
  }
  return undefined;
}

/**
 * Reads a case for a prepared scenario. Throws UsageError if the file is missing or invalid, or no longer fits.
 * @param file relative to `directory`, which is that of the test, or else to the working directory.
 */
export async function readKeptCase(file: string, directory: string, scenario: Scenario): Promise<CaseFile> {
  const given = file.startsWith('file:') ? fileURLToPath(file) : file;
  const path = [resolve(directory, given), resolve(given)].find((one) => existsSync(one));
  if (path === undefined) throw new UsageError(`keep names the case '${file}', and there is no file ${resolve(directory, given)}`);
  const kept = await readCaseFile(path);
  const why = whyUnfit(kept.case, scenario);
  if (why !== undefined) throw unfit(file, why);
  return kept;
}

/** Throws UsageError for a kept case that passed only because its faults found nothing to act on. */
export function checkKeptPass(file: string, kept: Case, run: Run): void {
  if (kept.faults.length === 0 || run.faults.some(({ fired }) => fired > 0)) return;
  throw unfit(file, `none of its faults (${[...new Set(kept.faults.map(({ id }) => id))].join(', ')}) fires any more`);
}

export interface SavingTest {
  readonly file: string;
  /** The module from which `replay` can load the simulation; undefined if there is none. */
  readonly module: string | undefined;
  /** The command that runs the failing seed in the test runner. */
  readonly again: string;
}

/** Saves the case of a failure, and returns the lines that say how to use it. A file that cannot be written does not hide the failure. */
export async function offerCase({ run, trace }: Simulated, { file, module, again }: SavingTest): Promise<readonly string[]> {
  const name = `${run.scenario}-${run.traceHash.slice(0, HASH_LENGTH) || run.seed}.case.json`;
  const path = join(projectFolder(dirname(file)), '.kelpie-dst', 'cases', name);
  const replay = module === undefined ? undefined : replayCommandOf(shown(path), module);
  try {
    await mkdir(dirname(path), { recursive: true });
    await writeCaseFile(path, {
      case: run.case,
      expected: expectedOf(verdictOf(run)),
      reproduce: replay ?? again,
      ...moduleFor(path, { moduleOf: () => module }, run.scenario),
      ...(trace.length === 0 ? {} : recordedPartsOf(run, logOf(trace))),
    });
  } catch (error) {
    return [`The case could not be saved: ${messageOf(error)}`];
  }
  return [
    ...(replay === undefined ? [] : [`Replay it: ${replay}`]),
    `Keep it: ${shellCommand(['cp', pathWord(shown(path)), pathWord(shown(join(dirname(file), name)))])}`,
    `  and add keep: ['./${name}'] to the options of the test in ${basename(file)}`,
  ];
}
