/** Chooses the recheck for a case file, and saves what it finds. */
import { mkdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { pathWord, toolCommand } from '../../../reports/shell-command.js';
import type { Run } from '../../../src/core/run.js';
import type { CaseFile } from '../../cases/case.js';
import { logOf, recordedPartsOf, writeCaseFile } from '../../cases/case-file.js';
import { moduleFor, replayCommandOf } from '../../cases/case-module.js';
import { find } from '../../cases/catalogue.js';
import type { Project } from '../../cases/project.js';
import { expectedOf, verdictOf } from '../../runs/case-verdict.js';
import type { CaseOutcome } from '../../runs/run-case.js';
import type { Recheck, RecheckWatching } from './recheck.js';

/** For cases that a command finds without being asked to. */
export const CASES_DIRECTORY = join('.kelpie-dst', 'cases');

export interface Commands {
  readonly reproduce: string;
  readonly shrink?: string;
}

/**
 * Whether a failure has turned into a pass. Nondeterminism is not a matter of the schedule, so it gets no recheck.
 * @param run of the saved case
 */
export const needsRecheck = ({ expected }: CaseFile, run: Run): boolean =>
  run.verdict === 'pass' && expected.verdict !== 'pass' && expected.verdict !== 'nondeterminism';

export async function recheckOf(file: CaseFile, run: Run, project: Project, watching: RecheckWatching): Promise<Recheck> {
  // Both take long to load, and most replays need neither.
  if ('observe' in find('scenario', project.catalogue.scenarios, run.scenario))
    return (await import('../../races/same-trials.js')).searchSameTrials(file, run, project, watching);
  return (await import('./nearby-in-threads.js')).searchInThreads(file, project, watching);
}

/** @param original the path of the case that passes. That file stays as it is. */
export async function saveNearby(original: string, { run, trace }: CaseOutcome, project: Project): Promise<Commands> {
  const path = join(CASES_DIRECTORY, `${basename(original).replace(/(?:\.min|\.case)*\.json$/, '')}.nearby.json`);
  const reproduce = replayCommandOf(path, project.moduleOf(run.scenario));
  await mkdir(CASES_DIRECTORY, { recursive: true });
  await writeCaseFile(path, {
    case: run.case,
    expected: expectedOf(verdictOf(run)),
    reproduce,
    ...moduleFor(path, project, run.scenario),
    ...(trace.length === 0 ? {} : recordedPartsOf(run, logOf(trace))),
  });
  return { reproduce, shrink: toolCommand('shrink', pathWord(path)) };
}
