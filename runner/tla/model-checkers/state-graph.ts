/**
 * The reachable states of a model and every step between them, for fast look-ups: conformance checking asks for each step of a run whether
 * an action is allowed in a state, and where it leads. The numbers of states and steps depend only on their content, so they are the same
 * for both engines.
 */
import { stateText, valueText } from './tla-value.js';
import type { TlaState, TlaValue, ActionCall } from '../../../src/core/tla.js';

/** The result of an engine, with its own numbers. */
export interface RawGraph {
  readonly module: string;
  readonly states: readonly TlaState[];
  readonly initial: readonly number[];
  readonly actions: readonly ActionCall[];
  /** Source, index of the action, and target. Steps may occur twice. */
  readonly steps: readonly (readonly [number, number, number])[];
}

/** The graph as tables of numbers, which load fast and give the garbage collector nothing to do. */
export interface StoredGraph {
  readonly module: string;
  readonly variables: readonly string[];
  /** All different values of the variables. */
  readonly values: readonly TlaValue[];
  readonly initial: readonly number[];
  readonly actions: readonly ActionCall[];
  /** For one state after the other: indexes of values, in the order of `variables`. */
  readonly states: Uint32Array;
  /** Steps of state `s` are those from `offsets[s]` to before `offsets[s + 1]`. */
  readonly offsets: Uint32Array;
  readonly stepActions: Uint32Array;
  readonly stepTargets: Uint32Array;
}

const NO_STEPS: readonly number[] = [];

export class StateGraph {
  readonly module: string;
  /** Number of states. */
  readonly size: number;
  readonly initial: readonly number[];
  /** Sorted by label. Some may never happen. */
  readonly actions: readonly ActionCall[];
  readonly #stored: StoredGraph;
  readonly #offsets: Uint32Array;
  readonly #stepActions: Uint32Array;
  readonly #stepTargets: Uint32Array;
  /** A copy of it is several times cheaper than an object that gets its fields one by one. */
  readonly #blank: TlaState;
  #states: readonly TlaState[] | undefined;

  private constructor(stored: StoredGraph) {
    this.module = stored.module;
    this.size = stored.offsets.length - 1;
    this.initial = stored.initial;
    this.actions = stored.actions;
    this.#stored = stored;
    this.#offsets = stored.offsets;
    this.#stepActions = stored.stepActions;
    this.#stepTargets = stored.stepTargets;
    this.#blank = Object.fromEntries(stored.variables.map((name) => [name, 0]));
  }

  static build(raw: RawGraph): StateGraph {
    const [first] = raw.states;
    const variables = first === undefined ? [] : Object.keys(first).sort();
    const texts = raw.states.map(stateText);
    const { order, newIds } = sortedBy(raw.states, (_, id) => texts[id] ?? '');
    const actions = sortedBy(raw.actions, ({ label }) => label);
    const steps = new Map<number, Set<number>>();
    for (const [source, action, target] of raw.steps) {
      const from = newIds[source] ?? 0;
      const ofState = steps.get(from) ?? new Set();
      steps.set(from, ofState.add((actions.newIds[action] ?? 0) * raw.states.length + (newIds[target] ?? 0)));
    }
    const offsets = [0];
    const stepActions: number[] = [];
    const stepTargets: number[] = [];
    for (let state = 0; state < raw.states.length; state++) {
      for (const step of [...(steps.get(state) ?? [])].sort((a, b) => a - b)) {
        stepActions.push(Math.floor(step / raw.states.length));
        stepTargets.push(step % raw.states.length);
      }
      offsets.push(stepActions.length);
    }
    return new StateGraph({
      module: raw.module,
      variables,
      ...withSharedValues(order, variables),
      initial: raw.initial.map((id) => newIds[id] ?? 0).sort((a, b) => a - b),
      actions: actions.order,
      offsets: new Uint32Array(offsets),
      stepActions: new Uint32Array(stepActions),
      stepTargets: new Uint32Array(stepTargets),
    });
  }

  static fromStored(stored: StoredGraph): StateGraph {
    const graph = new StateGraph(stored);
    const { states, variables } = stored;
    if (states.length !== graph.size * variables.length) {
      throw new RangeError(
        `the stored state graph is damaged: a state has ${states.length / graph.size} values for ${variables.length} variables`,
      );
    }
    return graph;
  }

  toStored(): StoredGraph {
    return this.#stored;
  }

  /** A new object with the values of this state. */
  state(id: number): TlaState {
    const { variables, values, states } = this.#stored;
    const state = { ...this.#blank };
    let at = id * variables.length;
    for (const name of variables) state[name] = valueAt(values, states[at++]);
    return state;
  }

  /** All states. The first use builds them. */
  get states(): readonly TlaState[] {
    this.#states ??= Array.from({ length: this.size }, (_, id) => this.state(id));
    return this.#states;
  }

  /** Number of steps. */
  get steps(): number {
    return this.#stepTargets.length;
  }

  /** The steps of a state have the numbers from `firstStep` to `endStep - 1`, sorted by action. */
  firstStep(state: number): number {
    return this.#offsets[state] ?? 0;
  }

  endStep(state: number): number {
    return this.#offsets[state + 1] ?? 0;
  }

  actionOf(step: number): number {
    return this.#stepActions[step] ?? 0;
  }

  targetOf(step: number): number {
    return this.#stepTargets[step] ?? 0;
  }

  /** The steps of an action in a state. An action that is not deterministic has several. */
  stepsOf(state: number, action: number): readonly number[] {
    const end = this.endStep(state);
    let at = this.firstStep(state);
    while (at < end && (this.#stepActions[at] ?? 0) < action) at++;
    if (at === end || this.#stepActions[at] !== action) return NO_STEPS;
    const found = [at];
    while (++at < end && this.#stepActions[at] === action) found.push(at);
    return found;
  }

  /** The actions that are allowed in a state, sorted. */
  enabled(state: number): readonly number[] {
    const ids: number[] = [];
    for (let step = this.firstStep(state); step < this.endStep(state); step++) {
      if (ids.at(-1) !== this.actionOf(step)) ids.push(this.actionOf(step));
    }
    return ids;
  }

  /** The state in which this step begins. */
  sourceOf(step: number): number {
    let low = 0;
    let high = this.size;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if (this.firstStep(middle) <= step) low = middle;
      else high = middle;
    }
    return low;
  }
}

/** Thousands of states share a few values. */
function withSharedValues(states: readonly TlaState[], variables: readonly string[]): Pick<StoredGraph, 'values' | 'states'> {
  const values: TlaValue[] = [];
  const indexes = new Map<string, number>();
  const indexOf = (value: TlaValue): number => {
    const text = valueText(value);
    const index = indexes.get(text) ?? values.push(value) - 1;
    indexes.set(text, index);
    return index;
  };
  return { values, states: new Uint32Array(states.flatMap((state) => variables.map((name) => indexOf(valueOf(state, name))))) };
}

function valueOf(state: TlaState, name: string): TlaValue {
  const value = state[name];
  if (value === undefined) throw new RangeError(`a state has no value for the variable ${name}`);
  return value;
}

function valueAt(values: readonly TlaValue[], index: number | undefined): TlaValue {
  const value = index === undefined ? undefined : values[index];
  if (value === undefined)
    throw new RangeError(`the stored state graph is damaged: it has ${values.length} values, and a state refers to value ${index}`);
  return value;
}

/** The items sorted by their keys, and the new index for each old one. */
function sortedBy<T>(items: readonly T[], key: (item: T, index: number) => string): { readonly order: T[]; readonly newIds: Uint32Array } {
  const keyed = items
    .map((item, index) => ({ item, index, key: key(item, index) }))
    .sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0));
  const newIds = new Uint32Array(items.length);
  keyed.forEach(({ index }, at) => {
    newIds[index] = at;
  });
  return { order: keyed.map(({ item }) => item), newIds };
}
