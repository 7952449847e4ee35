import { describe, expect, test } from 'vitest';
import type { NodeId } from '../../../src/core/ports.js';
import type { KelpieEvent, OperationEvent } from '../../../src/kelpie/events/kelpie-events.js';
import type { WorldEvent } from '../../../src/core/trace.js';
import { ClusterConvergence } from './cluster-convergence.js';

type Body = KelpieEvent | OperationEvent | WorldEvent;
type Emitted = readonly [node: NodeId, body: Body];

const WATCHED = 'ledger:l1';

/** The state after these events, one a second from the third second on. */
function after(...events: readonly Emitted[]): ClusterConvergence {
  const convergence = new ClusterConvergence(WATCHED);
  events.forEach(([node, body], i) =>
    convergence.observe({ at: 3_000_000 + i * 1_000_000, node, incarnation: 1, cause: -1, index: i, body }),
  );
  return convergence;
}

const invoked: Body = { type: 'op.invoke', op: 'c2/7', client: 'c2', kind: 'transfer', args: null, writes: [] };
const called = (request: string, actor: string): Body => ({ type: 'client.invoke', request, actor, operation: 'read' });
const claimed = (actor: string, token: number): Body => ({
  type: 'claim.commit',
  actor,
  claim: `claim ${token}`,
  token,
  generation: 1,
  previous: null,
  version: token,
  count: 1,
  capacity: 10,
});
const released = (actor: string, token: number): Body => ({ type: 'claim.release', actor, token, version: token, count: 0 });
const registered: Body = { type: 'node.register', nodeLife: 1, capacity: 10, version: 1 };
const joined: Body = { type: 'member.join', nodeLife: 1, how: 'founded', seed: null, tries: 1 };
const refused: Body = { type: 'member.join-fail', nodeLife: 1, tries: 5 };
const killed: Body = { type: 'kill', reason: 'crash/kill' };
const elected = (term: number): Body => ({ type: 'primary.elect', term, nodeLife: 1, reached: 2, voters: 3, version: term });
const viewed = (term: number): Body => ({ type: 'primary.view', term, viewVersion: term, members: [], failovers: [] });
const steppedDown = (term: number, why: 'no-majority' | 'leaving' | 'deposed'): Body => ({
  type: 'primary.stepdown',
  term,
  why,
  version: -1,
});

describe('pending', () => {
  test('is empty at first', () => {
    expect(after().pending()).toEqual([]);
  });

  test('names an operation without an answer, its client and its begin', () => {
    expect(after(['c2', invoked]).pending()).toEqual(['transfer c2/7 of c2 began at 3 s and has no response']);
  });

  test.each<Body>([
    { type: 'op.ok', op: 'c2/7', result: null },
    { type: 'op.fail', op: 'c2/7', code: 'refused' },
    { type: 'op.info', op: 'c2/7', code: 'timeout' },
  ])('leaves out an operation that has ended with %j', (end) => {
    expect(after(['c2', invoked], ['c2', end]).pending()).toEqual([]);
  });

  test('names an actor that is called and active on no node, and each waiting client once', () => {
    const calls = (['c1', 'c2', 'c1'] as const).map((client, i) => [client, called(`r${i}`, 'kv:a')] as const);
    const held = called('r9', 'kv:b');
    expect(after(...calls, ['c3', held], ['n1', claimed('kv:b', 1)]).pending()).toEqual(['kv:a is called by c1, c2 but active on no node']);
  });

  test('names an actor whose holder has released it, unless a newer claim exists', () => {
    const call = ['c1', called('r1', 'kv:a')] as const;
    expect(after(call, ['n1', claimed('kv:a', 4)], ['n1', released('kv:a', 4)]).pending()).toEqual([
      'kv:a is called by c1 but active on no node',
    ]);
    expect(after(call, ['n1', claimed('kv:a', 4)], ['n2', claimed('kv:a', 5)], ['n1', released('kv:a', 4)]).pending()).toEqual([]);
  });

  test('leaves out an actor whose callers have their answers', () => {
    const answered: Body = { type: 'client.answer', request: 'r1', outcome: 'ok', code: null };
    expect(after(['c1', called('r1', 'kv:a')], ['c1', answered]).pending()).toEqual([]);
  });

  test.each([
    [40, ['n2 has given up joining the healed cluster']],
    [5, []],
  ])('judges a node that gives up joining %i s after healing, and ends', (seconds, pending) => {
    const waiting = Array.from({ length: seconds }, (): Emitted => ['n1', joined]);
    expect(after(['', { type: 'phase', phase: 'heal' }], ...waiting, ['n2', refused], ['n2', { type: 'exit' }]).pending()).toEqual(pending);
  });

  test('names a running node that is not a member, and says whether it was refused', () => {
    const cluster = [
      ['n1', registered],
      ['n1', joined],
      ['n2', registered],
      ['n3', registered],
      ['n3', refused],
    ] as const;
    expect(after(...cluster).pending()).toEqual([
      'n2 runs but is not a member of the cluster',
      'n3 runs but is not a member of the cluster: no member let it join',
    ]);
    expect(after(...cluster, ['n2', joined], ['n3', killed]).pending()).toEqual([]);
  });

  test('leaves out all nodes when the cluster has no membership service', () => {
    expect(after(['n1', registered], ['n2', registered]).pending()).toEqual([]);
  });
});

describe('role', () => {
  test('lease-holder is the node that holds the target actor', () => {
    expect(after(['n1', claimed('kv:a', 1)]).role('lease-holder')).toBeUndefined();
    expect(after(['n1', claimed(WATCHED, 1)], ['n2', claimed(WATCHED, 2)]).role('lease-holder')).toBe('n2');
    expect(after(['n1', claimed(WATCHED, 1)], ['n1', released(WATCHED, 1)]).role('lease-holder')).toBeUndefined();
  });

  test.each<readonly [string, readonly Emitted[], NodeId | undefined]>([
    ['vacant before an election', [['n1', joined]], undefined],
    ['the elected node', [['n2', elected(1)]], 'n2'],
    [
      'the node that was elected in the newest term',
      [
        ['n2', elected(1)],
        ['n3', elected(2)],
      ],
      'n3',
    ],
    [
      'unchanged by a late view of an older term',
      [
        ['n3', elected(2)],
        ['n2', viewed(1)],
      ],
      'n3',
    ],
    [
      'the node that emits a view of a newer term, even without an election event',
      [
        ['n2', elected(1)],
        ['n3', viewed(2)],
      ],
      'n3',
    ],
    [
      'vacant after the primary stepped down',
      [
        ['n2', elected(1)],
        ['n2', steppedDown(1, 'no-majority')],
      ],
      undefined,
    ],
    [
      'unchanged when the former primary steps down late',
      [
        ['n2', elected(1)],
        ['n3', elected(2)],
        ['n2', steppedDown(1, 'deposed')],
      ],
      'n3',
    ],
    [
      'vacant after the process of the primary died',
      [
        ['n2', elected(1)],
        ['n2', killed],
      ],
      undefined,
    ],
    [
      'unchanged when another node dies',
      [
        ['n2', elected(1)],
        ['n1', killed],
      ],
      'n2',
    ],
  ])('primary is %s', (_, events, expected) => {
    expect(after(...events).role('primary')).toBe(expected);
  });

  test('is vacant for any other name', () => {
    expect(after(['n2', elected(1)], ['n1', claimed(WATCHED, 1)]).role('janitor')).toBeUndefined();
  });
});
