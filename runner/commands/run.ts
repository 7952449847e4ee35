/** `run`: one seed, one case, one verdict. */
import { availableParallelism } from 'node:os';
import type { InferredOptionTypes } from 'yargs';
import { json } from '../../reports/json.js';
import type { RunReporter } from '../../reports/reporter.js';
import type { Scenario } from '../../scenarios/scenario.js';
import { type Case, EXIT, PROFILES, type Profile, type Run } from '../../src/run.js';
import { DEFAULT_SCENARIO, find } from '../cases/catalogue.js';
import { onlyScenario, openProject, type Project } from '../cases/project.js';
import { exploreFirst } from '../spec-checking/conformance/explore-first.js';
import { type DrawOptions, DRAWN_STRATEGIES, draw } from '../cases/draw.js';
import { parseDuration } from './duration.js';
import { COLOUR_FLAG, HTML_FLAG, JSON_FLAG, once, oneOf, pageText, VERBOSE_FLAG, wantsColour, WHEN_FLAG } from './flags.js';
import { interruptible } from './interrupt.js';
import { HANG_TIMEOUT_MS, runCase } from '../runs/run-case.js';
import { freshSeed, parseSeed } from '../cases/seed.js';
import { errorOf } from '../files/write-whole.js';
import { TraceFile } from '../runs/trace-file.js';
import { UsageError } from '../../src/usage-error.js';
import { withTrace } from '../runs/with-trace.js';
import { terminalReporter } from '../output/printable-reporters.js';
import { printError, printJson, printText } from '../output/print.js';
import type { Command } from './command.js';

const RUN_FLAGS = {
  scenario: {
    type: 'string',
    describe: `A file that exports a simulation, or the id of a scenario ('list scenarios'); ${DEFAULT_SCENARIO} when left out`,
    coerce: once('scenario'),
  },
  seed: { type: 'string', describe: 'Integer from 0, or a 40-digit git hash; drawn and printed when left out', coerce: once('seed') },
  profile: { type: 'string', describe: `Which faults are drawn: ${PROFILES.join(', ')}; swarm when left out`, coerce: once('profile') },
  fault: { type: 'string', array: true, requiresArg: true, describe: "Only these faults ('list faults'); may be repeated" },
  strategy: { type: 'string', describe: `Schedule: ${DRAWN_STRATEGIES.join(', ')}; drawn when left out`, coerce: once('strategy') },
  'sim-time': {
    type: 'string',
    describe: 'Length of the chaos phase in simulated time, such as 60s; drawn when left out',
    coerce: once('sim-time'),
  },
  bug: { type: 'string', describe: "Put this known bug into the program ('list bugs')", coerce: once('bug') },
  'check-determinism': {
    alias: 'twin',
    type: 'boolean',
    default: false,
    describe: 'Run it again in another process, after other seeds, in another time zone and locale, and compare event by event',
  },
  'fault-effects': {
    alias: 'potency',
    type: 'boolean',
    default: false,
    describe: 'Run it again without each fault that fired, and say which ones mattered',
  },
  trace: { type: 'string', describe: 'Write every event to this file, as JSON lines', coerce: once('trace') },
  html: HTML_FLAG,
  'hang-timeout': {
    type: 'string',
    describe: `Wall time without progress that counts as a hang; ${HANG_TIMEOUT_MS / 1_000}s when left out`,
    coerce: once('hang-timeout'),
  },
  when: WHEN_FLAG,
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
      .example('$0 run --seed 42', 'the whole cluster under the faults that seed 42 draws')
      .example('$0 run --seed 42 --fault network/loss --fault crash/kill', 'the same with these two faults only')
      .example('$0 run --seed 42 --bug racy-claim --trace events.jsonl', 'with a known bug, every event kept'),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => run(args, signal));
  },
};

async function run(args: RunArguments, signal: AbortSignal): Promise<number> {
  const project = await openProject(args.scenario === undefined ? undefined : [args.scenario]);
  const { catalogue, workers } = project;
  const drawn = caseOf(args, project);
  const hangTimeoutMs =
    args['hang-timeout'] === undefined ? HANG_TIMEOUT_MS : parseDuration('--hang-timeout', args['hang-timeout']) / 1_000;
  const traceFile = args.trace === undefined ? undefined : await TraceFile.probe(args.trace);
  const page = args.html === undefined ? undefined : await (await import('../pages/failure-file.js')).FailureFile.probe(args.html);
  const reporter: RunReporter = args.json
    ? json
    : terminalReporter({ colour: wantsColour(args.color, process.stdout, process.env), verbose: args.verbose });
  const print = args.json ? printJson : printText;
  print(reporter.opening?.(drawn) ?? '');

  await exploreFirst(signal, catalogue);
  const first = await runCase(drawn, {
    ...workers,
    hangTimeoutMs,
    signal,
    prints: true,
    record: traceFile !== undefined || page !== undefined,
  });
  const traced = await withTrace(first, () => runCase(drawn, { ...workers, hangTimeoutMs, signal, record: true }));
  const { outcome, equalIn } =
    args['check-determinism'] && traced.completed
      ? await (await import('../campaigns/determinism/check-run.js')).checkRun(traced, project, signal)
      : { outcome: traced };
  const unwritten = traceFile !== undefined && outcome.completed ? await errorOf(traceFile.write(outcome.trace)) : undefined;
  const isFailure = outcome.run.verdict !== 'pass';
  // Loaded only here, because most runs pass.
  const explaining = isFailure || args['fault-effects'] ? await import('../campaigns/likelihood/explain-run.js') : undefined;
  const explanation = await explaining?.explainAlone(
    outcome,
    { ...workers, workers: availableParallelism(), signal },
    isFailure && args.when ? explaining.WHEN_MS : undefined,
  );
  const commands = { reproduce: commandOf(args, drawn), ...shrinkCommandOf(args, outcome.run) };
  await page?.write({ outcome, ...commands, ...(isFailure && explanation !== undefined ? { explanation } : {}) }, project);
  print(
    reporter.report({
      ...outcome,
      ...(isFailure && explanation !== undefined ? { explanation } : {}),
      ...(isFailure ? await (await import('../spec-checking/spec-state.js')).specStateOf(outcome, catalogue) : {}),
      wallMs: first.wallMs,
      ...commands,
      ...(traceFile === undefined || !outcome.completed || unwritten !== undefined ? {} : { traceFile: traceFile.path }),
      ...(equalIn === undefined ? {} : { determinismCheck: equalIn }),
      ...(args['fault-effects'] && explanation?.faultEffects !== undefined ? { faultEffects: explanation.faultEffects } : {}),
    }),
  );
  if (page !== undefined && !args.json) printText(pageText(page.path));
  if (traceFile !== undefined && !outcome.completed) {
    printError(`${traceFile.path} is not written: the run did not come to its end, so its trace is lost`);
  }
  if (unwritten !== undefined) throw unwritten;
  return outcome.run.verdict === 'pass' ? EXIT.clean : EXIT.bug;
}

/** The case that the flags ask for. Throws UsageError for flags that are wrong, or contradict each other. */
function caseOf(args: RunArguments, project: Project): Case {
  const { catalogue } = project;
  const scenario: Scenario = onlyScenario(project);
  const profile: Profile | undefined = args.profile === undefined ? undefined : oneOf('profile', PROFILES, args.profile);
  const only = args.fault?.map((id) => find('fault', catalogue.faults, id).id);
  if (only !== undefined && profile !== undefined && profile !== 'swarm' && profile !== 'beyond-budget') {
    const what = { none: 'no fault', calm: 'core faults', all: 'every fault' }[profile];
    throw new UsageError(`--profile ${profile} asks for ${what}, and --fault for ${only.join(', ')} only; leave one of the two out`);
  }
  const options: DrawOptions = {
    faults: catalogue.faults,
    ...(profile === undefined ? {} : { profile }),
    ...(only === undefined ? {} : { only }),
    ...(args.strategy === undefined ? {} : { strategy: oneOf('strategy', DRAWN_STRATEGIES, args.strategy) }),
    ...(args['sim-time'] === undefined ? {} : { chaosMicros: parseDuration('--sim-time', args['sim-time']) }),
    ...(args.bug === undefined ? {} : { bug: find('bug', catalogue.bugs, args.bug).id }),
  };
  return draw(args.seed === undefined ? freshSeed() : parseSeed(args.seed), scenario, options);
}

/** The command that does this run again: what was asked for, with the seed that was drawn. */
function commandOf(args: RunArguments, drawn: Case): string {
  const flags: readonly (readonly [string, string | undefined])[] = [
    ['scenario', args.scenario],
    ['seed', String(drawn.seed)],
    ['profile', args.profile],
    ...(args.fault ?? []).map((id) => ['fault', id] as const),
    ['strategy', args.strategy],
    ['sim-time', args['sim-time']],
    ['bug', args.bug],
  ];
  const modes = [...(args['check-determinism'] ? ['--check-determinism'] : []), ...(args['fault-effects'] ? ['--fault-effects'] : [])];
  return ['npx kelpie-dst run', ...modes, ...flags.flatMap(([name, value]) => (value === undefined ? [] : [`--${name} ${value}`]))].join(
    ' ',
  );
}

/** Only what `shrink` can draw by itself; what differs elsewhere is not in the case. */
function shrinkCommandOf(args: RunArguments, { verdict, seed }: Run): { readonly shrink?: string } {
  const drawnOtherwise = [args.profile, args.fault, args.strategy, args['sim-time']].some((flag) => flag !== undefined);
  if (drawnOtherwise || verdict === 'pass' || verdict === 'nondeterminism') return {};
  const flags = (['scenario', 'bug'] as const).flatMap((name) => (args[name] === undefined ? [] : [`--${name} ${args[name]}`]));
  return { shrink: ['npx kelpie-dst shrink', seed, ...flags].join(' ') };
}
