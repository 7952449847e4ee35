/**
 * The reference model checker, TLC. It runs as a separate process in a temporary folder, with bounds on time and memory. It needs Java and
 * `tla2tools.jar`, which are not part of this project.
 */
import { spawn } from 'node:child_process';
import { mkdtemp, open, rm, stat, writeFile } from 'node:fs/promises';
import { constants, tmpdir } from 'node:os';
import { delimiter, join, resolve as absolute } from 'node:path';
import { cacheFolder } from '../../files/cache-folder.js';
import { actionsAlong } from './embedded.js';
import { ModelCheckError } from './model-check-error.js';
import { type CheckOptions, type CheckResult, DEFAULT_BOUNDS, type ModelChecker, type TraceStep } from './model-checker.js';
import { fallbacksOf, type LibraryEntry } from './tla-library.js';
import { bareConfig, parseConfig } from './tla-config.js';
import { loopOf, messageOf, oneLine, parseFailure, parseOutput, parseState, TLC_CODE, type TlcOutput, traceOf } from './tlc-output.js';
import type { ActionCall, Model } from '../../../src/core/tla.js';

/** The path at which `spec install-tlc` installs the jar. */
export function installedJar(environment: NodeJS.ProcessEnv = process.env): string {
  return join(cacheFolder(environment), 'tla2tools.jar');
}

export interface TlcPlace {
  readonly jar: string;
  /** The `java` command. */
  readonly java: string;
  /** Searched in order for modules that are neither standard nor part of the model. */
  readonly library?: readonly LibraryEntry[];
}

/** Where to look for the jar: `jar` first, then the environment. */
export interface TlcWish {
  /** Value of `--tlc-jar`. */
  readonly jar?: string;
  readonly environment?: NodeJS.ProcessEnv;
  readonly library?: readonly LibraryEntry[];
}

const INSTALL = "install it with 'kelpie-dst spec install-tlc', or name another file with --tlc-jar or TLA2TOOLS_JAR";

/** Finds the jar and checks that it contains TLC. Rejects with `jar-missing` or `jar-invalid`. */
export async function findTlc({ jar, environment = process.env, library = [] }: TlcWish = {}): Promise<TlcPlace> {
  const home = environment['JAVA_HOME'];
  const java = home === undefined || home === '' ? 'java' : join(home, 'bin', 'java');
  const named = jar ?? environment['TLA2TOOLS_JAR'];
  const path = named === undefined || named === '' ? installedJar(environment) : named;
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) throw new ModelCheckError('jar-missing', `TLC is not installed at ${path}; ${INSTALL}`);
  if (!found.isFile() || !(await holdsTlc(path, found.size))) {
    throw new ModelCheckError('jar-invalid', `${path} is not tla2tools.jar, because it does not contain tlc2/TLC.class; ${INSTALL}`);
  }
  // TLC runs in another directory.
  return { jar: absolute(path), java, ...(library.length === 0 ? {} : { library }) };
}

/** What the machine lacks for TLC, with the remedy. Undefined if it lacks nothing. */
export async function whyNoTlc(): Promise<string | undefined> {
  try {
    const place = await findTlc();
    await new Promise<void>((resolve, reject) => {
      const java = spawn(place.java, ['-version'], { stdio: 'ignore' });
      java.on('error', (error) => reject(startError(place, error))).on('close', () => resolve());
    });
    return undefined;
  } catch (error) {
    if (error instanceof ModelCheckError) return error.message;
    throw error;
  }
}

const ENTRY = 'tlc2/TLC.class';
const JAR_BYTES_MAX = 100_000_000;

/** A jar contains the names of its files as plain text. */
async function holdsTlc(path: string, size: number): Promise<boolean> {
  if (size < 4 || size > JAR_BYTES_MAX) return false;
  const file = await open(path);
  try {
    const bytes = await file.readFile();
    return bytes.subarray(0, 2).toString('latin1') === 'PK' && bytes.includes(ENTRY);
  } finally {
    await file.close();
  }
}

/** Starts TLC with a flag at which it ends at once, and reads its version, such as `2.15`. Rejects with the reason when it does not start. */
export async function tlcVersion(place: TlcPlace, options: CheckOptions = {}): Promise<string> {
  const output = await tlcOutput(place, { module: 'None', source: '', configName: 'None.cfg', config: '' }, options, ['-workers', '0']);
  const version = messageOf(output, TLC_CODE.version)?.text ?? '';
  return /Version (\S+)/.exec(version)?.[1] ?? oneLine(version);
}

/** Runs TLC once, for a caller that reads its output. Rejects with ModelCheckError if it does not start, or reaches a bound. */
export const tlcOutput = (place: TlcPlace, model: Model, options: CheckOptions, flags: readonly string[] = []): Promise<TlcOutput> =>
  inFolder((folder) => run(place, folder, model, options, flags));

/** TLC at this place. */
export function tlcChecker(place: TlcPlace): ModelChecker {
  return {
    name: 'tlc',
    check: async (model, options = {}) => {
      const result = await inFolder((folder) => check(place, folder, model, options));
      return result.trace.length < 2 ? result : withArguments(result, model, options);
    },
  };
}

/** Names of steps only make a counterexample easier to read, so they may take little time. */
const NAMING_SECONDS_MAX = 10;

/** Older versions of TLC print no arguments of actions. The evaluator finds them, if it can evaluate the spec. */
async function withArguments(result: CheckResult, model: Model, options: CheckOptions): Promise<CheckResult> {
  const { bounds = DEFAULT_BOUNDS } = options;
  const { trace, loop } = result;
  const back = loop?.action ? trace.slice(loop.to, loop.to + 1) : [];
  const path = [...trace, ...back].map(({ state }) => state);
  try {
    const actions = await actionsAlong(model, path, {
      ...options,
      bounds: { ...bounds, seconds: Math.min(bounds.seconds, NAMING_SECONDS_MAX) },
    });
    return {
      ...result,
      trace: trace.map(({ state, action }, at) => ({ state, action: actions[at] ?? action })),
      ...(loop && { loop: { ...loop, action: actions[trace.length] ?? loop.action } }),
    };
  } catch (error) {
    if (error instanceof ModelCheckError) return result;
    throw error;
  }
}

export async function inFolder<T>(work: (folder: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'kelpie-dst-tlc-'));
  try {
    return await work(folder);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function check(place: TlcPlace, folder: string, model: Model, options: CheckOptions): Promise<CheckResult> {
  const begun = performance.now();
  const output = await run(place, folder, model, options, []);
  const seconds = (performance.now() - begun) / 1_000;
  const { distinctStates, depth } = figures(output);
  if (messageOf(output, TLC_CODE.success) !== undefined) {
    // A configuration without behaviours only checks assumptions.
    const { init, specification } = parseConfig(model.config, model.configName);
    if (distinctStates === 0 && (init ?? specification) !== undefined) {
      throw new ModelCheckError(
        'config',
        `${model.configName}: ${model.module} has no initial state, so nothing was checked; correct its initial predicate, constants or constraints`,
      );
    }
    return { verdict: 'holds', distinctStates, depth, seconds, trace: [] };
  }
  const initially = messageOf(output, TLC_CODE.invariantViolatedInitially) ?? messageOf(output, TLC_CODE.propertyViolatedInitially);
  const trace: TraceStep[] =
    initially === undefined
      ? traceOf(output).map(({ label, state }) => ({ action: label === undefined ? null : actionOf(label), state }))
      : [{ action: null, state: parseState(initially.text.slice(initially.text.indexOf('\n') + 1)) }];
  const violated = initially ?? messageOf(output, TLC_CODE.invariantViolated) ?? messageOf(output, TLC_CODE.actionPropertyViolated);
  // TLC names a part of a property by its position.
  const invariant = /(?:Invariant|[Pp]roperty) (.+?) is violated/.exec(violated?.text ?? '')?.[1];
  const found = { distinctStates, depth: trace.length, seconds, trace: options.traceless === true ? [] : trace };
  if (invariant !== undefined) return { verdict: 'violated', invariant, ...found };
  if (messageOf(output, TLC_CODE.deadlock) !== undefined) return { verdict: 'deadlock', ...found };
  if (messageOf(output, TLC_CODE.temporalViolated) !== undefined) {
    const { to, label } = loopOf(output, trace.length);
    return { verdict: 'liveness', ...found, loop: { to, action: label === undefined ? null : actionOf(label) } };
  }
  throw errorOf(output, model);
}

/** Older versions print only the definition of a step, newer ones also its arguments. */
function actionOf(label: string): ActionCall {
  const [, name = label] = /^(\w+)/.exec(label) ?? [];
  return { name, args: [], label };
}

export function figures(output: TlcOutput): { readonly distinctStates: number; readonly depth: number } {
  const distinct = /([\d,]+) distinct states found/.exec(messageOf(output, TLC_CODE.stats)?.text ?? '')?.[1] ?? '0';
  const depth = /is (\d+)\./.exec(messageOf(output, TLC_CODE.searchDepth)?.text ?? '')?.[1] ?? '0';
  return { distinctStates: Number(distinct.replaceAll(',', '')), depth: Number(depth) };
}

const OUTPUT_BYTES_MAX = 50_000_000;

/** It only changes how states are printed, and older releases do not know it. */
const ALIAS = /^[ \t]*ALIAS\s+\w+/m;
const DEADLOCK = /^[ \t]*CHECK_DEADLOCK\s+(?:TRUE|FALSE)\b/m;

/** The Java classes of a library were built for another release of TLC or Java. Its modules define most operators in TLA+ too. */
const UNLINKED =
  /unable\s+to\s+read\s+it\s+as\s+a\s+Java\s+class|NoClassDefFoundError|NoSuch(?:Method|Field)Error|UnsupportedClassVersionError|IncompatibleClassChangeError/;

/** Runs TLC with the Java classes of as many jars of the library as fit it. */
async function run(place: TlcPlace, folder: string, model: Model, options: CheckOptions, flags: readonly string[]): Promise<TlcOutput> {
  let printed = await runOnce(place, folder, model, options, flags);
  const isUnlinked = (): boolean => UNLINKED.test(printed.errors + printed.output);
  for (const library of isUnlinked() ? await fallbacksOf(place.library ?? [], folder) : []) {
    await rm(join(folder, 'states'), { recursive: true, force: true });
    printed = await runOnce({ ...place, library }, folder, model, options, flags);
    if (!isUnlinked()) break;
  }
  const { output, errors } = printed;
  if (!output.includes('@!@!@STARTMSG')) throw noTlc(place, errors + output);
  return parseOutput(output);
}

/** Runs TLC until it ends or reaches a bound. */
async function runOnce(
  place: TlcPlace,
  folder: string,
  model: Model,
  options: CheckOptions,
  flags: readonly string[],
): Promise<{ readonly output: string; readonly errors: string }> {
  const { bounds = DEFAULT_BOUNDS, signal } = options;
  signal?.throwIfAborted();
  for (const { module, source } of [...(model.others ?? []), model]) await writeFile(join(folder, `${module}.tla`), source);
  // The first releases of 2.15 do not know CHECK_DEADLOCK. All releases know the flag.
  await writeFile(join(folder, `${model.module}.cfg`), bareConfig(model.config, model.configName).replace(DEADLOCK, '').replace(ALIAS, ''));
  const deadlock = parseConfig(model.config, model.configName).checkDeadlock ? [] : ['-deadlock'];
  const { library = [] } = place;
  const paths = (isJar: boolean): readonly string[] => library.filter((entry) => entry.isJar === isJar).map(({ path }) => path);
  const child = spawn(
    place.java,
    [
      // The models are small, so the optimising compiler would take more time than it saves, and so would compiling TLC's parser.
      ...[
        '-XX:+UseSerialGC',
        '-XX:TieredStopAtLevel=1',
        '-XX:Tier3InvocationThreshold=1600',
        '-XX:Tier3MinInvocationThreshold=800',
        '-XX:-UsePerfData',
      ],
      `-Xmx${bounds.megabytes}m`,
      '-Dfile.encoding=UTF-8',
      // TLC unpacks its standard modules there and does not delete them.
      `-Djava.io.tmpdir=${folder}`,
      ...(paths(false).length === 0 ? [] : [`-DTLA-Library=${paths(false).join(delimiter)}`]),
      ...['-cp', [place.jar, ...paths(true)].join(delimiter), 'tlc2.TLC'],
      // Without -fp, TLC chooses a random fingerprint function, and results could differ between runs.
      ...['-tool', '-nowarning', '-workers', '1', '-fp', '0', '-metadir', join(folder, 'states'), ...deadlock, ...flags],
      ...['-config', `${model.module}.cfg`, `${model.module}.tla`],
    ],
    { cwd: folder, stdio: ['ignore', 'pipe', 'pipe'] },
  );
  let output = '';
  let errors = '';
  let tooMuch = false;
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
    if (output.length <= OUTPUT_BYTES_MAX) return;
    tooMuch = true;
    child.kill('SIGKILL');
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    if (errors.length < OUTPUT_BYTES_MAX) errors += text;
  });
  let timedOut = false;
  const bound = setTimeout(() => {
    timedOut = true;
    child.kill('SIGKILL');
  }, bounds.seconds * 1_000);
  const abort = (): void => void child.kill('SIGKILL');
  signal?.addEventListener('abort', abort);
  const killer = await new Promise<string | undefined>((resolve, reject) => {
    child.on('error', (error: NodeJS.ErrnoException) => reject(startError(place, error)));
    // Java and shells turn a signal into an exit code above 128. TLC's own codes are below that, or from 150 on.
    child.on('close', (code, name) =>
      resolve(name ?? (['SIGKILL', 'SIGTERM', 'SIGABRT'] as const).find((one) => code === 128 + constants.signals[one])),
    );
  }).finally(() => {
    clearTimeout(bound);
    signal?.removeEventListener('abort', abort);
  });
  signal?.throwIfAborted();
  if (timedOut)
    throw new ModelCheckError(
      'time-bound',
      `TLC did not finish ${model.configName} within ${bounds.seconds} s; allow more time with --timeout`,
    );
  if (tooMuch) throw new ModelCheckError('killed', `TLC printed more than ${OUTPUT_BYTES_MAX} bytes for ${model.configName} and was ended`);
  if (killer !== undefined) throw new ModelCheckError('killed', `TLC was killed by the signal ${killer}, perhaps for lack of memory`);
  return { output, errors };
}

function startError({ java }: TlcPlace, error: NodeJS.ErrnoException): ModelCheckError {
  return new ModelCheckError(
    'java-missing',
    `TLC needs Java, and '${java}' cannot be started (${error.code ?? error.message}); install a Java runtime (Debian: apt install default-jre-headless) or set JAVA_HOME`,
  );
}

/** Explains why TLC did not start although Java did. */
function noTlc({ jar, java }: TlcPlace, text: string): ModelCheckError {
  const versions = /class file version (\d+)\.\d+\).*up to (\d+)\.\d+/s.exec(text);
  if (versions !== null) {
    // Java 8 has class file version 52, and so on.
    const [needed, has] = [Number(versions[1]) - 44, Number(versions[2]) - 44];
    return new ModelCheckError(
      'java-too-old',
      `${jar} needs Java ${needed}, and '${java}' is Java ${has}; install a newer one or set JAVA_HOME`,
    );
  }
  if (/could not find or load main class/i.test(text))
    return new ModelCheckError('jar-invalid', `${jar} does not contain a working TLC: ${oneLine(text)}; ${INSTALL}`);
  return new ModelCheckError('engine-failed', `TLC did not start: ${oneLine(text).slice(0, 500) || 'it printed nothing'}`);
}

/** Converts the error messages of TLC. */
export function errorOf(output: TlcOutput, model: Model): ModelCheckError {
  const all = output.messages.filter(({ isError }) => isError);
  // This message only says that there was an exception. Another one says which.
  const specific = all.filter(({ code }) => code !== TLC_CODE.unexpected);
  const errors = specific.length > 0 ? specific : all;
  const text = oneLine(errors.map((one) => one.text).join(' ')) || 'TLC gave neither a verdict nor an error';
  if (messageOf(output, TLC_CODE.parseFailed) !== undefined)
    return new ModelCheckError('parse', `${model.module}.tla${parseFailure(output)}`);
  if (messageOf(output, TLC_CODE.outOfMemory) !== undefined)
    return new ModelCheckError('memory-bound', `TLC needs more memory for ${model.configName}: ${text}`);
  if (/configuration file/i.test(text)) return new ModelCheckError('config', `${model.configName}: ${text}`);
  return new ModelCheckError('evaluation', `${model.module}.tla with ${model.configName}: ${text}`);
}
