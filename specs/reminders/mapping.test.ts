import { describe, expect, test } from 'vitest';
import type { KelpieEvent } from '../../src/kelpie/events/kelpie-events.js';
import { buggyModel, judgeOf, type Line } from '../fixtures/judge.js';
import { mapping } from './mapping.js';

const judge = await judgeOf(mapping);

const ACTOR = 'alarm:a1';
type Write = Extract<KelpieEvent, { readonly type: 'reminder.write' }>;

const stored = { plannedBy: 1, failures: 0, dueMicros: 100 };
const load = (token: number): Line => ['n1', { type: 'activate.load', actor: ACTOR, token, stateVersion: 0, state: null }];
const fire = (token = 1): Line => [
  'n1',
  { type: 'reminder.fire', actor: ACTOR, token, request: 'reminder/x/1', name: 'x', plannedBy: 1, dueMicros: 100 },
];
/** `before`: whether a reminder was stored. */
const write = (why: Write['why'], before: boolean, token = 1): Line => [
  'n1',
  { type: 'reminder.write', actor: ACTOR, token, commit: 'c', name: 'x', why, before: before ? stored : null, after: null },
];
const done = (token = 1): Line => ['n1', { type: 'commit.done', actor: ACTOR, commit: 'c', token, stateVersion: 1, version: 1 }];
const applied = (token = 1): Line => ['n1', { type: 'commit.resolved', actor: ACTOR, commit: 'c', token, applied: true }];
const rollback = (token = 1): Line => ['n1', { type: 'rollback', actor: ACTOR, token, request: 'r', reason: 'conflict' }];

const start = ['n1', { type: 'commit.start', actor: ACTOR, commit: 'c', token: 1 }];
const kill: Line = ['n1', { type: 'kill', reason: 'test' }];

const set = [load(1), write('set', false), done()];

describe('events of reminders that the spec allows:', () => {
  test.each<readonly [string, readonly Line[]]>([
    ['a reminder that fires once', [...set, fire(), write('end', true), done()]],
    ['one that repeats', [...set, fire(), write('repeat', true), done(), fire(), write('end', true), done()]],
    ['one that fails and fires later', [...set, fire(), write('retry', true), done(), fire(), write('end', true), done()]],
    ['one that fires again after a conflict', [...set, fire(), write('end', true), rollback(), fire(), write('end', true), done()]],
    ['a commit whose result was looked up', [load(1), write('set', false), applied(), done(), fire(), write('end', true), applied()]],
    [
      'a reminder that is replaced and cancelled',
      [...set, write('set', true), done(), write('cancel', true), done(), write('set', false), done()],
    ],
    ['a write of a commit that has failed already', [...set, start, rollback(), write('cancel', true), fire()]],
    ['one that cancels itself while it fires', [...set, fire(), write('cancel', true), done()]],
    ['one that moves while it is due', [...set, fire(), load(2), fire(2), write('end', true, 2), done(2)]],
    ['a last commit before a move, applied', [...set, fire(), write('end', true), load(2), write('set', false, 2), done(2)]],
    ['a last commit before a move, refused', [...set, fire(), write('end', true), load(2), fire(2), write('end', true, 2), done(2)]],
    ['the death of its node, twice', [...set, fire(), kill, kill, load(2), kill, load(3), fire(3), write('end', true, 3), done(3)]],
    ['late events of the former owner', [...set, load(2), fire(), write('end', true), rollback(), fire(2), write('end', true, 2), done(2)]],
  ])('%s', (_, eventLog) => {
    expect(judge(eventLog)).toBe('accepted');
  });
});

const firedTwice = [...set, fire(), write('end', true), done(), fire()];
const lost = [...set, load(2), write('set', false, 2)];
const revived = [...set, write('cancel', true), done(), fire()];

describe('events of reminders that the spec rejects:', () => {
  test.each<readonly [string, readonly Line[], string]>([
    ['a reminder that fires again after its end', firedTwice, 'reminder.fire: Fire'],
    ['one that fires after it was cancelled', revived, 'reminder.fire: Fire'],
    ['one that is gone after a move', lost, 'reminder.write: no reminder is stored'],
    ['one that was never set', [load(1), fire()], 'reminder.fire: Fire'],
    ['an end without an effect', [...set, write('end', true)], 'reminder.write: Send end'],
    [
      'a cancelled one that is still stored',
      [...set, write('cancel', true), done(), write('set', true)],
      'reminder.write: the reminder is stored',
    ],
  ])('%s', (_, eventLog, seen) => {
    expect(judge(eventLog)).toBe(seen);
  });
});

describe('the model with a known bug allows what it stands for, and only with a violation:', () => {
  const invariants = {
    NoLostReminder: ({ last, stored: now }: Readonly<Record<string, unknown>>) => last !== 'Set' || now !== 'None',
    EffectOnce: ({ effects }: Readonly<Record<string, unknown>>) => (effects as number) <= 1,
    NoRevival: ({ last, stored: now }: Readonly<Record<string, unknown>>) => last !== 'Revived' && (last !== 'Cancelled' || now === 'None'),
  };
  test.each<readonly [string, readonly Line[], string]>([
    ['Unchecked', [...revived, write('end', false), done()], 'NoRevival'],
    ['LostOnMove', lost, 'NoLostReminder'],
  ])('%s', async (variant, eventLog, invariant) => {
    const model = await buggyModel(mapping, variant, invariants);
    expect(model.violates).toBe(invariant);
    expect(model.judge(eventLog)).toBe('accepted');
    expect(model.judgeWithoutViolation(eventLog)).not.toBe('accepted');
  });

  // No event says whether the store has applied the first effect, so the same events may also come without a violation.
  test('SplitEnd', async () => {
    const model = await buggyModel(mapping, 'SplitEnd', invariants);
    expect(model.violates).toBe('EffectOnce');
    expect(model.judge([...set, fire(), write('end', true), load(2), fire(2), write('end', true, 2), done(2)])).toBe('accepted');
  });
});
