/**
 * Writes recorded instances as a TLA+ module: the spec with a trace at its end. After the last observation of an instance, the next
 * instance begins in an initial state.
 *
 * The model checker checks the invariant `TraceIncomplete`. A violation means that some behaviour of the spec matches the whole trace. An
 * empty or wrong trace never violates it, so it cannot pass by mistake.
 *
 * If an execution is known, the trace also names the hidden actions before each observation, and the checker follows only that execution.
 * Otherwise hidden actions may happen at any time, and the checker searches all executions. That takes longer, and proves that none exists.
 */
import type { Step } from '../../../src/core/mapping.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import type { SpecConfig } from '../model-checkers/spec-catalogue.js';
import type { StateGraph } from '../model-checkers/state-graph.js';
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
  /** Distinguishes the modules of one run. */
  readonly suffix: string;
}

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

  definitions(): string[] {
    return [...this.#numbers].flatMap(([step, { number, lines }]) => [`\\* ${commentText(step)}`, `Trace${number} ==`, ...lines, '']);
  }

  disjuncts(): string[] {
    return [...this.#numbers.values()].map(({ number }) => `    \\/ traceNext = ${number} /\\ Trace${number}`);
  }
}

/** Throws ModelCheckError when no instance has an observation, because nothing would be checked. */
export function traceModule(instances: readonly TracedInstance[], { good, graph, formulas, hidden, suffix }: TraceModuleOptions): Model {
  const { module, source, configName } = good.model;
  const name = `${module}Trace${suffix}`;
  const variables = Object.keys(graph.states[0] ?? {}).sort();
  const stepNumbers = new StepNumbers();
  const rows: string[] = [];
  let length = 0;
  for (const { instance, execution } of instances) {
    if (instance.seen.length === 0) continue;
    const numbers: number[] = length === 0 ? [] : [0];
    for (const [at, { observation }] of instance.seen.entries()) {
      for (const action of execution?.[at] ?? []) {
        const { label = '' } = graph.actions[action] ?? {};
        numbers.push(stepNumbers.number(`hidden: ${label}`, () => [`    ${label}`]));
      }
      const { key, steps, still } = observation;
      const cases = (): readonly string[] => [
        ...steps.map((step) => `    \\/ ${stepText(step)}`),
        ...(still === undefined ? [] : [`    \\/ (${formulas.of(still)}) /\\ UNCHANGED specVars`]),
      ];
      numbers.push(stepNumbers.number(key, cases));
    }
    length += numbers.length;
    rows.push(`    \\* ${commentText(instance.name)}`, `    ${numbers.join(', ')}`);
  }
  if (length === 0) throw new ModelCheckError('config', `no instance of ${module} has an observation, so there is nothing to check`);
  const isSearched = instances.some(({ execution }) => execution === undefined);
  const search = graph.actions.filter((action) => hidden.includes(action.name)).map(({ label }) => `    \\/ ${label}`);
  const end = source.lastIndexOf('\n====');
  const text = [
    source
      .slice(0, end)
      .replace(new RegExp(`^(-+ *MODULE +)${module}( *-+)`, 'm'), `$1${name}$2`)
      // The embedded engine accepts only one declaration of variables.
      .replace(
        /^VARIABLES?\b[ \t]*(\n?)/m,
        (_, isAlone: string) =>
          `VARIABLES\n    traceAt,    \\* number of matched steps of the trace\n    traceNext,  \\* next step of the trace, 0 after its end\n${isAlone === '' ? '    ' : ''}`,
      ),
    '',
    SEPARATOR,
    '\\* The observations of a run, as a trace of the spec above. Each number is one of the steps below; 0 begins the next instance.',
    `specVars == <<${variables.join(', ')}>>`,
    '',
    'Trace == <<',
    ...commaSeparated(rows),
    '    >>',
    '',
    `TraceLength == ${length}`,
    '',
    'Upcoming(at) == IF at < TraceLength THEN Trace[at + 1] ELSE 0',
    '',
    ...stepNumbers.definitions(),
    'TraceInit == Init /\\ traceAt = 0 /\\ traceNext = Upcoming(0)',
    '',
    'BeginInstance ==',
    ...graph.initial.map((id) => `    \\/ ${assignment(variables, graph.states[id])}`),
    '',
    'Matched ==',
    '    \\/ traceNext = 0 /\\ BeginInstance',
    ...stepNumbers.disjuncts(),
    '',
    ...(isSearched
      ? [
          '\\* Steps without an observation, which may happen at any time.',
          'Hidden ==',
          ...(search.length === 0 ? ['    FALSE'] : search),
          '',
        ]
      : []),
    'TraceNext ==',
    '    /\\ traceAt < TraceLength',
    "    /\\ \\/ Matched /\\ traceAt' = traceAt + 1 /\\ traceNext' = Upcoming(traceAt + 1)",
    ...(isSearched ? ['       \\/ Hidden /\\ UNCHANGED <<traceAt, traceNext>>'] : []),
    '',
    '\\* Violated by a behaviour that matches the whole trace: only then does the run follow the spec.',
    `${TRACE_INCOMPLETE} == traceAt < TraceLength`,
  ].join('\n');
  return {
    module: name,
    source: `${text}${source.slice(end)}`,
    configName: `${configName.slice(0, -'.cfg'.length)}Trace${suffix}.cfg`,
    config: configText(good),
  };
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

const configText = ({ parsed }: SpecConfig): string =>
  [
    `\\* expects: ${TRACE_INCOMPLETE}`,
    'INIT TraceInit',
    'NEXT TraceNext',
    ...(parsed.constants.length === 0 ? [] : ['CONSTANTS', ...parsed.constants.map((constant) => `    ${constant}`)]),
    `INVARIANT ${TRACE_INCOMPLETE}`,
    'CHECK_DEADLOCK FALSE',
    '',
  ].join('\n');
