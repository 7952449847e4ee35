import { expect, test } from 'vitest';
import type { TraceEvent } from '../src/core/trace.js';
import type { Explanation, FaultImpact } from './explanation.js';
import { faultsSentence, turningSentence } from './explanation-text.js';

const impact = (id: string, effect: FaultImpact['effect']): FaultImpact => ({ id, effect, verdict: 'pass', invariant: null });
const explanation: Explanation = { headline: '', events: [0, 1], related: [] };

test.each([
  [[], undefined, 'no fault had an effect before it'],
  [[impact('a/x', 'events'), impact('a/y', 'none')], true, 'none of the 2 faults is needed'],
  [[impact('a/x', 'none')], true, 'it does not need a/x'],
  [[impact('a/x', 'verdict')], false, 'it needs a/x'],
  [[impact('a/x', 'verdict'), impact('a/y', 'verdict'), impact('a/z', 'none')], false, 'it needs a/x and a/y, but not the other one'],
  [[impact('a/x', 'events'), impact('a/y', 'events')], false, 'it needs some fault, but none of the 2 in particular'],
])('says which faults are needed', (faultEffects, failsWithoutFaults, sentence) => {
  expect(faultsSentence({ ...explanation, faultEffects, ...(failsWithoutFaults === undefined ? {} : { failsWithoutFaults }) })).toBe(
    sentence,
  );
});

test('says when the failure was decided, and nothing where that is not known', () => {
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
  expect(turningSentence({ ...explanation, likelihood: { points, turningPoint } }, trace)).toBe(
    'decided 1 s earlier, when n1 was killed: crash/kill (20 % of all continuations fail before it, 100 % after it)',
  );
  expect(turningSentence({ ...explanation, likelihood: { points } }, trace)).toBeUndefined();
  expect(turningSentence(explanation, trace)).toBeUndefined();
  expect(faultsSentence(explanation)).toBeUndefined();
});
