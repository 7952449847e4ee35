/** `replay`: a saved failure again, and whether it is still there. */
import type { InferredOptionTypes } from 'yargs';
import type { RunReportInput } from '../../reports/reporter.js';
import type { TerminalOptions } from '../../reports/terminal.js';
import { printable } from '../../reports/text.js';
import { type Case, EXIT } from '../../src/core/run.js';
import { type Expected, expectedOf, verdictOf } from '../runs/case-verdict.js';
import { namedBy, type Project } from '../cases/project.js';
import { exploreFirst } from '../spec-checking/conformance/explore-first.js';
import { FAILURE_REPORT_FLAGS, pageText, wantsColour } from './flags.js';
import { interruptible } from './interrupt.js';
import { judgedRun } from '../runs/judged-run.js';
import { type FirstDifference, firstDifference, judgeRechecked, judgeReplay, type Replayed } from '../runs/replay.js';
import { type CaseOutcome, runCase } from '../runs/run-case.js';
import { isWrittenAsSeed } from '../cases/seed.js';
import { refuseSeedFlags, SEED_CASE_FLAGS, seedCase, seedFlagsOf } from '../cases/seed-case.js';
import { specStateOf } from '../spec-checking/spec-state.js';
import { originText, storedOriginText } from '../../reports/origin.js';
import { currentOrigin } from '../files/current-origin.js';
import { logOf } from '../cases/case-file.js';
import { caseCode } from '../cases/case-code.js';
import { find } from '../cases/catalogue.js';
import { readSavedCase } from '../cases/saved-case.js';
import { noticeIfSlow } from '../campaigns/explain/early-notice.js';
import { Explainer, whenBudget } from '../campaigns/explain/explain-run.js';
import { checkRun } from '../campaigns/determinism/check-run.js';
import { FailureFile } from '../pages/failure-file.js';
import { withTrace } from '../runs/with-trace.js';
import { jsonDocument } from '../../reports/json-document.js';
import { printError, printJson, printText } from '../output/print.js';
import { terminalReporter } from '../output/printable-reporters.js';
import type { Command, Help } from './command.js';
import { flagWords, pathWord, shellCommand, toolCommand } from '../../reports/shell-command.js';
import { DEBUG_FLAGS, debuggingOf, LOGS_FLAG, printLogs } from './debug-flags.js';
import { debugRun } from '../runs/debug-run.js';
import { openOneWithNotice } from './built-in-notice.js';
import { messageOf } from '../../src/core/values.js';
import type { CaseFile } from '../cases/case.js';
import { type Commands, recheckOf, saveNearby } from '../campaigns/recheck/recheck-case.js';
import { crossChecked, crossCheckerOf, exitCodeOf, tlcFlags, wantsTlc } from './tlc-flags.js';

const REPLAY_FLAGS = {
  ...SEED_CASE_FLAGS,
  ...FAILURE_REPORT_FLAGS,
  ...tlcFlags('Have TLC confirm the steps of the run against the TLA+ specs; needs Java'),
  logs: LOGS_FLAG,
  ...DEBUG_FLAGS,
} as const;

type ReplayArguments = InferredOptionTypes<typeof REPLAY_FLAGS> & { readonly what: string };

const REPLAY_HELP: Help<keyof typeof REPLAY_FLAGS> = {
  needs: "a case file of 'storm --out', or a seed",
  groups: {
    'With a seed': ['scenario', 'bug'],
    Checks: ['tlc', 'tlc-jar'],
    Debugging: ['logs', 'when', 'debug', 'at', 'debug-port'],
    Output: ['html', 'verbose', 'json', 'color'],
  },
  common: ['scenario', 'tlc', 'logs', 'debug', 'html', 'json'],
  examples: [
    ['replay found/failures/01-total.json', 'whether it still fails'],
    ['replay 7 --scenario ./bank.sim.ts', 'whether seed 7 fails the same way twice'],
    ['replay case.json --debug --at 110', 'pause a debugger at event 110'],
  ],
};

export const replayCommand: Command<ReplayArguments> = {
  flags: REPLAY_FLAGS,
  help: REPLAY_HELP,
  builder: (yargs) =>
    yargs
      .positional('what', {
        type: 'string',
        demandOption: true,
        describe: "A case file of 'storm --out', or a seed (then it runs twice, and must do the same)",
      })
      .options(REPLAY_FLAGS),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => replay(args, signal));
  },
};

const NONDETERMINISTIC =
  'two runs of this seed differ, so the program is not deterministic; run --check-determinism looks for the first difference';

async function replay(args: ReplayArguments, signal: AbortSignal): Promise<number> {
  const { what, scenario, bug, html, json, color, verbose, when, logs } = args;
  const debugging = debuggingOf(args);
  const usesTlc = wantsTlc(args, debugging !== undefined);
  const page = html === undefined ? undefined : await FailureFile.probe(html);
  const before = await beforeOf(what, { scenario, bug, json }, signal);
  const { expected, file, project } = before;
  const { workers } = project;
  const checker = await crossCheckerOf(args, project.catalogue, [before.run.scenario], signal);
  await exploreFirst(signal, project.catalogue);
  const ran = await (debugging === undefined
    ? runCase(before.run, { ...workers, signal, record: logs || usesTlc, overview: true })
    : debugRun(before.run, project.catalogue, debugging));
  if (logs) printLogs(ran.trace, json);
  // That it differs elsewhere is seen only there.
  const own = expected.verdict === 'nondeterminism' && ran.completed ? (await checkRun(ran, project, { signal })).outcome : ran;
  const recheck = file === undefined ? undefined : await recheckOf(file, own.run, project, signal);

  const run = recheck?.failing ?? before.run;
  const first = recheck?.failing === undefined ? own : await runCase(run, { ...workers, signal });
  const judged = recheck === undefined ? judgeReplay(expected, first.run) : judgeRechecked(expected, first.run, recheck);
  const record = (one: Case): Promise<CaseOutcome> => runCase(one, { ...workers, signal, record: true });
  const endNotice = noticeIfSlow(own, before.commands.reproduce);
  const explainer = first.run.verdict === 'pass' ? undefined : new Explainer({ ...workers, signal }, { when: whenBudget(when) });
  const simulated = explainer === undefined ? first : await withTrace(first, () => explainer.record(run));
  const { outcome, tlc } = await crossChecked(checker, simulated);
  const plain = recheck?.failing === undefined ? before.commands : await saveNearby(what, simulated, project).catch(unsaved(before));
  const reproduce = checker === undefined ? plain.reproduce : `${plain.reproduce} ${shellCommand(checker.flags)}`;
  const tlcDisagrees = outcome !== simulated;
  // `shrink` does not start TLC.
  const commands = tlcDisagrees ? { reproduce } : { ...plain, reproduce };
  const isNondeterministic = isWrittenAsSeed(what) && judged.outcome !== 'reproduced';
  const replayed: Replayed = {
    ...judged,
    ...otherOriginOf(file),
    ...(tlcDisagrees && { explanation: `${judged.explanation}, but TLC disagrees` }),
    ...(isNondeterministic && { explanation: NONDETERMINISTIC }),
    ...(judged.outcome === 'reproduced' ? {} : await differenceFrom(file, first === own ? outcome : own, () => record(before.run))),
  };
  const style = { colour: wantsColour(color, process.stdout, process.env), verbose };
  const explanation = await explainer?.explain(simulated);
  endNotice();
  const input = {
    ...outcome,
    ...(tlc && { tlc }),
    ...(explanation === undefined ? {} : { explanation }),
    ...(await specStateOf(outcome, project.catalogue)),
    ...commands,
  };
  // A run that passes has not been recorded yet.
  const recorded = page === undefined || !outcome.completed || outcome.trace.length > 0 ? outcome : await record(run);
  const overview = outcome.overview && { overview: outcome.overview };
  await page?.write(
    { outcome: recorded, ...commands, ...overview, ...(tlc && { tlc }), ...(explanation === undefined ? {} : { explanation }) },
    project,
  );
  const code = outcome.run.verdict === 'pass' ? '' : caseCode(run, find('scenario', project.catalogue.scenarios, run.scenario));
  if (json) printJson(documentOf(replayed, input));
  else printText(`${textOf(replayed, input, style)}${code}${page === undefined ? '' : pageText(page.path)}`);
  if (replayed.outcome === 'unknown') return EXIT.undecided;
  // A nearby case that fails only once is no pass either.
  if (recheck?.failing !== undefined) return EXIT.bug;
  if (replayed.outcome === 'drifted' || isNondeterministic) return EXIT.bug;
  return exitCodeOf(outcome.run, tlc);
}

/** A file that cannot be written does not hide the failure. The same command finds it again. */
const unsaved =
  ({ commands }: Before) =>
  (error: unknown): Commands => {
    printError(`the nearby case could not be saved: ${messageOf(error)}`);
    return { reproduce: commands.reproduce };
  };

/** A run that passes has not been recorded yet. */
async function differenceFrom(
  file: CaseFile | undefined,
  outcome: CaseOutcome,
  again: () => Promise<CaseOutcome>,
): Promise<Pick<Replayed, 'differs' | 'changedFiles'>> {
  const { log, files = {} } = file ?? {};
  if (log === undefined || !outcome.completed) return {};
  const { trace, run } = outcome.trace.length > 0 ? outcome : await again();
  const differs = firstDifference(log, logOf(trace).slice(0, log.length));
  const changedFiles = Object.entries(run.files ?? {}).flatMap(([path, digest]) =>
    Object.hasOwn(files, path) && files[path] !== digest ? [path] : [],
  );
  return { ...(differs === undefined ? {} : { differs }), ...(changedFiles.length === 0 ? {} : { changedFiles }) };
}

function otherOriginOf(file: CaseFile | undefined): Pick<Replayed, 'savedBy'> {
  if (file === undefined) return {};
  const { origin: saved = null } = file;
  const { version, commit } = currentOrigin();
  const isOtherCommit = commit !== undefined && saved?.commit !== undefined && saved.commit !== commit;
  return saved?.version !== version || isOtherCommit ? { savedBy: saved } : {};
}

interface Before {
  readonly project: Project;
  readonly run: Case;
  readonly expected: Expected;
  readonly commands: Commands;
  /** Absent for a seed. */
  readonly file?: CaseFile;
}

async function beforeOf(what: string, flags: Pick<ReplayArguments, 'scenario' | 'bug' | 'json'>, signal: AbortSignal): Promise<Before> {
  if (isWrittenAsSeed(what)) {
    // A seed has nothing saved: what it does first is what it must do again.
    const project = await openOneWithNotice(namedBy(flags), flags.json);
    const run = seedCase(what, flags, project);
    await exploreFirst(signal, project.catalogue);
    const { run: first } = await runCase(run, { ...project.workers, signal });
    const same = [what, ...seedFlagsOf(run, project)];
    return {
      project,
      run,
      expected: expectedOf(verdictOf(first)),
      commands: { reproduce: toolCommand('replay', ...same), shrink: toolCommand('shrink', ...same) },
    };
  }
  refuseSeedFlags(what, flags);
  const { file, project } = await readSavedCase(what, flags.scenario);
  const { case: run, expected } = file;
  const same = [pathWord(what), ...flagWords('scenario', flags.scenario)];
  const isSmall = what.endsWith('.min.json');
  return {
    project,
    run,
    expected,
    file,
    commands: { reproduce: toolCommand('replay', ...same), ...(isSmall ? {} : { shrink: toolCommand('shrink', ...same) }) },
  };
}

function documentOf({ outcome, explanation, recheck, differs, changedFiles, savedBy }: Replayed, ran: RunReportInput): string {
  const document = {
    outcome,
    explanation,
    origin: currentOrigin(),
    ...(savedBy === undefined ? {} : { savedBy }),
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

function textOf(replayed: Replayed, ran: RunReportInput, style: TerminalOptions): string {
  const { outcome, explanation, recheck, differs, changedFiles, savedBy } = replayed;
  const reporter = terminalReporter(style);
  const changed = changedFiles === undefined ? '' : `Changed since the case was saved: ${printable(changedFiles.join(', '))}\n`;
  return `${reporter.opening?.(ran.run.case) ?? ''}${reporter.report(ran)}\n${outcome}: ${printable(explanation)}\n${savedByText(savedBy)}${recheckText(recheck)}${changed}${differs === undefined ? '' : differenceText(differs)}`;
}

const savedByText = (savedBy: Replayed['savedBy']): string =>
  savedBy === undefined
    ? ''
    : `The case was saved by ${printable(storedOriginText(savedBy ?? undefined))}, and this is ${originText(currentOrigin())}\n`;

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
