import { expect, test } from 'vitest';
import { messagesOf, profileSending } from '../../src/races/fixtures/messages.js';
import { profileOf } from '../../src/races/profile.js';
import { RACE_PROBLEMS } from '../../src/races/trials/concurrent/assess.js';
import { diagnoseRace } from '../../src/races/trials/concurrent/diagnose.js';
import { diagnoseDisturbance } from '../../src/races/trials/disturbed/assess.js';
import { INTERRUPTION_PROBLEMS } from '../../src/races/trials/interrupted/assess.js';
import { diagnoseInterruption } from '../../src/races/trials/interrupted/diagnose.js';
import { serialKind } from '../../src/races/trials/serial.js';
import { adviceOf } from './advice.js';

const READ = 'select from accounts';
const PAY = 'update accounts set n = 1';
const NOTE = 'insert into users values (1)';
const RESPONSE = '(response)';

/** A line that begins with `2 ` uses a second connection. */
function profileWith(lines: string[]) {
  const open = new Set<number>();
  const messages = lines
    .filter((line) => line !== RESPONSE)
    .map((line) => {
      const connection = line.startsWith('2 ') ? 2 : 1;
      const [message] = messagesOf([line.replace(/^2 /, '')]);
      if (message.transaction === 'begin') open.add(connection);
      const commits = message.transaction === 'end' ? open.delete(connection) : message.isWrite && !open.has(connection);
      return { ...message, connection, commits };
    });
  const steps = messages.map(({ signature }) => ({ kind: 'message', object: signature }));
  if (lines.includes(RESPONSE)) steps.splice(lines.indexOf(RESPONSE), 0, { kind: 'response', object: '' });
  const like = profileSending([]);
  return profileOf({ ...like, steps, result: { ...like.result, messages } } as never);
}

const outcomeWith = (...statuses: number[]) => ({ state: [], results: statuses.map((status) => ({ status, body: '', messages: [] })) });

function afterKill(lines: string[], sources: string[], problem: object = INTERRUPTION_PROBLEMS.halfDone) {
  const objection = { problem, outcome: outcomeWith(0), expected: [] } as never;
  const diagnosis = diagnoseInterruption({ trial: { kind: 'kill' }, profiles: [profileWith(lines)] } as never, objection, sources);
  return adviceOf({ ...diagnosis, sources }, objection, []);
}

test.each([
  [['begin', PAY, `2 ${NOTE}`, 'commit'], 'on another connection', 'connection of the transaction'],
  [['begin', READ, `2 ${NOTE}`, `2 ${PAY}`, 'commit'], 'on another connection', 'connection of the transaction'],
  [['begin', PAY, '2 begin', `2 ${NOTE}`, '2 commit', 'commit'], 'in a second transaction on another connection', 'connection of the'],
  [[`2 ${NOTE}`, 'begin', PAY, 'commit'], 'before it began', 'Put all writes'],
  [['begin', PAY, 'commit', NOTE], 'after it ended', 'Put all writes'],
  [['begin', PAY, 'commit', 'begin', NOTE, 'commit'], 'in a second transaction after it ended', 'Put all writes'],
])('the write outside the transaction of %j is named, whichever side is missing', (lines, place, remedy) => {
  for (const source of ['users', 'accounts']) {
    const advice = afterKill(lines, [source]);
    expect(advice.reason).toMatch(new RegExp(`^A write ran outside the transaction, ${place}: `));
    expect(advice.remedy).toContain(remedy);
  }
  expect(afterKill(lines, ['users']).reason).toMatch(/^[^\n]*`insert into users values \(1\)`$/);
});

test('writes around a call do not belong into a transaction that only holds a lock', () =>
  expect(afterKill(['begin', READ, `2 ${NOTE}`, 'POST /charges', `2 ${PAY}`, 'commit'], ['users']).remedy).toContain('outbox'));

test('a command after EXEC is outside the transaction', () =>
  expect(afterKill(['MULTI', 'INCR a', 'EXEC', 'INCR b'], ['redis b']).reason).toContain('after it ended: `incr b`'));

test('a write that may go to another database is named without a remedy', () => {
  const culprit = profileWith(['begin', PAY, `2 ${NOTE}`, 'commit']);
  Object.assign(culprit.result.messages[2], { writes: new Set(['archive/users']) });
  const cause = { kind: 'partial write', culprit, sources: ['archive/users'], remedy: 'usual' };
  expect(adviceOf(cause, undefined, [])).toEqual({ reason: expect.stringContaining('another connection'), remedy: '' });
});

test.each([
  [['begin', PAY, NOTE, 'commit'], 'users'],
  [['MULTI', 'INCR a', 'INCR b', 'EXEC'], 'redis a'],
  [[PAY], 'accounts'],
  [[PAY, NOTE], 'file /data/list'],
])('a transaction is no remedy for %j with a wrong %s', (lines, source) => {
  const { halfDone, repairedByRetry, unreadEntry } = INTERRUPTION_PROBLEMS;
  for (const problem of [halfDone, repairedByRetry, unreadEntry]) {
    const { reason, remedy } = afterKill(lines, [source], problem);
    expect([reason, /transaction|MULTI/.test(remedy)]).toEqual([undefined, false]);
  }
});

test.each([
  [[RESPONSE, PAY], /before the response is sent\.$/],
  [['begin', PAY, RESPONSE, 'commit'], /before the response is sent\.$/],
  [[NOTE, RESPONSE, 'delete from users', PAY], /^Remove a job only after/],
  [[PAY, RESPONSE], /^$/],
])('the remedy for the lost work of %j fits what it stores before its response', (lines, remedy) =>
  expect(afterKill(lines, ['accounts'], INTERRUPTION_PROBLEMS.lostAfterResponse).remedy).toMatch(remedy),
);

const TRANSACTION = ['begin', PAY, 'commit'];

test.each([
  ['commit', TRANSACTION, 'The commit failed, and the failure was ignored: one responded with 200.'],
  ['commit', [...TRANSACTION, '2 commit'], 'The commit failed, and the failure was ignored: one responded with 200.'],
  [PAY, ['begin', PAY], `\`${PAY}\` failed, and the failure was ignored: one responded with 200.`],
  ['commit', [...TRANSACTION, ...TRANSACTION], undefined],
])('a success after a connection is dropped at %s in %j', (text, sent, reason) => {
  const trial = { kind: 'drop', at: { ...messagesOf([text])[0], isToStore: true } };
  const outcome = { state: [], results: [profileWith(sent).result], hits: 1 };
  const objection = { problem: INTERRUPTION_PROBLEMS.lostAfterResponse, outcome, expected: [] };
  const diagnosis = diagnoseDisturbance({ trial, profiles: [profileWith(TRANSACTION)] } as never, objection, ['accounts']);
  expect([diagnosis.kind, diagnosis.reason]).toEqual(['work lost after the response', reason]);
  expect(diagnosis.remedy).not.toContain('before the response');
});

test.each([
  ['is ignored', 201, [], 'accounts', '`commit` failed, and the failure was ignored: pay responded with 201.'],
  ['is reported', 500, [], 'accounts', undefined],
  ['is followed by another attempt', 201, [PAY, 'commit'], 'accounts', undefined],
  ['is about other data', 201, [], 'users', undefined],
])('a commit that the server rolls back, and that %s', (_what, status, later, source, reason) => {
  const stepOf = (subject: string) => ({ request: 'pay', kind: 'statement', subject });
  const steps = [stepOf(PAY), { ...stepOf('commit'), result: 'ROLLBACK', isRolledBack: true, status }, ...later.map(stepOf)];
  const cause = { kind: 'lost update', culprit: profileWith(TRANSACTION), sources: [source], remedy: 'usual' };
  const advice = adviceOf(cause, { outcome: outcomeWith(201, status), expected: [] } as never, steps as never);
  expect([advice.reason, advice.remedy === 'usual']).toEqual([reason, reason === undefined]);
});

test('a conflict needs an error of the store', () => {
  const cause = { kind: 'unhandled conflict', culprit: profileWith([PAY]), sources: [], remedy: 'usual' };
  expect([[], [{ isError: true }]].map((steps) => adviceOf(cause, undefined, steps as never).remedy)).toEqual(['', 'usual']);
});

test.each([
  ['visible intermediate state', [PAY, NOTE], [READ], true],
  ['visible intermediate state', ['begin', PAY, NOTE, 'commit'], [READ], false],
  ['visible intermediate state', [PAY, 'INCR a'], [READ], false],
  ['inconsistent read', [READ, 'select from users'], [PAY], true],
  ['inconsistent read', [READ], [PAY], false],
  ['inconsistent read', [READ, 'GET a'], [PAY], false],
  ['inconsistent read', ['begin isolation level repeatable read', READ, 'select from users', 'commit'], [PAY], false],
])('whether a %s of %j with %j has a remedy', (kind, held, other, hasRemedy) => {
  const race = { trial: { before: [], sent: [{}, {}] }, profiles: [held, other].map(profileWith) };
  const diagnosis = diagnoseRace(race as never, { problem: RACE_PROBLEMS.body, outcome: outcomeWith(200, 200) } as never, []);
  expect([diagnosis.kind, diagnosis.remedy !== '']).toEqual([kind, hasRemedy]);
});

test('a unique index is a remedy only with a database', () => {
  const remedyOf = (line: string) => serialKind.diagnose({ profiles: [profileWith([line])] } as never, {} as never, []).remedy;
  expect([PAY, 'INCR a'].map(remedyOf)).toEqual([expect.stringContaining('unique index'), '']);
});
