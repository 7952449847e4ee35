/**
 * A stored record is damaged. Whatever needs it must fail with `corrupted` and leave it as it is, everything else must go on, and all must work
 * again once an operator has restored the record.
 */
import type { Bytes, NodeId } from '../../src/core/ports.js';
import { SECOND } from '../../src/core/time.js';
import { clusterServices } from '../../src/kelpie/cluster-services.js';
import { reminderKeys } from '../../src/kelpie/reminders/reminder-records.js';
import { ActorKeys, join, memberKeys, registryKeys, reminderIndexKeys, repeatPrefixes } from '../../src/kelpie/storage/keys.js';
import { chunkKey, encodeRecord, seal } from '../../src/kelpie/storage/sealed.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';
import { type ActorRef, requestId } from '../../src/kelpie/values/ids.js';
import { type Json, utf8 } from '../../src/kelpie/values/json.js';
import { keyText } from '../shared/audit/key-patterns.js';
import { add, cell, type Code, read } from './rig/cells.js';
import { breaking, drill, type Step } from './rig/drill.js';
import { CONFIG, MOMENT_MICROS, type NodePlan, type Rig, settled } from './rig/rig.js';
import { STATE_BYTES_MAX } from '../../src/kelpie/settings/limits.js';
import { CheckpointStore } from '../../src/kelpie/wal/checkpoint.js';

type Damage = (stored: Bytes) => Bytes | undefined;

const flipping =
  (at: number): Damage =>
  (stored) =>
    stored.map((byte, nth) => (nth === (at + stored.length) % stored.length ? byte ^ 2 : byte));

const OF_BYTES: readonly Damage[] = [flipping(-1), (stored) => stored.slice(0, -1), (stored) => join(stored, Uint8Array.of(0))];
const OF_VALUES: readonly Damage[] = [
  ...OF_BYTES,
  flipping(0),
  flipping(1),
  flipping(3),
  (stored) => stored.slice(0, 3),
  () => seal(utf8('{')).stored,
];
const OF_RECORDS: readonly Damage[] = [
  ...OF_VALUES,
  () => seal(utf8('7')).stored,
  () => seal(utf8('null')).stored,
  () => seal(utf8('{"a":"long text"}'), 8).stored,
  () => encodeRecord({}),
];
const OF_CHUNKS: readonly Damage[] = [...OF_BYTES, () => undefined];

/** Returns a function that restores the record. With `isKept`, it first checks that nobody has changed the damaged one. */
async function damage(rig: Rig, key: Bytes, how: Damage, isKept = true): Promise<() => Promise<void>> {
  const stored = await rig.store.get(key);
  if (stored === undefined) throw new Error(`the store has no key ${keyText(key)}`);
  const damaged = how(stored);
  await rig.store.set(key, damaged);
  return async () => {
    const isSame = (await rig.store.get(key))?.join() === damaged?.join();
    if (isKept) rig.expect(['whether a damaged record is left as it is', keyText(key)], isSame, true);
    if (isSame) await rig.store.set(key, stored);
  };
}

const LONG = 'a value that needs several chunks';

const values: Step = async (rig) => {
  await rig.start(['n1'], { capacities: { chunkBytes: 16 } });
  const fill: Code = async (ctx, { argument }) => {
    await ctx.kv.set('key', argument);
    return (ctx.state = argument);
  };
  // Code that catches the failure of a read must not commit what it has concluded from that.
  const readKey: Code = (ctx) => ctx.kv.get('key').catch(() => 'missing');
  const readRange: Code = async (ctx) => (await ctx.kv.range('a', 'z'))[0]?.value;
  const outcome = (keys: ActorKeys): Bytes => keys.outcome(0, requestId('fill'));
  const places: readonly (readonly [(keys: ActorKeys) => Bytes, Json, readonly Damage[], Code])[] = [
    [(keys) => keys.state, 1, OF_VALUES, read],
    [(keys) => keys.state, LONG, OF_VALUES, read],
    [(keys) => chunkKey(keys.stateChunks, 1), LONG, OF_CHUNKS, read],
    [(keys) => keys.kvKey('key'), 1, OF_VALUES.slice(0, -1), readKey],
    [(keys) => chunkKey(keys.kvChunksOf('key'), 0), LONG, OF_CHUNKS, readRange],
    [(keys) => keys.head, 1, OF_RECORDS, read],
    [outcome, 1, OF_VALUES, fill],
  ];
  const cases = places
    .flatMap(([keyOf, argument, damages, code]) =>
      rig.random
        .shuffle(damages)
        .slice(0, 4)
        .map((how) => ({ keyOf, argument, how, code })),
    )
    .map((one, nth) => ({ ...one, actor: cell(`a${nth}`) }));
  const useAll = (): Promise<readonly Json[]> =>
    Promise.all(cases.map(({ actor, code, argument }) => rig.call(actor, code, code === fill ? { argument, requestId: 'fill' } : {})));
  await Promise.all(cases.map(({ actor, argument }) => rig.call(actor, fill, { argument, requestId: 'fill' })));
  await rig.deactivate('n1');
  const repairs = await Promise.all(cases.map(({ actor, keyOf, how }) => damage(rig, keyOf(new ActorKeys(actor.key)), how)));
  rig.expect('the calls that need damaged values', [...new Set(await useAll())], ['error corrupted']);
  await Promise.all(repairs.map((repair) => repair()));
  rig.expect(
    'the same calls after the repair',
    await useAll(),
    cases.map(({ argument }) => argument),
  );
};

const NODES = ['n1', 'n2', 'n3'];
const VICTIM = cell('b');
const BYSTANDERS = [cell('a'), cell('c')];
const MEMBER: NodePlan = { services: () => clusterServices(NODES) };

const addToAll = (rig: Rig, node: NodeId, actors: readonly ActorRef[]): Promise<readonly Json[]> =>
  Promise.all(actors.map((actor) => rig.attempt(node, actor, add)));

/** One transaction works on the damaged actor and on its neighbours. */
const ofOwnership =
  (work: (rig: Rig) => Promise<unknown>, plan: NodePlan = {}): Step =>
  async (rig) => {
    await rig.start(plan === MEMBER ? NODES : ['n1', 'n2'], plan);
    await addToAll(rig, 'n1', [VICTIM, ...BYSTANDERS]);
    const { placement, lease } = new ActorKeys(VICTIM.key);
    const key = rig.random.pick([placement, lease, lease]);
    const repair = await damage(rig, key, rig.random.pick(OF_RECORDS));
    await work(rig);
    const startMicros = rig.now;
    rig.expect('the calls of the other actors', await addToAll(rig, 'n2', BYSTANDERS), [2, 2]);
    rig.expectTime('their time', rig.now - startMicros, 0, MOMENT_MICROS);
    rig.expect('a call of the damaged actor', await rig.attempt('n2', VICTIM, add), 'error corrupted');
    await repair();
    rig.entries = ['n2'];
    rig.expect('a call after the repair', await rig.call(VICTIM, add), 2);
  };

const renewal = ofOwnership(async (rig) => {
  await rig.sleep(CONFIG.leaseMicros + SECOND);
  rig.expect('the actors that lose their lease', rig.events('activate.drop').filter(({ body }) => body.actor !== VICTIM.key).length, 0);
  rig.expectBetween('the renewals of a damaged lease', rig.events('lease.damaged').length, 0, CONFIG.leaseMicros / CONFIG.leaseRenewMicros);
});
const release = ofOwnership((rig) => rig.deactivate('n1'));
const sweep = ofOwnership((rig) => rig.restart('n1').then(() => rig.sleep(MOMENT_MICROS)));
const failover = ofOwnership(async (rig) => {
  await rig.until('all nodes are members', () => rig.events('member.join').length === NODES.length);
  rig.host('n1').crash();
  await rig.until('the failover has ended', () => rig.events('failover.done')[0]);
}, MEMBER);

const withoutLease: Step = async (rig) => {
  await rig.start(['n1', 'n2']);
  await rig.attempt('n1', VICTIM, add);
  const repair = await damage(rig, new ActorKeys(VICTIM.key).lease, () => undefined);
  rig.expect('a call of an actor that is placed without a lease', await rig.attempt('n2', VICTIM, add), 'error corrupted');
  await repair();
  rig.expect('a call after the repair', await rig.attempt('n2', VICTIM, add), 2);
};

/** A journal is kept 24 times as long. */
const KEPT_MICROS = SECOND / 5;

/** The work that no caller waits for must pass over records that it cannot read. */
const background: Step = async (rig) => {
  await rig.start(NODES, { ...MEMBER, config: { placement: 'least-loaded', nodeListMicros: 0, outcomeKeptMicros: KEPT_MICROS } });
  const remind: Code = (ctx) => ctx.reminders.set('r', { afterMicros: SECOND, payload: rig.codes.payload(add) });
  const failAfterCall: Code = async (ctx) => {
    await rig.codes.call(ctx, cell('called'), add);
    throw new KelpieError('invalid-argument', 'the request fails after its call');
  };
  const ofDue = cell('b1');
  const ofRecord = cell('b2');
  const ofExpiry = cell('b3');
  await Promise.all([...BYSTANDERS, ofDue, ofRecord].map((actor) => rig.call(actor, remind)));
  await Promise.all([...BYSTANDERS, ofExpiry].map((actor) => rig.call(actor, failAfterCall, { requestId: `fails-${actor.id}` })));
  await rig.call(ofExpiry, add);
  const keyOf = async (prefix: string, { key }: ActorRef): Promise<Bytes> =>
    (await rig.store.keys(prefix)).find((one) => keyText(one).includes(key)) ?? utf8(prefix);
  const kept = [
    await keyOf(reminderIndexKeys.duePrefix, ofDue),
    reminderKeys.record({ keys: new ActorKeys(ofRecord.key) }, 'r'),
    new ActorKeys(ofExpiry.key).expiry,
    await keyOf(repeatPrefixes.JOURNALS, ofExpiry),
    rig.random.pick([memberKeys.cluster, memberKeys.member('n2')]),
  ];
  const rewritten = [reminderKeys.clock, registryKeys.presence('n2')];
  const repairs = await Promise.all(
    [...kept, ...rewritten].map((key) => damage(rig, key, rig.random.pick(OF_RECORDS), kept.includes(key))),
  );
  await rig.sleep(9 * SECOND);
  const readAll = (actors: readonly ActorRef[]): Promise<readonly Json[]> => Promise.all(actors.map((actor) => rig.call(actor, read)));
  const left = [...(await rig.store.keys('kelpie/expiry/actors/')), ...(await rig.store.keys(repeatPrefixes.JOURNALS))].map(keyText);
  rig.expect(
    'what has not expired of the other actors',
    left.filter((key) => BYSTANDERS.some((actor) => key.includes(`${actor.key}/`) || key.endsWith(actor.key))),
    [],
  );
  rig.expect('the firings of intact and of damaged reminders', await readAll([...BYSTANDERS, ofDue, ofRecord]), [1, 1, 0, 0]);
  rig.expect('the nodes that report the damaged view', new Set(rig.events('member.blocked').map(({ node }) => node)).size, NODES.length);
  const sinceMicros = rig.now;
  await Promise.all(repairs.map((repair) => repair()));
  await rig.until(
    'the repaired reminders fire',
    () => new Set(rig.events('reminder.fire', sinceMicros).map(({ body }) => body.actor)).size === 2,
  );
  rig.expect('the firings after the repair', await readAll([ofDue, ofRecord]), [1, 1]);
};

const ofNode: Step = async (rig) => {
  await rig.start(['n1', 'n2'], { config: { placement: 'least-loaded', nodeListMicros: 0 } });
  await addToAll(rig, 'n1', [cell('x'), cell('y')]);
  const repair = await damage(rig, registryKeys.node('n2'), rig.random.pick(OF_RECORDS));
  rig.expect('new actors beside a node whose record is damaged', await addToAll(rig, 'n1', BYSTANDERS), [1, 1]);
  await rig.deactivate('n2');
  rig.expect(
    'the releases that fail on that node',
    rig.events('claim.release-fail').map(({ body }) => body.code),
    ['corrupted'],
  );
  await repair();
  rig.expect('calls after the repair', await addToAll(rig, 'n2', [cell('x'), cell('y')]), [2, 2]);
};

const checkpoints: Step = breaking(
  {
    'checkpoint-atomicity': 'files get wrong names',
    'sequence-gap-free': 'files get wrong names',
    'checkpoint-state-consistency': 'the first checkpoint has the number 0',
  },
  async (rig) => {
    const { disk, tracer } = rig.platform;
    const directory = `checkpoints-${rig.now}`;
    const open = (keep = 2): CheckpointStore => new CheckpointStore(disk, tracer, { directory, keep });
    const restored = (): Promise<Json> => settled(async () => (await open().restore())?.state);
    const store = open();
    const save = (sequence: number, state = `state ${sequence}`): Promise<Json> => settled(() => store.save({ sequence, state }));
    for (const sequence of [0, 9, 10]) await save(sequence);
    const mistakes = [await settled(() => open(0)), await save(10), await save(10.5), await save(11, 'x'.repeat(STATE_BYTES_MAX))];
    rig.expect('wrong uses of checkpoints', mistakes, [...Array<string>(3).fill('error invalid-argument'), 'error too-large']);
    const [older = '', newest = ''] = (await disk.list(directory)).map((name) => `${directory}/${name}`).toSorted();
    const seen = [await restored()];
    rig.troubles.begin('disk', 'renames checkpoints');
    await disk.rename(newest, newest.replace('10.', '12.'));
    seen.push(await restored());
    await disk.rename(older, newest);
    seen.push(await restored());
    await save(13);
    rig.expect(
      'what is restored as files get wrong names, and after a new one',
      [...seen, await restored()],
      ['state 10', 'state 9', 'error corrupted', 'state 13'],
    );
  },
);

export const damagedRecords = drill({
  id: 'damaged-records',
  summary: 'Stored records are damaged and restored, and only the work that needs them fails meanwhile',
  steps: { values, renewal, release, sweep, failover, 'without a lease': withoutLease, background, 'of a node': ofNode, checkpoints },
});
