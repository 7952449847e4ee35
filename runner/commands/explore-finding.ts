/** What both modes of `explore` print while they search, and do with a failing case. */
import type { RunReportInput } from '../../reports/reporter.js';
import type { Case } from '../../src/core/run.js';
import { Explainer } from '../campaigns/explain/explain-run.js';
import { writeCaseFile } from '../cases/case-file.js';
import { moduleFor, replayCommandOf } from '../cases/case-module.js';
import type { Project } from '../cases/project.js';
import { errorOf } from '../files/write-whole.js';
import { terminalReporter } from '../output/printable-reporters.js';
import { showsProgress } from '../output/progress-lines.js';
import { type CaseVerdict, expectedOf } from '../runs/case-verdict.js';
import { runCase } from '../runs/run-case.js';
import { specStateOf } from '../tla/spec-state.js';
import { wantsColour } from './flags.js';
import { refuseForeign } from '../files/foreign-files.js';

const PRINT_EVERY_MS = 2_000;

/** Prints a line on stderr now and then. */
export function progressPrinter(quiet: boolean): (line: () => string) => void {
  if (!showsProgress() || (quiet && !process.stderr.isTTY)) return () => {};
  let printedMs = performance.now();
  return (line) => {
    const now = performance.now();
    if (now - printedMs < PRINT_EVERY_MS) return;
    printedMs = now;
    process.stderr.write(`${line()}\n`);
  };
}

/** The file for a case without `--out`. Throws UsageError if it is another one. */
export function findingPathOf({ scenario, bug }: Case): string {
  const path = `${bug === undefined ? scenario : `${scenario}-${bug}`}.explored.json`;
  refuseForeign(path);
  return path;
}

interface Kept {
  readonly outcome?: RunReportInput;
  /** Why the case file could not be written. It is thrown after the report is printed. */
  readonly unwritten?: Awaited<ReturnType<typeof errorOf>>;
}

/** Saves the failing case, if there is one, and runs it again with its whole trace. Another result has the verdict `nondeterminism`. */
export async function keepFinding(
  found: { readonly case: Case; readonly verdict: CaseVerdict } | undefined,
  path: string,
  project: Project,
): Promise<Kept> {
  if (found === undefined) return {};
  const { case: run, verdict } = found;
  const reproduce = replayCommandOf(path, project.moduleOf(run.scenario));
  const file = { case: run, expected: expectedOf(verdict), reproduce, ...moduleFor(path, project, run.scenario) };
  let unwritten = await errorOf(writeCaseFile(path, file));
  // Even after an interruption: it is one run.
  const again = await runCase(run, { ...project.workers, record: true });
  const { serverAnswers } = again.run;
  if (serverAnswers !== undefined && unwritten === undefined) unwritten = await errorOf(writeCaseFile(path, { ...file, serverAnswers }));
  const explanation = await new Explainer(project.workers).explain(again);
  const outcome = { ...again, explanation, ...(await specStateOf(again, project.catalogue)), reproduce };
  if (again.run.traceHash === verdict.traceHash && again.run.verdict === verdict.verdict) return { outcome, unwritten };
  const reason = `the search saw this case fail with '${verdict.signature}', and it ran differently in a new thread; the program probably keeps state between runs, such as a variable of a module`;
  return { outcome: { ...again, reproduce, run: { ...again.run, verdict: 'nondeterminism', violations: [], reason } }, unwritten };
}

export function findingText(outcome: RunReportInput, colour: boolean): string {
  const reporter = terminalReporter({ colour: wantsColour(colour, process.stdout, process.env) });
  return `${reporter.opening?.(outcome.run.case) ?? ''}${reporter.report(outcome)}\n`;
}
