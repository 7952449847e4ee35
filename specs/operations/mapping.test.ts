import { expect, test } from 'vitest';
import { judgeOf } from '../fixtures/judge.js';
import { mapping } from './mapping.js';

const judge = await judgeOf(mapping);

const actor = 'teller:t';
const load = (token) => ['n1', { type: 'activate.load', actor, token }];
const start = (request, token = 1) => ['n1', { type: 'invoke.start', actor, request, token, tries: 1 }];
const end = (outcome, fields = {}) => ['n1', { type: 'invoke.end', actor, request: 'pay', token: 1, outcome, ...fields }];
const commit = (request, token = 1) => ['n1', { type: 'commit.start', actor, request, token, commit: request }];
const about = (type) => ['n1', { type, actor, request: 'pay' }];
const other = (token = 1) => [start('cancel', token), commit('cancel', token)];
const called = [load(1), start('pay'), ['n1', { type: 'call.start', actor, request: 'pay/0', target: 'account:a' }]];
const withdrawn = [
  ...called,
  ['n2', { type: 'activate.load', actor: 'account:a', token: 1 }],
  ['n2', { type: 'commit.start', actor: 'account:a', request: 'pay/0', token: 1, commit: 'c' }],
  ['n2', { type: 'commit.done', actor: 'account:a', token: 1, commit: 'c' }],
];
const cycle = ['n1', { type: 'call.end', actor, request: 'pay/1', outcome: 'transaction-conflict' }];
const givenWay = [
  load(1),
  start('cancel'),
  ['n1', { type: 'call.start', actor, request: 'cancel/0', target: 'account:b' }],
  cycle,
  end('transaction-conflict', { request: 'cancel' }),
  ['n1', { type: 'operation.interrupt', actor, request: 'cancel' }],
];

test.each([
  ['it returns', [...withdrawn, commit('pay'), end('ok'), ...other()]],
  ['it throws', [...withdrawn, end('invalid-argument', { isThrown: true }), ...other()]],
  ['it times out before any effect', [...called, end('timeout'), ...other()]],
  ['a new owner has finished it', [...withdrawn, load(2), start('pay', 2), commit('pay', 2), end('ok', { token: 2 }), ...other(2)]],
  ['its node has died during its commit', [...withdrawn, commit('pay'), load(2), ...other(2)]],
  ['it is dropped', [...withdrawn, end('timeout'), about('operation.dropping'), ...other()]],
  ['it has given way in a cycle', [...withdrawn, cycle, end('transaction-conflict'), about('operation.interrupt'), ...other()]],
  ['it was let through in a cycle', [...givenWay, ...withdrawn.slice(1), end('timeout'), about('operation.interrupt'), ...other()]],
])('another operation may commit after one with a call if %s', (_, events) => {
  expect(judge(events)).toBe('accepted');
});

test.each([
  ['its caller has stopped waiting', [...withdrawn, end('timeout'), ...other()]],
  ['it waits for its next run', [...withdrawn, end('timeout'), about('operation.interrupt'), ...other()]],
  ['it has stalled', [...withdrawn, end('timeout'), about('operation.stall'), ...other()]],
  ['its node has died', [...withdrawn, load(2), ...other(2)]],
])('no other operation may commit after one with an effect if %s', (_, events) => {
  expect(judge(events)).toBe('commit.start: Other');
});
