import { describe, expect, test } from 'vitest';
import { judgeOf, type Line } from '../fixtures/judge.js';
import { mapping } from './mapping.js';

const judge = await judgeOf(mapping);

const actor = 'Cart:ann';
const on = (node: string, body: Line[1]): Line => [node, body];
const boot = (node: string): Line => on(node, { type: 'boot', reason: 'start' });
const register = (node: string, nodeLife = 1, version = 0): Line => on(node, { type: 'node.register', nodeLife, capacity: 3, version });
const up = (...nodes: readonly string[]): Line[] => nodes.flatMap((node) => [boot(node), register(node)]);
const read = (node: string): Line =>
  on(node, {
    type: 'claim.read',
    actor,
    claim: 'c',
    readVersion: 0,
    owner: null,
    ownerLife: 0,
    token: 0,
    leaseVersion: 0,
    leaseMicros: 0,
    decision: 'new',
  });
const commit = (node: string, token: number, version = 10 * token, count = 1): Line =>
  on(node, { type: 'claim.commit', actor, claim: 'c', token, generation: token, previous: null, version, count, capacity: 3 });
const claim = (node: string, token: number): Line[] => [read(node), commit(node, token)];
const invoke = (node: string, token: number): Line =>
  on(node, { type: 'invoke.start', actor, request: 'r', operation: 'add', token, tries: 1 });
const stop = (node: string, token: number): Line => on(node, { type: 'deactivate.done', actor, token, outcome: 'clean' });
const drop = (node: string, token: number): Line => on(node, { type: 'activate.drop', actor, token, reason: 'lease-lost' });
const load = (node: string, token: number): Line => on(node, { type: 'activate.load', actor, token, stateVersion: 1, state: null });
const release = (node: string, token: number, count = 0): Line =>
  on(node, { type: 'claim.release', actor, token, version: 10 * token + 5, count });
const fail = (by: string, member: string, nodeLife = 1, version = 100): Line =>
  on(by, { type: 'member.state', member, nodeLife, from: 'active', to: 'failed', by, term: 1, version });
const view = (node: string, member: string): Line =>
  on(node, {
    type: 'primary.view',
    term: 2,
    viewVersion: 9,
    members: [{ node: member, nodeLife: 1, state: 'failed' }],
    failovers: [member],
  });
const deposed = (node: string, nodeLife = 1): Line => on(node, { type: 'member.deposed', nodeLife, actors: 0 });
const free = (by: string, member: string, token: number, nodeLife = 1): Line =>
  on(by, { type: 'failover.free', actor, member, nodeLife, token });
const freed = (by: string, member: string, token: number, nodeLife = 1): Line =>
  on(by, { type: 'failover.actor', actor, member, nodeLife, token, version: 10 * token + 7 });
const forward = (node: string, to: string, place = false): Line => on(node, { type: 'forward', actor, request: 'r', to, hops: 1, place });
const kill = (node: string): Line => on(node, { type: 'kill', reason: 'test' });

/** Node A holds the actor. */
const held = (): Line[] => [...up('A', 'B'), ...claim('A', 1), invoke('A', 1)];

describe('events of a placement that the spec allows:', () => {
  test.each<readonly [string, () => readonly Line[]]>([
    ['a claim, a release, and a claim by another node', () => [...held(), stop('A', 1), release('A', 1), ...claim('B', 2), invoke('B', 2)]],
    [
      'a response to a claim that arrives after its failover',
      () => [...up('A', 'B'), read('A'), fail('B', 'A'), free('B', 'A', 1), freed('B', 'A', 1), commit('A', 1)],
    ],
    ['a takeover from a dead node after its lease expired', () => [...held(), kill('A'), ...claim('B', 2), invoke('B', 2)]],
    [
      'a restarted node that claims its actor again',
      () => [...held(), kill('A'), boot('A'), register('A', 2, 11), ...claim('A', 2), invoke('A', 2)],
    ],
    ['a dropped activation and another claim', () => [...held(), drop('A', 1), ...claim('A', 2), invoke('A', 2)]],
    ['a claim without an event', () => [...up('A', 'B'), read('A'), kill('A'), ...claim('B', 2), invoke('B', 2)]],
    ['a release without an event', () => [...held(), stop('A', 1), kill('A'), ...claim('B', 2), stop('B', 2)]],
    [
      'a claim whose event follows that of a newer one',
      () => [...up('A', 'B'), read('A'), ...claim('B', 2), commit('A', 1), invoke('B', 2)],
    ],
    [
      'a claim of an earlier registration with a late event',
      () => [...up('A', 'B'), read('A'), fail('B', 'A'), register('A', 2, 200), commit('A', 1), ...claim('A', 21)],
    ],
    [
      'a failed node whose actor is freed after its lease expired',
      () => [...held(), kill('A'), fail('B', 'A'), free('B', 'A', 1), freed('B', 'A', 1), ...claim('B', 2), invoke('B', 2)],
    ],
    ['a failure that a view shows', () => [...held(), kill('A'), view('B', 'A'), free('B', 'A', 1), freed('B', 'A', 1), ...claim('B', 2)]],
    [
      'a running node that is marked failed and registers again',
      () => [...held(), fail('B', 'A'), drop('A', 1), register('A', 2, 200), deposed('A'), ...claim('A', 21), invoke('A', 21)],
    ],
    [
      'the same with a late event of the failure',
      () => [...held(), drop('A', 1), register('A', 2, 200), deposed('A'), fail('B', 'A'), ...claim('A', 21), invoke('A', 21)],
    ],
    [
      'a node that learns of its failure and stops',
      () => [...held(), drop('A', 1), deposed('A'), kill('A'), free('B', 'A', 1), ...claim('B', 2)],
    ],
    [
      'a claim that was committed before its node was failed',
      () => [...up('A', 'B'), read('A'), fail('B', 'A', 1, 100), commit('A', 1, 50)],
    ],
    [
      'a registration without an event',
      () => [...held(), kill('A'), boot('A'), kill('A'), boot('A'), register('A', 3, 200), ...claim('A', 21), invoke('A', 21)],
    ],
    [
      'a late sweep of an earlier registration',
      () => [...held(), kill('A'), boot('A'), register('A', 2, 11), ...claim('A', 2), free('B', 'A', 1), invoke('A', 2)],
    ],
    ['a move to the other node', () => [...held(), stop('A', 1), load('B', 2), invoke('B', 2), forward('A', 'B')]],
    ['forwards to the holder and to a former one', () => [...held(), forward('B', 'A'), stop('A', 1), ...claim('B', 2), forward('B', 'A')]],
    ['a forward to a node that is asked to place it', () => [...held(), forward('A', 'B', true)]],
    [
      'a claim by a node that the instance does not follow',
      () => [...up('A', 'B'), ...claim('A', 1), drop('A', 1), ...up('C'), ...claim('C', 2), kill('C'), ...claim('A', 3), invoke('A', 3)],
    ],
    [
      'a first claim before the other node registers',
      () => [...up('A'), ...claim('A', 1), ...up('B'), drop('A', 1), ...claim('B', 2), invoke('B', 2)],
    ],
    ['a node at its capacity', () => [...up('A', 'B'), read('A'), commit('A', 1, 10, 3), invoke('A', 1)]],
  ])('%s', (_, make) => {
    expect(judge(make())).toBe('accepted');
  });
});

describe('events of a placement that the spec rejects:', () => {
  test.each<readonly [string, () => readonly Line[], RegExp]>([
    [
      'a claim over the capacity',
      () => [...up('A', 'B'), read('A'), commit('A', 1, 10, 4)],
      /^claim.commit: n\d has more actors than its capacity$/,
    ],
    [
      'a node that counts actors of its former incarnation',
      () => [...held(), kill('A'), boot('A'), register('A', 2, 11), ...claim('A', 2), stop('A', 2), release('A', 2, 1)],
      /^claim.release: n\d counts actors that are not placed on it$/,
    ],
    ['calls on two nodes', () => [...held(), ...claim('B', 2), invoke('A', 1)], /^invoke.start: n\d serves/],
    [
      'a call while another node has the actor',
      () => [...held(), ...up('C'), ...claim('C', 2), invoke('A', 1)],
      /^invoke.start: n\d serves/,
    ],
    ['a call on a node that never had the actor', () => [...held(), invoke('B', 1)], /^invoke.start: n\d serves/],
    ['a call after the deactivation', () => [...held(), stop('A', 1), invoke('A', 1)], /^invoke.start: n\d serves/],
    [
      'a call under a claim of an earlier registration',
      () => [...held(), kill('A'), boot('A'), register('A', 2, 11), invoke('A', 1)],
      /^invoke.start: n\d serves/,
    ],
    [
      'a sweep of a node that was not marked failed',
      () => [...held(), kill('A'), free('B', 'A', 1)],
      /^failover.free: n\d is marked failed and does not serve the actor$/,
    ],
    [
      'a sweep before the lease expires',
      () => [...held(), fail('B', 'A'), free('B', 'A', 1), freed('B', 'A', 1), invoke('A', 1)],
      /^invoke.start: n\d serves/,
    ],
    [
      'a failed node that claims without a new registration',
      () => [...held(), drop('A', 1), release('A', 1), fail('B', 'A', 1, 100), read('A'), commit('A', 2, 110)],
      /^claim.commit: n\d claims the actor and is not marked failed$/,
    ],
    [
      'a failed node that serves again without a new registration',
      () => [...held(), drop('A', 1), release('A', 1), fail('B', 'A'), deposed('A'), kill('A'), read('A'), commit('A', 2, -1)],
      /^claim.commit: ClaimDone/,
    ],
    ['a claim by a node that is dead', () => [...up('A', 'B'), kill('B'), ...claim('B', 1)], /^claim.commit: ClaimDone/],
    ['a claim by a node that is not registered', () => [...up('A'), boot('B'), ...claim('B', 1)], /^claim.commit: ClaimDone/],
    [
      'a call after a second registration',
      () => [...held(), invoke('A', 1), register('A', 2, 200), invoke('A', 1)],
      /^invoke.start: n\d serves/,
    ],
    [
      'a forward to a node that can have had the actor only without the holder',
      () => [...up('A'), boot('B'), ...claim('A', 1), register('B'), forward('A', 'B'), invoke('A', 1)],
      /^invoke.start: n\d serves/,
    ],
    [
      'a forward to a node that cannot have had the actor',
      () => [...up('A', 'B'), kill('B'), ...claim('A', 1), forward('A', 'B')],
      /^forward: Forward/,
    ],
  ])('%s', (_, make, seen) => {
    expect(judge(make())).toMatch(seen);
  });
});
