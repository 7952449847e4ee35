/**
 * Writes recorded instances as a TLA+ module: the spec with a trace at its end. After the last observation of an instance, the next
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
import type { Step } from '../../../src/core/mapping.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import type { SpecConfig } from '../model-checkers/spec-catalogue.js';
import type { StateGraph } from '../model-checkers/state-graph.js';
import { initAndNext } from '../model-checkers/labelled-model.js';
import { type Outline, outlineOf } from '../model-checkers/tla/outline.js';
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
  readonly hidden: readonly string[];
  /** Evaluated on a known execution. A search matches only an execution on which they hold. */
  readonly invariants: readonly string[];
  /** Distinguishes the modules of one run. */
  readonly suffix: string;
}

/** A trace module. `places` has for each state of a known execution the observation that it belongs to. */
export interface TraceModule extends Model {
  readonly places: readonly { readonly instance: number; readonly observation: number }[];
  /** For a known execution: the configuration without `TraceIncomplete`. The trace is matched if the search gets as deep as `places` is long. */
  readonly depthConfig: string | undefined;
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
      `\\* ${commentText(step)}`,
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
  const { good, graph, formulas, hidden, invariants, suffix } = options;
  const { module, source, configName } = good.model;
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
      const before = execution?.[position] ?? [];
      places.push(...Array.from({ length: before.length + 1 }, () => ({ instance: index, observation: position })));
      for (const action of before) {
        const { label = '' } = graph.actions[action] ?? {};
        numbers.push(stepNumbers.number(`hidden: ${label}`, () => [`    ${label}`]));
      }
      const { key, steps, still } = observation;
      const cases = (): readonly string[] => [
        ...steps.map((step) => `    \\/ ${stepText(step)}`),
        ...(still === undefined ? [] : [`    \\/ (${formulas.of(still)}) /\\ UNCHANGED ${own('specVars')}`]),
      ];
      numbers.push(stepNumbers.number(key, cases));
    }
    rows.push(`    \\* ${commentText(instance.name)}`, `    ${numbers.join(', ')}`);
  }
  if (places.length === 0) throw new ModelCheckError('config', `no instance of ${module} has an observation, so there is nothing to check`);
  const isSearched = instances.some(({ execution }) => execution === undefined);
  const search = graph.actions.filter((action) => hidden.includes(action.name)).map(({ label }) => `    \\/ ${label}`);
  const required = isSearched ? invariants : [];
  const text = [
    specText(good.model, name, outline, own),
    SEPARATOR,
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
    `${own('TraceInit')} == ${initAndNext(good.model, good.parsed)?.init} /\\ ${traceAt} = 0 /\\ ${traceNext} = ${upcoming}(0)`,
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
    source.slice(outline.end),
  ].join('\n');
  return {
    module: name,
    source: text,
    configName: `${configName.slice(0, -'.cfg'.length)}Trace${suffix}.cfg`,
    config: `\\* expects: ${TRACE_INCOMPLETE}\n${configText(good, [...(isSearched ? [] : invariants), TRACE_INCOMPLETE], own)}`,
    depthConfig: isSearched ? undefined : configText(good, invariants, own),
    places,
  };
}

/** Modules that define `<` and `+`. */
const ARITHMETIC: ReadonlySet<string> = new Set(['Naturals', 'Integers', 'Reals']);

/** The spec without its last line, renamed, and with the arithmetic and the variables of a trace. */
function specText({ source }: Model, name: string, { begin, end, extended, variables }: Outline, own: OwnName): string {
  const afterExtends = extended?.to ?? begin;
  const naturals = extended === undefined ? '\nEXTENDS Naturals' : extended.names.some((one) => ARITHMETIC.has(one)) ? '' : ', Naturals';
  // The embedded engine accepts only one declaration of variables.
  const declared = variables[0]?.from ?? end;
  return [
    source.slice(0, begin).replace(/\w+(?=\s*-+$)/, name),
    source.slice(begin, afterExtends),
    naturals,
    source.slice(afterExtends, declared),
    `VARIABLES\n    ${own('traceAt')},    \\* number of matched steps of the trace\n    ${own('traceNext')},  \\* next step of the trace, 0 after its end\n`,
    source.slice(declared, end).replace(/^VARIABLES?(?:[ \t]*\n|[ \t]*)/, (keyword) => (keyword.endsWith('\n') ? '' : '    ')),
  ].join('');
}

const SEPARATOR = '-'.repeat(77);

/** Adds a comma after each row of numbers but the last. */
function commaSeparated(rows: readonly string[]): string[] {
  const last = rows.length - 1;
  return rows.map((row, at) => (at === last || row.trimStart().startsWith('\\*') ? row : `${row},`));
}

const stepText = ({ action, args = [] }: Step): string =>
  args.length === 0 ? action : `${action}(${args.map((arg) => formatValue(arg)).join(', ')})`;

/** In one line, because a comment ends with its line. */
const commentText = (text: string): string => text.replaceAll(/\s+/g, ' ');

const assignment = (variables: readonly string[], state: TlaState | undefined): string =>
  variables.map((name) => `${name}' = ${formatValue(state?.[name] ?? false)}`).join(' /\\ ');

const configText = ({ parsed }: SpecConfig, invariants: readonly string[], own: OwnName): string =>
  [
    `INIT ${own('TraceInit')}`,
    `NEXT ${own('TraceNext')}`,
    ...(parsed.constants.length === 0 ? [] : ['CONSTANTS', ...parsed.constants.map((constant) => `    ${constant}`)]),
    // In the last state, the first violated invariant is reported.
    ...invariants.map((invariant) => `INVARIANT ${invariant}`),
    'CHECK_DEADLOCK FALSE',
    '',
  ].join('\n');
