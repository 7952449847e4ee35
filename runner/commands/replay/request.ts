/** What `replay` is to repeat, and what that did before. */
import type { RunReporter } from '../../../reports/reporter.js';
import { flagWords, pathWord, toolCommand } from '../../../reports/shell-command.js';
import type { Case } from '../../../src/core/run.js';
import type { Commands } from '../../campaigns/recheck/recheck-case.js';
import { type CaseFile, goingPast, withoutFaults } from '../../cases/case.js';
import { namedBy, type Project } from '../../cases/project.js';
import { readSavedCase } from '../../cases/saved-case.js';
import { refuseSeedFlags, seedCase, withHangTimeout } from '../seed-case.js';
import { caseWordsOf } from '../case-flags.js';
import { isWrittenAsSeed } from '../../cases/seed.js';
import { terminalReporter } from '../../output/printable-reporters.js';
import { probePage } from '../../pages/failure-file.js';
import { type Expected, expectedOf, verdictOf } from '../../runs/case-verdict.js';
import { type CaseOutcome, runCase } from '../../runs/run-case.js';
import { exploreFirst } from '../../tla/conformance/explore-first.js';
import type { CrossChecker } from '../../campaigns/cross-check/cross-checker.js';
import { openWithNotice } from '../built-in-notice.js';
import { type Debugging, debuggingOf } from '../debug-flags.js';
import { parseDuration } from '../duration.js';
import type { EarlyReport } from '../early-report.js';
import { wantsColour } from '../flags.js';
import { caseFor, crossCheckerOf, wantsTlc } from '../tlc-flags.js';
import type { ReplayArguments } from './flags.js';
import { UsageError } from '../../../src/core/usage-error.js';

export interface Request {
  readonly args: ReplayArguments;
  readonly signal: AbortSignal;
  readonly before: Before;
  readonly debugging: Debugging | undefined;
  /** With --tlc only. */
  readonly checker: CrossChecker | undefined;
  readonly early: EarlyReport;
  /** Undefined without --budget. */
  readonly budgetMs: number | undefined;
}

export async function requestOf(args: ReplayArguments, signal: AbortSignal, early: EarlyReport): Promise<Request> {
  const { what, html } = args;
  const debugging = debuggingOf(args);
  const usesTlc = wantsTlc(args, debugging !== undefined);
  const budgetMs = args.budget === undefined ? undefined : parseDuration('--budget', args.budget) / 1_000;
  if (html !== undefined) await probePage(html);
  const { checker, ...before } = await beforeOf(what, { ...args, tlc: usesTlc }, signal, early);
  return { args, signal, before, debugging, checker, early, budgetMs };
}

export const reporterOf = ({ color, verbose }: ReplayArguments): RunReporter =>
  terminalReporter({ colour: wantsColour(color, process.stdout, process.env), verbose });

/** Prints the failure of a run, unless one is printed already. */
export function showFailure(outcome: CaseOutcome, reproduce: string, { args, early }: Pick<Request, 'args' | 'early'>): void {
  const reporter = reporterOf(args);
  early.violation(outcome, reproduce, reporter, reporter.opening?.(outcome.run.case));
  early.story(outcome);
}

interface Before {
  readonly project: Project;
  readonly run: Case;
  readonly expected: Expected;
  readonly commands: Commands;
  /** Absent for a seed. */
  readonly file?: CaseFile;
  /** With --without-fault: the result of the case with those faults. */
  readonly withFaults?: Expected | undefined;
  /** Of a case without a saved result: the run that `expected` comes from. */
  readonly first?: CaseOutcome;
}

async function beforeOf(
  what: string,
  flags: ReplayArguments,
  signal: AbortSignal,
  early: EarlyReport,
): Promise<Before & Pick<Request, 'checker'>> {
  const switchedOff = flags['without-fault'] ?? [];

  /** Nothing is saved for such a case: what it does first is what it must do again. */
  async function unsaved(project: Project, given: Case, words: readonly string[]): Promise<Before & Pick<Request, 'checker'>> {
    const checker = await crossCheckerOf(flags, project.catalogue, [given.scenario], signal);
    const whole = caseFor(checker, goingPast(flags.past, given));
    await exploreFirst(signal, project.catalogue);
    // A saved result may be that of other code, which would credit the faults with the effect of an edit.
    const full = switchedOff.length === 0 ? undefined : await runCase(whole, { ...project.workers, signal });
    // Reports name the faults of the run, some of which are only chosen while it runs.
    const ofRun = full?.run.case ?? whole;
    const hasAll = switchedOff.every((label) => ofRun.faults.some((fault) => fault.label === label));
    const run = withoutFaults(switchedOff, hasAll ? ofRun : whole, '--without-fault');
    const first = await runCase(run, { ...project.workers, signal, onStart: early.onStart });
    const same = [...words, ...caseWordsOf(flags)];
    const commands = {
      reproduce: toolCommand('replay', ...same, ...switchedOff.flatMap((label) => flagWords('without-fault', label))),
      ...(switchedOff.length === 0 && { shrink: toolCommand('shrink', ...same) }),
    };
    showFailure(first, commands.reproduce, { args: flags, early });
    return { project, run, expected: expectedOf(verdictOf(first.run)), withFaults: full && verdictOf(full.run), commands, checker, first };
  }

  if (isWrittenAsSeed(what)) {
    const project = withHangTimeout(await openWithNotice(await namedBy(flags), flags.json), flags);
    const run = seedCase(what, flags, project);
    return unsaved(project, run, [what, ...project.flagsOf(run.scenario, run.seed)]);
  }
  refuseSeedFlags(what, flags);
  if (flags.hash !== undefined)
    throw new UsageError(`--hash cannot be used with the file '${what}', which contains its hash; leave it out`);
  const { file, project: saved } = await readSavedCase(what, flags.scenario);
  const project = withHangTimeout(saved, flags);
  const { case: run, expected } = file;
  const same = [pathWord(what), ...flagWords('scenario', flags.scenario)];
  if (flags.past !== undefined || switchedOff.length > 0) return unsaved(project, run, same);
  const checker = await crossCheckerOf(flags, project.catalogue, [run.scenario], signal);
  const isSmall = what.endsWith('.min.json');
  return {
    project,
    run: caseFor(checker, run),
    checker,
    expected,
    file,
    commands: { reproduce: toolCommand('replay', ...same), ...(isSmall ? {} : { shrink: toolCommand('shrink', ...same) }) },
  };
}
