/**
 * Writes the path of recorded instances through a state graph as a TLA+ module that extends the spec. After the last observation of an instance, the next
 * instance begins in an initial state.
 *
 * The model checker checks the invariant `TraceIncomplete`. A violation means that some behaviour of the spec matches the whole trace. An
 * empty or wrong trace never violates it, so it cannot pass by mistake.
 *
 * If an execution is known, the trace also names the hidden actions before each observation, and the checker follows only that execution.
 * Otherwise hidden actions may happen at any time, and the checker searches all executions. That takes longer, and proves that none exists.
 *
 * On a known execution, the checker also evaluates the invariants of the spec. A search can be limited to states that satisfy them.
 */
import type { Mapping, Observation } from '../../../src/core/mapping.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import type { SpecConfig } from '../model-checkers/spec-catalogue.js';
import type { StateGraph } from '../model-checkers/state-graph.js';
import { followedSpec } from '../follow/followed-spec.js';
import { quotedNamesTag } from '../model-checkers/tla-config.js';
import { joinedModel } from '../model-checkers/joined-model.js';
import { graphStepsOf } from '../conformance/graph-steps.js';
import { outlineOf } from '../model-checkers/tla/outline.js';
import { formatValue } from '../model-checkers/tla-value.js';
import type { Execution } from './follow.js';
import type { StateFormulas } from './state-formula.js';
import type { RecordedInstance } from './trace.js';
import type { TlaState, Model } from '../../../src/core/tla.js';

/** Invariant that is violated when the whole trace is matched. */
export const TRACE_INCOMPLETE = 'TraceIncomplete';

export interface TracedInstance {
  readonly instance: RecordedInstance;
  /** Undefined when the instance does not follow its spec. */
  readonly execution: Execution | undefined;
}

export interface TraceModuleOptions {
  /** The main configuration of the spec. */
  readonly good: SpecConfig;
  readonly graph: StateGraph;
  readonly formulas: StateFormulas;
  readonly mapping: Mapping;
  /** Evaluated on a known execution. A search matches only an execution on which they hold. */
  readonly invariants: readonly string[];
  /** Distinguishes the modules of one run. */
  readonly suffix: string;
}

/** A trace module. `places` has for each state of a known execution the observation that it belongs to. */
export interface TraceModule extends Model {
  readonly places: readonly { readonly instance: number; readonly observation: number }[];
}

/** The name for a definition of the trace module, with underscores if the spec uses it already. */
type OwnName = (name: string) => string;

/** Numbers the different steps of a trace. 0 begins the next instance. */
class StepNumbers {
  readonly #numbers = new Map<string, { readonly number: number; readonly lines: readonly string[] }>();

  number(step: string, lines: () => readonly string[]): number {
    const known = this.#numbers.get(step);
    if (known !== undefined) return known.number;
    const number = this.#numbers.size + 1;
    this.#numbers.set(step, { number, lines: lines() });
    return number;
  }

  definitions(own: OwnName): string[] {
    return [...this.#numbers].flatMap(([step, { number, lines }]) => [
      `\\* ${commentText(step.split('\0')[0] ?? '')}`,
      `${own(`Trace${number}`)} ==`,
      ...lines,
      '',
    ]);
  }

  disjuncts(own: OwnName): string[] {
    return [...this.#numbers.values()].map(({ number }) => `    \\/ ${own('traceNext')} = ${number} /\\ ${own(`Trace${number}`)}`);
  }
}

/** Throws ModelCheckError when no instance has an observation, because nothing would be checked. */
export function traceModule(instances: readonly TracedInstance[], options: TraceModuleOptions): TraceModule {
  const { good, graph, mapping, invariants, suffix } = options;
  const { module, source, configName, others } = good.model;
  const name = `${module}Trace${suffix}`;
  const outline = outlineOf(source);
  const own: OwnName = (word) => (outline.words.has(word) ? own(`${word}_`) : word);
  const [traceAt, traceNext, length, upcoming, at] = ['traceAt', 'traceNext', 'TraceLength', 'Upcoming', 'at'].map(own);
  const variables = Object.keys(graph.states[0] ?? {}).sort();
  const stepNumbers = new StepNumbers();
  const rows: string[] = [];
  const places: TraceModule['places'][number][] = [];
  for (const [index, { instance, execution }] of instances.entries()) {
    if (instance.seen.length === 0) continue;
    const numbers: number[] = places.length === 0 ? [] : [0];
    places.push({ instance: index, observation: 0 });
    for (const [position, { observation }] of instance.seen.entries()) {
      const before = execution?.[position]?.hidden ?? [];
      places.push(...Array.from({ length: before.length + 1 }, () => ({ instance: index, observation: position })));
      for (const action of before) {
        const { label = '' } = graph.actions[action] ?? {};
        numbers.push(stepNumbers.number(`hidden: ${label}`, () => [`    ${label}`]));
      }
      const cases = (): readonly string[] => casesOf(observation, options, own('specVars'));
      // Only in Kelpie's mappings does a key stand for one observation.
      const key = mapping.model === undefined ? observation.key : `${observation.key}\0${cases().join()}`;
      numbers.push(stepNumbers.number(key, cases));
    }
    rows.push(`    \\* ${commentText(instance.name)}`, `    ${numbers.join(', ')}`);
  }
  if (places.length === 0) throw new ModelCheckError('config', `no instance of ${module} has an observation, so there is nothing to check`);
  const isSearched = instances.some(({ execution }) => execution === undefined);
  const search = graph.actions.filter((action) => mapping.hidden.includes(action.name)).map(({ label }) => `    \\/ ${label}`);
  const required = isSearched ? invariants : [];
  const text = [
    `---- MODULE ${name} ----`,
    `EXTENDS ${module}, Naturals`,
    `VARIABLES ${traceAt}, ${traceNext}`,
    `\\* ${traceAt} is the number of matched steps of the trace. ${traceNext} is its next step, or 0 after its end.`,
    '\\* The observations of a run, as a trace of the spec above. Each number is one of the steps below; 0 begins the next instance.',
    `${own('specVars')} == <<${variables.join(', ')}>>`,
    '',
    `${own('Trace')} == <<`,
    ...commaSeparated(rows),
    '    >>',
    '',
    `${length} == ${places.length - 1}`,
    '',
    `${upcoming}(${at}) == IF ${at} < ${length} THEN ${own('Trace')}[${at} + 1] ELSE 0`,
    '',
    ...stepNumbers.definitions(own),
    `${own('TraceInit')} == ${followedSpec(good.model).init} /\\ ${traceAt} = 0 /\\ ${traceNext} = ${upcoming}(0)`,
    '',
    `${own('BeginInstance')} ==`,
    ...graph.initial.map((id) => `    \\/ ${assignment(variables, graph.states[id])}`),
    '',
    `${own('Matched')} ==`,
    `    \\/ ${traceNext} = 0 /\\ ${own('BeginInstance')}`,
    ...stepNumbers.disjuncts(own),
    '',
    ...(isSearched
      ? [
          '\\* Steps without an observation, which may happen at any time.',
          `${own('Hidden')} ==`,
          ...(search.length === 0 ? ['    FALSE'] : search),
          '',
        ]
      : []),
    `${own('TraceNext')} ==`,
    ...[`${traceAt} < ${length}`, ...required].map((condition) => `    /\\ ${condition}`),
    `    /\\ \\/ ${own('Matched')} /\\ ${traceAt}' = ${traceAt} + 1 /\\ ${traceNext}' = ${upcoming}(${traceAt} + 1)`,
    ...(isSearched ? [`       \\/ ${own('Hidden')} /\\ UNCHANGED <<${traceAt}, ${traceNext}>>`] : []),
    '',
    '\\* Violated by a behaviour that matches the whole trace: only then does the run follow the spec.',
    `${TRACE_INCOMPLETE} == ${[`${traceAt} < ${length}`, ...required.map((invariant) => `~${invariant}`)].join(' \\/ ')}`,
    '====',
  ].join('\n');
  // Users get one file, which TLC reads wherever it is.
  const joined = joinedModel({ module: name, source: text, configName, config: '', others: [{ module, source }] });
  return {
    module: name,
    source: joined.source,
    ...(others && { others }),
    configName: `${configName.slice(0, -'.cfg'.length)}Trace${suffix}.cfg`,
    config: `\\* expects: ${TRACE_INCOMPLETE}\n${configText(good, [...(isSearched ? [] : invariants), TRACE_INCOMPLETE], own)}`,
    places,
  };
}

/** The disjuncts of an observation. */
function casesOf(observation: Observation, { graph, formulas, mapping }: TraceModuleOptions, variables: string): readonly string[] {
  const { actions, allows, still } = graphStepsOf(observation, graph, mapping);
  const after = (action: number): string => (allows === undefined ? '' : ` /\\ (${formulas.of((_, id) => allows(action, id), "'")})`);
  return [
    ...actions.map((action) => `    \\/ ${graph.actions[action]?.label}${after(action)}`),
    ...(still === undefined ? [] : [`    \\/ (${formulas.of(still)}) /\\ UNCHANGED ${variables}`]),
  ];
}

/** Adds a comma after each row of numbers but the last. */
function commaSeparated(rows: readonly string[]): string[] {
  const last = rows.length - 1;
  return rows.map((row, at) => (at === last || row.trimStart().startsWith('\\*') ? row : `${row},`));
}

/** In one line, because a comment ends with its line. */
const commentText = (text: string): string => text.replaceAll(/\s+/g, ' ');

const assignment = (variables: readonly string[], state: TlaState | undefined): string =>
  variables.map((name) => `${name}' = ${formatValue(state?.[name] ?? false)}`).join(' /\\ ');

const configText = ({ parsed }: SpecConfig, invariants: readonly string[], own: OwnName): string =>
  [
    ...(parsed.quotedNames === undefined ? [] : [quotedNamesTag(parsed.quotedNames)]),
    `INIT ${own('TraceInit')}`,
    `NEXT ${own('TraceNext')}`,
    ...(parsed.constants.length === 0 ? [] : ['CONSTANTS', ...parsed.constants.map((constant) => `    ${constant}`)]),
    // In the last state, the first violated invariant is reported.
    ...invariants.map((invariant) => `INVARIANT ${invariant}`),
    'CHECK_DEADLOCK FALSE',
    '',
  ].join('\n');
