import { expect, test } from 'vitest';
import { Bits } from './bits.js';
import { packedVisits, VISITS_SCHEMA, VisitCounts } from './visits.js';
import type { Coverage } from './findings.js';

const run = (states: number[], steps: number[] = []): ReadonlyMap<string, Coverage> =>
  new Map([['Door', { states: Bits.of(5, states), steps: Bits.of(9, steps), certain: Bits.of(5, states.slice(0, 1)) }]]);

type NumberedRun = readonly [number: number, coverage: ReadonlyMap<string, Coverage>];

/** Counts each batch separately, then adds the counts up. */
function addedUp(batches: readonly NumberedRun[][]): VisitCounts {
  const all = new VisitCounts();
  for (const batch of batches) {
    const counts = new VisitCounts();
    for (const one of batch) counts.addPacked(packedVisits(...one));
    all.add(counts.visits());
  }
  return all;
}

const a: NumberedRun = [0, run([0, 1], [3])];
const b: NumberedRun = [1, run([1, 2], [3, 4])];
const c: NumberedRun = [2, run([4])];

test('the sum does not depend on the division into batches or on their order', () => {
  const sums = [[[a, b, c]], [[a], [b], [c]], [[c, a], [b]], [[b], [c], [a]]].map(addedUp);
  for (const sum of sums) {
    expect(sum.figures()).toEqual({
      Door: { statesVisited: 4, statesReachable: 5, transitionsVisited: 2, transitionsReachable: 9, statesCertain: 3 },
    });
    expect(sum.states()).toEqual({ visited: 4, once: 3, runs: new Set([0, 1, 2]) });
    expect(sum.unreached('Door')).toEqual({ states: [3], transitions: [0, 1, 2, 5, 6, 7, 8] });
  }
});

test('a new module is returned, even without visits', () => {
  const [all, again] = [new VisitCounts(), new VisitCounts()];
  again.add(all.add(addedUp([[[0, run([])]]]).visits()));
  expect(again.figures()).toEqual(all.figures());
  expect(Object.keys(again.figures())).toEqual(['Door']);
});

test('the sum of all returned parts is the complete sum, also as JSON', () => {
  const all = new VisitCounts();
  const again = new VisitCounts();
  for (const one of [a, b, a, c, b, [3, run([2, 4])] as const]) {
    const news = all.addPacked(structuredClone(packedVisits(...one)));
    again.add(VISITS_SCHEMA.array().parse(JSON.parse(JSON.stringify(news))));
  }
  expect(again.visits()).toEqual(all.visits());
  // The same run twice counts once.
  expect(all.states()).toEqual({ visited: 4, once: 1, runs: new Set([0]) });
  expect(all.add(addedUp([[a]]).visits())).toEqual([]);
});

test('counts of another graph replace those of an earlier one, and damaged ones are rejected', () => {
  const all = addedUp([[a]]);
  const other = new Map([['Door', { states: new Bits(6), steps: new Bits(9), certain: new Bits(6) }]]);
  const counts = new VisitCounts();
  counts.addPacked(packedVisits(1, other));
  const replaced = addedUp([[a]]);
  replaced.add(counts.visits());
  expect(replaced.visits()).toEqual(counts.visits());
  expect(() =>
    all.add([
      {
        ...(addedUp([[a]]).visits()[0] as never as { module: string }),
        states: [7],
        alone: [],
        statesReachable: 5,
        transitionsReachable: 9,
        transitions: [],
        certain: [],
      },
    ]),
  ).toThrow('7 is out of range: the graph has 5 states or steps');
});
