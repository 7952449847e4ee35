/** The page of a failing test, and the case that a command of that page gives back to the test. */
import { mkdir } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { shortDigest } from '../../src/core/failure-identity.js';
import type { Case, Run } from '../../src/core/run.js';
import type { Scenario } from '../../src/core/scenario.js';
import { exact } from '../../src/core/secrets/exact-text.js';
import { messageOf } from '../../src/core/values.js';
import { projectFolder } from '../../src/node/loader/project-folder.js';
import { withoutFaults } from '../cases/case.js';
import { readCaseFile } from '../cases/case-file.js';
import { commandSetting } from '../pages/command-setting.js';
import { replayFlagsOf, writePage } from '../pages/failure-file.js';
import type { SeedFailure } from './check-seeds.js';
import { runnersDetails } from './runner-diff.js';

interface FailedTest {
  readonly file: string;
  readonly scenario: Scenario;
  /** The module from which `replay` can load the simulation; undefined if there is none. */
  readonly module: string | undefined;
  /** The commands that run the test: with all seeds, and with the failing one, if a seed has failed. */
  readonly ofTest: string;
  readonly ofSeed: string | undefined;
}

/** Of two runs that differ, the one that has failed. */
const shownRun = ({ run, unrepeated }: SeedFailure): Run =>
  unrepeated === undefined
    ? run
    : { ...unrepeated, caveats: [{ id: 'unrepeated', text: `That does not repeat: ${run.reason}.` }, ...(unrepeated.caveats ?? [])] };

/** Writes the page, and returns the line that names it. A file that cannot be written does not hide the failure. */
export async function offerPage(failure: SeedFailure, { file, scenario, module, ofTest, ofSeed }: FailedTest): Promise<string> {
  const { trace, explanation, shrunk, beforeHang = trace } = failure;
  const run = shownRun(failure);
  // Tests of one name in several files, and several failures of one test, each keep their page.
  const name = `${run.scenario}-${shortDigest([ofTest, run.seed, run.traceHash])}.html`;
  const path = join(projectFolder(dirname(file)), '.kelpie-dst', 'pages', name);
  const commands = {
    ...(await commandSetting([file], Object.keys(run.files ?? {}))),
    ofTest,
    ...(ofSeed !== undefined && { ofSeed }),
    ...(module !== undefined && { replayFlags: replayFlagsOf(module) }),
  };
  const caseKind = ofSeed === undefined ? 'saved' : shrunk === undefined ? 'seed' : 'shrunk';
  try {
    await mkdir(dirname(path), { recursive: true });
    await writePage(
      path,
      { outcome: { run, trace }, explanation, caseKind, fromSeed: shrunk?.fromSeed, details: await runnersDetails(run) },
      { trace: beforeHang, commands, module, scenario },
    );
  } catch (error) {
    return `The page could not be saved: ${messageOf(error)}`;
  }
  return `See it in a browser: ${exact(relative(process.cwd(), path))}`;
}

/** The case at this address, without the faults of KELPIE_WITHOUT_FAULTS. Undefined if it belongs to another test. Throws UsageError. */
export async function givenCase(address: string, scenario: Scenario): Promise<Case | undefined> {
  const { case: run } = await readCaseFile(address);
  const labels = (process.env['KELPIE_WITHOUT_FAULTS'] ?? '').split(',').filter(Boolean);
  return run.scenario === scenario.id ? withoutFaults(labels, run, 'KELPIE_WITHOUT_FAULTS') : undefined;
}
