/** Follows one recorded instance through the state graph. Finds an execution, or the first observation that is not allowed. */
import type { Observation } from '../../../src/core/mapping.js';
import { graphStepsOf } from '../conformance/graph-steps.js';
import type { CandidateStates, Tracker } from '../conformance/tracker.js';
import type { StateGraph } from '../model-checkers/state-graph.js';
import type { RecordedInstance, Stop } from './trace.js';

/** How one observation comes about, in numbers of the graph. */
export interface Move {
  /** The hidden actions before it. */
  readonly hidden: readonly number[];
  /** Undefined if it is a condition that holds. */
  readonly action: number | undefined;
  readonly target: number;
}

export type Execution = readonly Move[];

/** For an instance that has stopped, the execution and the candidates are those of the observations before. */
export type Followed = { readonly execution: Execution; readonly candidates: CandidateStates } & (
  | { readonly kind: 'matched' }
  | { readonly kind: 'stopped'; readonly stop: Stop }
);

const STATES_SHOWN_MAX = 3;

export function follow(instance: RecordedInstance, tracker: Tracker): Followed {
  const { graph } = tracker;
  const candidateSteps: CandidateStates[] = [tracker.begin()];
  let candidates = tracker.begin();
  for (const [matched, seen] of instance.seen.entries()) {
    const { next } = tracker.step(candidates, seen.observation);
    if (next === undefined) {
      const some = [...candidates.states.subarray(0, STATES_SHOWN_MAX)].map((id) => graph.states[id]);
      const states = some.filter((state) => state !== undefined);
      const stop: Stop = { matched, seen, states, stateCount: candidates.states.length, allowed: tracker.allowed(candidates) };
      return { kind: 'stopped', stop, candidates, execution: executionOf(instance, candidateSteps, tracker) };
    }
    candidateSteps.push(next);
    candidates = next;
  }
  return { kind: 'matched', candidates, execution: executionOf(instance, candidateSteps, tracker) };
}

/** One of the possible executions. It is built from its end, because every candidate was reached from an earlier one. */
function executionOf(instance: RecordedInstance, candidateSteps: readonly CandidateStates[], tracker: Tracker): Execution {
  const { graph, mapping } = tracker;
  const hidden = Uint8Array.from(graph.actions, ({ name }) => (mapping.hidden.includes(name) ? 1 : 0));
  const execution: Move[] = [];
  let target = candidateSteps.at(-1)?.states[0] ?? 0;
  for (let at = candidateSteps.length - 2; at >= 0; at--) {
    const observation = instance.seen[at]?.observation;
    const from = candidateSteps[at]?.states;
    if (observation === undefined || from === undefined) break;
    const path = pathTo(target, from, observation, tracker, hidden);
    execution.unshift({ hidden: path.actions, action: path.action, target });
    target = path.source;
  }
  return execution;
}

/** The shortest path of hidden steps from one of these states to one in which the observation leads to the target. */
function pathTo(
  target: number,
  from: Uint32Array,
  observation: Observation,
  { graph, mapping }: Tracker,
  hidden: Uint8Array,
): { readonly source: number; readonly actions: readonly number[]; readonly action: number | undefined } {
  const { actions: named, allows, still } = graphStepsOf(observation, graph, mapping);
  const actions = named.filter((action) => allows?.(action, target) !== false);
  /** The step that reached each state; -1 for the first states. */
  const cameBy = new Map<number, number>([...from].map((state) => [state, -1]));
  for (const state of cameBy.keys()) {
    const isStill = state === target && still?.(graph.state(state)) === true;
    const action = actions.find((one) => graph.stepsOf(state, one).some((step) => graph.targetOf(step) === target));
    if (isStill || action !== undefined) return { ...backFrom(state, cameBy, graph), action };
    for (let step = graph.firstStep(state); step < graph.endStep(state); step++) {
      if (hidden[graph.actionOf(step)] === 1 && !cameBy.has(graph.targetOf(step))) cameBy.set(graph.targetOf(step), step);
    }
  }
  throw new Error(`the state graph of ${graph.module} has no path to a candidate state after ${observation.key}`);
}

function backFrom(
  state: number,
  cameBy: ReadonlyMap<number, number>,
  graph: StateGraph,
): { readonly source: number; readonly actions: number[] } {
  const actions: number[] = [];
  let source = state;
  for (let step = cameBy.get(source) ?? -1; step >= 0; step = cameBy.get(source) ?? -1) {
    actions.unshift(graph.actionOf(step));
    source = graph.sourceOf(step);
  }
  return { source, actions };
}
