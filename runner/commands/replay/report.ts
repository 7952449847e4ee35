/** What `replay` prints and writes. */
import { jsonDocument } from '../../../reports/json-document.js';
import { originDifferences, originText, storedOriginText } from '../../../reports/origin.js';
import type { RunReporter, RunReportInput } from '../../../reports/reporter.js';
import { printable } from '../../../reports/text.js';
import { caseCode } from '../../cases/case-code.js';
import { find } from '../../cases/catalogue.js';
import { currentOrigin } from '../../files/current-origin.js';
import { printJson, printText } from '../../output/print.js';
import { judgedRun } from '../../runs/judged-run.js';
import type { FirstDifference, Replayed } from '../../campaigns/recheck/replay.js';
import { specStateOf } from '../../tla/spec-state.js';
import type { CaseOutcome } from '../../runs/run-case.js';
import { interruptedExplanation } from '../early-report.js';
import { pageText, showsDetails } from '../flags.js';
import { reporterOf, type Request } from './request.js';
import { type Explained, record } from './reruns.js';
import { comparisonText } from '../../runs/logged-run.js';
import { isWrittenAsSeed } from '../../cases/seed.js';
import { writeFailurePage } from '../../pages/failure-file.js';

export async function writePage(
  { run, outcome, commands, tlc, explanation, isNearby, replayed }: Explained,
  request: Request,
): Promise<void> {
  const { args, before } = request;
  if (args.html === undefined) return;
  // A run that passes has no trace.
  const recorded = !outcome.completed || outcome.trace.length > 0 ? outcome : await record(run, request);
  const overview = outcome.overview && { overview: outcome.overview };
  const isOfSeed = isWrittenAsSeed(args.what) && !isNearby && args['without-fault'] === undefined;
  const finding = replayed.outcome === 'reproduced' ? before.file?.finding : undefined;
  const shown = { outcome: recorded, ...overview, ...(tlc && { tlc }), explanation };
  await writeFailurePage(
    args.html,
    isOfSeed ? { ...shown, ...commands, caseKind: 'seed' } : { ...shown, caseKind: 'saved', finding },
    before.project,
  );
}

export async function printReport(explained: Explained, request: Request): Promise<void> {
  const { args, before, early } = request;
  const { run, outcome, replayed, commands, tlc, explanation } = explained;
  const { catalogue } = before.project;
  const input = {
    ...outcome,
    ...(tlc && { tlc }),
    ...(explanation && { explanation }),
    ...(showsDetails(args) ? await specStateOf(outcome, catalogue) : {}),
    ...commands,
    earlyStory: early.printedStory,
  };
  const code = outcome.run.verdict === 'pass' ? '' : caseCode(run, find('scenario', catalogue.scenarios, run.scenario));
  if (args.json) printJson(documentOf(replayed, input));
  else
    printText(
      `${early.restOf(textOf(replayed, input, reporterOf(args)))}${comparedText(replayed, request)}${code}${args.html === undefined ? '' : pageText(args.html)}`,
    );
}

/** For a failure that Ctrl-C has kept from being compared with a second run. */
export function printInterrupted(outcome: CaseOutcome, { args, before, early }: Request): void {
  const reporter = reporterOf(args);
  const report = reporter.report({
    ...outcome,
    ...before.commands,
    explanation: interruptedExplanation(outcome),
    earlyStory: early.printedStory,
  });
  printText(early.restOf(`${reporter.opening?.(outcome.run.case) ?? ''}${report}`));
}

function documentOf(replayed: Replayed, ran: RunReportInput): string {
  const { outcome, explanation, recheck, differs, changedFiles, savedBy, onLoggedNode, logged } = replayed;
  const document = {
    outcome,
    explanation,
    origin: currentOrigin(),
    ...(savedBy === undefined ? {} : { savedBy }),
    ...(onLoggedNode === undefined ? {} : { onLoggedNode }),
    ...(logged === undefined ? {} : { logged }),
    ...(recheck === undefined ? {} : { recheck }),
    ...(differs === undefined ? {} : { differs }),
    ...(changedFiles === undefined ? {} : { changedFiles }),
    ...judgedRun(ran),
    ...(ran.overview === undefined ? {} : { overview: ran.overview }),
    ...(ran.tlc === undefined ? {} : { tlc: ran.tlc }),
    ...(ran.explanation === undefined ? {} : { explained: ran.explanation }),
    reproduce: ran.reproduce,
  };
  return jsonDocument(document);
}

function textOf(replayed: Replayed, ran: RunReportInput, reporter: RunReporter): string {
  const { outcome, explanation, recheck, differs, changedFiles, savedBy } = replayed;
  const changed = changedFiles === undefined ? '' : `Changed since the case was saved: ${printable(changedFiles.join(', '))}\n`;
  return `${reporter.opening?.(ran.run.case) ?? ''}${reporter.report(ran)}\n${outcome}: ${printable(explanation)}\n${savedByText(savedBy)}${recheckText(recheck)}${changed}${differs === undefined ? '' : differenceText(differs)}`;
}

const savedByText = (savedBy: Replayed['savedBy']): string =>
  savedBy === undefined
    ? ''
    : `The case was saved by ${printable(storedOriginText(savedBy ?? undefined))}, and this is ${originText(currentOrigin())}\n`;

/** What the run was compared with, and what differs between the two. */
function comparedText({ outcome, logged, onLoggedNode }: Replayed, { args, before }: Request): string {
  if (logged !== undefined) return comparisonText(logged);
  if (before.withFaults !== undefined) return '';
  if (isWrittenAsSeed(args.what)) return 'Both runs were made now. To compare them with a logged run, add its --hash.\n';
  const saved = before.file?.origin;
  if (outcome === 'reproduced' || saved?.node === undefined) return '';
  const differences = originDifferences(saved, currentOrigin());
  if (differences.length === 0) return 'The version of kelpie-dst, Node and the platform are those that saved the case.\n';
  const command = onLoggedNode === undefined ? '' : `Run it on the Node that saved it:\n  ${onLoggedNode}\n`;
  return `This run has ${printable(differences.join(', and '))}.\n${command}`;
}

/** So many other failures are named. */
const OTHERS_MAX = 3;

function recheckText(recheck: Replayed['recheck']): string {
  if (recheck === undefined) return '';
  const tried = recheck.runs === 0 ? [] : [`Tried: ${recheck.tried}`];
  const others = recheck.otherFailures.slice(0, OTHERS_MAX).map((other) => `Another failure showed there: ${other}`);
  return [...tried, ...others].map((line) => `${printable(line)}\n`).join('');
}

const differenceText = ({ line, before, now }: FirstDifference): string =>
  [
    `The first event that differs is line ${line} of the saved log:`,
    `  before  ${printable(before ?? 'the end')}`,
    `  now     ${printable(now ?? 'the end')}`,
    '',
  ].join('\n');
