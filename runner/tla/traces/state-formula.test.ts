/** The formula of a predicate must have the same value in every state, according to the model checker, and use as few parts as possible. */
import { beforeAll, describe, expect, test } from 'vitest';
import type { SpecState } from '../../../src/core/mapping.js';
import { embeddedChecker } from '../model-checkers/embedded.js';
import { readSpecs } from '../model-checkers/spec-catalogue.js';
import { StateGraph } from '../model-checkers/state-graph.js';
import { StateFormulas } from './state-formula.js';
import type { TlaState, Model } from '../../../src/core/tla.js';

const graphOf = (states: readonly TlaState[]): StateGraph =>
  StateGraph.build({ module: 'Small', states, initial: [0], actions: [], steps: [] });

describe('for test states', () => {
  const states = ['Idle', 'Active', 'Down'].flatMap((a) =>
    ['Idle', 'Active'].flatMap((b) =>
      [[], [{ id: 1 }], [{ id: 2 }, { id: 1 }], [{ id: 3 }, { id: 1 }]].map((log) => ({ phase: { a, b }, log })),
    ),
  );
  const formulas = new StateFormulas(graphOf(states));
  const phase = (state: SpecState): Readonly<Record<string, string>> => state['phase'] as Readonly<Record<string, string>>;
  const log = (state: SpecState): readonly { readonly id: number }[] => state['log'] as readonly { readonly id: number }[];

  test.each([
    ['what always holds', () => true, 'TRUE'],
    ['what never holds', () => false, 'FALSE'],
    ['one part', (state: SpecState) => phase(state)['a'] === 'Active', 'phase["a"] = "Active"'],
    ['the shorter side', (state: SpecState) => phase(state)['a'] !== 'Active', '~(phase["a"] = "Active")'],
    [
      'two parts',
      (state: SpecState) => phase(state)['a'] === 'Down' && phase(state)['b'] === 'Idle',
      /phase\["a"\] = "Down" \/\\ phase\["b"\] = "Idle"/,
    ],
    ['a length', (state: SpecState) => log(state).length === 2, 'Len(log) = 2'],
    ['a member of a sequence that may be short', (state: SpecState) => log(state)[0]?.id === 2, 'Len(log) >= 1 /\\ log[1]["id"] = 2'],
  ] as const)('%s', (_, predicate, expected) => {
    expect(formulas.of(predicate)).toMatch(
      expected instanceof RegExp ? expected : new RegExp(`^${expected.replaceAll(/[\\[\](){}"~+^$.*|/]/g, '\\$&')}$`),
    );
  });
});

describe('for the states of the write-ahead log', () => {
  const spec = readSpecs().find(({ module }) => module === 'KelpieWAL');
  let formulas: StateFormulas;
  let graph: StateGraph;
  beforeAll(async () => {
    if (spec === undefined) throw new Error('there is no KelpieWAL');
    graph = await embeddedChecker.graph(spec.good.model);
    formulas = new StateFormulas(graph);
  });

  /** Whether the formula is true in exactly this many states, according to the engine. */
  test.each([
    ['a key is durable', (state: SpecState) => JSON.stringify(state['synced']).includes('k1')],
    ['the node is down', ({ phase }: SpecState) => phase === 'Down'],
    ['the log is usable, and has had the id 1', ({ usable, top }: SpecState) => usable === true && top === 1],
  ] as const)('%s', { tags: 'slow' }, async (_, predicate) => {
    const model = spec?.good.model as Model;
    const asked = formulas.of(predicate);
    const end = model.source.lastIndexOf('\n====');
    // If the formula holds in all states where the predicate is true, and its negation in all others, both are equal.
    const counts = { yes: graph.states.filter((state) => predicate(state)).length, all: graph.size };
    expect(counts.yes).toBeGreaterThan(0);
    expect(counts.yes).toBeLessThan(counts.all);
    const stopped: Model = {
      ...model,
      // States in which the formula is true get no further steps. The engine counts the states that are still reached.
      source: `${model.source.slice(0, end)}\nAsked == ${asked}\nStopped == ~Asked /\\ Next${model.source.slice(end)}`,
      config: model.config.replace('SPECIFICATION Spec', 'INIT Init\nNEXT Stopped').concat('CHECK_DEADLOCK FALSE\n'),
    };
    const { distinctStates, verdict } = await embeddedChecker.check(stopped);
    expect({ verdict, distinctStates }).toEqual({ verdict: 'holds', distinctStates: reachedUntil(graph, predicate) });
  });
});

/** States that are reachable if no step leaves a state in which the predicate is true. */
function reachedUntil(graph: StateGraph, predicate: (state: SpecState) => boolean): number {
  const found = new Set(graph.initial);
  for (const state of found) {
    const here = graph.states[state];
    if (here === undefined || predicate(here)) continue;
    for (let step = graph.firstStep(state); step < graph.endStep(state); step++) found.add(graph.targetOf(step));
  }
  return found.size;
}
