/** What `shrink` is to make smaller, and within which bounds, checked before anything runs. */
import { originText, storedOriginText } from '../../../reports/origin.js';
import { flagWords, pathWord, toolCommand } from '../../../reports/shell-command.js';
import type { Case } from '../../../src/core/run.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { goingPast } from '../../cases/case.js';
import { find } from '../../cases/catalogue.js';
import { namedBy, type Project } from '../../cases/project.js';
import { readSavedCase } from '../../cases/saved-case.js';
import { refuseSeedFlags, seedCase, withHangTimeout } from '../seed-case.js';
import { caseWordsOf } from '../case-flags.js';
import { isWrittenAsSeed } from '../../cases/seed.js';
import { currentOrigin } from '../../files/current-origin.js';
import { probeWritable } from '../../files/write-whole.js';
import { probePage } from '../../pages/failure-file.js';
import { openWithNotice } from '../built-in-notice.js';
import { parseDuration } from '../duration.js';
import { EarlyReport } from '../early-report.js';
import { wholeNumber, workersOf } from '../flags.js';
import { RUNS_DEFAULT, type ShrinkArguments } from './flags.js';
import { caseFor, crossCheckerOf } from '../tlc-flags.js';
import { refuseForeign } from '../../files/foreign-files.js';
import { isPage, pageName } from '../../cases/case-in-page.js';

const RUNS_MAX = 1_000_000;

export interface Request extends Given {
  readonly args: ShrinkArguments;
  readonly signal: AbortSignal;
  readonly scenario: Scenario;
  readonly workers: number;
  readonly runsMax: number;
  readonly budgetMs: number;
  readonly early: EarlyReport;
}

export async function requestOf(args: ShrinkArguments, signal: AbortSignal): Promise<Request> {
  const given = await givenOf(args);
  const scenario = find('scenario', given.project.catalogue.scenarios, given.run.scenario);
  const workers = workersOf(args.workers);
  const runsMax = args.runs === undefined ? RUNS_DEFAULT : wholeNumber('runs', args.runs, 1, RUNS_MAX);
  const budgetMs = args.budget === undefined ? Number.POSITIVE_INFINITY : parseDuration('--budget', args.budget) / 1_000;
  if (args.out === undefined) refuseForeign(given.path);
  await probeWritable(given.path, 'small case');
  if (args.html !== undefined) await probePage(args.html);
  const checker = await crossCheckerOf(args, given.project.catalogue, [given.run.scenario], signal);
  return {
    ...given,
    project: withHangTimeout(given.project, args),
    run: caseFor(checker, goingPast(args.past, given.run)),
    args,
    signal,
    scenario,
    workers,
    runsMax,
    budgetMs,
    early: new EarlyReport(args.json),
  };
}

interface Given {
  readonly project: Project;
  readonly run: Case;
  /** The file for the small case. */
  readonly path: string;
  /** Flags that the user may have forgotten when the case passes. */
  readonly flags: string;
}

async function givenOf(args: ShrinkArguments): Promise<Given> {
  const { what, scenario, bug, out, json } = args;
  if (isWrittenAsSeed(what)) {
    const project = await openWithNotice(await namedBy({ scenario, bug }), json);
    const run = seedCase(what, args, project);
    const name = [run.scenario, ...(run.bug === undefined ? [] : [run.bug]), what].join('-');
    const withBug = run.bug === undefined ? '' : ` with bug ${run.bug}`;
    const belongs = `a seed fails only with the code that logged it, and this is ${originText(currentOrigin())}`;
    return { project, run, path: out ?? `${name}.min.json`, flags: `${withBug}; ${belongs}` };
  }
  refuseSeedFlags(what, args);
  const { file, project } = await readSavedCase(what, scenario);
  if (file.expected.verdict === 'nondeterminism') {
    throw new UsageError(
      `'${what}' cannot be shrunk, because it fails only when two runs are compared; 'kelpie-dst replay' shows where they differ`,
    );
  }
  const run = file.case;
  return {
    project,
    run,
    path: out ?? `${isPage(what) ? pageName(what) : what.replace(/\.json$/, '')}.min.json`,
    flags: `; it was saved by ${storedOriginText(file.origin)}, and 'kelpie-dst replay' says what has changed since`,
  };
}

export const commandOf = (name: 'shrink' | 'replay', args: ShrinkArguments): string =>
  toolCommand(
    name,
    isWrittenAsSeed(args.what) ? args.what : pathWord(args.what),
    ...flagWords('scenario', args.scenario),
    ...caseWordsOf(args),
    ...(args.tlc ? ['--tlc'] : []),
  );
