/** A peer sends every kind of message with one wrong field at a time. A node must reject or drop each, take no effect, and go on serving. */
import { INVOKE } from '../../src/kelpie/calls/call-messages.js';
import { STOPPING } from '../../src/kelpie/calls/departure.js';
import { clusterServices } from '../../src/kelpie/cluster-services.js';
import { HEARTBEAT, HEARTBEAT_ACK, JOIN } from '../../src/kelpie/membership/messages.js';
import { ADMIN, MIGRATE_ABORT, MIGRATE_COMPLETE, MIGRATE_PREPARE, MIGRATE_TRANSFER } from '../../src/kelpie/migration/messages.js';
import { CALL_DEPTH_MAX, HOPS_MAX, INVOCATION_MICROS_MAX, NODES_MAX } from '../../src/kelpie/settings/limits.js';
import { add, cell, read, RUN } from './rig/cells.js';
import { breaking, drill, type Step } from './rig/drill.js';
import { type Fields, RawPeer, withEach } from './rig/raw-peer.js';
import type { Rig } from './rig/rig.js';

const NO_OBJECTS = [null, 7, 'text'];
const NO_COUNTS = [undefined, '1', -1, 0.5];
const NO_NAMES = [undefined, 7, ''];
const NAME_LENGTH_MAX = 1_000;

async function startWithPeer(rig: Rig): Promise<RawPeer> {
  await rig.start(['n1'], { services: () => clusterServices([]) });
  await rig.until('n1 is a member', () => rig.events('member.join')[0]);
  return RawPeer.start(rig, 'p1', 'n1');
}

function codeOf(response: Fields | undefined): string {
  if (response === undefined) return 'no response';
  return response['ok'] === true ? 'ok' : String(((response['error'] ?? response) as Fields)['code']);
}

async function expectEach(rig: Rig, peer: RawPeer, kind: string, bodies: readonly unknown[], code: string): Promise<void> {
  const responses = await peer.request(kind, rig.random.shuffle(bodies));
  rig.expect(`the responses to ${kind}`, [...new Set(responses.map(codeOf))], [code]);
}

const envelopes: Step = async (rig) => {
  const peer = await startWithPeer(rig);
  const call = { actor: 'cell:a', operation: RUN, payload: rig.codes.payload(add), chain: [], hops: 0, timeoutMicros: 1_000_000 };
  const correct = peer.envelope(INVOKE, { ...call, request: 'r' });
  const noNumbers = [undefined, '1', 0.5];
  const dropped = {
    malformed: [
      '{',
      'null',
      '7',
      ...withEach(correct, { v: [undefined, 2], to: [undefined, 7], k: [undefined, 7], i: noNumbers, t: noNumbers, n: noNumbers }),
    ],
    misdelivered: [{ ...correct, to: 'n2' }],
    unexpected: [
      peer.envelope('gossip', null),
      peer.envelope('reply', null),
      peer.envelope('working', 7),
      peer.envelope('working', [1], { t: 5 }),
    ],
  };
  for (const [why, messages] of Object.entries(dropped)) {
    const sinceMicros = rig.now;
    await peer.send(messages);
    const reasons = rig.events('rpc.drop', sinceMicros).map(({ body }) => body.why);
    rig.expect(`the reasons for dropping ${why} messages`, reasons, Array<string>(messages.length).fill(why));
  }
  await peer.send([peer.envelope('working', ['1', 9]), peer.envelope(STOPPING, 'soon', { n: 0 }), correct, correct]);
  rig.expect('the stops that n1 has heard of', rig.events('node.hear-stop').length, 0);
  rig.expect('the effects of one correct message among them', await rig.call(cell('a'), read), 1);
};

const calls: Step = async (rig) => {
  const peer = await startWithPeer(rig);
  const chainOf = (length: number): readonly string[] => Array.from({ length }, (_, nth) => `cell:waiting${nth}`);
  const due = { name: 'r', plannedBy: 1, failures: 0 };
  const correct = {
    actor: 'cell:a',
    request: 'r',
    operation: RUN,
    payload: rig.codes.payload(add),
    chain: [],
    hops: 0,
    timeoutMicros: 1_000_000,
  };
  const wrong = withEach(correct, {
    actor: [...NO_NAMES, 'a'],
    request: [...NO_NAMES, 'a b'],
    operation: NO_NAMES,
    chain: [undefined, 'cell:b', ['b'], chainOf(CALL_DEPTH_MAX + 1)],
    hops: [...NO_COUNTS, HOPS_MAX + 1],
    timeoutMicros: [...NO_COUNTS, INVOCATION_MICROS_MAX + 1],
    keyed: [null, ...withEach({ digest: 'd', caller: 'c' }, { digest: [undefined, 7], caller: [undefined, 7] })],
    reminder: [null, ...withEach(due, { name: NO_NAMES, plannedBy: NO_COUNTS, failures: NO_COUNTS })],
  });
  await expectEach(rig, peer, INVOKE, [...NO_OBJECTS, ...wrong], 'invalid-argument');
  await expectEach(rig, peer, INVOKE, [{ ...correct, chain: ['cell:b', 'cell:a'] }], 'reentrant');
  const atLimits = withEach(correct, { chain: [chainOf(CALL_DEPTH_MAX)], hops: [HOPS_MAX], timeoutMicros: [INVOCATION_MICROS_MAX] });
  const named = atLimits.map((call, nth) => ({ ...call, request: `r${nth}` }));
  await expectEach(rig, peer, INVOKE, named, 'ok');
  rig.expect('the effects of the correct calls', await rig.call(cell('a'), read), named.length);
};

const members: Step = async (rig) => {
  const peer = await startWithPeer(rig);
  const gone = { node: 'n7', life: 0 };
  const heartbeat = { sequence: 0, life: 0, version: 0, gone: [gone] };
  const wrong = withEach(heartbeat, {
    sequence: NO_COUNTS,
    life: NO_COUNTS,
    version: NO_COUNTS,
    gone: [
      undefined,
      [null],
      ...withEach(gone, { node: [7], life: NO_COUNTS }).map((one) => [one]),
      Array.from({ length: NODES_MAX + 1 }, () => gone),
    ],
  });
  const acknowledgements = (): number => peer.received.filter(({ k }) => k === HEARTBEAT_ACK).length;
  const notify = (kind: string, bodies: readonly unknown[]): Promise<void> =>
    peer.send(bodies.map((body) => peer.envelope(kind, body, { n: 0 })));
  await notify(HEARTBEAT, [...NO_OBJECTS, ...wrong]);
  await notify(HEARTBEAT_ACK, [
    ...NO_OBJECTS,
    ...withEach({ sequence: 1, life: 1, version: 1, to: 1 }, { sequence: NO_COUNTS, to: NO_COUNTS }),
  ]);
  rig.expect('the acknowledgements of malformed heartbeats', acknowledgements(), 0);
  await notify(HEARTBEAT, [heartbeat, { ...heartbeat, gone: Array.from({ length: NODES_MAX }, () => gone) }]);
  rig.expect('the acknowledgements of correct heartbeats', acknowledgements(), 2);
  const reasonsFor = async (bodies: readonly unknown[]): Promise<readonly string[]> => [
    ...new Set((await peer.request(JOIN, bodies)).map((response) => JSON.stringify(response))),
  ];
  const refusal = (why: string): readonly string[] => [JSON.stringify({ accepted: false, why })];
  rig.expect(
    'the responses to malformed joins',
    await reasonsFor([...NO_OBJECTS, ...withEach({}, { life: NO_COUNTS })]),
    refusal('not-member'),
  );
  rig.expect('the response to a node that is not registered', await reasonsFor([{ life: 1 }]), refusal('stale-life'));
};

const moves: Step = breaking({ 'single-activation-during-migration': 'a peer invents a move' }, async (rig) => {
  const peer = await startWithPeer(rig);
  const other = await RawPeer.start(rig, 'p2', 'n1');
  const move = { actor: 'cell:a', migration: 'm'.repeat(NAME_LENGTH_MAX), stateVersion: 0 };
  const noMigrations = [...NO_NAMES, 'm'.repeat(NAME_LENGTH_MAX + 1)];
  await expectEach(
    rig,
    peer,
    MIGRATE_PREPARE,
    [...NO_OBJECTS, ...withEach(move, { actor: NO_NAMES, migration: noMigrations })],
    'invalid-argument',
  );
  await expectEach(rig, peer, MIGRATE_PREPARE, [{ ...move, actor: 'unknown:a' }], 'not-found');
  await expectEach(rig, peer, MIGRATE_PREPARE, [move], 'ok');
  await expectEach(rig, peer, MIGRATE_PREPARE, [move], 'invalid-argument');
  await expectEach(rig, peer, MIGRATE_COMPLETE, [move], 'invalid-argument');
  await expectEach(rig, peer, MIGRATE_TRANSFER, withEach(move, { stateVersion: NO_COUNTS }), 'invalid-argument');
  for (const kind of [MIGRATE_TRANSFER, MIGRATE_COMPLETE, MIGRATE_ABORT]) await expectEach(rig, other, kind, [move], 'not-found');
  await expectEach(rig, peer, MIGRATE_ABORT, [move], 'ok');
  await expectEach(rig, peer, MIGRATE_TRANSFER, [move], 'not-found');
  const order = { operation: 'migrate', actor: 'cell:a', to: 'n2' };
  await expectEach(
    rig,
    peer,
    ADMIN,
    [...NO_OBJECTS, ...withEach(order, { operation: NO_NAMES, actor: NO_NAMES, to: NO_NAMES })],
    'invalid-argument',
  );

  // The source claims more commits than the store has.
  const ahead = { ...move, migration: 'ahead', stateVersion: 1 };
  for (const kind of [MIGRATE_PREPARE, MIGRATE_TRANSFER]) await expectEach(rig, peer, kind, [ahead], 'ok');
  rig.expect('whether an actor starts without its last commit', (await peer.request(MIGRATE_COMPLETE, [ahead]))[0]?.['up'] === true, false);
  rig.expect('a call afterwards', await rig.call(cell('a'), add), 1);
});

export const malformedMessages = drill({
  id: 'malformed-messages',
  summary: 'A peer sends every kind of message with wrong fields, and the node rejects each and goes on',
  steps: { envelopes, calls, members, moves },
});
