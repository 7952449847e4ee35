/** Finds the steps of a state graph that an observation stands for. Logged values match as they do for TLC, see `follow/logged-values.ts`. */
import type { LoggedStep, Mapping, Observation, SpecState } from '../../../src/core/mapping.js';
import type { TlaValue } from '../../../src/core/tla.js';
import { isObject } from '../../../src/core/values.js';
import { lineOf, stepsOf, stepText } from '../follow/follow.js';
import type { StateGraph } from '../model-checkers/state-graph.js';
import { isSet } from '../model-checkers/tla-value.js';

export interface GraphSteps {
  /** Numbers in the graph, each once. */
  readonly actions: readonly number[];
  /** Whether this action may lead to this state. Absent if no step has a `state`. */
  readonly allows?: (action: number, target: number) => boolean;
  readonly still: ((state: SpecState) => boolean) | undefined;
}

/** The graph names only the actions that `Next` calls itself. */
export class BeyondGraph extends RangeError {}

const textOf = (scalar: unknown): string => (typeof scalar === 'boolean' ? String(scalar).toUpperCase() : String(scalar));

function pairsOf(value: object): readonly (readonly [unknown, unknown])[] {
  if ('$fn' in value) return value.$fn as readonly (readonly [unknown, unknown])[];
  return Array.isArray(value) ? value.map((item, at) => [at + 1, item]) : Object.entries(value);
}

/** Whether a value of the spec matches what was logged of it. */
function fits(value: TlaValue, logged: unknown): boolean {
  if (!isObject(logged) || !isObject(value)) return !isObject(logged) && !isObject(value) && textOf(value) === textOf(logged);
  const items: unknown = '$set' in logged ? logged.$set : logged;
  if (isSet(value)) {
    const members = value.$set;
    if (!Array.isArray(items)) return false;
    return items.every((item) => members.some((one) => fits(one, item))) && members.every((one) => items.some((item) => fits(one, item)));
  }
  const pairs = pairsOf(value) as readonly (readonly [TlaValue, TlaValue])[];
  if (Array.isArray(items))
    return pairs.length === items.length && pairs.every(([key, part], at) => key === at + 1 && fits(part, items[at]));
  return pairsOf(logged).every(([name, field]) => pairs.some(([key, part]) => fits(key, name) && fits(part, field)));
}

/** Throws RangeError for a hidden step, and for one that the module does not have. */
function actionsOf(step: LoggedStep, graph: StateGraph, { module, hidden }: Mapping): readonly number[] {
  const { action, args = [] } = step;
  if (action === undefined) return [...graph.actions.keys()];
  const exact = graph.actionIdOf(action, args as readonly TlaValue[]);
  const named = [...graph.actions.entries()].filter(([, { name }]) => name === action);
  const fitting = named.filter(([, call]) => args.length <= call.args.length && args.every((arg, at) => fits(call.args[at] ?? '', arg)));
  if (exact === undefined && fitting.length === 0) {
    const message = `the mapping of ${module} reports the step ${stepText([{ action, args }])}, which the module does not have`;
    throw named.length === 0 ? new BeyondGraph(message) : new RangeError(message);
  }
  if (hidden.includes(action)) throw new RangeError(`the mapping of ${module} reports the step ${action}, and also lists it as hidden`);
  return exact === undefined ? fitting.map(([id]) => id) : [exact];
}

/** Throws RangeError when the mapping is wrong. */
export function graphStepsOf(observation: Observation<LoggedStep>, graph: StateGraph, mapping: Mapping): GraphSteps {
  const steps = stepsOf(lineOf(observation.steps)).map((step) => ({ ...step, ids: actionsOf(step, graph, mapping) }));
  const actions = [...new Set(steps.flatMap(({ ids }) => ids))];
  if (steps.every(({ state }) => state === undefined)) return { actions, still: observation.still };
  const has = (state: SpecState, logged: LoggedStep['state'] = {}): boolean => fits(state as TlaValue, logged);
  const stutters = steps.filter(({ action }) => action === undefined);
  return {
    actions,
    allows: (action, target) => steps.some(({ ids, state }) => ids.includes(action) && has(graph.state(target), state)),
    still: (state) => observation.still?.(state) === true || stutters.some((step) => has(state, step.state)),
  };
}
