/** The steps of a state graph that emit no event, listed by state. A search through them then passes no other step. */
import type { StateGraph } from '../model-checkers/state-graph.js';

export interface HiddenSteps {
  /** The entries of state `s` are from `offsets[s]` to before `offsets[s + 1]`. */
  readonly offsets: Uint32Array;
  readonly steps: Uint32Array;
  /** The state at the other end of each step. */
  readonly others: Uint32Array;
}

/** `hidden` is 1 for each hidden action. */
export function hiddenSteps(graph: StateGraph, hidden: Uint8Array, by: 'source' | 'target'): HiddenSteps {
  const count = graph.size;
  const each = (visit: (state: number, step: number, other: number) => void): void => {
    for (let source = 0; source < count; source++) {
      for (let step = graph.firstStep(source); step < graph.endStep(source); step++) {
        if (hidden[graph.actionOf(step)] === 0) continue;
        if (by === 'source') visit(source, step, graph.targetOf(step));
        else visit(graph.targetOf(step), step, source);
      }
    }
  };
  const offsets = new Uint32Array(count + 1);
  each((state) => {
    offsets[state + 1] = (offsets[state + 1] ?? 0) + 1;
  });
  for (let state = 0; state < count; state++) offsets[state + 1] = (offsets[state + 1] ?? 0) + (offsets[state] ?? 0);
  const free = offsets.slice(0, count);
  const steps = new Uint32Array(offsets[count] ?? 0);
  const others = new Uint32Array(steps.length);
  each((state, step, other) => {
    const at = free[state] ?? 0;
    free[state] = at + 1;
    steps[at] = step;
    others[at] = other;
  });
  return { offsets, steps, others };
}
