import { expect, test } from 'vitest';
import type { TraceEvent } from '../src/core/trace.js';
import type { Explanation, FaultImpact } from './explanation.js';
import { faultsSentence, turningSentence } from './explanation-text.js';

const impact = (id: string, effect: FaultImpact['effect']): FaultImpact => ({ id, effect, verdict: 'pass', invariant: null });
const explanation: Explanation = { headline: '', events: [0, 1], related: [] };

const needing = (labels: readonly string[], more: object = {}) => ({
  failsWithoutFaults: false,
  neededFaults: {
    labels,
    names: labels,
    others: 2,
    isSmallest: true,
    areEnough: false,
    trials: [],
    confirmed: [],
    confirmedNames: [],
    ...more,
  },
});

test.each([
  [{ faultEffects: [] }, 'no fault had an effect before it'],
  [{ ...needing([]), failsWithoutFaults: true }, 'it needs no fault'],
  [needing([]), 'it does not happen without its 2 faults, but the same check fails without any single one of them'],
  [needing([], { isSmallest: false }), 'it does not happen without its 2 faults'],
  [needing(['a', 'b']), 'it needs a and b'],
  [needing(['a'], { areEnough: true }), 'it needs a, but not the other 2'],
  [needing([...'abcdefghi']), 'it needs a, b, c and 6 more'],
  [needing(['a'], { trials: [{ label: 'a', name: 'a', failure: 'hang' }] }), 'it needs a. Without a, another failure appears: hang'],
  [
    needing(['a'], { trials: [{ name: 'a', isIncidental: true }] }),
    'it needs a. Another schedule fails without a, so it may only shift the timing',
  ],
  [{ neededAbsences: ['late-join'] as const }, 'it needs a node that joins late, but no injected fault'],
  [{ faultEffects: [impact('a/x', 'verdict')], failsWithoutFaults: false }, undefined],
])('says which faults are needed, %#', (findings, sentence) => {
  expect(faultsSentence({ ...explanation, ...findings })).toBe(sentence);
});

test('says what reruns have measured, and names only an event of the story', () => {
  const event = (index: number, at: number, body: object): TraceEvent => ({
    index,
    at,
    node: 'n1',
    incarnation: 1,
    life: 1,
    cause: -1,
    body: body as TraceEvent['body'],
  });
  const trace = [event(0, 1_000_000, { type: 'kill', reason: 'crash/kill' }), event(1, 2_000_000, { type: 'wal.recover', entries: 0 })];
  const points = [
    { atMicros: 500_000, failing: 6, runs: 30 },
    { atMicros: 1_000_000, failing: 30, runs: 30 },
    { atMicros: 2_000_000, failing: 30, runs: 30 },
  ] as const;
  const turningPoint = { event: 0, before: points[0], after: points[1] };
  const measured = '6 of 30 reruns fail if they keep this run up to 0.500000 s, and 30 of 30 up to 1.000000 s';
  const found = { ...explanation, likelihood: { points, turningPoint } };
  expect(turningSentence(found, trace)).toBe(`${measured}. In between, n1 is killed: crash/kill`);
  expect(turningSentence({ ...found, events: [1] }, trace)).toBe(measured);
  const toTheFailure = { points: [points[0], points[2]], turningPoint: { ...turningPoint, after: points[2] } };
  expect(turningSentence({ ...explanation, likelihood: toTheFailure }, trace)).toMatch(/^6 of 30 .* tried before the failure$/);
  expect(turningSentence({ ...explanation, likelihood: { points } }, trace)).toBeUndefined();
  expect(turningSentence(explanation, trace)).toBeUndefined();
  expect(faultsSentence(explanation)).toBeUndefined();
});
