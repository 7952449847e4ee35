/**
 * The embedded model checker, tla-checker in WebAssembly. It needs no installation. It checks invariants and deadlocks, but no temporal
 * properties.
 */
import { EmbeddedSession } from './embedded-session.js';
import { type LabelledModel, labelledModel } from './labelled-model.js';
import { ModelCheckError } from './model-check-error.js';
import { type Bounds, type CheckOptions, type CheckResult, DEFAULT_BOUNDS, type GraphExplorer, type TraceStep } from './model-checker.js';
import { StateGraph } from './state-graph.js';
import { admit } from './tla/admit.js';
import { inSourceWords, NO_INVARIANT } from './tla/corrections.js';
import { engineText } from './tla/parenthesize.js';
import { Refusal } from './tla/syntax.js';
import { TlaSyntaxError } from './tla/tokens.js';
import { parseConfig } from './tla-config.js';
import { parseValue, stateText } from './tla-value.js';
import type { TlaState, Model } from '../../../src/core/tla.js';

/** The result of `check_spec_with_options`. */
interface EngineReport {
  readonly success: boolean;
  readonly error_type: string | null;
  readonly error_message: string | null;
  readonly states_explored: number;
  /** At most one string with all states. */
  readonly trace: readonly string[] | null;
  readonly dot: string | null;
}

/** A state as the engine accepts it, and as it prints it. */
interface EngineState {
  readonly json: unknown;
  readonly display: Readonly<Record<string, string>>;
}

const NO_CONSTANTS = '{}';

/** Bound on the depth of the search. Finite models are far less deep. */
const PATH_MAX = 100_000;

export const embeddedChecker: GraphExplorer = {
  name: 'embedded',
  check: (model, options = {}) => inSession(model, options, (session, bounds) => check(session, model, bounds, options.traceless === true)),
  graph: (model, options = {}) =>
    inSession(model, options, async (session, bounds) => {
      refuseIncomplete(model);
      admit(model, 'graph');
      const labelledSteps = await labelled(session, model);
      if (labelledSteps === undefined) throw notAList(model);
      const report = await explore(session, labelledSteps.model, bounds);
      if (!report.success) {
        const { verdict, invariant } = failure(report, labelledSteps.model);
        throw new ModelCheckError(
          'violated',
          `${model.configName}: ${invariant ?? verdict} fails, so the state graph of ${model.module} is incomplete`,
        );
      }
      return graphOf(labelledSteps, report, await initialStates(session, labelledSteps.model));
    }),
};

/** Why only TLC can check this model; undefined when the embedded engine can. */
export function needsTlc({ module, config, configName, others = [] }: Model): string | undefined {
  const { properties, onlyTlc } = parseConfig(config, configName);
  const [other] = others;
  if (properties.length > 0) return `${configName} has temporal properties (${properties.join(', ')})`;
  if (onlyTlc.length > 0) return `${configName} has ${onlyTlc.join(', ')}`;
  return other === undefined ? undefined : `${module} uses the module ${other.module}`;
}

/** Throws ModelCheckError when the configuration leaves out states, or the engine cannot read all modules. */
export function refuseIncomplete({ config, configName, module, others = [] }: Model): void {
  const [only] = parseConfig(config, configName).onlyTlc;
  const [other] = others;
  if (only !== undefined)
    throw new ModelCheckError('unsupported', `${configName} has ${only}, which would make the state graph incomplete; remove it`);
  if (other !== undefined)
    throw new ModelCheckError('unsupported', `${module} uses the module ${other.module}, and a state graph needs one module; join them`);
}

async function inSession<T>(
  { module, source }: Model,
  { bounds = DEFAULT_BOUNDS, signal }: CheckOptions,
  work: (session: EmbeddedSession, bounds: Bounds) => Promise<T>,
): Promise<T> {
  const session = new EmbeddedSession(bounds, signal);
  try {
    return await work(session, bounds);
  } catch (error) {
    if (!(error instanceof TlaSyntaxError || error instanceof Refusal)) throw error;
    throw new ModelCheckError(
      error instanceof Refusal ? error.code : 'parse',
      `${module}.tla${lineOf(source, error.offset)}: ${error.message}`,
    );
  } finally {
    await session.close();
  }
}

export const notAList = ({ module }: Model): ModelCheckError =>
  new ModelCheckError(
    'unsupported',
    `Next of ${module} is not a list of actions whose arguments come from constant sets, so its steps have no names; ` +
      'write one action on each line, and let actions test what depends on the state',
  );

/** The model with labelled steps. TLC uses it too, because older versions do not print the arguments of steps. */
export const labelSteps = (model: Model, options: CheckOptions): Promise<LabelledModel | undefined> =>
  inSession(model, options, (session) => labelled(session, model));

const labelled = (session: EmbeddedSession, model: Model): Promise<LabelledModel | undefined> =>
  labelledModel(model, async (expression) => {
    const [state] = await initialStates(session, model);
    // As a definition of the module, the expression gets the corrections that make the engine agree with TLC.
    const end = model.source.lastIndexOf('\n====');
    const source = `${model.source.slice(0, end)}\nDstSet == ${expression}${model.source.slice(end)}`;
    const reply = await session.call('explore_eval', source, engineConfig(model), NO_CONSTANTS, JSON.stringify(state?.json), 'DstSet');
    const { value, error } = JSON.parse(reply) as { readonly value?: string; readonly error?: string };
    if (value === undefined)
      throw new ModelCheckError('evaluation', `${expression} in ${model.module}: ${inSourceWords(error ?? 'no value')}`);
    return value;
  });

async function initialStates(session: EmbeddedSession, model: Model): Promise<readonly EngineState[]> {
  const text = await session.call('explore_init', model.source, engineConfig(model), NO_CONSTANTS);
  const reply = JSON.parse(text) as { readonly states?: readonly EngineState[]; readonly error?: string };
  if (reply.states !== undefined) return reply.states;
  const error = reply.error ?? 'there is no initial state';
  throw (await unread(session, model)) ?? engineError(model, /^\w+Error/.exec(error)?.[0] ?? '', error);
}

async function check(session: EmbeddedSession, model: Model, bounds: Bounds, traceless: boolean): Promise<CheckResult> {
  const why = needsTlc(model);
  if (why !== undefined) throw new ModelCheckError('unsupported', `${why}, which only TLC can check; use --engine tlc`);
  admit(model, 'check');
  const begun = performance.now();
  const report = await explore(session, model, bounds);
  const seconds = (performance.now() - begun) / 1_000;
  const distinctStates = report.states_explored;
  if (report.success) {
    const initial = await initialStates(session, model);
    return { verdict: 'holds', distinctStates, depth: depthOf(report, initial.length), seconds, trace: [] };
  }
  const states = traceOf(report);
  const trace = traceless ? [] : await nameSteps(session, model, states);
  return { ...failure(report, model), distinctStates, depth: states.length, seconds, trace };
}

async function explore(session: EmbeddedSession, model: Model, bounds: Bounds): Promise<EngineReport> {
  const options = {
    constants: {},
    cfg_source: engineConfig(model),
    max_states: bounds.states,
    max_depth: PATH_MAX,
    allow_deadlock: !parseConfig(model.config, model.configName).checkDeadlock,
    export_dot: true,
    dot_mode: 'full',
  };
  const report = JSON.parse(await session.call('check_spec_with_options', model.source, JSON.stringify(options))) as EngineReport;
  const broken = report.error_type !== null && !['InvariantViolation', 'Deadlock'].includes(report.error_type);
  if (broken) throw (await unread(session, model)) ?? engineError(model, report.error_type ?? '', report.error_message ?? '');
  return report;
}

/** The configuration without comments, and with each section once. */
function engineConfig({ config, configName }: Model): string {
  const { specification, init, next, constants, invariants } = parseConfig(config, configName);
  return [
    specification === undefined ? `INIT ${init}\nNEXT ${next}` : `SPECIFICATION ${specification}`,
    ...(constants.length === 0 ? [] : ['CONSTANTS', ...constants]),
    `INVARIANTS ${invariants.length === 0 ? NO_INVARIANT : invariants.join(' ')}\n`,
  ].join('\n');
}

const DEFINITION = /^(\w+)(?:\([\w\s,]*\))?\s*==/gm;

/**
 * The engine silently drops some definitions that it cannot parse, and then reports an error where they are used. After an error, this
 * finds the first definition of the module that the engine does not know.
 */
async function unread(session: EmbeddedSession, model: Model): Promise<ModelCheckError | undefined> {
  for (const { 1: name = '', index } of model.source.matchAll(DEFINITION)) {
    const options = { constants: {}, cfg_source: `INIT ${name}\nNEXT ${name}\n`, max_states: 1, max_depth: 1 };
    const text = await session.call('check_spec_with_options', model.source, JSON.stringify(options));
    const { error_message: message } = JSON.parse(text) as EngineReport;
    if (message?.includes(`definition '${name}' not found`) !== true) continue;
    return new ModelCheckError(
      'parse',
      `${model.module}.tla${lineOf(model.source, index)}: the embedded model checker cannot parse the definition of ${name}`,
    );
  }
  return undefined;
}

function failure(report: EngineReport, model: Model): { readonly verdict: 'violated' | 'deadlock'; readonly invariant?: string } {
  if (report.error_type === 'Deadlock') return { verdict: 'deadlock' };
  const { invariants } = parseConfig(model.config, model.configName);
  // The engine names an invariant by its index in the configuration.
  const index = Number(/Invariant (\d+) violated/.exec(report.error_message ?? '')?.[1]);
  const invariant = invariants[index];
  if (invariant === undefined)
    throw new ModelCheckError(
      'engine-failed',
      `the embedded model checker gave an unknown result for ${model.configName}: ${report.error_message}`,
    );
  return { verdict: 'violated', invariant };
}

/** Whether an error says that an `Assert` or `ASSUME` of the model is false, which is so with any engine. */
export const isFalseAssertion = (message: string): boolean => /: (?:Assertion failed:|Assume \d+ violated)/.test(message);

function engineError(model: Model, type: string, message: string): ModelCheckError {
  switch (type) {
    case 'ParseError': {
      const span = /start: (\d+)/.exec(message)?.[1];
      const what = /message: "((?:[^"\\]|\\.)*)"/.exec(message)?.[1] ?? message;
      const help = /help: Some\("((?:[^"\\]|\\.)*)"\)/.exec(message)?.[1];
      const place = span === undefined ? '' : lineOf(model.source, engineText(model.source).originalOffset(Number(span)));
      return new ModelCheckError('parse', `${model.module}.tla${place}: ${inSourceWords(what)}${help === undefined ? '' : ` (${help})`}`);
    }
    case 'ConfigError':
    case 'MissingConstants':
    case 'OptionsError':
      return new ModelCheckError('config', `${model.configName}: ${message}`);
    case 'MaxDepthExceeded':
    case 'MaxStatesExceeded':
      return new ModelCheckError(
        'states-bound',
        `${model.module} with ${model.configName} has too many states: ${message}; check a smaller model`,
      );
    default:
      return new ModelCheckError('evaluation', `${model.module}.tla with ${model.configName}: ${inSourceWords(message)}`);
  }
}

function lineOf(source: string, offset: number): string {
  const before = source.slice(0, offset).split('\n');
  return `:${before.length}:${(before.at(-1)?.length ?? 0) + 1}`;
}

/** Reads a trace: `State 0`, then a line `  variable = value` for each variable, and so on. */
function traceOf(report: EngineReport): TlaState[] {
  return (report.trace ?? []).flatMap((text) =>
    text
      .split(/^State \d+\n/m)
      .filter((block) => block.trim() !== '')
      .map((block) =>
        Object.fromEntries([...block.matchAll(/^ {2}(\w+) = (.*)$/gm)].map(([, name = '', value = '']) => [name, parseValue(value)])),
      ),
  );
}

/** Finds the action of each step of a trace, if the steps of the model can have names. */
async function nameSteps(session: EmbeddedSession, model: Model, states: readonly TlaState[]): Promise<TraceStep[]> {
  const labelledSteps = await labelled(session, model).catch((error: unknown) => {
    if (error instanceof ModelCheckError && error.code === 'unsupported') return undefined;
    throw error;
  });
  const steps: TraceStep[] = [];
  const traced = labelledSteps?.model ?? model;
  let reached: EngineState | undefined;
  for (const state of states) {
    const wanted = stateText(state);
    const isIt = (one: EngineState): boolean => stateText(stateOf(one)) === wanted;
    if (reached === undefined) {
      reached = (await initialStates(session, traced)).find(isIt);
      steps.push({ action: null, state });
      continue;
    }
    const text = await session.call('explore_next', traced.source, engineConfig(traced), NO_CONSTANTS, JSON.stringify(reached.json));
    const { transitions = [] } = JSON.parse(text) as {
      readonly transitions?: readonly { readonly action: string | null; readonly state: EngineState }[];
    };
    const taken = transitions.find((one) => isIt(one.state));
    if (taken === undefined)
      throw new ModelCheckError('engine-failed', `the embedded model checker gave a trace whose step ${steps.length} it does not allow`);
    reached = taken.state;
    steps.push({ action: labelledSteps?.actions.get(taken.action ?? '') ?? null, state });
  }
  return steps;
}

const stateOf = ({ display }: EngineState): TlaState =>
  Object.fromEntries(Object.entries(display).map(([name, value]) => [name, parseValue(value)]));

const NODE = /^ {2}s(\d+) \[label="((?:[^"\\]|\\.)*)"/;
const EDGE = /^ {2}s(\d+) -> s(\d+)(?: \[label="([^"]*)")?/;

/**
 * Number of states on the longest shortest path. The engine numbers states in the order of its breadth-first search, initial states first.
 */
function depthOf(report: EngineReport, initialCount: number): number {
  const levels = new Map<number, number>();
  let depth = 1;
  for (const line of (report.dot ?? '').split('\n')) {
    const edge = EDGE.exec(line);
    if (edge === null) continue;
    const target = Number(edge[2]);
    if (levels.has(target) || target < initialCount) continue;
    const level = (levels.get(Number(edge[1])) ?? 1) + 1;
    levels.set(target, level);
    depth = Math.max(depth, level);
  }
  return depth;
}

function graphOf({ model, actions }: LabelledModel, { dot }: EngineReport, initial: readonly EngineState[]): StateGraph {
  const calls = [...actions.values()];
  const actionIds = new Map([...actions.keys()].map((name, id) => [name, id]));
  const states: TlaState[] = [];
  const numbers = new Map<number, number>();
  const steps: (readonly [number, number, number])[] = [];
  const numberOf = (id: string | undefined): number => {
    const number = numbers.get(Number(id));
    if (number === undefined)
      throw new ModelCheckError('engine-failed', `the state graph of the embedded model checker has a step with the unknown state ${id}`);
    return number;
  };
  const lines = (dot ?? '').split('\n');
  for (const line of lines) {
    const node = NODE.exec(line);
    if (node === null) continue;
    numbers.set(Number(node[1]), states.length);
    states.push(nodeState(node[2] ?? ''));
  }
  for (const line of lines) {
    const edge = EDGE.exec(line);
    if (edge === null) continue;
    const action = actionIds.get(edge[3] ?? '');
    if (action === undefined)
      throw new ModelCheckError('engine-failed', `the embedded model checker gave a step of ${model.module} the unknown name '${edge[3]}'`);
    steps.push([numberOf(edge[1]), action, numberOf(edge[2])]);
  }
  const initialTexts = new Set(initial.map((state) => stateText(stateOf(state))));
  const initialIds = states.flatMap((state, id) => (initialTexts.has(stateText(state)) ? [id] : []));
  return StateGraph.build({ module: model.module, states, initial: initialIds, actions: calls, steps });
}

/** Reads pairs `variable=value`, which are separated by a backslash and an n. */
function nodeState(label: string): TlaState {
  return Object.fromEntries(
    label
      .replaceAll(/\\(.)/g, (_, char: string) => (char === 'n' ? '\0' : char))
      .split('\0')
      .map((pair) => {
        const at = pair.indexOf('=');
        return [pair.slice(0, at), parseValue(pair.slice(at + 1))];
      }),
  );
}
