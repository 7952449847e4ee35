/**
 * A logged `null` stands for one model value that is in no set of the configuration. A spec may have several, such as `Nil`, `Follower` and
 * `Leader`. Then its state graph says which of them can be at the place of the `null`.
 */
import type { LoggedStep } from '../../src/core/mapping.js';
import { isObject } from '../../src/core/values.js';
import { valueText } from './follow/follow.js';
import { itemsOf, pairsOf, scalarText } from './follow/logged-values.js';
import type { StateGraph } from './model-checkers/state-graph.js';

/** From a value to a part of it. A string is a field or a scalar key. */
type Path = readonly (string | typeof ITEM | typeof KEY)[];
/** Any member of a set, or value of a function. */
const ITEM = 0;
/** Any key of a function. */
const KEY = 1;

function pathsToNull(logged: unknown): readonly Path[] {
  if (!isObject(logged)) return logged === null ? [[]] : [];
  const below = (first: Path[number], part: unknown): readonly Path[] => pathsToNull(part).map((rest) => [first, ...rest]);
  const items: readonly unknown[] | undefined = Array.isArray(logged) ? logged : itemsOf(logged, '$set');
  if (items !== undefined) return items.flatMap((item) => below(ITEM, item));
  return pairsOf(logged).flatMap(([key, part]) => [
    ...below(KEY, key),
    ...below(isObject(key) || key === null ? ITEM : scalarText(key), part),
  ]);
}

function partsAt(value: unknown, [first, ...rest]: Path): readonly unknown[] {
  if (first === undefined || !isObject(value)) return first === undefined ? [value] : [];
  const items: readonly unknown[] | undefined = Array.isArray(value) ? value : itemsOf(value, '$set');
  const pairs = items?.map((item, at) => [at + 1, item] as const) ?? pairsOf(value);
  return pairs.flatMap(([key, part]) =>
    typeof first === 'string' && scalarText(key) !== first ? [] : partsAt(first === KEY ? key : part, rest),
  );
}

/** The model values by place. A search reads the whole graph. */
const known = new WeakMap<StateGraph, Map<string, readonly string[]>>();

/** @param roots the values below which the path begins */
function possibleIn(graph: StateGraph, place: string, nulls: readonly string[], roots: () => Iterable<unknown>, path: Path) {
  const places = known.get(graph) ?? new Map<string, readonly string[]>();
  known.set(graph, places);
  const key = JSON.stringify([place, path, nulls]);
  if (!places.has(key)) {
    const found = new Set<unknown>();
    for (const root of roots()) for (const part of partsAt(root, path)) if (!isObject(part)) found.add(part);
    places.set(
      key,
      nulls.filter((name) => found.has(name)),
    );
  }
  return places.get(key) ?? nulls;
}

function* valuesOf(graph: StateGraph, variable: string): Iterable<unknown> {
  for (let state = 0; state < graph.size; state++) yield graph.state(state)[variable];
}

/** Says why a `null` of the step could be several of the `nulls`, if it could. @param step as JSON has it */
export function whyAmbiguous(
  { action, args = [], state = {} }: LoggedStep,
  nulls: readonly string[],
  graph?: StateGraph,
): string | undefined {
  if (nulls.length < 2) return undefined;
  const calls = graph?.actions.filter(({ name }) => name === action) ?? [];
  const places = [
    ...args.map((logged, at) => ({
      place: `argument ${at + 1} of ${action}`,
      logged,
      roots: calls.length === 0 ? undefined : () => calls.map((call) => call.args[at]),
    })),
    ...Object.entries(state).map(([place, logged]) => ({ place, logged, roots: graph && (() => valuesOf(graph, place)) })),
  ];
  for (const { place, logged, roots } of places) {
    for (const path of pathsToNull(logged)) {
      const possible = graph === undefined || roots === undefined ? nulls : possibleIn(graph, place, nulls, roots, path);
      if (possible.length > 1)
        return `null in ${place} is ambiguous, since it could be ${possible.join(' or ')}; log the name instead, as in ${valueText(possible[0])}`;
    }
  }
  return undefined;
}
