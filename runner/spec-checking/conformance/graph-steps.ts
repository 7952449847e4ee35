/** Finds the steps of a state graph that an observation stands for. Logged values match as they do for TLC, see `follow/logged-values.ts`. */
import type { LoggedStep, Mapping, Observation, SpecState } from '../../../src/core/mapping.js';
import { isObject } from '../../../src/core/values.js';
import { lineOf, stepsOf, stepText } from '../follow/follow.js';
import { followerOf } from '../follow/followers.js';
import { isWhole, itemsOf, pairsOf, scalarText } from '../follow/logged-values.js';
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

/** Whether each item can have a member of its own, by Kuhn's algorithm. @param fitting the members that each item matches */
function pairsUp(fitting: readonly (readonly unknown[])[]): boolean {
  const owners = new Map<unknown, readonly unknown[]>();
  const assign = (item: readonly unknown[], seen: Set<unknown>): boolean => {
    const canMove = (member: unknown): boolean => !seen.has(member) && assign(owners.get(member) ?? [], seen.add(member));
    const member = item.find((one) => !owners.has(one)) ?? item.find(canMove);
    if (member !== undefined) owners.set(member, item);
    return member !== undefined;
  };
  return fitting.every((item) => assign(item, new Set()));
}

interface Reading {
  /** The model values that `null` may stand for. `logged-nulls.ts` refuses a step in which several are possible. */
  readonly nulls: readonly unknown[];
}

/** Whether a value of the spec matches what was logged of it. */
function matches(value: unknown, logged: unknown, reading: Reading): boolean {
  const fits = (part: unknown, item: unknown): boolean => matches(part, item, reading);
  if (logged === null) return reading.nulls.includes(value);
  if (!isObject(logged) || !isObject(value)) return !isObject(logged) && !isObject(value) && scalarText(value) === scalarText(logged);
  const items = Array.isArray(logged) ? logged : itemsOf(logged, '$set');
  const members = itemsOf(value, '$set');
  if (members !== undefined)
    return items?.length === members.length && pairsUp(items.map((item) => members.filter((one) => fits(one, item))));
  const pairs = Array.isArray(value) ? value.map((item: unknown, at) => [at + 1, item] as const) : pairsOf(value);
  if (items !== undefined)
    return pairs.length === items.length && pairs.every(([key, part], at) => key === at + 1 && fits(part, items[at]));
  const fields = pairsOf(logged);
  if (isWhole(logged) && !pairs.every(([key]) => fields.some(([name]) => fits(key, name)))) return false;
  return fields.every(([name, field]) => pairs.some(([key, part]) => fits(key, name) && fits(part, field)));
}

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
