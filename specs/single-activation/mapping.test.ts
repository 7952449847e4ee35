import { describe, expect, test } from 'vitest';
import { judgeOf, type Line } from '../fixtures/judge.js';
import { mapping } from './mapping.js';

const judge = await judgeOf(mapping);

const actor = 'bank:a1';
const claimed = (node: string, token: number): Line => [
  node,
  { type: 'claim.commit', actor, claim: `c${token}`, token, generation: 1, previous: null, version: token, count: 1, capacity: 9 },
];
const active = (node: string, token: number): Line => [node, { type: 'activate.done', actor, token, stateVersion: 0 }];
const invoke = (node: string, token: number): Line => [
  node,
  { type: 'invoke.start', actor, request: 'r1', operation: 'add', token, tries: 1 },
];
const done = (node: string, token: number): Line => [
  node,
  { type: 'commit.done', actor, commit: `${token}.1`, token, stateVersion: 1, version: token },
];
const fenced = (node: string, token: number, newestToken: number): Line => [
  node,
  { type: 'commit.fenced', actor, commit: `${token}.1`, token, newestToken },
];
const drop = (node: string, token: number): Line => [node, { type: 'activate.drop', actor, token, reason: 'lease-lost' }];
const left = (node: string, token: number): Line => [node, { type: 'deactivate.done', actor, token, outcome: 'clean' }];
const loaded = (node: string, token: number): Line => [node, { type: 'activate.load', actor, token, stateVersion: 1, state: 1 }];
const failed = (node: string): Line => [node, { type: 'activate.fail', actor, code: 'store-unavailable' }];
const renewed = (node: string, token: number, leaseVersion: number): Line => [
  node,
  { type: 'lease.renew', actor, token, leaseVersion, untilMicros: 1, version: leaseVersion },
];
const released = (node: string, token: number): Line => [node, { type: 'claim.release', actor, token, version: 9, count: 0 }];
const kill = (node: string): Line => [node, { type: 'kill', reason: 'a fault' }];
const boot = (node: string): Line => [node, { type: 'boot', reason: 'restart' }];

const serving = (node: string, token: number): Line[] => [claimed(node, token), active(node, token), invoke(node, token)];

describe('events of an actor that the spec allows:', () => {
  test.each<[string, Line[]]>([
    ['an activation from its claim to its end', [...serving('a', 1), done('a', 1), left('a', 1)]],
    ['an activation on another node afterwards', [...serving('a', 1), left('a', 1), ...serving('b', 2)]],
    ['a crash, and a takeover after the lease expired', [...serving('a', 1), kill('a'), ...serving('b', 2), boot('a')]],
    ['a former holder whose commit is rejected', [...serving('a', 1), ...serving('b', 2), fenced('a', 1, 2), drop('a', 1)]],
    ['a migration', [...serving('a', 1), left('a', 1), loaded('b', 2), active('b', 2), invoke('b', 2)]],
    ['a claim with a late event', [claimed('b', 2), claimed('a', 1), active('b', 2)]],
    [
      'the same of a node that gets the place of another one',
      [
        ...['a', 'b', 'c'].flatMap((node, at) => [...serving(node, at + 1), left(node, at + 1)]),
        ...serving('c', 5),
        claimed('d', 4),
        drop('d', 4),
        invoke('c', 5),
      ],
    ],
    ['an event of a claim that has ended', [...serving('a', 1), left('a', 1), ...serving('a', 2), done('a', 1)]],
    ['a failed activation with a renewal in flight', [claimed('a', 1), failed('a'), renewed('a', 1, 2), ...serving('b', 2)]],
    [
      'renewals of an activation after a failed one',
      [claimed('a', 1), failed('a'), ...serving('a', 2), renewed('a', 2, 2), renewed('a', 2, 3), renewed('a', 2, 4)],
    ],
    ['four nodes in turn', ['a', 'b', 'c', 'd'].flatMap((node, at) => [...serving(node, at + 1), left(node, at + 1)])],
  ])('%s', (_, lines) => expect(judge(lines)).toBe('accepted'));

  test('instances that the model cannot represent are not judged', () => {
    expect(judge(['a', 'b', 'c'].map((node, at) => claimed(node, at + 1)))).toBe('left: more than two nodes run one actor');
  });
});

describe('events of an actor that the spec rejects:', () => {
  test.each<[string, Line[], RegExp]>([
    [
      'an activation between the activation and the call of another node',
      [claimed('a', 1), claimed('b', 2), active('b', 2), active('a', 1), invoke('b', 2)],
      /^invoke\.start: Invoke n\d$/,
    ],
    ['a call of a former holder', [...serving('a', 1), ...serving('b', 2), invoke('a', 1)], /^invoke\.start: Invoke n\d$/],
    [
      'a call under an outdated claim of a node that got the place of another one',
      [
        ...['a', 'b', 'c'].flatMap((node, at) => [...serving(node, at + 1), left(node, at + 1)]),
        ...serving('c', 5),
        ...serving('d', 4),
        invoke('c', 5),
      ],
      /^invoke\.start: Invoke n\d$/,
    ],
    [
      'a failed activation that keeps its claim',
      [claimed('a', 1), failed('a'), renewed('a', 1, 2), renewed('a', 1, 3)],
      /^lease\.renew: n\d keeps an actor that it does not run$/,
    ],
    ['a call on a node that never claimed the actor', [...serving('a', 1), invoke('b', 1)], /^invoke\.start: a node works under a token/],
    ['a call under a token that was never granted', [...serving('a', 1), invoke('a', 2)], /^invoke\.start: a node works under a token/],
    ['a call after the release', [...serving('a', 1), left('a', 1), released('a', 1), invoke('a', 1)], /^invoke\.start: Invoke n\d$/],
    ['a call after a crash', [...serving('a', 1), kill('a'), boot('a'), invoke('a', 1)], /^invoke\.start: Invoke n\d$/],
    ['a call after the deactivation', [...serving('a', 1), left('a', 1), invoke('a', 1)], /^invoke\.start: Invoke n\d$/],
  ])('%s', (_, lines, expected) => expect(judge(lines)).toMatch(expected));
});
