/** `spec`: checks the TLA+ specs, and installs TLC. */
import type { InferredOptionTypes } from 'yargs';
import { EXIT } from '../../src/core/run.js';
import { counted, grouped, printableLines } from '../../reports/text.js';
import { parseDuration } from './duration.js';
import { JSON_FLAG, once, oneOf } from './flags.js';
import { interruptible } from '../signals/interrupt.js';
import { type CheckAllOptions, type CheckRow, checkSpecs, type EngineChoice, ENGINES } from '../tla/model-checkers/check-all.js';
import { errorTraceText } from '../tla/model-checkers/error-trace.js';
import { InstallError, installTlc, TLC_RELEASE } from '../tla/model-checkers/install-tlc.js';
import { ModelCheckError } from '../tla/model-checkers/model-check-error.js';
import { DEFAULT_BOUNDS } from '../tla/model-checkers/model-checker.js';
import { readModel, specOf } from '../tla/model-checkers/model-file.js';
import { libraryOf } from '../tla/model-checkers/tla-library.js';
import type { Spec } from '../tla/model-checkers/spec-catalogue.js';
import { UsageError } from '../../src/core/usage-error.js';
import { specCoverageCommand } from './spec-coverage.js';
import { specsAsked } from '../cases/spec-names.js';
import { specReplayCommand } from './spec-replay.js';
import { specTraceCommand } from './spec-trace.js';
import { jsonDocument } from '../../reports/json-document.js';
import { printJson, printText } from '../output/print.js';
import { ProgressLines } from '../output/progress-lines.js';
import type { Command, Help, NamedCommand } from './command.js';

const CHECK_FLAGS = {
  engine: {
    type: 'string',
    describe: `Model checker: ${ENGINES.join(', ')}; by default embedded, or tlc if your module needs it`,
    coerce: once('engine'),
  },
  'tlc-jar': { type: 'string', describe: "TLC's tla2tools.jar; TLA2TOOLS_JAR or the installed one by default", coerce: once('tlc-jar') },
  timeout: {
    type: 'string',
    describe: `Time limit for each configuration; ${DEFAULT_BOUNDS.seconds}s by default`,
    coerce: once('timeout'),
  },
  config: {
    type: 'string',
    describe: 'Configuration of a module of your own; by default the .cfg file with its name',
    coerce: once('config'),
  },
  library: {
    type: 'string',
    array: true,
    nargs: 1,
    requiresArg: true,
    describe: 'Directory or jar with modules for TLC, such as CommunityModules-deps.jar; can be repeated; searched before TLA_LIBRARY',
  },
  counterexamples: { type: 'boolean', describe: 'Also print the counterexamples of violations that are expected' },
  json: JSON_FLAG,
} as const;

const INSTALL_FLAGS = {
  from: { type: 'string', describe: 'File or http(s) address of the same jar', coerce: once('from') },
  json: JSON_FLAG,
} as const;

type CheckArguments = InferredOptionTypes<typeof CHECK_FLAGS> & { names: string[] | undefined };
type InstallArguments = InferredOptionTypes<typeof INSTALL_FLAGS>;

const CHECK_HELP: Help<keyof typeof CHECK_FLAGS> = {
  groups: {
    'Model checker': ['engine', 'tlc-jar', 'timeout'],
    'Your own module': ['config', 'library'],
    Output: ['counterexamples', 'json'],
  },
  common: ['engine', 'timeout', 'config', 'json'],
  examples: [
    ['spec check wal', 'the write-ahead log and its known bugs'],
    ['spec check --engine both', 'all specs, and compare the two engines'],
    ['spec check Lock.tla --config Lock-3.cfg', 'a module of your own'],
  ],
};

const checkCommand: NamedCommand<CheckArguments> = {
  command: 'check [names..]',
  describe: 'Check that the invariants of each spec hold, and that each known bug violates its invariant',
  flags: CHECK_FLAGS,
  help: CHECK_HELP,
  builder: (yargs) =>
    yargs
      .positional('names', {
        type: 'string',
        array: true,
        describe: 'Specs, such as KelpieWAL or wal, or a file of your own, such as Lock.tla; all specs by default',
      })
      .options(CHECK_FLAGS),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => environmentIsUsage(() => check(args, signal)));
  },
};

const INSTALL_HELP: Help<keyof typeof INSTALL_FLAGS> = {
  groups: {
    Input: ['from'],
    Output: ['json'],
  },
  common: ['from', 'json'],
  examples: [
    ['spec install-tlc', `download it from ${new URL(TLC_RELEASE.url).host}`],
    ['spec install-tlc --from tla2tools.jar', 'install it from a file, whose digest must match'],
  ],
};

const installCommand: NamedCommand<InstallArguments> = {
  command: 'install-tlc',
  describe: `Install TLC ${TLC_RELEASE.version}, the reference model checker (it needs Java)`,
  flags: INSTALL_FLAGS,
  help: INSTALL_HELP,
  builder: (yargs) => yargs.options(INSTALL_FLAGS),
  handler: (args) => interruptible((signal) => environmentIsUsage(() => install(args, signal))),
};

export const specCommand: Command = {
  flags: {},
  help: {
    groups: {},
    common: [],
    examples: [
      ['spec check wal', 'check the spec of the write-ahead log'],
      ['spec trace --help', 'the flags of one command'],
    ],
  },
  subcommands: [checkCommand, specCoverageCommand, specTraceCommand, specReplayCommand, installCommand],
  builder: (yargs) => yargs,
  handler: () => {},
};

async function check(args: CheckArguments, signal: AbortSignal): Promise<number> {
  const wish = args.engine === undefined ? undefined : oneOf('engine', ENGINES, args.engine);
  const seconds = args.timeout === undefined ? DEFAULT_BOUNDS.seconds : parseDuration('--timeout', args.timeout) / 1_000_000;
  const { specs, engine, isOwn } = chosen(args, wish);
  const tlc = {
    ...(args['tlc-jar'] === undefined ? {} : { jar: args['tlc-jar'] }),
    library: isOwn ? await libraryOf(args.library ?? []) : [],
  };
  const lines = new ProgressLines(args.json, { isSearch: true });
  const onProgress: CheckAllOptions['onProgress'] = (config, { states, waiting, depth }) =>
    lines.doing(() => `${config}: ${grouped(states)} states, depth ${depth}, ${grouped(waiting)} still to explore`);
  // Only time and memory limit a check.
  const options = { tlc, bounds: { ...DEFAULT_BOUNDS, seconds, states: Number.POSITIVE_INFINITY }, signal, onProgress };
  let isFirst = true;
  const onRow = (row: CheckRow): void => {
    lines.end();
    if (args.json) return;
    if (isFirst) printText(line(HEADINGS));
    isFirst = false;
    printText(line(cells(row)));
    const { counterexample, ok } = row;
    if (isOwn && needsTlc(row)) printText('   --engine tlc checks the module with TLC.\n');
    if (counterexample !== null && (!ok || args.counterexamples === true)) printText(printableLines(errorTraceText(counterexample)));
  };
  const isOpen = isOwn && wish === undefined && engine === 'embedded';
  const checking = isOpen ? withEitherEngine(specs, options, () => lines.end()) : checkSpecs(specs, engine, { ...options, onRow });
  const rows = await checking.finally(() => lines.end());
  if (isOpen) rows.forEach(onRow);
  const failed = rows.filter(({ ok }) => !ok);
  if (args.json) printJson(jsonDocument({ results: rows }));
  else
    printText(
      failed.length === 0
        ? `${counted(rows.length, 'check')}, all with the expected verdict\n`
        : `${failed.length} of ${counted(rows.length, 'check')} without the expected verdict\n`,
    );
  if (failed.length === 0) return EXIT.clean;
  if (!isOwn || failed.some(({ counterexample }) => counterexample !== null)) return EXIT.bug;
  if (failed.some(isRefused)) return EXIT.usage;
  return failed.some(({ verdict }) => verdict === 'error') ? EXIT.undecided : EXIT.bug;
}

/** Whether the engine could not read or evaluate the model, and did not just reach a bound. */
const isRefused = ({ error }: CheckRow): boolean => error !== undefined && !error.endsWith('-bound');

/** TLC keeps its states on disk, so it may finish where memory has run out. */
const needsTlc = ({ engine, error }: CheckRow): boolean =>
  engine === 'embedded' && (error === 'unsupported' || error === 'memory-bound' || error === 'engine-failed');

/**
 * TLC gets a model without a verdict, if the machine has it and time was not the reason. If TLC finds an error in the spec too, the first
 * message stays, so that it is the same on every machine.
 */
async function withEitherEngine(specs: readonly Spec[], options: CheckAllOptions, onEnd: () => void): Promise<readonly CheckRow[]> {
  const rows = await checkSpecs(specs, 'embedded', options);
  onEnd();
  if (rows.every(({ error }) => error === undefined || error === 'time-bound')) return rows;
  try {
    const ofTlc = await checkSpecs(specs, 'tlc', options);
    return ofTlc.some(isRefused) && !rows.some(needsTlc) ? rows : ofTlc;
  } catch (error) {
    if (error instanceof ModelCheckError && error.environment && options.tlc?.jar === undefined) return rows;
    throw error;
  }
}

/** The specs with these names, or the module in this file. Throws UsageError. */
function chosen(
  { names = [], config, library }: CheckArguments,
  wish: EngineChoice | undefined,
): { readonly specs: readonly Spec[]; readonly engine: EngineChoice; readonly isOwn: boolean } {
  const [file = '', ...rest] = names;
  if (!names.some((name) => name.endsWith('.tla'))) {
    if (config !== undefined) throw new UsageError('--config needs a module of your own, such as: spec check Lock.tla --config Lock.cfg');
    if (library !== undefined) throw new UsageError('--library needs a module of your own, such as: spec check Lock.tla --library modules');
    return { specs: specsAsked(names), engine: wish ?? 'embedded', isOwn: false };
  }
  if (rest.length > 0) throw new UsageError(`a module of your own is checked alone; leave out ${rest.join(', ')}`);
  const model = readModel(file, config);
  const spec = specOf(model);
  const isForTlc = spec.good.parsed.engine === 'tlc';
  if (isForTlc && wish !== undefined && wish !== 'tlc')
    throw new UsageError(`${model.configName} has the line 'engine: tlc'; remove it, or leave out --engine ${wish}`);
  return { specs: [spec], engine: isForTlc ? 'tlc' : (wish ?? 'embedded'), isOwn: true };
}

async function install({ from, json }: InstallArguments, signal: AbortSignal): Promise<void> {
  const { path, version, fetched } = await installTlc({ ...(from === undefined ? {} : { from }), signal });
  printText(
    json ? jsonDocument({ path, version, fetched }) : `TLC ${version} ${fetched ? 'is now installed' : 'was already installed'}: ${path}\n`,
  );
}

/** Reports missing programs and unreadable files like wrong usage: only the message, and exit code 2. */
async function environmentIsUsage<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof InstallError || error instanceof ModelCheckError) throw new UsageError(error.message);
    throw error;
  }
}

const HEADINGS = ['', 'configuration', 'engine', 'verdict', 'invariant', 'states', 'depth', 'seconds', ''];
const WIDTHS = [2, -48, -8, -8, -31, 8, 5, 7, 0];

const cells = (row: CheckRow): readonly string[] => [
  row.ok ? (row.verdict === 'skipped' ? '-' : '✓') : '✗',
  row.config.replace(/\.cfg$/, ''),
  row.engine,
  row.verdict,
  row.invariant ?? '',
  row.verdict === 'skipped' ? '' : String(row.distinctStates),
  row.verdict === 'skipped' ? '' : String(row.depth),
  row.verdict === 'skipped' ? '' : row.seconds.toFixed(2),
  row.note,
];

/** Aligns text to the left and numbers to the right. */
function line(texts: readonly string[]): string {
  const padded = texts.map((text, at) => {
    const width = WIDTHS[at] ?? 0;
    return width < 0 ? text.padEnd(-width) : text.padStart(width);
  });
  return `${padded.join(' ').trimEnd()}\n`;
}
