import { describe, expect, test } from 'vitest';
import { judgeOf, buggyModel, type Line } from '../fixtures/judge.js';
import type { ClaimDecision } from '../../src/kelpie/events/kelpie-events.js';
import type { SpecState } from '../../src/core/mapping.js';
import { valueAt } from '../projection.js';
import { mapping } from './mapping.js';

const judge = await judgeOf(mapping);

const actor = 'a:1';
const migration = 'm';
const up = (node: string, token: number, stateVersion: number, decision: ClaimDecision = 'new'): Line[] => [
  [
    node,
    {
      type: 'claim.read',
      actor,
      claim: `${node}.${token}`,
      readVersion: 1,
      owner: null,
      ownerLife: 0,
      token: token - 1,
      leaseVersion: 1,
      leaseMicros: 1_000,
      decision,
    },
  ],
  [node, { type: 'activate.load', actor, token, stateVersion, state: null }],
  [node, { type: 'activate.done', actor, token, stateVersion }],
];
/** An activation before the commit of `onActivate`. */
const coming = (node: string, token: number, stateVersion: number): Line[] => up(node, token, stateVersion).slice(0, -1);
const fail = (node: string): Line => [node, { type: 'activate.fail', actor, code: 'store-unavailable' }];
const serve = (node: string, token: number): Line => [
  node,
  { type: 'invoke.start', actor, request: 'r', operation: 'op', token, tries: 1 },
];
const send = (node: string, token: number, stateVersion: number): Line => [
  node,
  {
    type: 'commit.start',
    actor,
    request: 'r',
    commit: `${token}.${stateVersion}`,
    token,
    stateVersion,
    reads: 0,
    writes: [],
    state: 1,
    stateDeleted: false,
  },
];
const sent = (node: string, token: number, stateVersion: number): Line => [
  node,
  { type: 'commit.done', actor, commit: `${token}.${stateVersion}`, token, stateVersion, version: 1 },
];
const commit = (node: string, token: number, stateVersion: number): Line[] => [
  send(node, token, stateVersion),
  sent(node, token, stateVersion),
];
const going = (node: string, token: number, reason: 'idle' | 'migration'): Line[] => [
  [node, { type: 'deactivate.start', actor, token, reason, pending: 0 }],
  [node, { type: 'deactivate.done', actor, token, outcome: 'clean' }],
];
const prepare = (from = 'A', to = 'B', token = 1, name = migration): Line => [
  from,
  { type: 'migrate.prepare', actor, migration: name, from, to, token },
];
const stop = (from = 'A', token = 1, name = migration): Line[] => [
  ...going(from, token, 'migration'),
  [from, { type: 'migrate.stop', actor, migration: name, token }],
];
const transfer = (stateVersion: number, from = 'A', token = 1, name = migration): Line => [
  from,
  { type: 'migrate.transfer', actor, migration: name, token, stateVersion },
];
const move = (to = 'B', token = 1, newToken = 2, from = 'A', name = migration): Line => [
  from,
  { type: 'migrate.move', actor, migration: name, token, newToken, to, version: 1 },
];
const begin = (to = 'B', name = migration): Line => [to, { type: 'migrate.start', actor, migration: name }];
const abort = (at: 'prepare' | 'stop' | 'transfer' | 'move', from = 'A', name = migration): Line => [
  from,
  { type: 'migrate.abort', actor, migration: name, step: at, code: 'timeout' },
];
const drop = (node: string, token: number): Line => [node, { type: 'activate.drop', actor, token, reason: 'lease-expired' }];
const kill = (node: string): Line => [node, { type: 'kill', reason: 'test' }];
const boot = (node: string): Line => [node, { type: 'boot', reason: 'restart' }];
const sandbox = (to: 'paused' | 'destroying'): Line => [
  'A',
  { type: 'sandbox.change', slot: 1, from: 'running', to, actor, sandbox: 'A.1' },
];

/** Another node reads the placement, and the token of the lease. */
const readBy = (node: string, owner: string, token: number): Line => [
  node,
  {
    type: 'claim.read',
    actor,
    claim: `${node}.looks`,
    readVersion: 1,
    owner,
    ownerLife: 1,
    token,
    leaseVersion: 1,
    leaseMicros: 1_000,
    decision: 'existing',
  },
];

const ready = [...up('A', 1, 0), serve('A', 1), ...commit('A', 1, 1), prepare(), ...stop(), transfer(1)];
const moved = [...ready, move()];
/** The target has claimed the actor and prepares a migration back, before the source learns of its own move. */
const overtaken = [...ready, ...up('B', 3, 1, 'again'), serve('B', 3), prepare('B', 'A', 3, 'm2')];
const whole = [...moved, begin(), ...up('B', 2, 1, 'again')];

describe('events of migrations that the spec allows:', () => {
  test.each<readonly [string, readonly Line[]]>([
    ['a teleport', [...up('A', 1, 0), sandbox('paused'), prepare(), sandbox('destroying'), ...stop(), transfer(0), move()]],
    ['a migration', [...whole, serve('B', 2), ...commit('B', 2, 2)]],
    [
      'a migration and another one back',
      [
        ...whole,
        prepare('B', 'A', 2),
        ...stop('B', 2),
        transfer(1, 'B', 2),
        move('A', 2, 3, 'B'),
        begin('A'),
        ...up('A', 3, 1, 'again'),
        serve('A', 3),
      ],
    ],
    ['a target that starts before the source learns of the move', [...ready, begin(), ...up('B', 2, 1, 'again'), move(), serve('B', 2)]],
    [
      'a migration back before the first source learns of its move',
      [
        ...overtaken,
        move(),
        ...stop('B', 3, 'm2'),
        transfer(1, 'B', 3, 'm2'),
        move('A', 3, 4, 'B', 'm2'),
        begin('A', 'm2'),
        ...up('A', 4, 1, 'again'),
      ],
    ],
    [
      'the same with a later event of the first move',
      [
        ...overtaken,
        ...stop('B', 3, 'm2'),
        transfer(1, 'B', 3, 'm2'),
        move('A', 3, 4, 'B', 'm2'),
        move(),
        begin('A', 'm2'),
        ...up('A', 4, 1, 'again'),
      ],
    ],
    [
      'a migration back after the first source has aborted',
      [
        ...overtaken,
        abort('move'),
        ...stop('B', 3, 'm2'),
        transfer(1, 'B', 3, 'm2'),
        move('A', 3, 4, 'B', 'm2'),
        begin('A', 'm2'),
        ...up('A', 4, 1, 'again'),
      ],
    ],
    [
      'a third node after a late event of the first move',
      [...overtaken, move(), abort('prepare', 'B', 'm2'), ...going('B', 3, 'idle'), ...up('C', 4, 1), serve('C', 4)],
    ],
    ['a migration that is prepared before the activation', [prepare(), ...up('A', 1, 0), ...stop(), transfer(0), move()]],
    [
      'an aborted migration without the actor, and a later one with it',
      [
        ...up('B', 1, 0),
        prepare('A', 'C', 0),
        abort('stop'),
        ...going('B', 1, 'idle'),
        ...up('A', 2, 0),
        ['A', { type: 'migrate.prepare', actor, migration: 'm2', from: 'A', to: 'B', token: 2 }],
      ],
    ],
    [
      'a second migration on a node without the actor',
      [
        ...up('A', 1, 0),
        prepare(),
        ['C', { type: 'migrate.prepare', actor, migration: 'm2', from: 'C', to: 'A', token: 0 }],
        ['C', { type: 'migrate.abort', actor, migration: 'm2', step: 'stop', code: 'actor-deactivated' }],
        ...stop(),
        transfer(0),
        move(),
        begin(),
        ...up('B', 2, 0, 'again'),
        serve('B', 2),
        prepare('B', 'A', 2),
        ...stop('B', 2),
        transfer(0, 'B', 2),
        move('A', 2, 3, 'B'),
      ],
    ],
    [
      'migrations that are prepared on two nodes before the activation',
      [
        prepare(),
        ['C', { type: 'migrate.prepare', actor, migration: 'm2', from: 'C', to: 'A', token: 0 }],
        ...up('A', 1, 0),
        ...stop(),
        transfer(0),
        ['C', { type: 'migrate.abort', actor, migration: 'm2', step: 'stop', code: 'actor-deactivated' }],
        move(),
        begin(),
        ...up('B', 2, 0, 'again'),
      ],
    ],
    [
      'a former holder that continues up to the move',
      [
        ...up('A', 1, 0),
        ...up('B', 2, 0, 'takeover'),
        prepare(),
        ...stop(),
        transfer(0),
        abort('move'),
        serve('B', 2),
        ...commit('B', 2, 1),
      ],
    ],
    ['a migration that is aborted before it is prepared', [...up('A', 1, 0), abort('prepare'), serve('A', 1)]],
    ['an aborted migration and a new activation', [...ready, abort('transfer'), ...up('A', 2, 1, 'again'), serve('A', 2)]],
    [
      'a migration that is aborted after a deactivation for idleness',
      [...up('A', 1, 0), prepare(), ...going('A', 1, 'idle'), abort('stop'), ...up('B', 2, 0)],
    ],
    ['an aborted migration whose move took effect', [...ready, abort('move'), ...up('B', 2, 1, 'again'), serve('B', 2)]],
    ['a target that dies before it starts the actor', [...moved, kill('B'), ...up('A', 3, 1, 'takeover'), serve('A', 3)]],
    [
      'a target that dies before the source learns of its agreement',
      [...up('A', 1, 0), kill('B'), prepare(), ...stop(), abort('transfer'), ...up('A', 2, 0, 'again')],
    ],
    ['a source that dies during the migration', [...ready, kill('A'), ...up('B', 2, 1, 'takeover'), boot('A')]],
    ['a lease that ends during the migration', [...ready, drop('A', 1), abort('move'), ...up('A', 2, 1, 'again')]],
    [
      'activations on three nodes without a migration',
      [...up('A', 1, 0), ...going('A', 1, 'idle'), ...up('B', 2, 0), ...going('B', 2, 'idle'), ...up('C', 3, 0), serve('C', 3)],
    ],
    [
      'a takeover from a holder that does not know of it',
      [...up('A', 1, 0), send('A', 1, 1), ...up('B', 2, 1, 'takeover'), serve('B', 2), drop('A', 1), sent('A', 1, 1), ...commit('B', 2, 2)],
    ],
    [
      'a commit before the end of the activation',
      [...coming('A', 1, 0), ...commit('A', 1, 1), ['A', { type: 'activate.done', actor, token: 1, stateVersion: 1 }], serve('A', 1)],
    ],
    ['the same, and a drop', [...coming('A', 1, 0), ...commit('A', 1, 1), drop('A', 1), ...up('B', 2, 1), serve('B', 2)]],
    ['a failed activation whose commit took effect', [...coming('A', 1, 0), send('A', 1, 1), fail('A'), ...up('B', 2, 1), serve('B', 2)]],
    [
      'a failed activation whose commit took no effect',
      [...coming('A', 1, 0), send('A', 1, 1), fail('A'), ...up('B', 2, 0), serve('B', 2)],
    ],
    ['a crash during an activation', [...coming('A', 1, 0), send('A', 1, 1), kill('A'), ...up('B', 2, 1), serve('B', 2)]],
    ['a crash during a commit', [...up('A', 1, 0), send('A', 1, 1), kill('A'), boot('A'), ...up('A', 2, 1, 'stale-life')]],
  ])('%s', (_, eventLog) => {
    expect(judge(eventLog)).toBe('accepted');
  });

  test('a load is ignored if its event follows that of a newer holder', () => {
    expect(judge([...up('B', 2, 0), ...commit('B', 2, 1), ...up('A', 1, 0), ...commit('B', 2, 2), ...up('A', 3, 2)])).toBe('accepted');
    expect(judge([...up('B', 2, 0), ...commit('B', 2, 1), ...up('A', 3, 0)])).toBe('activate.load: the stored version is 0 (modulo 2)');
  });

  test('instances that the model cannot represent are not judged', () => {
    expect(judge([...up('A', 1, 0), ...up('B', 2, 0, 'takeover'), ...up('C', 3, 0, 'takeover')])).toMatch(/^left: three nodes/);
  });
});

const nodesWith = (state: SpecState, phase: string): readonly string[] =>
  Object.entries(state['actor'] as Readonly<Record<string, string>>)
    .filter(([, is]) => is === phase)
    .map(([node]) => node);
/** The invariants of KelpieMigration.tla. */
const INVARIANTS: Readonly<Record<string, (state: SpecState) => boolean>> = {
  MigrationAtomicity: ({ placement, holder }) => placement === holder,
  SingleActivationDuringMigration: (state) => nodesWith(state, 'Active').length <= 1,
  NoStateLoss: (state) => nodesWith(state, 'Active').every((node) => valueAt(state, 'loaded', node) === state['version']),
  MigrationRollback: (state) =>
    nodesWith(state, 'Stopped').every(
      (node) => state['source'] === node && ['Stopped', 'Transferred', 'Moving', 'Applied'].includes(String(state['step'])),
    ),
};

describe('events of migrations that the spec rejects:', () => {
  test.each<readonly [string, readonly Line[], RegExp]>([
    [
      'a teleport whose source keeps its sandbox',
      [...up('A', 1, 0), sandbox('paused'), prepare(), ...stop()],
      /^migrate.stop: n. is active$/,
    ],
    [
      'a commit of a former holder',
      [...up('A', 1, 0), ...up('B', 2, 0, 'takeover'), serve('B', 2), send('A', 1, 1)],
      /^commit.start: .* is active/,
    ],
    [
      'a lost commit',
      [...up('A', 1, 0), ...commit('A', 1, 1), ...going('A', 1, 'idle'), ...up('B', 2, 0)],
      /^activate.load: the stored version is 0/,
    ],
    [
      'a lost commit of an activation',
      [...coming('A', 1, 0), ...commit('A', 1, 1), drop('A', 1), ...up('B', 2, 0)],
      /^activate.load: the stored version is 0/,
    ],
    [
      'a migration from a node without the actor',
      [
        ...up('A', 1, 0),
        prepare(),
        ['C', { type: 'migrate.prepare', actor, migration: 'm2', from: 'C', to: 'A', token: 0 }],
        ['C', { type: 'migrate.stop', actor, migration: 'm2', token: 1 }],
      ],
      /^migrate.stop: the source does not have the actor$/,
    ],
    [
      'a move by a former holder',
      [...up('A', 1, 0), ...up('B', 2, 0, 'takeover'), prepare(), ...stop(), transfer(0), move()],
      /^migrate.move: the source does not have the actor$/,
    ],
    [
      'a migration back under the token of its source',
      [
        ...overtaken,
        move(),
        ...stop('B', 3, 'm2'),
        transfer(1, 'B', 3, 'm2'),
        begin('A', 'm2'),
        ...up('A', 3, 1, 'again'),
        move('A', 3, 4, 'B', 'm2'),
      ],
      /^migrate.move: .* has the placement but not the lease$/,
    ],
    [
      'a call on the first source during a migration back',
      [...overtaken, move(), ...up('A', 4, 1, 'again'), serve('A', 4), serve('B', 3)],
      /is active/,
    ],
    ['an abort after the move', [...moved, abort('move')], /^migrate.abort: Abort/],
    [
      'an activation without an end of the earlier one',
      [...up('A', 1, 0), kill('A'), boot('A'), ...up('B', 2, 0, 'takeover'), kill('B'), ...up('B', 3, 0)],
      /^activate.done: Claim/,
    ],
    ['two preparations', [...up('A', 1, 0), prepare(), prepare()], /^migrate.prepare: Prepare/],
    ['a stop without a preparation', [...up('A', 1, 0), prepare(), ...stop(), ...stop()], /^migrate.stop: StopSource/],
    ['a transfer before the stop', [...up('A', 1, 0), prepare(), transfer(0)], /^migrate.transfer: Transfer/],
    ['a move before the transfer', [...up('A', 1, 0), prepare(), ...stop(), move()], /^migrate.move: MoveDone/],
    [
      'a call on the source after the move',
      [...whole, serve('B', 2), ...up('A', 3, 1, 'again'), serve('A', 3), serve('B', 2)],
      /^invoke.start: .* is active/,
    ],
    [
      'a start on the target without a move',
      [...up('A', 1, 0), prepare(), begin(), ...up('B', 2, 0, 'again')],
      /^activate.done: .* holds the lease$/,
    ],
    [
      'a call of a former holder',
      [...up('A', 1, 0), ...up('B', 2, 0, 'takeover'), serve('A', 1), serve('B', 2)],
      /^invoke.start: .* is active/,
    ],
    ['a transfer after an abort', [...up('A', 1, 0), prepare(), ...stop(), abort('transfer'), transfer(0)], /^migrate.transfer: Transfer/],
    ['a move after an abort', [...ready, abort('move'), move()], /^migrate.move: MoveDone/],
    ['an activation on a dead node', [...up('A', 1, 0), kill('A'), ...up('A', 2, 0)], /^activate.done: Claim/],
  ])('%s', (_, eventLog, seen) => {
    expect(judge(eventLog)).toMatch(seen);
  });

  test.each<readonly [string, string, string, readonly Line[], string, string]>([
    [
      'ActivateBeforeMove',
      'the target starts, the move fails, and the source continues',
      'SingleActivationDuringMigration',
      [...ready, begin(), ...up('B', 1, 1, 'existing'), abort('move'), ...up('A', 2, 1, 'again'), serve('A', 2), serve('B', 1)],
      'invoke.start: n1 is active',
      'invoke.start: n1 is active',
    ],
    [
      'SkipTransfer',
      'the target loads an old state',
      'NoStateLoss',
      [...moved, begin(), ...up('B', 2, 0, 'again')],
      'activate.done: n1 has loaded version 0 (modulo 2)',
      'activate.done: n1 has loaded version 0 (modulo 2)',
    ],
    [
      'SplitMove',
      'the target has the placement, and the source the lease',
      'MigrationAtomicity',
      [...moved, readBy('C', 'B', 1)],
      'claim.read: n1 has the placement but not the lease',
      'migrate.move: MoveDone',
    ],
  ])('the bug %s: %s', { tags: 'full' }, async (variant, _, violates, eventLog, refusedAt, violatedAt) => {
    const bug = await buggyModel(mapping, variant, INVARIANTS);
    expect({
      violates: bug.violates,
      good: judge(eventLog),
      buggy: bug.judge(eventLog),
      unviolated: bug.judgeWithoutViolation(eventLog),
    }).toEqual({ violates, good: refusedAt, buggy: 'accepted', unviolated: violatedAt });
  });

  test('the bug NoAbort, which no event shows: the actor stays stopped on the source', { tags: 'full' }, async () => {
    const aborted = [...up('A', 1, 0), prepare(), ...stop(), abort('transfer')];
    const bug = await buggyModel(mapping, 'NoAbort', INVARIANTS);
    expect({ violates: bug.violates, buggy: bug.judge(aborted), unviolated: bug.judgeWithoutViolation(aborted) }).toEqual({
      violates: 'MigrationRollback',
      buggy: 'accepted',
      unviolated: 'migrate.abort: Abort',
    });
    expect(judge(aborted)).toBe('accepted');
  });

  test('a migration may continue up to the move although its source has activated the actor again', () => {
    const anew = [...up('A', 1, 0), prepare(), ...stop(), drop('A', 1), ...up('A', 2, 0), ...commit('A', 2, 1), transfer(0)];
    expect(judge([...anew, abort('move'), serve('A', 2), ...commit('A', 2, 2)])).toBe('accepted');
    expect(judge([...anew, move()])).toMatch(/^migrate.move: MoveDone/);
    expect(judge([...anew, begin(), ...up('B', 3, 1, 'again')])).toMatch(/^activate.done: .* holds the lease$/);
  });

  test('a late abort belongs to the earlier activation', () => {
    const late = [...ready, drop('A', 1), ...up('A', 2, 1, 'again'), abort('move')];
    expect(judge([...late, ...commit('A', 2, 2), ...going('A', 2, 'idle'), ...up('A', 3, 2)])).toBe('accepted');
    expect(judge([...late, ...commit('A', 2, 2), ...going('A', 2, 'idle'), ...up('A', 3, 1)])).toBe(
      'activate.load: the stored version is 1 (modulo 2)',
    );
  });
});
