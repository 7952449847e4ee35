import fc from 'fast-check';
import { expect, test } from 'vitest';
import { StateGraph } from '../model-checkers/state-graph.js';
import { hiddenSteps } from './hidden-steps.js';

const states = [0, 1, 2, 3, 4].map((x) => ({ x }));
const actions = ['A', 'B', 'C'].map((name) => ({ name, args: [], label: name }));
const anyStep = fc.tuple(fc.nat(4), fc.nat(2), fc.nat(4));

test('each state has exactly the hidden steps that begin or end there', () => {
  fc.assert(
    fc.property(fc.array(anyStep, { maxLength: 20 }), fc.tuple(fc.nat(1), fc.nat(1), fc.nat(1)), (steps, hidden) => {
      const graph = StateGraph.build({ module: 'Any', states, initial: [0], actions, steps });
      const all = Array.from({ length: graph.steps }, (_, step) => step).filter((step) => hidden[graph.actionOf(step)] === 1);
      const { bySource, byTarget } = hiddenSteps(graph, Uint8Array.from(hidden));
      for (const state of states.keys()) {
        const listed = ({ offsets, steps: ids, others }: typeof bySource) =>
          [...ids].map((step, at) => [step, others[at]]).slice(offsets[state], offsets[state + 1]);
        expect(listed(bySource)).toEqual(all.filter((step) => graph.sourceOf(step) === state).map((step) => [step, graph.targetOf(step)]));
        expect(listed(byTarget)).toEqual(all.filter((step) => graph.targetOf(step) === state).map((step) => [step, graph.sourceOf(step)]));
      }
    }),
    { seed: 1, numRuns: 200 },
  );
});
