/** What `run` prints and writes. A file that cannot be written does not hide the result: its error is thrown after the report. */
import type { RunReportInput } from '../../../reports/reporter.js';
import { currentOrigin } from '../../files/current-origin.js';
import { errorOf } from '../../files/write-whole.js';
import { printError, printText } from '../../output/print.js';
import { pageText, showsDetails } from '../flags.js';
import { exitCodeOf } from '../tlc-flags.js';
import { printHostOutput } from './first-run.js';
import { shrinkCommandOf } from './next-commands.js';
import type { Request } from './request.js';
import type { Checked, Explained } from './reruns.js';
import { compareWithLogged, comparisonText, exitCodeBeside } from '../../runs/logged-run.js';
import type { ExplainedRun } from '../../pages/failure-file.js';

/** Returns the error, if there is one. */
export async function writeTrace({ outcome }: Checked, { traceFile }: Request): Promise<Error | undefined> {
  return traceFile !== undefined && outcome.completed ? errorOf(traceFile.write(outcome.trace, outcome.run.scenario)) : undefined;
}

async function writePage(explained: ExplainedRun, { first }: Checked, { args, bounds }: Request): Promise<void> {
  if (args.html === undefined) return;
  const project = await first.project.get();
  const { writeFailurePage } = await import('../../pages/failure-file.js');
  await writeFailurePage(args.html, explained, { ...project, workers: { ...project.workers, hangTimeoutMs: bounds.hangTimeoutMs } });
}

async function specStateIn(
  outcome: ExplainedRun['outcome'],
  { first }: Checked,
  { args }: Request,
): Promise<Pick<RunReportInput, 'specState'>> {
  if (outcome.run.verdict === 'pass' || !showsDetails(args)) return {};
  return (await import('../../tla/spec-state.js')).specStateOf(outcome, (await first.project.get()).catalogue);
}

interface Result extends Checked, Explained {
  /** Why the trace is not written. */
  readonly unwritten: Error | undefined;
}

/** Returns the exit code. */
export async function report(result: Result, request: Request): Promise<number> {
  const { args, traceFile, reporter, print, early } = request;
  const { first, reproduce, equalIn, outcome, tlc, explanation, smaller, unwritten } = result;
  const { overview, wallMs } = first.outcome;
  const isFailure = outcome.run.verdict !== 'pass';
  const logged = args.hash && compareWithLogged(args.hash, { ...first.outcome.run, verdict: outcome.run.verdict }, reproduce);
  const shown = {
    ...(overview && { overview }),
    ...(tlc && { tlc }),
    ...(isFailure && explanation !== undefined ? { explanation } : {}),
    reproduce,
    ...shrinkCommandOf(args, outcome.run, first.checker?.flags),
  };
  const ofPage: ExplainedRun =
    smaller === undefined
      ? { outcome, ...shown, caseKind: 'seed' }
      : { outcome: smaller, explanation: smaller.explanation, caseKind: 'shrunk' };
  const withoutPage = await errorOf(writePage(ofPage, result, request));
  const text = reporter.report({
    ...outcome,
    ...(await specStateIn(outcome, result, request)),
    smaller: smaller && { ...smaller, ...(args.json ? {} : await specStateIn(smaller, result, request)) },
    ...shown,
    origin: currentOrigin(),
    ...(logged && { logged }),
    wallMs,
    earlyStory: early.printedStory,
    ...(traceFile === undefined || !outcome.completed || unwritten !== undefined ? {} : { traceFile: traceFile.path }),
    ...(equalIn === undefined ? {} : { determinismCheck: equalIn }),
    ...(args['fault-effects'] && explanation?.faultEffects !== undefined ? { faultEffects: explanation.faultEffects } : {}),
  });
  print(early.restOf(text));
  if (logged !== undefined && !args.json) printText(`\n${comparisonText(logged)}`);
  if (args.html !== undefined && withoutPage === undefined && !args.json) printText(pageText(args.html));
  if (first.outcome.run.verdict !== 'pass') printHostOutput(first, request);
  if (traceFile !== undefined && !outcome.completed) {
    printError(`${traceFile.path} is not written: the run did not come to its end, so its trace is lost`);
  }
  if (unwritten !== undefined) throw unwritten;
  if (withoutPage !== undefined) throw withoutPage;
  return exitCodeBeside(logged, exitCodeOf(outcome.run, tlc));
}
