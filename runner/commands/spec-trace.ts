/** `spec trace`: checks a saved run against the specs, as TLA+ trace modules, with one model checker or both. */
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { InferredOptionTypes } from 'yargs';
import { EXIT, type Violation } from '../../src/core/run.js';
import { InvariantChecker } from '../../src/sim/trace/invariant-checker.js';
import { pathWord, toolCommand } from '../../reports/shell-command.js';
import { counted, printable } from '../../reports/text.js';
import type { TraceEvent, TraceListener } from '../../src/core/trace.js';
import { nearest } from '../../src/core/nearest.js';
import type { Help, NamedCommand } from './command.js';
import { JSON_FLAG, once, oneOf } from './flags.js';
import { interruptible } from '../signals/interrupt.js';
import { RunSpecs } from '../tla/run-specs.js';
import { requireTlc, waysOf } from '../tla/spec-ways.js';
import { type CheckTraceOptions, checkTrace } from '../tla/traces/check-trace.js';
import { judgeTrace } from '../tla/traces/judge-trace.js';
import { type Rerun, rerunCase, savedCaseIn } from '../tla/traces/saved-run.js';
import { readStoredTrace, scenarioOfTrace } from '../tla/traces/stored-trace.js';
import { writeWhole } from '../files/write-whole.js';
import { InstanceRecorder } from '../tla/traces/instance-recorder.js';
import type { ModuleInstances, RecordedInstance, Rejection, TraceRow } from '../tla/traces/trace.js';
import { ENGINES, shortName, specsNamed } from '../tla/model-checkers/check-all.js';
import { ModelCheckError } from '../tla/model-checkers/model-check-error.js';
import type { Spec } from '../tla/model-checkers/spec-catalogue.js';
import { formatState } from '../tla/model-checkers/tla-value.js';
import { UsageError } from '../../src/core/usage-error.js';
import { jsonDocument } from '../../reports/json-document.js';
import { printError, printJson, printText } from '../output/print.js';
import type { Model } from '../../src/core/tla.js';
import { DEFAULT_SCENARIO, loadBuiltIn } from '../cases/built-in.js';
import { onlyScenario, openProject, type Project } from '../cases/project.js';
import { mappingsOf, projectWithSpecs, specsOfMappings } from '../cases/spec-names.js';
import type { Mapping } from '../../src/core/mapping.js';
import type { Invariant } from '../../src/core/invariant.js';
import { TraceSecrets } from '../tla/traces/trace-secrets.js';
import { onlyJudgedEvents } from '../tla/traces/judged-events.js';
import type { Scenario } from '../../src/core/scenario.js';
import { markOf } from '../../reports/own-mark.js';
import { refuseForeign } from '../files/foreign-files.js';

const TRACE_FLAGS = {
  scenario: {
    type: 'string',
    describe: 'File or id of the simulation that made the trace; by default the one that the trace names',
    coerce: once('scenario'),
  },
  module: { type: 'string', describe: 'Check only this spec, such as KelpieWAL or wal', coerce: once('module') },
  instance: {
    type: 'string',
    describe: 'Check only the instance with this name, such as an actor',
    coerce: once('instance'),
  },
  engine: { type: 'string', describe: `Model checker: ${ENGINES.join(', ')}; embedded by default`, coerce: once('engine') },
  'tlc-jar': { type: 'string', describe: "TLC's tla2tools.jar; TLA2TOOLS_JAR or the installed one by default", coerce: once('tlc-jar') },
  out: { type: 'string', describe: 'Write the trace modules and their configurations to this directory', coerce: once('out') },
  json: JSON_FLAG,
} as const;

type Arguments = InferredOptionTypes<typeof TRACE_FLAGS> & { file: string | undefined };

const TRACE_HELP: Help<keyof typeof TRACE_FLAGS> = {
  needs: "a trace of 'run --trace FILE', or a case file",
  groups: {
    'What to check': ['module', 'instance', 'scenario'],
    'Model checker': ['engine', 'tlc-jar'],
    Output: ['out', 'json'],
  },
  common: ['module', 'engine', 'out', 'json'],
  examples: [
    ['spec trace run.jsonl', 'every instance of every spec'],
    ['spec trace found/failures/01-total.json', 'the first step that the specs do not allow'],
    ['spec trace run.jsonl --module wal --engine both', 'the write-ahead log, with both engines'],
  ],
};

export const specTraceCommand: NamedCommand<Arguments> = {
  command: 'trace <file>',
  describe: 'Check a saved run against the specs, step by step, as TLA+ trace modules',
  flags: TRACE_FLAGS,
  help: TRACE_HELP,
  builder: (yargs) =>
    yargs
      .positional('file', {
        type: 'string',
        describe: "Trace that 'run --trace FILE' wrote, or case file of 'storm --out' or 'shrink', which is run again",
      })
      .options(TRACE_FLAGS),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => trace(args, signal));
  },
};

async function trace(args: Arguments, signal: AbortSignal): Promise<number> {
  const engine = oneOf('engine', ENGINES, args.engine ?? 'embedded');
  const source = await sourceOf(args.file ?? '', args, signal);
  let code: number | undefined;
  try {
    code = await check(source, engine, args, signal);
    if (specsOf(source, args.module).every((spec) => describes(spec, source.scenario))) return code;
    printError(
      `--module '${args.module}' does not describe '${source.scenario.id}', the scenario of this run, so a rejected step is no bug. Without --module, the specs that describe it are checked.`,
    );
    return code === EXIT.bug ? EXIT.usage : code;
  } finally {
    const caveat = source.secrets.caveat();
    if (code !== EXIT.clean && caveat !== undefined) printError(caveat);
  }
}

async function check(source: Source, engine: (typeof ENGINES)[number], args: Arguments, signal: AbortSignal): Promise<number> {
  const { file = '', instance, out } = args;
  if (args['tlc-jar'] !== undefined) process.env['TLA2TOOLS_JAR'] = args['tlc-jar'];
  const specs = specsOf(source, args.module);
  const ways = await waysOf(source.mappings.filter(({ module }) => specs.some((spec) => spec.module === module)));
  await requireTlc(ways);
  const tlc = engine !== 'embedded' || source.usesTlc;
  // The trace modules have the paths through the small models.
  const judge = new RunSpecs(ways, {
    tlc,
    instance,
    skipsPaths: true,
    needsWitnesses: true,
    isPartial: args.module !== undefined,
  });
  const { conformance } = judge;
  const recorded = await instancesOf(source, file, specs, instance, (event) => conformance.observe(event));
  const { modules, rerun } = recorded;
  const { json } = args;
  if (rerun !== undefined && !json) printText(`${rerunText(rerun)}\n`);
  let isFirst = true;
  const options: CheckTraceOptions = {
    signal,
    onModule: out === undefined ? undefined : (model) => write(out, model),
    onRow: (row) => {
      if (json) return;
      if (isFirst) printText(line(HEADINGS));
      isFirst = false;
      printText(line(cells(row)));
    },
  };
  const followedByTlc = new Set(judge.steps().map(({ module }) => module));
  const inGraphs = modules.filter(({ mapping: { module, written } }) => {
    const hasGraph =
      ways.some((way) => way.mapping.module === module && way.tracker !== undefined) && judge.graphs.mistakeIn(module) === undefined;
    return hasGraph && !(engine === 'tlc' && written !== undefined && followedByTlc.has(module));
  });
  const { rows: ofGraphs, rejections, disagreements } = await checked(checkTrace(inGraphs, engine, options));
  const followed = await checked(judgeTrace(judge, conformance, source.mappings, options));
  const rows = [...ofGraphs, ...followed.rows];
  const violations = [...recorded.violations, ...followed.violations];
  const violated = rows.filter((row) => row.violation !== undefined);
  const left = modules.flatMap(({ instances }) => instances.filter((one) => one.left !== undefined));
  if (json) {
    const document = {
      file,
      ...(rerun === undefined ? {} : { rerun }),
      rows,
      rejections: rejections.map(rejectionDocument),
      disagreements,
      violations,
      left: left.map(leftDocument),
      ...(followed.undecided !== undefined && { undecided: followed.undecided }),
      ...(followed.caveats.length > 0 && { caveats: followed.caveats }),
    };
    printJson(jsonDocument(document));
  } else {
    printText([...rejections.map(rejectionText), ...disagreements.map((one) => `✗ ${one}\n`), leftText(left)].join(''));
    printText(followed.caveats.map(({ text }) => `- ${printable(text)}\n`).join(''));
    const instances = modules.reduce((sum, one) => sum + one.instances.length, 0);
    const rejected = Math.max(rejections.length, followed.rejected);
    const allowed = isWithoutSpecs(source.scenario, specs)
      ? `nothing was checked: no spec describes the scenario '${source.scenario.id}'\n`
      : `${counted(instances, 'instance')} checked, all ${violations.length + violated.length === 0 ? '' : 'steps '}allowed by their specs\n`;
    const steps = rejected === 0 ? allowed : `${rejected} of ${counted(instances, 'instance')} rejected\n`;
    printText([...new Set(violated.map(violatedText)), ...violations.map(violationText)].join(''));
    if (rejected > 0 || followed.violations.length === 0)
      printText(rejected === 0 && followed.undecided !== undefined ? `undecided: ${printable(followed.undecided)}\n` : steps);
  }
  if (rejections.length + disagreements.length + violations.length + violated.length > 0) return EXIT.bug;
  return followed.undecided === undefined ? EXIT.clean : EXIT.undecided;
}

/** A saved run, and what judges it. */
interface Source {
  readonly scenario: Scenario;
  readonly invariants: readonly Invariant[];
  readonly mappings: readonly Mapping[];
  /** Whether its case was found with `--tlc`. */
  readonly usesTlc: boolean;
  readonly secrets: TraceSecrets;
  read(take: TraceListener): Promise<Rerun | undefined>;
}

/** A trace of Kelpie needs no project, so one that does not load is only reported. Other traces then have nothing to check. */
async function loadedProject(module: string | undefined): Promise<Project | undefined> {
  try {
    return await projectWithSpecs(module === undefined ? [] : [module]);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`Only the specs of Kelpie are checked, because the project does not load: ${printable(error.message)}\n`);
    return undefined;
  }
}

/** The project that has the scenario which a trace names. Failing that, the one with a spec of the user, or Kelpie. */
async function projectOfTrace(traced: string | undefined, { scenario: named, module }: Arguments): Promise<Project> {
  if (named !== undefined) return openProject([named]);
  const own = await loadedProject(module);
  if (own !== undefined && (traced === undefined || hasScenario(own, traced))) return own;
  const isBuiltIn = traced !== undefined && hasScenario(await loadBuiltIn(), traced);
  return isBuiltIn ? openProject([traced]) : (own ?? openProject([DEFAULT_SCENARIO]));
}

const hasScenario = ({ scenarios }: Pick<Project, 'scenarios'>, wanted: string): boolean => scenarios.some(({ id }) => id === wanted);

/** Throws UsageError if several simulations may have made a trace that names none of them. */
async function sourceOf(file: string, args: Arguments, signal: AbortSignal): Promise<Source> {
  const saved = await savedCaseIn(file, args.scenario);
  const traced = saved?.file.case.scenario ?? (await scenarioOfTrace(file));
  const project = saved?.project ?? (await projectOfTrace(traced, args));
  const { catalogue } = project;
  const scenario = (saved === undefined ? project : catalogue).scenarios.find(({ id }) => id === traced) ?? onlyScenario(project);
  if (traced !== undefined && traced !== scenario.id && args.scenario === undefined)
    throw new UsageError(`'${file}' is a run of '${traced}', which is unknown here; name the file of that simulation with --scenario`);
  const mappings = mappingsOf(catalogue, scenario.id);
  const isOwn = ({ spec }: Invariant): boolean =>
    mappings.some(({ module: name, model }) => model !== undefined && spec?.startsWith(`${name}!`));
  const ofUser = scenario.invariants.filter(isOwn);
  const kelpie = mappings.some(({ model }) => model === undefined) ? await loadBuiltIn() : undefined;
  // Some of Kelpie's scenarios break an invariant on purpose, and leave it out.
  const builtIn = (kelpie?.scenarios.find(({ id }) => id === scenario.id && id !== DEFAULT_SCENARIO) ?? kelpie)?.invariants ?? [];
  const secrets = new TraceSecrets(mappings);
  const readTrace = async (take: TraceListener): Promise<undefined> => {
    await readStoredTrace(file, (event) => take(secrets.restore(event)));
  };
  return {
    scenario,
    usesTlc: saved?.file.case.tlc === true,
    secrets,
    invariants: [...builtIn, ...ofUser],
    mappings,
    read: (take) => (saved === undefined ? readTrace(take) : rerunCase(file, saved, take, signal)),
  };
}

const describes = ({ module }: Spec, { withoutSpecs = [] }: Scenario): boolean => !withoutSpecs.includes(module);

/** The scenario declares that none of the specs describes it. Any seed may choose such a one. */
const isWithoutSpecs = ({ withoutSpecs = [] }: Scenario, specs: readonly Spec[]): boolean => specs.length === 0 && withoutSpecs.length > 0;

/** The specs that have a mapping, or the one with this name. Throws UsageError for an unknown name. */
function specsOf({ mappings, scenario }: Source, name: string | undefined): readonly Spec[] {
  const mapped = specsOfMappings(mappings, [scenario.id]);
  if (name === undefined) return mapped.filter((spec) => describes(spec, scenario));
  const { specs } = specsNamed([name], mapped);
  if (specs.length > 0) return specs;
  const near = nearest(
    name,
    mapped.flatMap((spec) => [spec.module, spec.folder]),
  );
  throw new UsageError(
    `--module '${name}' is not a spec that runs can be checked against${near === '' ? '' : `; did you mean ${near}?`}\nChoose one of ${mapped.map(shortName).join(', ')}`,
  );
}

/** The values in a run, such as those in the store, are no part of the steps. The invariants of the specs compare them in the events. */
const checkerOf = ({ invariants }: Source, specs: readonly Spec[]): InvariantChecker =>
  new InvariantChecker(
    invariants.filter(({ kind, spec }) => kind === 'always' && specs.some(({ module }) => spec?.startsWith(`${module}!`) === true)),
    {},
  );

interface Recorded {
  readonly modules: readonly ModuleInstances[];
  readonly rerun: Rerun | undefined;
  readonly violations: readonly Violation[];
}

/** Records the instances of the run. Rejects with UsageError when none has an observation. */
async function instancesOf(
  source: Source,
  file: string,
  specs: readonly Spec[],
  name: string | undefined,
  judge: TraceListener,
): Promise<Recorded> {
  const recorders = specs.flatMap((spec) => {
    const mapping = source.mappings.find(({ module }) => module === spec.module);
    return mapping === undefined ? [] : [{ spec, mapping, recorder: new InstanceRecorder(mapping) }];
  });
  const failed = new Set<InstanceRecorder>();
  const invariants = checkerOf(source, specs);
  let events = 0;
  const take = (event: TraceEvent): void => {
    events++;
    // An invariant concerns the whole run.
    if (name === undefined) invariants.observe(event);
    judge(event);
    for (const { recorder } of recorders) {
      try {
        if (!failed.has(recorder)) recorder.observe(event);
      } catch (error) {
        // The judge reports the error of a user's mapping, as in a run.
        failed.add(recorder);
        if (recorder.mapping.written === undefined)
          throw new UsageError(`the mapping of ${recorder.mapping.module} fails at event ${event.index} of '${file}': ${String(error)}`);
      }
    }
  };
  const rerun = await source.read(onlyJudgedEvents(source.scenario, take));
  const all = recorders.map(({ spec, mapping, recorder }) => ({ spec, mapping, instances: recorder.instances() }));
  const known = all.flatMap(({ instances }) => instances);
  const modules = all.map((one) => ({
    ...one,
    instances: one.instances.filter((instance) => name === undefined || instance.name === name),
  }));
  if (
    isWithoutSpecs(source.scenario, specs) ||
    failed.size > 0 ||
    modules.some(({ instances }) => instances.some(({ seen }) => seen.length > 0))
  )
    return { modules, rerun, violations: invariants.violations };
  const among = specs.map(shortName).join(', ');
  if (known.length === 0) {
    // A case names its scenario, so it cannot be the run of another program.
    if (rerun !== undefined)
      throw new UsageError(
        `'${file}' has nothing to check: its run ends with the verdict ${rerun.verdict} and takes no step of ${among}; to see the run, use: ${toolCommand('replay', pathWord(file))}`,
      );
    throw new UsageError(
      `none of the ${events} events in '${file}' belongs to ${among}; is it the run of another program? Name its simulation with --scenario`,
    );
  }
  if (name === undefined)
    throw new UsageError(`'${file}' has nothing to check: its instances of ${among} end before their first observation`);
  const near = nearest(
    name,
    known.map((instance) => instance.name),
  );
  throw new UsageError(
    `--instance '${name}' is not among the instances of ${among} in '${file}'${near === '' ? '' : `; did you mean ${near}?`}`,
  );
}

function rerunText({ verdict, traceHash, before }: Rerun): string {
  const same = traceHash === before.traceHash || before.traceHash === '';
  const how = verdict === before.verdict ? `verdict ${verdict}, as before` : `verdict ${verdict}, and ${before.verdict} before`;
  return `the case was run again: ${how}${same ? '' : "; its events differ, and 'kelpie-dst replay' says what has changed since it was saved"}`;
}

/** Reports errors of the model checkers, and steps that a spec does not have, like wrong usage: only the message, and exit code 2. */
async function checked<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof ModelCheckError || error instanceof RangeError) throw new UsageError(error.message);
    throw error;
  }
}

async function write(folder: string, { module, source, config, others = [] }: Model): Promise<void> {
  // A config has no mark, and belongs to the module beside it.
  refuseForeign(join(folder, `${module}.${existsSync(join(folder, `${module}.tla`)) ? 'tla' : 'cfg'}`));
  try {
    await mkdir(folder, { recursive: true });
    await writeWhole(join(folder, `${module}.tla`), `\\* ${markOf('trace-module')}\n${source}`);
    await writeWhole(join(folder, `${module}.cfg`), config);
    // The directory may be that of the spec itself.
    for (const other of others)
      if (!existsSync(join(folder, `${other.module}.tla`))) await writeWhole(join(folder, `${other.module}.tla`), other.source);
  } catch (error) {
    throw new UsageError(`--out: the trace modules cannot be written to '${folder}': ${(error as Error).message}; name another directory`);
  }
}

const HEADINGS = ['', 'trace module', 'engine', 'instances', 'observations', 'verdict', 'states', 'seconds'];
const WIDTHS = [2, -32, -8, 9, 12, -9, 8, 7];

const cells = ({ module, engine, instances, observations, verdict, distinctStates, seconds }: TraceRow): readonly string[] => [
  verdict === 'matched' ? '✓' : verdict === 'undecided' ? '?' : '✗',
  module,
  engine,
  String(instances),
  String(observations),
  verdict,
  String(distinctStates),
  seconds.toFixed(2),
];

/** Aligns text to the left and numbers to the right. */
const line = (texts: readonly string[]): string =>
  `${texts
    .map((text, at) => {
      const width = WIDTHS[at] ?? 0;
      return width < 0 ? text.padEnd(-width) : text.padStart(width);
    })
    .join(' ')
    .trimEnd()}\n`;

const rejectionDocument = ({ module, instance, observations, stop }: Rejection): object => ({
  module,
  instance,
  observations,
  matched: stop.matched,
  observation: stop.seen.observation.key,
  event: stop.seen.event,
  states: stop.states,
  stateCount: stop.stateCount,
  allowed: stop.allowed,
});

function rejectionText({ module, instance, observations, stop }: Rejection): string {
  const name = printable(instance);
  const { event, observation } = stop.seen;
  const states = stop.states.map((state) => printable(formatState(state)));
  const others = stop.stateCount > states.length ? `\n    or ${counted(stop.stateCount - states.length, 'other state')}` : '';
  return [
    `✗ ${module}, instance '${name}': the spec does not allow observation ${stop.matched + 1} of ${observations}: ${printable(observation.key)}\n`,
    `  seen in event ${event.index}, ${printable(`${event.body.type} of ${event.node === '' ? 'the world' : event.node}`)} at ${(event.at / 1_000_000).toFixed(6)} s\n`,
    `  in the state ${states.join('\n    or ')}${others}\n`,
    `  allowed: ${stop.allowed.join(', ') || 'nothing'}\n`,
  ].join('');
}

const violationText = ({ invariant, spec = invariant, expected, seen, event }: Violation): string =>
  `✗ the run violates ${spec} in event ${event}\n    expected ${printable(expected)}\n    seen ${printable(seen)}\n`;

const violatedText = ({ module, violation }: TraceRow): string =>
  `✗ ${module}: ${printable(`instance '${violation?.instance}' violates the invariant ${violation?.invariant} at ${violation?.observation}`)}, in event ${violation?.event}\n`;

const leftDocument = ({ module, name, left }: RecordedInstance): object => ({ module, instance: name, why: left });

function leftText(left: readonly RecordedInstance[]): string {
  if (left.length === 0) return '';
  const whys = new Map<string, number>();
  for (const { module, left: why } of left) {
    const text = printable(`${module}: ${why ?? ''}`);
    whys.set(text, (whys.get(text) ?? 0) + 1);
  }
  return [...whys].map(([text, count]) => `- ${text} (${counted(count, 'instance')} not checked after that)\n`).join('');
}
