import { expect, test } from 'vitest';
import { Comparer } from '../../judge/comparer.js';
import { Judge } from '../../judge/judge.js';
import { NO_RULES, resultOf } from '../../tolerances/fixtures/observed.js';
import { serialOf } from '../../trial.js';
import { trialKindOf } from '../lookup.js';
import { assessInterruption } from './assess.js';

const SENT = ["insert into orders values ('queued')", "update orders set status = 'running'", "update orders set status = 'done'"];
const shop = (stock: number, ...statuses: string[]) => [['stock', { stock }], ...statuses.map((status) => ['orders', { status }])];
const LINE = ['lines', { item: 'mug' }];

const baselines = [shop(10), shop(9, 'done'), shop(8, 'done', 'done')].map((state, times) => ({
  serial: serialOf(Array(times).fill('act')),
  outcomes: [{ results: Array(times).fill(resultOf(SENT)), state }],
}));

/** The order is `running` at the kill, and has taken its stock. */
function verdictOn(settled, retried, interrupted = shop(9, 'running')) {
  const observation = { results: [resultOf([], 0)], state: settled, interrupted, retry: { results: [resultOf()], state: retried } };
  const trial = { ...serialOf(['act']), kind: 'kill' };
  return assessInterruption(trial, observation, new Judge(new Comparer(NO_RULES), baselines)).objection?.problem.level ?? 'pass';
}

test.each(['failed', 'pending', 'abgebrochen'])('work that the service has undone and marked as %s is settled', (word) =>
  expect(verdictOn(shop(10, word), shop(9, word, 'done'))).toBe('pass'),
);

test.each([
  ['resumes it', shop(9, 'done'), 'pass'],
  ['leaves it', shop(10, 'failed'), 'pass'],
  ['takes the stock twice', shop(8, 'failed', 'done'), 'error'],
])('a retry of failed work that %s', (_what, retried, verdict) => expect(verdictOn(shop(10, 'failed'), retried)).toBe(verdict));

test('a state that nothing has touched is stuck, whatever it is called', () =>
  expect(verdictOn(shop(10, 'failed'), shop(9, 'failed', 'done'), shop(10, 'failed'))).toBe('error'));

test('an earlier step of the same work is no record of a failure', () =>
  expect(verdictOn(shop(10, 'queued'), shop(9, 'queued', 'done'))).toBe('error'));

test('a failed order must not keep its stock', () => expect(verdictOn(shop(9, 'failed'), shop(8, 'failed', 'done'))).toBe('error'));

test('new rows of failed work are a warning', () =>
  expect(verdictOn([...shop(10, 'failed'), LINE], [...shop(9, 'failed', 'done'), LINE], [...shop(9, 'running'), LINE])).toBe('warning'));

test('an entry that only the recovery writes is a warning, and one from before the kill an error', () => {
  const entry = ['recoveries', { order: 1 }];
  const states = [
    [...shop(9, 'done'), entry],
    [...shop(8, 'done', 'done'), entry],
  ];
  expect(verdictOn(...states)).toBe('warning');
  expect(verdictOn(...states, [...shop(9, 'running'), entry])).toBe('error');
});

const at = { peer: 'provider', isToStore: false, isBackground: true };
const OTHER_KINDS = {
  abort: [{}, 0, {}],
  sigterm: [{ holdAt: {}, written: ['orders', 'stock'] }, 503, { ending: 'later' }],
  drop: [{ at }, 202, {}],
  slow: [{ at, delayMs: 200_000 }, 202, { wait: { reactedMs: 60_000 } }],
} as const;

function verdictOfKind(kind: string, state, more = {}) {
  const [fields, status, seen] = OTHER_KINDS[kind];
  const trial = { ...serialOf(['act']), kind, ...fields };
  const observation = { results: [resultOf([], status)], state, interrupted: shop(9, 'running'), retry: { results: [resultOf()], state } };
  const judge = new Judge(new Comparer(NO_RULES), baselines);
  return trialKindOf(trial).assess(trial, { ...observation, ...seen, ...more }, judge).objection?.problem.level ?? 'pass';
}

test.each([
  ['abort', 'error'],
  ['sigterm', 'error'],
  ['drop', 'warning'],
  ['slow', 'error'],
])('a record of the failure also settles a trial of the kind %s', (kind, otherwise) => {
  expect(verdictOfKind(kind, shop(10, 'failed'))).toBe('pass');
  expect(verdictOfKind(kind, shop(9, 'running'))).toBe(otherwise);
  expect(verdictOfKind(kind, shop(9, 'failed'))).toBe(otherwise);
});

test('a late reply must not add to work that is recorded as failed', () => {
  const beforeReply = shop(10, 'failed');
  expect(verdictOfKind('slow', beforeReply, { beforeReply })).toBe('pass');
  expect(verdictOfKind('slow', [...beforeReply, LINE], { beforeReply })).toBe('error');
});

test('a row that is added after the interruption is a record only if the service has stated its word', () => {
  const having = (...sent: string[]) => ({ interrupted: shop(10), results: [resultOf(sent, 503)] });
  expect(verdictOfKind('sigterm', shop(10, 'pending'), having('insert into orders default values'))).toBe('error');
  expect(verdictOfKind('sigterm', shop(10, 'failed'), having("update orders set status = 'failed'"))).toBe('pass');
});

test('a word in a parameter is stated too, by the interrupted work and by the usual one', () => {
  const binding = (words: string[], status?: number) => {
    const result = resultOf(['insert into orders values ($1)'], status);
    return { ...result, messages: result.messages.map((message) => ({ ...message, words })) };
  };
  const levelWith = (usual: string[]) => {
    const serial = baselines.map(({ serial, outcomes: [{ results, state }] }) => ({
      serial,
      outcomes: [{ results: results.map(() => binding(usual)), state }],
    }));
    const state = shop(10, 'halted');
    const observation = { results: [binding(['halted'])], state, interrupted: shop(10), retry: { results: [resultOf()], state } };
    return assessInterruption({ ...serialOf(['act']), kind: 'lose' }, observation, new Judge(new Comparer(NO_RULES), serial)).objection
      ?.problem.level;
  };
  expect(levelWith(['done'])).toBeUndefined();
  expect(levelWith(['halted', 'done'])).toBe('error');
});
