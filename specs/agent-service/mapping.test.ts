import { describe, expect, test } from 'vitest';
import { judgeOf, type Line } from '../fixtures/judge.js';
import { mapping } from './mapping.js';

const judge = await judgeOf(mapping);

const actor = 'agents:g';
const KINDS = { create: 'agent create', update: 'agent remember', delete: 'agent delete' } as const;
type Kind = keyof typeof KINDS;

const invoke = (op: string, kind: Kind, under = op): Line => [
  'c1',
  { type: 'op.invoke', op, client: 'c1', kind: KINDS[kind], args: { agent: 'g', key: under }, writes: [] },
];
const ok = (op: string): Line => ['c1', { type: 'op.ok', op, result: null }];
const fail = (op: string, code: string): Line => ['c1', { type: 'op.fail', op, code }];
const info = (op: string): Line => ['c1', { type: 'op.info', op, code: 'timeout' }];
const load = (token: number, state: number | null, node = 'n1'): Line => [
  node,
  { type: 'activate.load', actor, token, stateVersion: token, state },
];
const key = (op: string, operation: string, how: 'miss' | 'hit' | 'mismatch', request = `r-${op}`, node = 'n1'): Line => [
  node,
  { type: 'agent.key', actor, request, key: op, operation, how },
];
const effect = (kind: Kind, request: string, version: number, node = 'n1'): Line => [
  node,
  { type: `agent.${kind}`, actor, request, incarnation: 'i', version },
];
const start = (request: string, node = 'n1'): Line => [
  node,
  { type: 'commit.start', actor, request, commit: request, token: 1, stateVersion: 1, reads: 0, writes: [], state: 1, stateDeleted: false },
];
const done = (request: string, node = 'n1'): Line => [
  node,
  { type: 'commit.done', actor, commit: request, token: 1, stateVersion: 1, version: 1 },
];
const end = (request: string, outcome = 'ok', committed = outcome === 'ok', node = 'n1'): Line => [
  node,
  { type: 'invoke.end', actor, request, token: 1, outcome, commit: committed ? request : null },
];
const rollback = (request: string): Line => ['n1', { type: 'rollback', actor, token: 1, request, reason: 'conflict' }];
const get = (version: number | null, node = 'n1'): Line => [
  node,
  { type: 'agent.get', actor, request: 'g', incarnation: version === null ? null : 'i', version },
];
const gone = (token: number): Line => ['n1', { type: 'deactivate.done', actor, token, outcome: 'clean' }];
const drop = (token: number): Line => ['n1', { type: 'activate.drop', actor, token, reason: 'lease-lost' }];
const kill: Line = ['n1', { type: 'kill', reason: 'test' }];
const boot: Line = ['n1', { type: 'boot', reason: 'restart' }];
const stored = (op: string): Line => ['n1', { type: 'request.duplicate', actor, request: `r-${op}`, how: 'stored' }];

/** The operation takes effect and is committed. */
const carriedOut = (op: string, kind: Kind, version: number): Line[] => {
  const request = `r-${op}`;
  return [key(op, kind, 'miss'), effect(kind, request, version), start(request), done(request), end(request)];
};
const whole = (op: string, kind: Kind, version: number): Line[] => [invoke(op, kind), ...carriedOut(op, kind, version), ok(op)];
const refused = (op: string, kind: Kind, code: string): Line[] => [key(op, kind, 'miss'), end(`r-${op}`, code)];

/** Another request uses the same key and is refused. */
const borrowed = (op: string, under: string): Line[] => [
  invoke(op, 'update', under),
  key(under, 'update', 'mismatch', `r-${op}`),
  end(`r-${op}`, 'idempotency-mismatch', false),
  fail(op, 'idempotency-mismatch'),
];

describe('events of an agent that the spec allows:', () => {
  test.each<readonly [string, readonly Line[]]>([
    [
      'creation, change, read and deletion',
      [load(1, null), ...whole('a', 'create', 1), ...whole('b', 'update', 2), get(2), ...whole('d', 'delete', 2), get(null)],
    ],
    [
      'two concurrent operations',
      [
        invoke('a', 'create'),
        invoke('b', 'update'),
        load(1, null),
        ...carriedOut('a', 'create', 1),
        ...carriedOut('b', 'update', 2),
        ok('b'),
        ok('a'),
      ],
    ],
    [
      'three concurrent operations',
      [
        invoke('a', 'create'),
        invoke('b', 'update'),
        invoke('d', 'update'),
        load(1, null),
        ...carriedOut('a', 'create', 1),
        ok('a'),
        ...carriedOut('d', 'update', 2),
        ok('d'),
        ...carriedOut('b', 'update', 3),
        ok('b'),
      ],
    ],
    [
      'a refused operation',
      [load(1, null), invoke('b', 'update'), ...refused('b', 'update', 'not-found'), fail('b', 'not-found'), ...whole('a', 'create', 1)],
    ],
    [
      'a refusal whose response is lost, and a successful retry',
      [
        load(1, null),
        invoke('b', 'update'),
        ...refused('b', 'update', 'not-found'),
        ...whole('a', 'create', 1),
        ...carriedOut('b', 'update', 2),
        ok('b'),
      ],
    ],
    [
      'a repetition after a lost response',
      [
        load(1, null),
        invoke('a', 'create'),
        ...carriedOut('a', 'create', 1),
        gone(1),
        load(2, 5),
        key('a', 'create', 'hit'),
        end('r-a', 'ok', false),
        ok('a'),
      ],
    ],
    ['a repeated request', [load(1, null), invoke('a', 'create'), ...carriedOut('a', 'create', 1), stored('a'), ok('a')]],
    ['a repeated request after another one used its key', [load(1, null), ...whole('a', 'create', 1), ...borrowed('b', 'a'), stored('a')]],
    [
      'repeated requests after others used their places and keys',
      [
        load(1, null),
        ...whole('a', 'create', 1),
        ...whole('b', 'update', 2),
        ...whole('d', 'update', 3),
        ...borrowed('e', 'a'),
        ...borrowed('f', 'b'),
        stored('a'),
        stored('b'),
        ...whole('g', 'update', 4),
      ],
    ],
    [
      'two operations with one key, where the first fails early',
      [
        load(1, null),
        invoke('a', 'create'),
        invoke('b', 'create', 'a'),
        fail('a', 'overloaded'),
        key('a', 'create', 'miss', 'r-b'),
        effect('create', 'r-b', 1),
        start('r-b'),
        done('r-b'),
        end('r-b'),
        ok('b'),
      ],
    ],
    [
      'two operations with one key, where the second fails later',
      [load(1, null), invoke('a', 'create'), invoke('b', 'create', 'a'), ...carriedOut('a', 'create', 1), ok('a'), fail('b', 'overloaded')],
    ],
    [
      'a failure under the key of an operation with an unknown result',
      [
        load(1, null),
        ...whole('a', 'create', 1),
        invoke('b', 'update'),
        info('b'),
        invoke('c', 'update', 'b'),
        ...carriedOut('b', 'update', 2),
        fail('c', 'shutting-down'),
        stored('b'),
        ...whole('d', 'update', 3),
      ],
    ],
    [
      'a failure under the key of a running operation',
      [
        load(1, null),
        ...whole('a', 'create', 1),
        invoke('b', 'update'),
        invoke('c', 'update', 'b'),
        key('b', 'update', 'miss'),
        effect('update', 'r-b', 2),
        start('r-b'),
        fail('c', 'overloaded'),
        done('r-b'),
        end('r-b'),
        ok('b'),
      ],
    ],
    [
      'a retry after a failure under the same key',
      [load(1, null), invoke('a', 'create'), fail('a', 'overloaded'), ...whole('a', 'create', 1)],
    ],
    [
      'a retry after a conflict',
      [
        load(1, null),
        invoke('a', 'create'),
        key('a', 'create', 'miss'),
        effect('create', 'r-a', 1),
        start('r-a'),
        rollback('r-a'),
        ...carriedOut('a', 'create', 1),
        ok('a'),
      ],
    ],
    [
      'a crash before the commit',
      [
        load(1, null),
        invoke('a', 'create'),
        key('a', 'create', 'miss'),
        effect('create', 'r-a', 1),
        kill,
        boot,
        load(2, null),
        ...carriedOut('a', 'create', 1),
        ok('a'),
      ],
    ],
    [
      'a crash during the commit',
      [
        load(1, null),
        invoke('a', 'create'),
        key('a', 'create', 'miss'),
        effect('create', 'r-a', 1),
        start('r-a'),
        kill,
        load(2, 5, 'n2'),
        key('a', 'create', 'hit', 'r-2', 'n2'),
        ok('a'),
      ],
    ],
    [
      'a former holder that responds',
      [
        load(1, null),
        invoke('a', 'create'),
        key('a', 'create', 'miss'),
        effect('create', 'r-a', 1),
        start('r-a'),
        drop(1),
        ok('a'),
        load(2, 5),
      ],
    ],
    [
      'operations with unknown results',
      [load(1, null), invoke('a', 'create'), info('a'), invoke('b', 'create'), info('b'), ...whole('d', 'create', 1)],
    ],
    ['a failure that is no refusal', [load(1, null), invoke('a', 'create'), fail('a', 'overloaded'), ...whole('d', 'create', 1)]],
  ])('%s', (_, eventLog) => {
    expect(judge(eventLog)).toBe('accepted');
  });

  test('instances that the model cannot represent are not judged', () => {
    const reach = (op: string): Line[] => [invoke(op, 'update'), ...refused(op, 'update', 'not-found')];
    expect(judge([load(1, null), ...reach('a'), ...reach('b'), ...reach('d')])).toMatch(/^left: three operations without a response/);
    const reused = [load(1, null), ...refused('a', 'update', 'invalid-argument'), ...refused('a', 'delete', 'not-found')];
    expect(judge(reused)).toMatch(/^left: the key of a refused operation/);
    const keyless = [load(1, null), effect('create', 'r', 1)];
    expect(judge(keyless)).toBe('left: an operation without an idempotency key');
  });
});

describe('events of an agent that the spec rejects:', () => {
  const made = [load(1, null), ...whole('a', 'create', 1)];
  test.each<readonly [string, readonly Line[], RegExp]>([
    ['two creations', [...made, ...whole('b', 'create', 1)], /^agent.create: Execute/],
    ['a change of an agent that does not exist', [load(1, null), ...whole('b', 'update', 1)], /^agent.update: Execute/],
    ['a refusal of a possible operation', [...made, invoke('b', 'update'), ...refused('b', 'update', 'not-found')], /^invoke.end: Refuse/],
    [
      'a refusal and a success',
      [load(1, null), invoke('b', 'update'), ...refused('b', 'update', 'not-found'), ok('b')],
      /^op.ok: .* has its response/,
    ],
    [
      'a failure after the effect',
      [load(1, null), invoke('a', 'create'), ...carriedOut('a', 'create', 1), fail('a', 'overloaded')],
      /took no effect/,
    ],
    [
      'an effect of two failed operations with one key',
      [
        load(1, null),
        invoke('a', 'create'),
        invoke('b', 'create', 'a'),
        ...carriedOut('a', 'create', 1),
        fail('a', 'overloaded'),
        fail('b', 'overloaded'),
      ],
      /took no effect/,
    ],
    [
      'a refusal that the actor never made',
      [load(1, null), invoke('a', 'update'), fail('a', 'not-found')],
      /^op.fail: .* was refused, but not by the actor/,
    ],
    ['a hit for an unused key', [load(1, null), invoke('a', 'create'), key('a', 'create', 'hit')], /^agent.key: Repeat/],
    [
      'a stored response that does not exist',
      [load(1, null), invoke('a', 'create'), ...refused('a', 'create', 'x'), stored('a')],
      /^request.duplicate: Repeat/,
    ],
    [
      'a rollback after the commit',
      [load(1, null), invoke('a', 'create'), ...carriedOut('a', 'create', 1).slice(0, 4), rollback('r-a')],
      /^rollback: CommitFail/,
    ],
    [
      'a response before the commit',
      [load(1, null), invoke('a', 'create'), key('a', 'create', 'miss'), effect('create', 'r-a', 1), end('r-a', 'ok', false)],
      /gets a response without a commit$/,
    ],
    [
      'a second effect under a key with a response',
      [...made, ...whole('d', 'delete', 1), invoke('a', 'create'), ...carriedOut('a', 'create', 1)],
      /^agent.create: Execute/,
    ],
    [
      'a refusal under a key with a response',
      [...made, invoke('a', 'create'), ...refused('a', 'create', 'already-exists')],
      /^invoke.end: Refuse/,
    ],
    ['a read of a deleted agent', [...made, ...whole('d', 'delete', 1), get(1)], /^agent.get: the read returns/],
    ['a read of an old version', [...made, ...whole('b', 'update', 2), get(1)], /^agent.get: the read returns/],
    [
      'a deactivation during an operation',
      [load(1, null), invoke('a', 'create'), key('a', 'create', 'miss'), effect('create', 'r-a', 1), gone(1)],
      /^deactivate.done: Deactivate/,
    ],
  ])('%s', (_, eventLog, seen) => {
    expect(judge(eventLog)).toMatch(seen);
  });

  test('the bug AckBeforePersist: an operation succeeds, but the agent does not exist', () => {
    const early = [load(1, null), invoke('a', 'create'), key('a', 'create', 'miss'), effect('create', 'r-a', 1), ok('a')];
    expect(judge(early)).toMatch(/^op.ok: .* has its response/);
    expect(judge([...made, kill, boot, load(2, null)])).toBe('activate.load: no agent is loaded');
  });

  test('the bug DefaultOnReadError: an existing agent is treated as missing', () => {
    expect(judge([...made, gone(1), load(2, null)])).toBe('activate.load: no agent is loaded');
  });

  test('the bug SplitIdempotency: the key is known, but the operation never took effect', () => {
    const torn = [load(1, null), invoke('a', 'create'), key('a', 'create', 'miss'), effect('create', 'r-a', 1), kill, boot, load(2, null)];
    expect(judge([...torn, key('a', 'create', 'hit')])).toMatch(/^agent.key: Repeat/);
  });

  test('the bug VolatileIdempotency: a later activation repeats an operation', () => {
    const first = [
      load(1, null),
      invoke('a', 'create'),
      ...carriedOut('a', 'create', 1),
      ...whole('d', 'delete', 1),
      gone(1),
      load(2, null),
    ];
    expect(judge([...first, ...carriedOut('a', 'create', 1)])).toMatch(/^agent.create: Execute/);
  });
});
