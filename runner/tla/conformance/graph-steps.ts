/** Finds the steps of a state graph that an observation stands for. */
import type { LoggedStep, Mapping, Observation, SpecState } from '../../../src/core/mapping.js';
import { lineOf, stepsOf, stepText } from '../follow/follow.js';
import { followerOf } from '../follow/followers.js';
import { matches, type Reading } from '../follow/matching.js';
import type { StateGraph } from '../model-checkers/state-graph.js';

export interface GraphSteps {
  /** Numbers in the graph, each once. */
  readonly actions: readonly number[];
  /** Whether this action may lead to this state. Absent if no step has a `state`. */
  readonly allows?: (action: number, target: number) => boolean;
  readonly still: ((state: SpecState) => boolean) | undefined;
}

/** The graph names only the actions that `Next` calls itself. */
export class BeyondGraph extends RangeError {}

const readingOf = (mapping: Mapping): Reading => ({
  nulls: mapping.written === undefined ? [] : followerOf(mapping).spec.nulls,
});

/** Throws RangeError for a hidden step, and for one that the module does not have. */
function actionsOf(step: LoggedStep, graph: StateGraph, mapping: Mapping): readonly number[] {
  const { module, hidden } = mapping;
  const { action, args = [] } = step;
  if (action === undefined) return [...graph.actions.keys()];
  const named = [...graph.actions.entries()].filter(([, { name }]) => name === action);
  const fitting = named.filter(([, call]) => matches(call.args.slice(0, args.length), args, readingOf(mapping)));
  if (fitting.length === 0) {
    const message = `the mapping of ${module} reports the step ${stepText([{ action, args }])}, which the module does not have`;
    throw named.length === 0 ? new BeyondGraph(message) : new RangeError(message);
  }
  if (hidden.includes(action)) throw new RangeError(`the mapping of ${module} reports the step ${action}, and also lists it as hidden`);
  return fitting.map(([id]) => id);
}

/** Throws RangeError when the mapping is wrong. */
export function graphStepsOf(observation: Observation, graph: StateGraph, mapping: Mapping): GraphSteps {
  const steps = stepsOf(lineOf(observation.steps)).map((step) => ({ ...step, ids: actionsOf(step, graph, mapping) }));
  const actions = [...new Set(steps.flatMap(({ ids }) => ids))];
  if (steps.every(({ state }) => state === undefined)) return { actions, still: observation.still };
  const has = (state: SpecState, step: LoggedStep): boolean =>
    Object.entries(step.state ?? {}).every(([name, value]) => name in state && matches(state[name], value, readingOf(mapping)));
  const stutters = steps.filter(({ action }) => action === undefined);
  return {
    actions,
    allows: (action, target) => steps.some((step) => step.ids.includes(action) && has(graph.state(target), step)),
    still: (state) => observation.still?.(state) === true || stutters.some((step) => has(state, step)),
  };
}
