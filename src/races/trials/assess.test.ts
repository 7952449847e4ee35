import { describe, expect, test } from 'vitest';
import { profileSending } from '../fixtures/messages.js';
import type { Fact } from '../facts.js';
import { Comparer } from '../judge/comparer.js';
import { Judge } from '../judge/judge.js';
import { withLearned } from '../judge/learning.js';
import type { Outcome } from '../observation.js';
import { serialOf } from '../trial.js';
import { RACE_PROBLEMS } from './concurrent/assess.js';
import { INTERRUPTION_PROBLEMS } from './interrupted/assess.js';
import { trialKindOf } from './lookup.js';

const RULES = { volatile: [], names: [], records: [{ path: 'audit', why: 'it records attempts', coversReads: true }], ignored: [] };
const comparer = new Comparer(RULES);

/** Responses to the request `take`, each with a status and a body. */
const outcome = (state: Record<string, number>, ...responses: (readonly [number, (number | string)?])[]): Outcome => ({
  results: responses.map(([status, body = '']) => ({ name: 'take', status, body, durationMs: 0, messages: [] })),
  state: Object.entries(state).map(([source, value]): Fact => [source, value]),
});
const baselinesOf = (...outcomes: Outcome[]) =>
  outcomes.map((one) => ({ serial: serialOf(one.results.map(({ name }) => name)), outcomes: [one] }));

function problemOf(trial, seen, baselines) {
  const problem = trialKindOf(trial).assess(trial, seen, new Judge(comparer, baselines)).objection?.problem;
  return Object.entries({ ...RACE_PROBLEMS, ...INTERRUPTION_PROBLEMS }).find(([, one]) => one === problem)?.[0] ?? problem?.says;
}

describe('two requests at the same time', () => {
  const baselines = baselinesOf(
    outcome({ stock: 5 }),
    outcome({ stock: 4, audit: 1 }, [200, 4]),
    outcome({ stock: 3, audit: 2 }, [200, 4], [200, 3]),
  );
  const trial = { ...serialOf(['take', 'take']), kind: 'concurrent', holdMs: 0 } as const;
  test.each([
    [undefined, outcome({ stock: 3, audit: 2 }, [200, 3], [200, 4])],
    ['state', outcome({ stock: 4, audit: 2 }, [200, 4], [200, 4])],
    ['status', outcome({ stock: 3, audit: 2 }, [200, 4], [500])],
    ['noResponse', outcome({ stock: 4, audit: 1 }, [200, 4], [0])],
    ['body', outcome({ stock: 3, audit: 2 }, [200, 4], [200, 9])],
    ['bodies', outcome({ stock: 3, audit: 2 }, [200, 3], [200, 3])],
    [undefined, outcome({ stock: 4, audit: 2 }, [409], [200, 4])],
    [undefined, outcome({ stock: 5, audit: 2 }, [409], [503])],
    ['rejected', outcome({ stock: 4, audit: 2 }, [500], [200, 4])],
    ['state', outcome({ stock: 5, audit: 2 }, [409], [200, 4])],
    ['recorded', outcome({ stock: 4, audit: 1, busy: 1 }, [409], [200, 4])],
    ['state', outcome({ stock: 5, audit: 1, busy: 1 }, [409], [200, 4])],
    ['state', outcome({ stock: 3, audit: 2, busy: 1 }, [200, 4], [200, 3])],
    ['state', outcome({ stock: 4, audit: 1, 'call POST bank/refunds': 1 }, [409], [200, 4])],
  ])('are %s: case %#', (problem, seen) => expect(problemOf(trial, seen, baselines)).toBe(problem));
});

test.each([
  [undefined, outcome({ stock: 4, audit: 2 }, [200], [200])],
  ['had its effect twice', outcome({ stock: 3, audit: 2 }, [200], [200])],
])('a request that is sent twice with one idempotency key is %s', (problem, seen) => {
  const once = baselinesOf(outcome({ stock: 4, audit: 1 }, [200]));
  expect(problemOf(serialOf(['take', 'take']), seen, once)).toBe(problem);
});

describe('a request that is killed and retried', () => {
  const CALL = 'call POST bank/charges';
  const [none, once, twice] = [
    { from: 5, to: 0 },
    { from: 4, to: 1, [CALL]: 1 },
    { from: 3, to: 2, [CALL]: 2 },
  ];
  const baselines = baselinesOf(outcome(none), outcome(once, [200]), outcome(twice, [200], [200]));
  const trial = { ...serialOf(['take']), kind: 'kill' } as const;
  test.each([
    [undefined, none, 0, once],
    [undefined, { ...none, audit: 1 }, 0, { ...once, audit: 2 }],
    [undefined, once, 0, twice],
    [undefined, { ...none, [CALL]: 1 }, 0, once],
    ['retry', { ...none, [CALL]: 1 }, 0, { ...once, [CALL]: 2 }],
    ['retry', none, 0, none],
    ['halfDone', { from: 4, to: 0 }, 0, { from: 3, to: 1 }],
    ['repairedByRetry', { from: 4, to: 0 }, 0, once],
    ['lostAfterResponse', none, 200, once],
    ['unstoredAfterCalls', { ...none, [CALL]: 1 }, 200, { ...once, [CALL]: 2 }],
    ['leftToNextRequest', none, 200, twice],
  ])('is %s: case %#', (problem, first, status, retried) => {
    expect(problemOf(trial, { ...outcome(first, [status]), retry: outcome(retried, [200]) }, baselines)).toBe(problem);
  });
});

test.each(['unstoredAfterCalls', 'leftToNextRequest'])('%s keeps the ids of lost work', (name) => {
  const planned = { trial: { ...serialOf(['take']), kind: 'kill' }, profiles: [profileSending([])] };
  const { kind, refines } = trialKindOf(planned.trial).diagnose(planned, { problem: INTERRUPTION_PROBLEMS[name] } as never, []);
  expect([kind.includes('lost'), refines]).toEqual([false, 'work lost after the response']);
});

test('what differs between equal serial runs is volatile, and a name if it is also handed out', () => {
  const run = (key: string, depot: string): Outcome => ({ ...outcome({}, [200, key]), state: [['users', { key, depot, balance: 5 }]] });
  expect(withLearned(RULES, [[run('aaaaaaaaaaaaaaa', 'north'), run('bbbbbbbbbbbbbbb', 'south')]])).toMatchObject({
    volatile: ['response take', 'users.depot', 'users.key'],
    names: ['response take', 'users.key'],
  });
});

test.each([
  [undefined, { n: 1, 'read n': 1 }],
  ['retry', { n: 1, 'read n': 0 }],
  ['retry', { n: 0, 'read n': 0 }],
])('without a GET before the retry, the one after it must be current: %s, case %#', (problem, retried) => {
  const baselines = baselinesOf(outcome({ n: 0, 'read n': 0 }), outcome({ n: 1, 'read n': 1 }, [200]));
  const seen = { ...outcome({ n: 0 }, [0]), retry: outcome(retried, [200]) };
  expect(problemOf({ ...serialOf(['take']), kind: 'kill', isUnobserved: true }, seen, baselines)).toBe(problem);
});
