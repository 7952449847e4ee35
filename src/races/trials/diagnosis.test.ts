import { expect, test } from 'vitest';
import { profileSending } from '../fixtures/messages.js';
import { RACE_PROBLEMS } from './concurrent/assess.js';
import { diagnoseRace } from './concurrent/diagnose.js';
import { INTERRUPTION_PROBLEMS } from './interrupted/assess.js';
import { diagnoseInterruption } from './interrupted/diagnose.js';

const outcome = (...statuses: number[]) => ({ state: [], results: statuses.map((status) => ({ status, messages: [] })) });
const READ = 'select from accounts';
const WRITE = 'update accounts set n = 1';

function ofRace(problem, statuses: number[], ...requests: string[][]) {
  const race = { trial: { before: [], sent: [{}, {}] }, profiles: requests.map((texts) => profileSending(texts)) };
  return diagnoseRace(
    race as never,
    { problem, outcome: outcome(...statuses), expected: [{ outcomes: [outcome(200, 409)] }] } as never,
    [],
  );
}

test('a body that fits no serial order is named by who writes and who succeeds', () => {
  expect(ofRace(RACE_PROBLEMS.body, [200, 200], [READ], [WRITE]).kind).toBe('inconsistent read');
  expect(ofRace(RACE_PROBLEMS.body, [200, 200], [WRITE], [READ]).kind).toBe('visible intermediate state');
  expect(ofRace(RACE_PROBLEMS.body, [200, 200], [WRITE], [WRITE]).kind).toBe('overwritten value');
  expect(ofRace(RACE_PROBLEMS.body, [404, 200], [WRITE], [WRITE]).kind).toBe('different response');
});

test.each([
  ['has waited after its read', [READ, WRITE], 400, true],
  ['has ended during the hold', [READ, WRITE], 5, false],
  ['has waited, but read nothing', [WRITE], 400, false],
])('which requests may have the gap of a lost update, if the other %s', (_how, texts, durationMs, isSuspect) => {
  const profiles = [profileSending([READ, WRITE]), profileSending(texts)];
  const own = { state: [], results: [0, durationMs].map((ms) => ({ status: 200, durationMs: ms, messages: [] })) };
  const objection = { problem: RACE_PROBLEMS.state, outcome: own, expected: [{ outcomes: [outcome(200, 200)] }] };
  const { culprit, alternative } = diagnoseRace({ trial: { sent: [{}, {}], holdMs: 300 }, profiles } as never, objection as never, []);
  expect(culprit).toBe(profiles[0]);
  expect(alternative).toBe(isSuspect ? profiles[1] : undefined);
});

test.each([
  [['GET coupon', 'DEL coupon', WRITE], 'GETDEL'],
  [[READ, 'DEL coupon', WRITE], 'for update'],
])('the remedy for a race of %j fits the store that has the gap', (texts, remedy) =>
  expect(ofRace(RACE_PROBLEMS.state, [200, 200], texts, texts)).toMatchObject({
    kind: 'check then update',
    remedy: expect.stringContaining(remedy),
  }),
);

test.each([
  [['GET coupon', 'DEL coupon', WRITE], 'PostgreSQL and Redis share no transaction'],
  [['GET coupon', WRITE, WRITE], 'one transaction'],
  [[READ, 'DEL coupon', 'DEL coupon'], 'MULTI'],
  [['DEL coupon', 'POST /charges'], 'outbox'],
])('the remedy for a partial write of %j fits what it writes', (texts, remedy) => {
  const objection = { problem: INTERRUPTION_PROBLEMS.halfDone, outcome: outcome(0) };
  expect(diagnoseInterruption({ trial: {}, profiles: [profileSending(texts)] } as never, objection as never, []).remedy).toContain(remedy);
});
