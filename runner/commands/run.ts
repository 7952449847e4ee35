/** `run`: one seed, one case, one verdict. */
import type { InferredOptionTypes } from 'yargs';
import { json } from '../../reports/json.js';
import type { Explanation } from '../../reports/explanation.js';
import type { RunReportInput, RunReporter } from '../../reports/reporter.js';
import { type Case, PROFILES, type Run } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import { refusedRunText } from '../runs/refused-run.js';
import { type AskedCase, drawAsked } from '../cases/asked-case.js';
import { findProject, loadProject, namedBy, type Project } from '../cases/project.js';
import { DRAWN_STRATEGIES } from '../cases/draw.js';
import { parseDuration } from './duration.js';
import {
  COLOUR_FLAG,
  formerName,
  HTML_FLAG,
  JSON_FLAG,
  once,
  oneOf,
  pageText,
  PROFILE_FLAG,
  VERBOSE_FLAG,
  wantsColour,
  WHEN_FLAG,
} from './flags.js';
import { interruptible } from './interrupt.js';
import { type CaseOutcome, drawAndRun, runCase } from '../runs/run-case.js';
import { HANG_TIMEOUT_MS } from '../runs/stall.js';
import { freshSeed, parseSeed } from '../cases/seed.js';
import { currentOrigin } from '../files/current-origin.js';
import { errorOf } from '../files/write-whole.js';
import { TraceFile } from '../runs/trace-file.js';
import { withTrace } from '../runs/with-trace.js';
import { terminalReporter } from '../output/printable-reporters.js';
import { printError, printJson, printText } from '../output/print.js';
import type { Command, Help } from './command.js';
import { flagWords, toolCommand } from '../../reports/shell-command.js';
import type { Explainer } from '../campaigns/explain/explain-run.js';
import { DEBUG_FLAGS, type Debugging, debuggingOf, LOGS_FLAG, printLogs } from './debug-flags.js';
import { crossChecked, crossCheckerOf, exitCodeOf, tlcFlags, wantsTlc } from './tlc-flags.js';
import type { CrossChecker } from '../spec-checking/cross-check/cross-checker.js';
import type { FailureFile } from '../pages/failure-file.js';
import { noticeFallback, placeOfOne } from './built-in-notice.js';

const RUN_FLAGS = {
  scenario: {
    type: 'string',
    describe:
      "A file that exports a simulation, or the id of a scenario ('list scenarios'); by default, the project's only simulation, or the seed chooses one of Kelpie's",
    coerce: once('scenario'),
  },
  seed: { type: 'string', describe: 'Integer from 0, or a 40-digit git hash; random by default', coerce: once('seed') },
  profile: PROFILE_FLAG,
  fault: { type: 'string', array: true, requiresArg: true, describe: "Only these faults ('list faults'); may be repeated" },
  strategy: {
    type: 'string',
    describe:
      'Order of simultaneous events: random, pct (by priorities that rarely change), pos (samples the orders of conflicting events); by default the seed decides',
    coerce: once('strategy'),
  },
  'sim-time': {
    type: 'string',
    describe: 'How long faults occur, in simulated time, such as 60s; by default the seed decides',
    coerce: once('sim-time'),
  },
  bug: { type: 'string', describe: "Put this known bug into the program ('list bugs')", coerce: once('bug') },
  ...tlcFlags('Have TLC confirm the steps of the run against the TLA+ specs; needs Java'),
  'check-determinism': {
    alias: formerName('twin'),
    type: 'boolean',
    default: false,
    describe: 'Run it again in another process, after other seeds, in another time zone and locale, and compare event by event',
  },
  'fault-effects': {
    alias: formerName('potency'),
    type: 'boolean',
    default: false,
    describe: 'Run it again without each fault that fired, and say which ones mattered',
  },
  trace: { type: 'string', describe: 'Write every event to this file, as JSON lines', coerce: once('trace') },
  html: HTML_FLAG,
  'hang-timeout': {
    type: 'string',
    describe: `CPU time without progress that counts as a hang; ${HANG_TIMEOUT_MS / 1_000}s by default`,
    coerce: once('hang-timeout'),
  },
  when: WHEN_FLAG,
  logs: LOGS_FLAG,
  ...DEBUG_FLAGS,
  verbose: VERBOSE_FLAG,
  json: JSON_FLAG,
  color: COLOUR_FLAG,
} as const;

type RunArguments = InferredOptionTypes<typeof RUN_FLAGS>;

const RUN_HELP: Help<keyof typeof RUN_FLAGS> = {
  groups: {
    'What to run': ['scenario', 'seed', 'bug'],
    Faults: ['fault', 'profile', 'sim-time', 'strategy'],
    Checks: ['tlc', 'tlc-jar', 'check-determinism', 'hang-timeout'],
    Debugging: ['logs', 'fault-effects', 'when', 'debug', 'at', 'debug-port'],
    Output: ['html', 'trace', 'verbose', 'json', 'color'],
  },
  common: ['scenario', 'seed', 'bug', 'tlc', 'html', 'verbose', 'json'],
  examples: [
    ['run --seed 42', 'Kelpie under faults, with invariants and specs'],
    ['run --seed 42 --tlc', 'and have TLC confirm the run'],
    ['run --scenario ./bank.sim.ts --seed 7', 'one seed of your simulation'],
    ['run --seed 7 --fault crash/kill', 'with this fault only'],
    ['run --seed 7 --debug --at 110', 'pause a debugger at event 110'],
    ['run --seed 460 --bug racy-claim', 'a known bug: an actor gets two owners'],
  ],
};

export const runCommand: Command<RunArguments> = {
  flags: RUN_FLAGS,
  help: RUN_HELP,
  builder: (yargs) => yargs.options(RUN_FLAGS),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => run(args, signal));
  },
};

async function run(args: RunArguments, signal: AbortSignal): Promise<number> {
  const request = await requestOf(args, signal);
  const first = await runOnce(request);
  if (args.logs) printLogs(first.outcome.trace, args.json);
  if (first.outcome.refusal !== undefined) throw new UsageError(refusedRunText(first.outcome.run, first.outcome.refusal));
  return report(await checkAndExplain(first, request), request);
}

/** What the flags ask for, checked before anything runs. */
interface Request {
  readonly args: RunArguments;
  readonly asked: AskedCase;
  readonly bounds: { readonly hangTimeoutMs: number; readonly signal: AbortSignal };
  readonly debugging: Debugging | undefined;
  readonly usesTlc: boolean;
  readonly traceFile: TraceFile | undefined;
  readonly page: FailureFile | undefined;
  readonly reporter: RunReporter;
  readonly print: (text: string) => void;
}

async function requestOf(args: RunArguments, signal: AbortSignal): Promise<Request> {
  const asked = await askedCaseOf(args);
  const hangTimeoutMs =
    args['hang-timeout'] === undefined ? HANG_TIMEOUT_MS : parseDuration('--hang-timeout', args['hang-timeout']) / 1_000;
  const debugging = debuggingOf(args);
  const usesTlc = wantsTlc(args, debugging !== undefined);
  const traceFile = args.trace === undefined ? undefined : await TraceFile.probe(args.trace);
  const page = args.html === undefined ? undefined : await (await import('../pages/failure-file.js')).FailureFile.probe(args.html);
  noticeFallback(asked.project, args.json);
  const reporter = args.json
    ? json
    : terminalReporter({ colour: wantsColour(args.color, process.stdout, process.env), verbose: args.verbose });
  const print = args.json ? printJson : printText;
  return { args, asked, bounds: { hangTimeoutMs, signal }, debugging, usesTlc, traceFile, page, reporter, print };
}

/** Loads it at the first call: a run that passes needs the project only in its own thread. */
function lazyProject({ project }: AskedCase, signal: AbortSignal): () => Promise<Project> {
  let loading: Promise<Project> | undefined;
  const load = async (): Promise<Project> => {
    const loaded = await loadProject(project);
    await (await import('../spec-checking/conformance/explore-first.js')).exploreFirst(signal, loaded.catalogue);
    return loaded;
  };
  return () => (loading ??= load());
}

interface FirstRun {
  readonly outcome: CaseOutcome;
  readonly project: () => Promise<Project>;
  /** With --tlc only. */
  readonly checker?: CrossChecker | undefined;
}

async function runOnce({ args, asked, bounds, debugging, usesTlc, traceFile, page, reporter, print }: Request): Promise<FirstRun> {
  const record = usesTlc || args.logs || traceFile !== undefined || page !== undefined;
  const running = { ...bounds, prints: !args.logs, overview: true, record };
  const onDrawn = (drawn: Case): void => print(reporter.opening?.(drawn) ?? '');
  if (debugging !== undefined) {
    const project = lazyProject(asked, bounds.signal);
    const drawn = drawAsked(asked, await project());
    onDrawn(drawn);
    const { debugRun } = await import('../runs/debug-run.js');
    return { outcome: await debugRun(drawn, (await project()).catalogue, debugging), project };
  }
  // Whether TLC can check the scenario must be known before the run.
  const outcome = usesTlc ? undefined : await drawAndRun(asked, running, onDrawn);
  if (outcome !== undefined) return { outcome, project: lazyProject(asked, bounds.signal) };
  // If the worker could not generate the case, trying here shows the user why.
  const placed = { ...asked, project: await placeOfOne(asked.project, args.json) };
  // Before the graphs of specs are read or explored, so that a wrong name is refused at once.
  const loaded = await loadProject(placed.project);
  const drawn = drawAsked(placed, loaded);
  const checker = await crossCheckerOf(args, loaded.catalogue, [drawn.scenario], bounds.signal);
  onDrawn(drawn);
  const project = lazyProject(placed, bounds.signal);
  return { outcome: await runCase(drawn, { ...(await project()).workers, ...running }), project, checker };
}

interface Checked extends Awaited<ReturnType<typeof crossChecked>> {
  readonly first: FirstRun;
  readonly reproduce: string;
  /** Before TLC judged it. Reruns cannot explain a failure that only TLC sees. */
  readonly simulated: Run;
  readonly equalIn: RunReportInput['determinismCheck'];
  readonly explanation: Explanation | undefined;
  /** Why the trace is not written. It is thrown after the report. */
  readonly unwritten: Error | undefined;
}

async function checkAndExplain(first: FirstRun, { args, bounds, traceFile }: Request): Promise<Checked> {
  const { outcome: ran, project, checker } = first;
  const hasFailed = ran.run.verdict !== 'pass';
  const reproduce = commandOf(args, ran.run.case, checker?.flags);
  // Loaded only here, because most runs pass.
  const endNotice = hasFailed ? (await import('../campaigns/explain/early-notice.js')).noticeIfSlow(ran, reproduce) : undefined;
  const explainerOf = async (): Promise<Explainer> => {
    const explaining = await import('../campaigns/explain/explain-run.js');
    const when = explaining.whenBudget(hasFailed && args.when);
    return new explaining.Explainer({ ...(await project()).workers, ...bounds }, { when, wantsEffects: args['fault-effects'] });
  };
  const explainer = hasFailed || args['fault-effects'] ? await explainerOf() : undefined;
  const traced = explainer === undefined ? ran : await withTrace(ran, () => explainer.record(ran.run.case));
  const { outcome: simulated, equalIn } =
    args['check-determinism'] && traced.completed
      ? await (await import('../campaigns/determinism/check-run.js')).checkRun(traced, await project(), bounds)
      : { outcome: traced };
  const { outcome, tlc } = await crossChecked(checker, simulated);
  const unwritten = traceFile !== undefined && outcome.completed ? await errorOf(traceFile.write(outcome.trace)) : undefined;
  const explains = simulated.run.verdict !== 'pass' || args['fault-effects'];
  const explanation = explains ? await (explainer ?? (await explainerOf())).explain(simulated) : undefined;
  endNotice?.();
  return { first, reproduce, simulated: simulated.run, equalIn, outcome, ...(tlc && { tlc }), explanation, unwritten };
}

async function report(checked: Checked, { args, traceFile, page, reporter, print }: Request): Promise<number> {
  const { first, reproduce, simulated, equalIn, outcome, tlc, explanation, unwritten } = checked;
  const { overview, wallMs } = first.outcome;
  const isFailure = simulated.verdict !== 'pass';
  const shown = {
    ...(overview && { overview }),
    ...(tlc && { tlc }),
    ...(isFailure && explanation !== undefined ? { explanation } : {}),
    reproduce,
    ...shrinkCommandOf(args, simulated),
  };
  const withoutPage = page === undefined ? undefined : await errorOf(page.write({ outcome, ...shown }, await first.project()));
  print(
    reporter.report({
      ...outcome,
      ...(isFailure ? await (await import('../spec-checking/spec-state.js')).specStateOf(outcome, (await first.project()).catalogue) : {}),
      ...shown,
      origin: currentOrigin(),
      wallMs,
      ...(traceFile === undefined || !outcome.completed || unwritten !== undefined ? {} : { traceFile: traceFile.path }),
      ...(equalIn === undefined ? {} : { determinismCheck: equalIn }),
      ...(args['fault-effects'] && explanation?.faultEffects !== undefined ? { faultEffects: explanation.faultEffects } : {}),
    }),
  );
  if (page !== undefined && withoutPage === undefined && !args.json) printText(pageText(page.path));
  if (traceFile !== undefined && !outcome.completed) {
    printError(`${traceFile.path} is not written: the run did not come to its end, so its trace is lost`);
  }
  if (unwritten !== undefined) throw unwritten;
  if (withoutPage !== undefined) throw withoutPage;
  return exitCodeOf(outcome.run, tlc);
}

/** Throws UsageError for a flag that is wrong, and for a module that does not compile. */
async function askedCaseOf(args: RunArguments): Promise<AskedCase> {
  return {
    project: await findProject(namedBy(args)),
    options: {
      ...(args.profile === undefined ? {} : { profile: oneOf('profile', PROFILES, args.profile) }),
      ...(args.fault === undefined ? {} : { only: args.fault }),
      ...(args.strategy === undefined ? {} : { strategy: oneOf('strategy', DRAWN_STRATEGIES, args.strategy) }),
      ...(args['sim-time'] === undefined ? {} : { chaosMicros: parseDuration('--sim-time', args['sim-time']) }),
      ...(args.bug === undefined ? {} : { bug: args.bug }),
    },
    seed: args.seed === undefined ? freshSeed() : parseSeed(args.seed),
  };
}

/** The command that does this run again: what was asked for, with the seed that was drawn. */
function commandOf(args: RunArguments, drawn: Case, ofTlc: readonly string[] = []): string {
  const flags: readonly (readonly [string, string | undefined])[] = [
    ['scenario', args.scenario],
    ['seed', String(drawn.seed)],
    ['profile', args.profile],
    ...(args.fault ?? []).map((id) => ['fault', id] as const),
    ['strategy', args.strategy],
    ['sim-time', args['sim-time']],
    ['bug', args.bug],
    ['hang-timeout', args['hang-timeout']],
  ];
  const modes = [...(args['check-determinism'] ? ['--check-determinism'] : []), ...(args['fault-effects'] ? ['--fault-effects'] : [])];
  return toolCommand('run', ...modes, ...flags.flatMap(([name, value]) => flagWords(name, value)), ...ofTlc);
}

/** Only what `shrink` can draw by itself; what differs elsewhere is not in the case. */
function shrinkCommandOf(args: RunArguments, { verdict, seed }: Run): { readonly shrink?: string } {
  const drawnOtherwise = [args.profile, args.fault, args.strategy, args['sim-time']].some((flag) => flag !== undefined);
  if (drawnOtherwise || verdict === 'pass' || verdict === 'nondeterminism') return {};
  return { shrink: toolCommand('shrink', String(seed), ...flagWords('scenario', args.scenario), ...flagWords('bug', args.bug)) };
}
