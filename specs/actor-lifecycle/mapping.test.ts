import { describe, expect, test } from 'vitest';
import { judgeOf, type Line } from '../fixtures/judge.js';
import { mapping } from './mapping.js';

const judge = await judgeOf(mapping);

const actor = 'a:1';
const emitted = (body: Line[1], node = 'n1'): Line => [node, body];
const start = emitted({ type: 'activate.start', actor });
const claimed = (token: number, node = 'n1'): Line =>
  emitted(
    { type: 'claim.commit', actor, claim: `${token}`, token, generation: token, previous: null, version: token, count: 1, capacity: 9 },
    node,
  );
const load = (token: number, state: number | null, node = 'n1'): Line =>
  emitted({ type: 'activate.load', actor, token, stateVersion: token, state }, node);
const done = (token: number, node = 'n1'): Line => emitted({ type: 'activate.done', actor, token, stateVersion: token }, node);
const up = (token: number, state: number | null, node = 'n1'): Line[] => [
  emitted({ type: 'activate.start', actor }, node),
  claimed(token, node),
  load(token, state, node),
  done(token, node),
];
const invoke = (request: string, token = 1, tries = 1): Line =>
  emitted({ type: 'invoke.start', actor, request, operation: 'op', token, tries });
const commit = (request: string | null, state: number | null, stateDeleted = false, token = 1): Line =>
  emitted({
    type: 'commit.start',
    actor,
    request,
    commit: request ?? 'hook',
    token,
    stateVersion: 1,
    reads: 0,
    writes: [],
    state,
    stateDeleted,
  });
const end = (request: string, committed = true, token = 1): Line =>
  emitted({ type: 'invoke.end', actor, request, token, outcome: 'ok', commit: committed ? request : null });
const going = (reason: 'idle' | 'shutdown' | 'asked' | 'migration', pending = 0, token = 1): Line =>
  emitted({ type: 'deactivate.start', actor, token, reason, pending });
const gone = (token = 1): Line => emitted({ type: 'deactivate.done', actor, token, outcome: 'clean' });
const yields = (calls: number): Line => emitted({ type: 'deactivate.yield', actor, token: 1, calls });
/** This many waiting calls run, one after the other. */
const served = (calls: number): Line[] => Array.from({ length: calls }, (_, i) => [invoke(`s${i}`), end(`s${i}`, false)]).flat();
const drop = (token = 1): Line => emitted({ type: 'activate.drop', actor, token, reason: 'lease-lost' });
const kill = emitted({ type: 'kill', reason: 'test' });
const boot = emitted({ type: 'boot', reason: 'restart' });
/** An activation with a stored state. */
const written = [...up(1, null), invoke('r0'), commit('r0', 7), end('r0')];
const lost = emitted({ type: 'claim.lost', actor, claim: '1', why: 'existing', owner: 'n2' });

describe('events of an actor that the spec allows:', () => {
  test.each<readonly [string, readonly Line[]]>([
    [
      'an activation, a call, and a deactivation for idleness',
      [...up(1, null), invoke('r1'), commit('r1', 7), end('r1'), going('idle'), gone(), ...up(2, 7)],
    ],
    [
      'a deletion, and a later activation',
      [...written, invoke('r1'), commit('r1', null, true), end('r1'), going('asked'), gone(), ...up(2, null)],
    ],
    [
      'calls that are served during the deactivation',
      [...up(1, null), invoke('r1'), going('asked', 2), end('r1', false), invoke('r2'), end('r2', false), gone()],
    ],
    [
      'three waiting calls at the start of the deactivation',
      [...up(1, null), going('migration', 3), ...served(3), gone(), drop(), ...up(2, null)],
    ],
    ['many waiting calls behind a running one', [...up(1, null), invoke('r0'), going('asked', 6), end('r0', false), ...served(5), gone()]],
    ['many waiting calls, some of which are not served', [...up(1, null), going('shutdown', 9), ...served(2), gone(), ...up(2, null)]],
    ['many waiting calls, and a drop before they are served', [...up(1, null), going('asked', 6), ...served(1), drop(), ...up(2, null)]],
    ['many waiting calls, and a crash', [...up(1, null), going('asked', 6), ...served(1), kill, boot, ...up(2, null)]],
    ['calls to which the hook gives way', [...up(1, null), going('idle'), yields(3), ...served(3), gone()]],
    ['a lost claim', [start, lost, start, lost, emitted({ type: 'activate.fail', actor, code: 'overloaded' })]],
    ['a retry after a conflict', [...up(1, null), invoke('r1'), commit('r1', 7), invoke('r1', 1, 2), commit('r1', 8), end('r1')]],
    ['a crash during a commit that took effect', [...up(1, null), invoke('r1'), commit('r1', 7), kill, boot, ...up(2, 7)]],
    ['a crash during a commit that took no effect', [...up(1, null), invoke('r1'), commit('r1', 7), kill, boot, ...up(2, null)]],
    [
      'an invocation that ends after its activation was dropped',
      [...up(1, null), invoke('r1'), commit('r1', 7), drop(), ...up(2, 7), end('r1'), invoke('r2', 2)],
    ],
    [
      'the same, while the next activation serves the same request',
      [...up(1, null), invoke('r1'), drop(), ...up(2, null), invoke('r1', 2), end('r1', false, 2), invoke('r2', 2), end('r1', false)],
    ],
    ['a drop after a deactivation for a migration', [...up(1, null), going('migration'), gone(), drop()]],
    ['an activation on another node in between', [...up(1, null), going('asked'), gone(), ...up(2, null, 'n2'), ...up(3, 7)]],
    [
      'a claim with a late response, after which another node has written',
      [start, ...up(2, null, 'n2'), claimed(1), load(1, 7), emitted({ type: 'lease.expire-local', actor, token: 1 }), drop()],
    ],
    ['the same, and another activation', [start, ...up(2, null, 'n2'), claimed(1), load(1, 7), drop(), ...up(3, null)]],
  ])('%s', (_, eventLog) => {
    expect(judge(eventLog)).toBe('accepted');
  });
});

describe('events of an actor that the spec rejects:', () => {
  test.each<readonly [string, readonly Line[], string]>([
    ['the end of an activation that never started', [done(1)], 'activate.done: ActivateDone'],
    ['a second activation', [...up(1, null), start], 'activate.start: Activate'],
    [
      'a failed activation after its end',
      [...up(1, null), emitted({ type: 'activate.fail', actor, code: 'x' })],
      'activate.fail: ActivateFail',
    ],
    ['a call before the end of the activation', [start, invoke('r1')], 'invoke.start: Start'],
    ['more calls than the hook gives way to', [...up(1, null), going('idle'), yields(1), ...served(2)], 'invoke.start: Start'],
    ['two calls at once', [...up(1, null), invoke('r1'), invoke('r2')], 'invoke.start: Start'],
    ['the end of a call that is not running', [...up(1, null), end('r1', false)], 'invoke.end: FinishFail'],
    [
      'a retry of a call that is not running',
      [...up(1, null), invoke('r1'), end('r1', false), invoke('r1', 1, 2)],
      'invoke.start: a call is running',
    ],
    [
      'a second end of a call that wrote the state',
      [...up(1, null), invoke('r1'), commit('r1', 7), end('r1'), end('r1')],
      'invoke.end: FinishWrite',
    ],
    [
      'a second end of a call that deleted the state',
      [...written, invoke('r1'), commit('r1', null, true), end('r1'), end('r1')],
      'invoke.end: FinishDelete',
    ],
    ['a deactivation before the end of the activation', [start, going('asked')], 'deactivate.start: DeactivateAsked'],
    ['the same with many waiting calls', [start, going('asked', 6)], 'deactivate.start: the actor is active'],
    [
      'a second deactivation with many waiting calls',
      [...up(1, null), going('asked', 6), going('asked', 6)],
      'deactivate.start: the actor is active',
    ],
    ['an activation during a deactivation with many waiting calls', [...up(1, null), going('asked', 6), start], 'activate.start: Activate'],
    [
      'more calls during the deactivation than waited at its start',
      [...up(1, null), going('asked', 3), ...served(4)],
      'invoke.start: Start',
    ],
    [
      'the same behind a running call',
      [...up(1, null), invoke('r'), going('asked', 4), end('r', false), ...served(4)],
      'invoke.start: Start',
    ],
    ['a deactivation for idleness during a call', [...up(1, null), invoke('r1'), going('idle', 1)], 'deactivate.start: DeactivateIdle'],
    ['the end of a deactivation that never started', [...up(1, null), gone()], 'deactivate.done: DeactivateDone'],
    ['a drop without an activation', [drop()], 'activate.drop: Drop'],
    [
      'an activation without the committed state',
      [...up(1, null), invoke('r1'), commit('r1', 7), end('r1'), kill, boot, ...up(2, null)],
      'activate.load: the actor has no state',
    ],
    [
      'a state that was never written, after another node had the actor',
      [...up(1, null, 'n2'), start, claimed(2), load(2, null), drop(), start, claimed(3), load(3, 7)],
      'activate.load: the actor has a state',
    ],
    [
      'a state that was never written, while another actor has a newer holder',
      [
        start,
        claimed(1),
        emitted(
          { type: 'claim.commit', actor: 'a:2', claim: '9', token: 9, generation: 9, previous: null, version: 9, count: 1, capacity: 9 },
          'n2',
        ),
        load(1, 7),
      ],
      'activate.load: the actor has a state',
    ],
    ['the state of another node outside an activation', [load(5, 7)], 'activate.load: Elsewhere true'],
    ['a restart without an end', [boot, ...up(1, null), boot], 'boot: Restart'],
  ])('%s', (_, eventLog, seen) => {
    expect(judge(eventLog)).toBe(seen);
  });

  test('the bug DeactivateWithPending: a deactivation ends while an accepted call is running', () => {
    expect(judge([...up(1, null), invoke('r1'), going('asked', 1), gone()])).toBe('deactivate.done: DeactivateDone');
    expect(judge([...up(1, null), invoke('r1'), going('asked', 6), gone()])).toBe('deactivate.done: DeactivateDone');
  });

  test('the bug IdleTooSoon, as far as events show it: a deactivation for idleness with a waiting call', () => {
    expect(judge([...up(1, null), going('idle', 1)])).toBe('deactivate.start: pending calls: 1');
    expect(judge([...up(1, null), going('idle', 6)])).toBe('deactivate.start: pending calls: 2');
  });

  test('the bug InvokeWhileDeactivating: a call that arrived during the deactivation runs', () => {
    expect(judge([...up(1, null), going('asked'), invoke('r1')])).toBe('invoke.start: Start');
    expect(judge([...up(1, null), going('asked'), gone(), invoke('r1')])).toBe('invoke.start: Start');
  });

  test('the bug LateSave: a deactivation restores a deleted state', () => {
    const deleted = [...written, invoke('r1'), commit('r1', null, true), end('r1'), going('idle'), gone()];
    expect(judge([...deleted, ...up(2, 7)])).toBe('activate.load: the actor has a state');
  });

  test('not a hook that commits a new state after a deletion', () => {
    const deleted = [...written, invoke('r1'), commit('r1', null, true), end('r1'), going('idle'), commit(null, 7), gone()];
    expect(judge([...deleted, ...up(2, 7)])).toBe(judge(deleted));
  });
});
