/** The smaller run that the report of `run` describes. It is saved first, since its command needs a case file. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { SmallerReport } from '../../../reports/reporter.js';
import { flagWords, shellCommand } from '../../../reports/shell-command.js';
import type { Run } from '../../../src/core/run.js';
import { messageOf } from '../../../src/core/values.js';
import { type Explainer, whenBudget } from '../../campaigns/explain/explain-run.js';
import { SHRINKING_MS_MAX } from '../../campaigns/explain/smaller-case.js';
import { CASES_DIRECTORY } from '../../campaigns/recheck/recheck-case.js';
import { logOf, recordedPartsOf, writeCaseFile } from '../../cases/case-file.js';
import { moduleFor, replayCommandOf, slashed } from '../../cases/case-module.js';
import { find } from '../../cases/catalogue.js';
import type { Project } from '../../cases/project.js';
import { errorOf, unwritten } from '../../files/write-whole.js';
import { printError } from '../../output/print.js';
import { expectedOf, verdictOf } from '../../runs/case-verdict.js';
import { EXPLAINING_MS_MAX } from '../../runs/reruns.js';
import type { CaseOutcome } from '../../runs/run-case.js';
import { startBusyClock } from '../../runs/run-limit.js';
import type { FirstRun } from './first-run.js';
import type { Request } from './request.js';

const HASH_LENGTH = 8;

/** With the hash, a later run never replaces the file that an earlier report names. */
const pathOf = ({ scenario, seed, traceHash }: Run): string =>
  slashed(join(CASES_DIRECTORY, `${scenario.replaceAll('/', '-')}-${seed}-${traceHash.slice(0, HASH_LENGTH)}.min.json`));

async function save(path: string, { run, trace }: CaseOutcome, reproduce: string, project: Project): Promise<void> {
  await mkdir(CASES_DIRECTORY, { recursive: true }).catch((error: unknown) => {
    throw unwritten(CASES_DIRECTORY, 'directory', error);
  });
  await writeCaseFile(path, {
    case: run.case,
    expected: expectedOf(verdictOf(run)),
    reproduce,
    ...moduleFor(path, project, run.scenario),
    ...recordedPartsOf(run, logOf(trace)),
  });
}

/** Undefined if the report is to describe the seed's own run. */
export async function explainSmaller(
  run: Run,
  first: FirstRun,
  explainer: Explainer,
  { args, early }: Request,
): Promise<SmallerReport | undefined> {
  const project = await first.project.get();
  const { scenarios, faults } = project.catalogue;
  const msLeft = startBusyClock(EXPLAINING_MS_MAX);
  early.doing('looking for a smaller run');
  const found = await explainer.smaller(run, { scenario: find('scenario', scenarios, run.scenario), faults });
  if (found === undefined) return undefined;
  const { outcome, shrunk } = found;
  const saved = pathOf(outcome.run);
  const flags = [...flagWords('hang-timeout', args['hang-timeout']), ...(first.checker?.flags ?? [])];
  const reproduce = `${replayCommandOf(saved, project.moduleOf(run.scenario))} ${shellCommand(flags)}`.trimEnd();
  const error = await errorOf(save(saved, outcome, reproduce, project));
  if (error !== undefined) {
    printError(`the report describes the seed's own run, because a smaller one could not be saved: ${messageOf(error)}`);
    return undefined;
  }
  early.doing('explaining the smaller run');
  const busyMs = Math.max(msLeft(), EXPLAINING_MS_MAX - SHRINKING_MS_MAX);
  const explanation = await explainer.explainOne(outcome, { when: whenBudget(args.when), wantsEffects: false, omitsEffects: true, busyMs });
  const hasLostAllFaults = shrunk.from.faults > 0 && shrunk.to.faults === 0;
  return {
    run: outcome.run,
    trace: outcome.trace,
    explanation: { ...explanation, ...(hasLostAllFaults && { failsWithoutFaults: true }) },
    saved,
    reproduce,
    from: shrunk.from,
    to: shrunk.to,
  };
}
