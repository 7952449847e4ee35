/** Follows one recorded instance through the state graph. Finds an execution, or the first observation that is not allowed. */
import type { LoggedStep, Observation } from '../../../src/core/mapping.js';
import { graphStepsOf } from '../conformance/graph-steps.js';
import type { CandidateStates, Tracker } from '../conformance/tracker.js';
import type { StateGraph } from '../model-checkers/state-graph.js';
import type { RecordedInstance, Stop } from './trace.js';

/** For each observation, the hidden actions that happen before it, as numbers in the graph. */
export type Execution = readonly (readonly number[])[];

export type Followed = { readonly kind: 'matched'; readonly execution: Execution } | { readonly kind: 'stopped'; readonly stop: Stop };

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
      return { kind: 'stopped', stop };
    }
    candidateSteps.push(next);
    candidates = next;
  }
  return { kind: 'matched', execution: executionOf(instance, candidateSteps, tracker) };
}

/** One of the possible executions. It is built from its end, because every candidate was reached from an earlier one. */
function executionOf(instance: RecordedInstance, candidateSteps: readonly CandidateStates[], tracker: Tracker): Execution {
  const { graph, mapping } = tracker;
  const hidden = Uint8Array.from(graph.actions, ({ name }) => (mapping.hidden.includes(name) ? 1 : 0));
  const execution: (readonly number[])[] = [];
  let target = candidateSteps.at(-1)?.states[0] ?? 0;
  for (let at = instance.seen.length - 1; at >= 0; at--) {
    const observation = instance.seen[at]?.observation;
    const from = candidateSteps[at]?.states;
    if (observation === undefined || from === undefined) break;
    const path = pathTo(target, from, observation, tracker, hidden);
    execution.unshift(path.actions);
    target = path.source;
  }
  return execution;
}

/** The shortest path of hidden steps from one of these states to one in which the observation leads to the target. */
function pathTo(
  target: number,
  from: Uint32Array,
  observation: Observation<LoggedStep>,
  { graph, mapping }: Tracker,
  hidden: Uint8Array,
): { readonly source: number; readonly actions: readonly number[] } {
  const { actions: named, allows, still } = graphStepsOf(observation, graph, mapping);
  const actions = named.filter((action) => allows?.(action, target) !== false);
  /** The step that reached each state; -1 for the first states. */
  const cameBy = new Map<number, number>([...from].map((state) => [state, -1]));
  for (const state of cameBy.keys()) {
    const isStill = state === target && still?.(graph.state(state)) === true;
    if (isStill || actions.some((action) => graph.stepsOf(state, action).some((step) => graph.targetOf(step) === target))) {
      return backFrom(state, cameBy, graph);
    }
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
