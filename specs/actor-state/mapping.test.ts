import { describe, expect, test } from 'vitest';
import { judgeOf, type Line } from '../fixtures/judge.js';
import { mapping } from './mapping.js';

const judge = await judgeOf(mapping);

const actor = 'bank:a1';
const load = (token = 1, state: number | null = null): Line => ['n1', { type: 'activate.load', actor, token, stateVersion: 0, state }];
const write = (key: string, value: number): Line => ['n1', { type: 'kv.write', actor, token: 1, key, value }];
const read = (key: string, value: number | null, token = 1): Line => ['n1', { type: 'kv.read', actor, token, key, value }];
const ready = (token = 1): Line => ['n1', { type: 'activate.done', actor, token, stateVersion: 0 }];
const start = (request = 'r1', token = 1, tries = 1): Line => [
  'n1',
  { type: 'invoke.start', actor, request, operation: 'add', token, tries },
];
const end = (outcome: string, commit: string | null = null, request = 'r1'): Line => [
  'n1',
  { type: 'invoke.end', actor, request, token: 1, outcome, commit },
];
const send = (commit: string, token = 1, request: string | null = 'r1'): Line => [
  'n1',
  { type: 'commit.start', actor, request, commit, token, stateVersion: 1, reads: 0, writes: [], state: 7, stateDeleted: false },
];
const sendKeys = (commit: string, ...writes: string[]): Line => [
  'n1',
  { type: 'commit.start', actor, request: 'r1', commit, token: 1, stateVersion: 1, reads: 0, writes, state: 7, stateDeleted: false },
];
const done = (commit: string, token = 1): Line => ['n1', { type: 'commit.done', actor, commit, token, stateVersion: 1, version: 5 }];
const conflict = (commit: string): Line => ['n1', { type: 'commit.conflict', actor, commit, code: 1020 }];
const unknown = (commit: string, token = 1): Line => ['n1', { type: 'commit.unknown', actor, commit, token, code: 1021 }];
const resolved = (commit: string, applied: boolean, token = 1): Line => ['n1', { type: 'commit.resolved', actor, commit, token, applied }];
const rollback = (reason: string, token = 1, request: string | null = 'r1'): Line => [
  'n1',
  { type: 'rollback', actor, token, request, reason },
];
const leave = (token = 1): Line => ['n1', { type: 'deactivate.start', actor, token, reason: 'idle', pending: 0 }];
const left = (token = 1): Line => ['n1', { type: 'deactivate.done', actor, token, outcome: 'clean' }];
const drop = (token = 1): Line => ['n1', { type: 'activate.drop', actor, token, reason: 'lease-lost' }];
const kill: Line = ['n1', { type: 'kill', reason: 'a fault' }];
const boot: Line = ['n1', { type: 'boot', reason: 'restart' }];

const OTHER_STATE = 'the stored state is not that of the last commit';
const OTHER_WRITES = 'a commit does not have the keys that its invocation wrote';
const OTHER_KEYS = 'a stored key is not that of the last commit';
/** The database gave it a later version than the commit of the next holder. */
const late: Line = ['n1', { type: 'commit.done', actor, commit: '1.1', token: 1, stateVersion: 1, version: 6 }];

describe('events of an actor that the spec allows:', () => {
  test.each<[string, Line[]]>([
    ['a commit', [load(), ready(), start(), send('1.1'), done('1.1'), end('ok', '1.1')]],
    [
      'a commit that clears the keys and loses its node, and keeps the state',
      [
        ...[load(), ready(), start(), send('1.1'), done('1.1'), end('ok', '1.1'), start('r2')],
        ['n1', { type: 'kv.clear', actor, token: 1 }],
        write('a', 5),
        ['n1', { ...sendKeys('1.2', 'a')[1], request: 'r2', stateVersion: 2, state: null }],
        ...[kill, boot, load(2, 7), ready(2), start('r3', 2), read('a', 5, 2)],
      ],
    ],
    [
      'a late event of a commit, after one of the next holder whose version is unknown',
      [
        load(),
        ready(),
        start(),
        send('1.1'),
        ...[load(2, 7), ready(2), start('r2', 2), send('2.1', 2, 'r2'), unknown('2.1', 2), resolved('2.1', true, 2)].map(
          ([, body]): Line => ['n2', body],
        ),
        ['n2', { type: 'commit.done', actor, commit: '2.1', token: 2, stateVersion: 2, version: -1 }],
        late,
      ],
    ],
    [
      'a conflict whose event follows the next activation',
      [load(), ready(), start(), send('1.1'), drop(), load(2), ready(2), start('r2', 2), conflict('1.1')],
    ],
    ['an invocation without a commit', [load(), ready(), start(), end('ok')]],
    ['an invocation that throws', [load(), ready(), start(), rollback('actor-error'), end('actor-error')]],
    [
      'a retry after a conflict',
      [
        load(),
        ready(),
        start(),
        send('1.1'),
        conflict('1.1'),
        rollback('conflict'),
        start('r1', 1, 2),
        send('1.2'),
        done('1.2'),
        end('ok', '1.2'),
      ],
    ],
    [
      'a commit with a lost response that took effect',
      [load(), ready(), start(), send('1.1'), unknown('1.1'), resolved('1.1', true), done('1.1'), end('ok', '1.1')],
    ],
    [
      'a commit with a lost response that took no effect',
      [load(), ready(), start(), send('1.1'), unknown('1.1'), resolved('1.1', false), rollback('commit lost')],
    ],
    ['a repeated request', [load(), ready(), start(), send('1.1'), rollback('duplicate'), end('ok')]],
    ['a hook that commits during the deactivation', [load(), ready(), leave(), send('1.1', 1, null), done('1.1'), left()]],
    ['a request that is served during the deactivation', [load(), ready(), start(), leave(), send('1.1'), done('1.1'), left()]],
    [
      'events of an activation that has ended',
      [load(), ready(), start(), send('1.1'), drop(), done('1.1'), end('ended'), load(2, 7), ready(2), start('r2', 2)],
    ],
    [
      'values that a commit has left',
      [load(), ready(), start(), write('k', 1), sendKeys('1.1', 'k'), done('1.1'), drop(), load(2, 7), read('k', 1, 2), read('m', null, 2)],
    ],
    [
      'values after a crash that took the commit along, or did not',
      [load(), ready(), start(), write('k', 1), sendKeys('1.1', 'k'), kill, boot, load(2, 7), read('k', 1, 2)],
    ],
    [
      'values after a crash before the commit',
      [load(), ready(), start(), write('k', 1), sendKeys('1.1', 'k'), kill, boot, load(2), read('k', null, 2)],
    ],
    ['a crash during a commit', [load(), ready(), start(), send('1.1'), kill, boot, load(2), ready(2), start('r1', 2)]],
    ['an activation that fails after the load', [load(), ['n1', { type: 'activate.fail', actor, code: 'corrupted' }], load(2)]],
    ['an activation that fails before the load', [['n1', { type: 'activate.fail', actor, code: 'overloaded' }], load()]],
  ])('%s', (_, lines) => expect(judge(lines)).toBe('accepted'));
});

describe('events of an actor that the spec rejects:', () => {
  test.each<[string, Line[], string]>([
    ['two invocations at once', [load(), ready(), start(), start('r2')], 'InvokeStart'],
    ['the outcome of a commit that was never sent', [load(), ready(), start(), resolved('1.1', true)], 'ResolvedApplied'],
    ['a conflict without a rollback', [load(), ready(), start(), send('1.1'), conflict('1.1'), start('r1', 1, 2)], 'InvokeStart'],
    [
      'an unknown outcome that is treated as a failure',
      [load(), ready(), start(), send('1.1'), unknown('1.1'), rollback('conflict')],
      'Rollback',
    ],
    ['a deactivation that ends during an invocation', [load(), ready(), leave(), start(), left()], 'DeactivateDone'],
    ['two deactivations at once', [load(), ready(), leave(), leave()], 'DeactivateStart'],
    ['two activations under one token', [load(), load()], 'Activate'],
    ['a call after the end of the activation', [load(), ready(), drop(), start()], 'InvokeStart'],
    ['a call under a token that no activation has', [load(), ready(), start('r1', 2)], 'InvokeStart'],
    ['a commit that omits a key', [load(), ready(), start(), write('k', 1), send('1.1')], OTHER_WRITES],
    ['a state that no commit has written', [load(), ready(), start(), send('1.1'), done('1.1'), drop(), load(2, 9)], OTHER_STATE],
    ['a state that is lost', [load(), ready(), start(), send('1.1'), done('1.1'), drop(), load(2)], OTHER_STATE],
    [
      'a key that the commit did not write',
      [load(), ready(), start(), write('k', 1), sendKeys('1.1', 'k'), done('1.1'), drop(), load(2, 7), read('k', null, 2)],
      OTHER_KEYS,
    ],
    [
      'half of a commit after a crash',
      [load(), ready(), start(), write('k', 1), sendKeys('1.1', 'k'), kill, boot, load(2, 7), read('k', null, 2)],
      OTHER_KEYS,
    ],
    [
      'a key of a call that failed',
      [load(), ready(), start(), write('k', 1), rollback('actor-error'), start('r2'), read('k', 1)],
      OTHER_KEYS,
    ],
    [
      'a commit that takes keys of a failed call along',
      [load(), ready(), start(), write('k', 1), rollback('actor-error'), start('r2'), sendKeys('1.1', 'k')],
      OTHER_WRITES,
    ],
    [
      'a state that stays in memory after a failure',
      [load(), ready(), start(), ['n1', { type: 'rollback', actor, token: 1, request: 'r1', reason: 'actor-error', state: 8 }]],
      'the state in memory is not that of the last commit',
    ],
    [
      'a commit of a deposed holder',
      [
        load(),
        ready(),
        start(),
        send('1.1'),
        ['n2', load(2)[1]],
        ['n2', ready(2)[1]],
        ['n2', start('r2', 2)[1]],
        ['n2', send('2.1', 2)[1]],
        ['n2', done('2.1', 2)[1]],
        late,
      ],
      'CommitDone',
    ],
  ])('%s', (_, lines, expected) => expect(judge(lines)).toBe(`${lines.at(-1)?.[1].type}: ${expected}`));
});
