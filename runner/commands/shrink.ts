/** `shrink`: finds the smallest case that still fails, and shows what happens without each of its parts. */
import type { InferredOptionTypes } from 'yargs';
import { explain } from '../../reports/explain.js';
import type { RunReportInput } from '../../reports/reporter.js';
import type { TerminalOptions } from '../../reports/terminal.js';
import { counted, grouped } from '../../reports/text.js';
import { type Case, EXIT } from '../../src/core/run.js';
import { CasePool } from '../runs/case-pool.js';
import { expectedOf, verdictOf } from '../runs/case-verdict.js';
import { caseCode } from '../cases/case-code.js';
import { find } from '../cases/catalogue.js';
import { namedBy, type Project } from '../cases/project.js';
import { exploreFirst } from '../spec-checking/conformance/explore-first.js';
import { parseDuration } from './duration.js';
import { FAILURE_REPORT_FLAGS, pageText, WORKERS_FLAG, once, wantsColour, wholeNumber, workersOf } from './flags.js';
import { interruptible } from './interrupt.js';
import { judgedRun } from '../runs/judged-run.js';
import { type CaseOutcome, runCase } from '../runs/run-case.js';
import { isWrittenAsSeed } from '../cases/seed.js';
import { refuseSeedFlags, SEED_CASE_FLAGS, seedCase } from '../cases/seed-case.js';
import { explainRun, whenBudget } from '../campaigns/explain/explain-run.js';
import { printEarlyNotice } from '../campaigns/explain/early-notice.js';
import { deadlineAt, OutOfTime } from '../campaigns/shrink/deadline.js';
import { NECESSITY_SEEDS, necessities, type Necessity } from '../campaigns/shrink/necessity.js';
import { shrink } from '../campaigns/shrink/shrink.js';
import { specStateOf } from '../spec-checking/spec-state.js';
import { shrunkText } from '../campaigns/shrink/shrunk-text.js';
import { logOf, recordedPartsOf, writeCaseFile } from '../cases/case-file.js';
import { readSavedCase } from '../cases/saved-case.js';
import { formerPartKind } from '../../src/core/former-fields.js';
import { UsageError } from '../../src/core/usage-error.js';
import { originText, storedOriginText } from '../../reports/origin.js';
import { currentOrigin } from '../files/current-origin.js';
import { errorOf, probeWritable } from '../files/write-whole.js';
import { FailureFile } from '../pages/failure-file.js';
import { jsonDocument } from '../../reports/json-document.js';
import { printJson, printText } from '../output/print.js';
import { terminalReporter } from '../output/printable-reporters.js';
import type { Command, Help } from './command.js';
import { flagWords, pathWord, toolCommand } from '../../reports/shell-command.js';
import { openOneWithNotice } from './built-in-notice.js';
import { moduleFor, replayCommandOf } from '../cases/case-module.js';
import type { Shrunk, Sizes } from '../campaigns/shrink/shrinking.js';

const RUNS_DEFAULT = 1_500;
const RUNS_MAX = 1_000_000;
/** Recording the smallest case and reporting it takes at most about so many times as long as recording the given one. */
const REPORT_FACTOR = 1.2;
const OUT_OF_TIME =
  "The time of --budget ran out before the reruns that explain the failure. 'kelpie-dst replay' does them for the saved case.";

const SHRINK_FLAGS = {
  ...SEED_CASE_FLAGS,
  runs: { type: 'string', describe: `Cases to try at most; ${RUNS_DEFAULT} by default`, coerce: once('runs') },
  budget: {
    type: 'string',
    describe: 'Wall time for the whole command, such as 2m; it takes the smallest case so far',
    coerce: once('budget'),
  },
  workers: WORKERS_FLAG,
  out: {
    type: 'string',
    describe: 'File for the small case; by default beside the input, or in this directory',
    coerce: once('out'),
  },
  ...FAILURE_REPORT_FLAGS,
} as const;

type ShrinkArguments = InferredOptionTypes<typeof SHRINK_FLAGS> & { readonly what: string };

const SHRINK_HELP: Help<keyof typeof SHRINK_FLAGS> = {
  needs: "a case file of 'storm --out', or a seed that fails",
  groups: {
    'With a seed': ['scenario', 'bug'],
    Time: ['budget', 'runs', 'workers'],
    Output: ['out', 'html', 'when', 'verbose', 'json', 'color'],
  },
  common: ['scenario', 'bug', 'budget', 'out', 'html', 'json'],
  examples: [
    ['shrink found/failures/01-total.json', 'writes 01-total.min.json beside it'],
    ['shrink 460 --bug racy-claim', 'a seed with a known bug'],
  ],
};

export const shrinkCommand: Command<ShrinkArguments> = {
  flags: SHRINK_FLAGS,
  help: SHRINK_HELP,
  builder: (yargs) =>
    yargs
      .positional('what', { type: 'string', demandOption: true, describe: "A case file of 'storm --out', or a seed that fails" })
      .options(SHRINK_FLAGS),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => shrinkWhat(args, signal));
  },
};

async function shrinkWhat(args: ShrinkArguments, signal: AbortSignal): Promise<number> {
  const { run, path, flags, project } = await given(args);
  const { catalogue, workers: threads } = project;
  const scenario = find('scenario', catalogue.scenarios, run.scenario);
  const workers = workersOf(args.workers);
  const bounds = { runs: args.runs === undefined ? RUNS_DEFAULT : wholeNumber('runs', args.runs, 1, RUNS_MAX) };
  const budgetMs = args.budget === undefined ? Number.POSITIVE_INFINITY : parseDuration('--budget', args.budget) / 1_000;
  await probeWritable(path, 'small case');
  const page = args.html === undefined ? undefined : await FailureFile.probe(args.html);
  await exploreFirst(signal, catalogue);
  const pool = new CasePool({ ...threads, workers, signal });
  try {
    const begunMs = performance.now();
    // If no smaller case is found in time, the report then needs no further run.
    const isRecorded = args.budget !== undefined;
    const first = await pool.runHere(run, isRecorded);
    const verdict = verdictOf(first.run);
    const reportMs = REPORT_FACTOR * (performance.now() - begunMs);
    if (verdict.verdict === 'pass') {
      throw new UsageError(
        `${args.what} passes, so there is nothing to shrink${flags}; 'kelpie-dst storm --out DIR' finds and saves failures`,
      );
    }
    if (!args.json) printEarlyNotice(first.run, commandOf('replay', args));
    const telling = args.json
      ? {}
      : { onStep: (pass: string, sizes: Sizes, runs: number) => process.stderr.write(`${stepText(pass, sizes, runs)}\n`) };
    const searching = pool.until(deadlineAt(budgetMs - reportMs));
    const shrunk = await shrink(run, verdict, { pool: searching, scenario, faults: catalogue.faults, bounds, signal, ...telling });
    const reproduce = replayCommandOf(path, project.moduleOf(run.scenario));
    // An interruption ends the runs of the pool, and the smallest case so far must still be recorded.
    const recorded = async (): Promise<CaseOutcome> =>
      (await unlessStopped(pool.record(shrunk.case), signal)) ?? runCase(shrunk.case, { ...threads, record: true });
    const outcome = isRecorded && shrunk.case === run ? first : await recorded();
    const unwritten = await errorOf(
      writeCaseFile(path, {
        case: shrunk.case,
        expected: expectedOf(shrunk.verdict),
        reproduce,
        ...moduleFor(path, project, shrunk.case.scenario),
        ...recordedPartsOf(outcome.run, logOf(outcome.trace)),
      }),
    );
    const style = { colour: wantsColour(args.color, process.stdout, process.env), verbose: args.verbose };
    const explaining = pool.until(deadlineAt(budgetMs));
    const explanation = (await unlessStopped(explainRun(outcome, explaining, { when: whenBudget(args.when), signal }), signal)) ?? {
      ...explain(outcome.run, outcome.trace),
      ...(signal.aborted ? {} : { outOfBudget: OUT_OF_TIME }),
    };
    // No rows of an incomplete table, because it would look complete.
    const rows = (await unlessStopped(necessities(shrunk, explaining, scenario), signal)) ?? [];
    const repeats = unwritten === undefined ? reproduce : commandOf('shrink', args);
    const input = { ...outcome, explanation, ...(await specStateOf(outcome, catalogue)), reproduce: repeats };
    const withoutPage = page && (await errorOf(page.write({ outcome, reproduce: repeats, explanation }, project)));
    const ofPage = page === undefined || withoutPage !== undefined ? '' : pageText(page.path);
    if (args.json) printJson(documentOf(shrunk, rows, input, path));
    else printText(`${textOf(shrunk, rows, input, style)}${caseCode(shrunk.case, scenario)}${ofPage}`);
    if (unwritten !== undefined) throw unwritten;
    if (withoutPage !== undefined) throw withoutPage;
    return signal.aborted ? EXIT.interrupted : EXIT.bug;
  } finally {
    await pool.end();
  }
}

/** Undefined after an interruption or the end of the budget. */
async function unlessStopped<T>(result: Promise<T>, signal: AbortSignal): Promise<T | undefined> {
  try {
    return await result;
  } catch (error) {
    if (signal.aborted || error instanceof OutOfTime) return undefined;
    throw error;
  }
}

interface Given {
  readonly project: Project;
  readonly run: Case;
  /** The file for the small case. */
  readonly path: string;
  /** Flags that the user may have forgotten when the case passes. */
  readonly flags: string;
}

async function given({ what, scenario, bug, out, json }: ShrinkArguments): Promise<Given> {
  if (isWrittenAsSeed(what)) {
    const project = await openOneWithNotice(namedBy({ scenario, bug }), json);
    const run = seedCase(what, { bug }, project);
    const name = [run.scenario, ...(run.bug === undefined ? [] : [run.bug]), what].join('-');
    const withBug = run.bug === undefined ? '' : ` with bug ${run.bug}`;
    const belongs = `a seed fails only with the code that logged it, and this is ${originText(currentOrigin())}`;
    return { project, run, path: out ?? `${name}.min.json`, flags: `${withBug}; ${belongs}` };
  }
  refuseSeedFlags(what, { scenario, bug });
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
    path: out ?? `${what.replace(/\.json$/, '')}.min.json`,
    flags: `; the code or Node.js has changed since ${storedOriginText(file.origin)} saved it`,
  };
}

const commandOf = (name: 'shrink' | 'replay', { what, scenario, bug }: ShrinkArguments): string =>
  toolCommand(name, isWrittenAsSeed(what) ? what : pathWord(what), ...flagWords('scenario', scenario), ...flagWords('bug', bug));

const stepText = (pass: string, { operations, faults, nodes, clients }: Sizes, runs: number): string =>
  `${grouped(runs).padStart(6)} runs  ${counted(operations, 'operation')}, ${counted(faults, 'fault')}, ${counted(nodes, 'node')}, ${counted(clients, 'client')}  (${pass})`;

function documentOf(shrunk: Shrunk, rows: readonly Necessity[], input: RunReportInput, path: string): string {
  const { fromSeed, from, to, runs, cutShort } = shrunk;
  const necessity = rows.map(({ kind, what, verdict, failsAlike, failing }) => ({
    kind: formerPartKind(kind),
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
