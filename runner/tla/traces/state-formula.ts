/**
 * Converts a predicate of a mapping, which is a function, to a TLA+ formula with the same value in every reachable state. The formula uses
 * as few parts of the state as possible, so that it is readable.
 */
import type { SpecState } from '../../../src/core/mapping.js';
import type { StateGraph } from '../model-checkers/state-graph.js';
import { formatValue, isSet, valueText } from '../model-checkers/tla-value.js';
import type { TlaRecord, TlaState, TlaValue } from '../../../src/core/tla.js';

/** A part of the state: an expression, and its value in a state; undefined when the state has no such part. */
interface Part {
  readonly expression: string;
  /** Set when some states lack the part. The formula must test this first, because model checkers reject an expression without a value. */
  readonly presence?: Presence;
  value(state: TlaState): TlaValue | undefined;
}

/** Formulas for states that have a part, and that lack it. */
interface Presence {
  readonly present: string;
  readonly absent: string;
}

/** The values of a part. `numbers` has for each state the index of its value. */
interface Column {
  readonly part: Part;
  readonly values: readonly (TlaValue | undefined)[];
  readonly numbers: Uint32Array;
}

/** Up to this size, all combinations of parts are tried. */
const TOGETHER_MAX = 3;

export class StateFormulas {
  readonly #graph: StateGraph;
  #columns: readonly Column[] | undefined;

  constructor(graph: StateGraph) {
    this.#graph = graph;
  }

  /** The formula in one line. With a prime, it concerns the next state. */
  of(predicate: (state: SpecState, id: number) => boolean, prime: '' | "'" = ''): string {
    const formula = this.#formulaOf(Uint8Array.from(this.#graph.states, (state, id) => (predicate(state, id) ? 1 : 0)));
    const [variables = {}] = this.#graph.states;
    return formula.replaceAll(/"(?:[^"\\]|\\.)*"|\w+\b(?! \|->)/g, (word) => (Object.hasOwn(variables, word) ? word + prime : word));
  }

  #formulaOf(truths: Uint8Array): string {
    if (!truths.includes(1)) return 'FALSE';
    if (!truths.includes(0)) return 'TRUE';
    const columns = this.#deciding(truths);
    const cases = new Map<string, { readonly state: number; readonly truth: number }>();
    truths.forEach((truth, state) => {
      const text = columns.map(({ numbers }) => numbers[state]).join(' ');
      if (!cases.has(text)) cases.set(text, { state, truth });
    });
    const holding = [...cases.values()].filter(({ truth }) => truth === 1);
    const failing = [...cases.values()].filter(({ truth }) => truth === 0);
    const anyOf = (some: typeof holding): string =>
      some.map(({ state }) => (columns.length === 1 ? conjunction(columns, state) : `(${conjunction(columns, state)})`)).join(' \\/ ');
    return holding.length <= failing.length ? anyOf(holding) : `~(${anyOf(failing)})`;
  }

  /** The smallest set of columns that decides the predicate. Beyond `TOGETHER_MAX`, a set from which none can be left out. */
  #deciding(truths: Uint8Array): readonly Column[] {
    this.#columns ??= columnsOf(this.#graph.states);
    const columns = this.#columns;
    for (let size = 1; size <= Math.min(TOGETHER_MAX, columns.length); size++) {
      for (const chosen of choices(columns, size)) if (decides(chosen, truths)) return chosen;
    }
    let kept = columns;
    for (const column of columns) {
      const without = kept.filter((one) => one !== column);
      if (decides(without, truths)) kept = without;
    }
    return kept;
  }
}

const conjunction = (columns: readonly Column[], state: number): string =>
  columns
    .map(({ part, values, numbers }) => {
      const value = values[numbers[state] ?? 0];
      if (value === undefined) return part.presence?.absent ?? 'FALSE';
      const guard = part.presence === undefined ? '' : `${part.presence.present} /\\ `;
      return `${guard}${part.expression} = ${formatValue(value)}`;
    })
    .join(' /\\ ');

function* choices(columns: readonly Column[], size: number, from = 0): Iterable<readonly Column[]> {
  if (size === 0) {
    yield [];
    return;
  }
  for (let at = from; at < columns.length; at++) {
    const column = columns[at];
    if (column !== undefined) for (const rest of choices(columns, size - 1, at + 1)) yield [column, ...rest];
  }
}

/** Whether states that are equal in these columns also have the same truth value. */
function decides(columns: readonly Column[], truths: Uint8Array): boolean {
  const truthOf = new Map<number, number>();
  for (let state = 0; state < truths.length; state++) {
    let key = 0;
    for (const { numbers, values } of columns) key = key * values.length + (numbers[state] ?? 0);
    // Larger keys would not be unique.
    if (!Number.isSafeInteger(key)) return false;
    const truth = truths[state] ?? 0;
    const known = truthOf.get(key);
    if (known === undefined) truthOf.set(key, truth);
    else if (known !== truth) return false;
  }
  return true;
}

function columnsOf(states: readonly TlaState[]): Column[] {
  const [first] = states;
  if (first === undefined) return [];
  const parts = Object.keys(first)
    .sort()
    .flatMap((name) => {
      const found = new Map<string, Part>();
      for (const state of states) collect(found, name, state[name], (one) => one[name]);
      return [...found.values()];
    });
  return parts.map((part) => columnOf(part, states)).filter(({ values }) => values.length > 1);
}

function columnOf(part: Part, states: readonly TlaState[]): Column {
  const ids = new Map<string, number>();
  const values: (TlaValue | undefined)[] = [];
  const numbers = Uint32Array.from(states, (state) => {
    const value = part.value(state);
    const text = value === undefined ? '' : valueText(value);
    const known = ids.get(text);
    if (known !== undefined) return known;
    ids.set(text, values.length);
    return values.push(value) - 1;
  });
  return { part, values, numbers };
}

/** Collects the smallest parts of a value by their expressions. The parts of a sequence are its length and its members. */
function collect(
  found: Map<string, Part>,
  expression: string,
  value: TlaValue | undefined,
  read: (state: TlaState) => TlaValue | undefined,
  presence?: Presence,
): void {
  const add = (part: Part): void => {
    if (!found.has(part.expression)) found.set(part.expression, part);
  };
  if (Array.isArray(value)) {
    const length = `Len(${expression})`;
    const members = value as readonly TlaValue[];
    add({ expression: length, value: (state) => (read(state) as readonly TlaValue[] | undefined)?.length ?? 0 });
    members.forEach((member, at) => {
      const readMember = (state: TlaState): TlaValue | undefined => (read(state) as readonly TlaValue[] | undefined)?.[at];
      collect(found, `${expression}[${at + 1}]`, member, readMember, {
        present: `${length} >= ${at + 1}`,
        absent: `${length} < ${at + 1}`,
      });
    });
    return;
  }
  if (typeof value === 'object' && !isSet(value) && !('$fn' in value) && !('$model' in value)) {
    for (const field of Object.keys(value).sort()) {
      const readField = (state: TlaState): TlaValue | undefined => (read(state) as TlaRecord | undefined)?.[field];
      collect(found, `${expression}[${formatValue(field)}]`, (value as TlaRecord)[field], readField, presence);
    }
    return;
  }
  if (value !== undefined) add({ expression, value: read, ...(presence === undefined ? {} : { presence }) });
}
