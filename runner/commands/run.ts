/** `run`: one seed, one case, one verdict. */
import type { InferredOptionTypes } from 'yargs';
import { json } from '../../reports/json.js';
import type { RunReporter } from '../../reports/reporter.js';
import { type Case, PROFILES, type Run } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import { refusedRunText } from '../runs/refused-run.js';
import { type AskedCase, drawAsked } from '../cases/asked-case.js';
import { findProject, loadProject, namedBy, type Project } from '../cases/project.js';
import { DRAWN_STRATEGIES } from '../cases/draw.js';
import { parseDuration } from './duration.js';
import { COLOUR_FLAG, formerName, HTML_FLAG, JSON_FLAG, once, oneOf, pageText, VERBOSE_FLAG, wantsColour, WHEN_FLAG } from './flags.js';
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
import type { Command } from './command.js';
import { flagWords, toolCommand } from '../../reports/shell-command.js';
import type { Explainer } from '../campaigns/explain/explain-run.js';
import { DEBUG_FLAGS, type Debugging, debuggingOf, LOGS_FLAG, printLogs } from './debug-flags.js';
import { crossChecked, crossCheckerOf, exitCodeOf, tlcFlags, wantsTlc } from './tlc-flags.js';
import type { CrossChecker } from '../spec-checking/cross-check/cross-checker.js';
import { noticeFallback, placeOfOne } from './built-in-notice.js';

const RUN_FLAGS = {
  scenario: {
    type: 'string',
    describe:
      "A file that exports a simulation, or the id of a scenario ('list scenarios'); by default, the project's only simulation, or the seed chooses one of Kelpie's",
    coerce: once('scenario'),
  },
  seed: { type: 'string', describe: 'Integer from 0, or a 40-digit git hash; random by default', coerce: once('seed') },
  profile: {
    type: 'string',
    describe: `Fault profile: ${PROFILES.join(', ')}; by default the scenario's faults`,
    coerce: once('profile'),
  },
  fault: { type: 'string', array: true, requiresArg: true, describe: "Only these faults ('list faults'); may be repeated" },
  strategy: { type: 'string', describe: `Schedule: ${DRAWN_STRATEGIES.join(', ')}; by default the seed decides`, coerce: once('strategy') },
  'sim-time': {
    type: 'string',
    describe: 'Length of the chaos phase in simulated time, such as 60s; by default the seed decides',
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

export const runCommand: Command<RunArguments> = {
  flags: RUN_FLAGS,
  builder: (yargs) =>
    yargs
      .options(RUN_FLAGS)
      .example('$0 run --seed 42', 'Kelpie under faults, against invariants and specs')
      .example('$0 run --seed 42 --tlc', 'and have TLC confirm the run')
      .example('$0 run --scenario ./bank.sim.ts --seed 7', 'one seed of your simulation')
      .example('$0 run --seed 7 --fault crash/kill', 'with this fault only')
      .example('$0 run --seed 7 --debug --at 110', 'pause a debugger at event 110')
      .example('$0 run --seed 49 --bug racy-claim', 'a known bug: an actor gets two owners'),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => run(args, signal));
  },
};

async function run(args: RunArguments, signal: AbortSignal): Promise<number> {
  let asked = await askedCaseOf(args);
  const hangTimeoutMs =
    args['hang-timeout'] === undefined ? HANG_TIMEOUT_MS : parseDuration('--hang-timeout', args['hang-timeout']) / 1_000;
  const debugging = debuggingOf(args);
  const usesTlc = wantsTlc(args, debugging !== undefined);
  const traceFile = args.trace === undefined ? undefined : await TraceFile.probe(args.trace);
  const page = args.html === undefined ? undefined : await (await import('../pages/failure-file.js')).FailureFile.probe(args.html);
  noticeFallback(asked.project, args.json);
  const reporter: RunReporter = args.json
    ? json
    : terminalReporter({ colour: wantsColour(args.color, process.stdout, process.env), verbose: args.verbose });
  const print = args.json ? printJson : printText;
  const running = {
    hangTimeoutMs,
    signal,
    prints: !args.logs,
    overview: true,
    record: usesTlc || args.logs || traceFile !== undefined || page !== undefined,
  };
  const onDrawn = (drawn: Case): void => print(reporter.opening?.(drawn) ?? '');
  let loading: Promise<Project> | undefined;
  const load = async (): Promise<Project> => {
    const loaded = await loadProject(asked.project);
    await (await import('../spec-checking/conformance/explore-first.js')).exploreFirst(signal, loaded.catalogue);
    return loaded;
  };
  // A run that passes needs the project only in its own thread.
  const project = (): Promise<Project> => (loading ??= load());
  let checker: CrossChecker | undefined;
  const drawHere = async (): Promise<CaseOutcome> => {
    asked = { ...asked, project: await placeOfOne(asked.project, args.json) };
    // Before the graphs of specs are read or explored, so that a wrong name is refused at once.
    const loaded = await loadProject(asked.project);
    const drawn = drawAsked(asked, loaded);
    checker = await crossCheckerOf(args, loaded.catalogue, [drawn.scenario], signal);
    onDrawn(drawn);
    return runCase(drawn, { ...(await project()).workers, ...running });
  };

  const debug = async (where: Debugging): Promise<CaseOutcome> => {
    const loaded = await project();
    const drawn = drawAsked(asked, loaded);
    onDrawn(drawn);
    return (await import('../runs/debug-run.js')).debugRun(drawn, loaded.catalogue, where);
  };

  const firstRun = async (): Promise<CaseOutcome> => {
    if (debugging !== undefined) return debug(debugging);
    // Whether TLC can check the scenario must be known before the run.
    if (usesTlc) return drawHere();
    // Without an outcome, the worker could not generate the case. Trying here shows the user why.
    return (await drawAndRun(asked, running, onDrawn)) ?? drawHere();
  };

  const first = await firstRun();
  if (args.logs) printLogs(first.trace, args.json);
  if (first.refusal !== undefined) throw new UsageError(refusedRunText(first.run, first.refusal));
  const drawn = first.run.case;
  const reproduce = commandOf(args, drawn, checker?.flags);
  // Loaded only here, because most runs pass.
  const endNotice =
    first.run.verdict === 'pass' ? undefined : (await import('../campaigns/explain/early-notice.js')).noticeIfSlow(first, reproduce);
  const explainerOf = async (): Promise<Explainer> => {
    const explaining = await import('../campaigns/explain/explain-run.js');
    const when = explaining.whenBudget(first.run.verdict !== 'pass' && args.when);
    return new explaining.Explainer({ ...(await project()).workers, hangTimeoutMs, signal }, { when, wantsEffects: args['fault-effects'] });
  };
  const explainer = first.run.verdict !== 'pass' || args['fault-effects'] ? await explainerOf() : undefined;
  const traced = explainer === undefined ? first : await withTrace(first, () => explainer.record(drawn));
  const { outcome: simulated, equalIn } =
    args['check-determinism'] && traced.completed
      ? await (await import('../campaigns/determinism/check-run.js')).checkRun(traced, await project(), { signal, hangTimeoutMs })
      : { outcome: traced };
  const { outcome, tlc } = await crossChecked(checker, simulated);
  const unwritten = traceFile !== undefined && outcome.completed ? await errorOf(traceFile.write(outcome.trace)) : undefined;
  // Reruns cannot explain a failure that only TLC sees.
  const isFailure = simulated.run.verdict !== 'pass';
  const explanation = isFailure || args['fault-effects'] ? await (explainer ?? (await explainerOf())).explain(simulated) : undefined;
  endNotice?.();
  const commands = { reproduce, ...shrinkCommandOf(args, simulated.run) };
  const told = { ...(first.overview && { overview: first.overview }), ...(tlc && { tlc }) };
  const shown = { outcome, ...told, ...commands, ...(isFailure && explanation !== undefined ? { explanation } : {}) };
  const withoutPage = page === undefined ? undefined : await errorOf(page.write(shown, await project()));
  print(
    reporter.report({
      ...outcome,
      ...(isFailure && explanation !== undefined ? { explanation } : {}),
      ...(isFailure ? await (await import('../spec-checking/spec-state.js')).specStateOf(outcome, (await project()).catalogue) : {}),
      ...told,
      origin: currentOrigin(),
      wallMs: first.wallMs,
      ...commands,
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
