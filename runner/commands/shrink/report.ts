/** What `shrink` prints and writes. A file that cannot be written does not hide the result: its error is thrown after the report. */
import { jsonDocument } from '../../../reports/json-document.js';
import type { RunReportInput } from '../../../reports/reporter.js';
import type { TerminalOptions } from '../../../reports/terminal.js';
import { NECESSITY_SEEDS } from '../../campaigns/shrink/case-parts.js';
import type { Necessity } from '../../campaigns/shrink/parts-table.js';
import type { Shrunk } from '../../campaigns/shrink/shrinking.js';
import { shrunkText } from '../../campaigns/shrink/shrunk-text.js';
import { caseCode } from '../../cases/case-code.js';
import { logOf, recordedPartsOf, writeCaseFile } from '../../cases/case-file.js';
import { moduleFor, replayCommandOf } from '../../cases/case-module.js';
import { currentOrigin } from '../../files/current-origin.js';
import { errorOf } from '../../files/write-whole.js';
import { printJson, printText } from '../../output/print.js';
import { terminalReporter } from '../../output/printable-reporters.js';
import { expectedOf } from '../../runs/case-verdict.js';
import { judgedRun } from '../../runs/judged-run.js';
import type { CaseOutcome } from '../../runs/run-case.js';
import { specStateOf } from '../../tla/spec-state.js';
import { pageText, showsDetails, wantsColour } from '../flags.js';
import { commandOf, type Request } from './request.js';
import type { Explained } from './search.js';
import { writeFailurePage } from '../../pages/failure-file.js';

interface Saved {
  /** Replays the saved case, or shrinks again if it could not be saved. */
  readonly reproduce: string;
  readonly unwritten: Error | undefined;
}

export async function save(shrunk: Shrunk, outcome: CaseOutcome, { args, run, path, project }: Request): Promise<Saved> {
  const reproduce = replayCommandOf(path, project.moduleOf(run.scenario));
  const unwritten = await errorOf(
    writeCaseFile(path, {
      case: shrunk.case,
      expected: expectedOf(shrunk.verdict),
      reproduce,
      ...moduleFor(path, project, shrunk.case.scenario),
      ...recordedPartsOf(outcome.run, logOf(outcome.trace)),
    }),
  );
  return { reproduce: unwritten === undefined ? reproduce : commandOf('shrink', args), unwritten };
}

interface Result extends Saved, Explained {
  readonly shrunk: Shrunk;
  readonly outcome: CaseOutcome;
}

export async function report(result: Result, { args, path, project, scenario, early }: Request): Promise<void> {
  const { shrunk, outcome, reproduce, unwritten, explanation, rows } = result;
  const style = { colour: wantsColour(args.color, process.stdout, process.env), verbose: args.verbose };
  const input = { ...outcome, explanation, ...(showsDetails(args) ? await specStateOf(outcome, project.catalogue) : {}), reproduce };
  const { html: page } = args;
  const withoutPage =
    page === undefined
      ? undefined
      : await errorOf(writeFailurePage(page, { outcome, explanation, caseKind: 'shrunk', fromSeed: shrunk.fromSeed }, project));
  const ofPage = page === undefined || withoutPage !== undefined ? '' : pageText(page);
  early.end();
  if (args.json) printJson(documentOf(shrunk, rows, input, path));
  else printText(`${textOf(shrunk, rows, input, style)}${caseCode(shrunk.case, scenario)}${ofPage}`);
  if (unwritten !== undefined) throw unwritten;
  if (withoutPage !== undefined) throw withoutPage;
}

function documentOf(shrunk: Shrunk, rows: readonly Necessity[], input: RunReportInput, path: string): string {
  const { fromSeed, from, to, runs, cutShort } = shrunk;
  const necessity = rows.map(({ kind, what, verdict, failsAlike, failing }) => ({
    kind,
    what,
    ownSeed: { verdict: verdict.verdict, invariant: verdict.invariant, failsAlike },
    failing,
    of: NECESSITY_SEEDS,
  }));
  const document = {
    ...judgedRun(input),
    ...(input.explanation === undefined ? {} : { explained: input.explanation }),
    seed: shrunk.case.seed,
    origin: currentOrigin(),
    fromSeed,
    from,
    to,
    runs,
    minimal: cutShort === undefined,
    cutShort: cutShort ?? null,
    necessity,
    saved: path,
    reproduce: input.reproduce,
    case: shrunk.case,
  };
  return jsonDocument(document);
}

function textOf(shrunk: Shrunk, rows: readonly Necessity[], input: RunReportInput, style: TerminalOptions): string {
  const reporter = terminalReporter(style);
  return `${reporter.opening?.(shrunk.case) ?? ''}${reporter.report(input)}${shrunkText(shrunk, rows)}`;
}
