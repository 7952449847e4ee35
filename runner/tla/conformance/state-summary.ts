/** Summarises a set of candidate states: the value of each variable, or that it has several. */
import type { SpecVariable } from '../../../reports/reporter.js';
import type { StateGraph } from '../model-checkers/state-graph.js';
import { formatValue } from '../model-checkers/tla-value.js';
import type { TlaState } from '../../../src/core/tla.js';

/** Values that are listed for one variable. */
const VALUES_MAX = 3;

/** One entry for each variable, sorted by name. `ids`: numbers of the states in the graph. */
export function summaryOf(ids: Iterable<number>, graph: Pick<StateGraph, 'states'>): readonly SpecVariable[] {
  const states: TlaState[] = [];
  for (const id of ids) states.push(graph.states[id] ?? {});
  const names = Object.keys(states[0] ?? {}).sort();
  return names.map((name) => {
    // The states of a graph share their values, so thousands of states have few to format.
    const distinct = new Set(states.map((state) => state[name]));
    const values = new Set([...distinct].filter((value) => value !== undefined).map(formatValue));
    return { name, values: [...values].sort().slice(0, VALUES_MAX), count: values.size };
  });
}

/** `lit = TRUE, turn = "a", and one of several values of since`. */
export function summaryText(variables: readonly SpecVariable[]): string {
  const settled = variables.filter(({ count }) => count === 1).map(({ name, values }) => `${name} = ${values[0] ?? ''}`);
  const open = variables.filter(({ count }) => count > 1).map(({ name }) => name);
  if (open.length === 0) return settled.join(', ');
  const several = `one of several values of ${open.join(', ')}`;
  return settled.length === 0 ? several : `${settled.join(', ')}, and ${several}`;
}
