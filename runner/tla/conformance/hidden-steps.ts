/** The steps of a state graph that emit no event, listed by state. A search through them then passes no other step. */
import type { StateGraph, StoredGraph } from '../model-checkers/state-graph.js';

interface StepsByState {
  /** The entries of state `s` are from `offsets[s]` to before `offsets[s + 1]`. */
  readonly offsets: Uint32Array;
  readonly steps: Uint32Array;
  /** The state at the other end of each step. */
  readonly others: Uint32Array;
}

export interface HiddenSteps {
  readonly bySource: StepsByState;
  readonly byTarget: StepsByState;
}

const NONE: StepsByState = { offsets: new Uint32Array(0), steps: new Uint32Array(0), others: new Uint32Array(0) };
export const NO_HIDDEN_STEPS: HiddenSteps = { bySource: NONE, byTarget: NONE };

/** `hidden` is 1 for each hidden action. The loops are plain, because a single run spends more time here than in its checks. */
export function hiddenSteps(graph: StateGraph, hidden: Uint8Array): HiddenSteps {
  const bySource = hiddenOf(graph.toStored(), hidden);
  return { bySource, byTarget: reversed(bySource) };
}

function hiddenOf({ offsets: all, stepActions, stepTargets }: StoredGraph, hidden: Uint8Array): StepsByState {
  const offsets = new Uint32Array(all.length);
  const steps = new Uint32Array(stepActions.length);
  const others = new Uint32Array(stepActions.length);
  let count = 0;
  for (let next = 1, step = 0; next < all.length; next++) {
    for (const end = all[next] ?? 0; step < end; step++) {
      if (hidden[stepActions[step] ?? 0] === 0) continue;
      steps[count] = step;
      others[count++] = stepTargets[step] ?? 0;
    }
    offsets[next] = count;
  }
  return { offsets, steps: steps.slice(0, count), others: others.slice(0, count) };
}

function reversed(listed: StepsByState): StepsByState {
  const offsets = offsetsOf(listed.others, listed.offsets.length);
  const free = offsets.slice();
  const steps = new Uint32Array(listed.steps.length);
  const others = new Uint32Array(steps.length);
  for (let state = 0, entry = 0; entry < steps.length; entry++) {
    while (entry >= (listed.offsets[state + 1] ?? 0)) state++;
    const other = listed.others[entry] ?? 0;
    const at = free[other] ?? 0;
    free[other] = at + 1;
    steps[at] = listed.steps[entry] ?? 0;
    others[at] = state;
  }
  return { offsets, steps, others };
}

/** Where each state would begin if the list were sorted. */
function offsetsOf(states: Uint32Array, length: number): Uint32Array {
  const offsets = new Uint32Array(length);
  for (let at = 0; at < states.length; at++) {
    const next = (states[at] ?? 0) + 1;
    offsets[next] = (offsets[next] ?? 0) + 1;
  }
  for (let next = 1; next < length; next++) offsets[next] = (offsets[next] ?? 0) + (offsets[next - 1] ?? 0);
  return offsets;
}
