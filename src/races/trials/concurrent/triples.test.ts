import { expect, test } from 'vitest';
import { randomOf } from '../../../sim/random.js';
import { inThrees } from './triples.js';

function move(from: number, to: number, table = 'folders') {
  const access = { reads: new Set([table]), writes: new Set([table]) };
  const request = { name: `${from}>${to}`, path: `/${table}/${from}`, content: `[{"parent":${to}},{}]` };
  return { ...request, ...access, touches: [], overwrites: [], result: { durationMs: 0, messages: [] } };
}

function planned(profiles: object[], triples: number) {
  const notTried = [];
  const races = inThrees({ profiles, triples, leads: [], random: randomOf(0), notTried: (what) => notTried.push(what) } as never);
  return { names: races.map(({ trial }) => trial.sent.map(({ name }) => name).join()), notTried };
}

test('a ring among six requests comes first, and the rest is counted', () => {
  const { names, notTried } = planned([move(7, 8), move(1, 2), move(9, 8), move(2, 3), move(6, 8), move(3, 1)], 20);
  expect(names[0]).toBe('1>2,2>3,3>1');
  expect(names).toContain('7>8,7>8,7>8');
  expect(notTried).toEqual([expect.stringMatching(/^6 of 20 triples/)]);
});

test('requests that write different tables leave nothing out', () => {
  expect(planned([move(1, 2), move(2, 3), move(3, 1, 'tags')], 3).notTried).toEqual([]);
});
