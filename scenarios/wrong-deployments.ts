/** The mistakes of operators: two processes under one name, another store, and code that does not fit what is stored. */
import type { Micros } from '../src/core/ports.js';
import { SECOND } from '../src/core/time.js';
import type { ActorType } from '../src/kelpie/actor/actor.js';
import { Membership } from '../src/kelpie/membership/membership.js';
import { StoreCheck } from '../src/kelpie/membership/store-check.js';
import { Reminders } from '../src/kelpie/reminders/reminders.js';
import type { Home } from '../src/kelpie/runtime.js';
import { registryKeys } from '../src/kelpie/storage/keys.js';
import type { Json } from '../src/kelpie/values/json.js';
import { add, cell, nodeOf, read } from './drills/cells.js';
import { drill, type Step } from './drills/drill.js';
import { CONFIG, MOMENT_MICROS, type NodePlan, type Rig } from './drills/rig.js';
import { nodeRecord } from '../src/kelpie/storage/records.js';

const { leaseMicros, leaseRenewMicros } = CONFIG;
const ACTOR = cell('a');

const asN1 = (home: Home): NodePlan => ({ home, platform: (given) => ({ ...given, node: 'n1' }) });

/** Starts a further process under the name n1, and resolves to the time until it has registered. */
async function startNamesake(rig: Rig, host: string, home: Home): Promise<Micros> {
  const startMicros = rig.now;
  await rig.start([host], asN1(home));
  return rig.now - startMicros;
}

const namesakes: Step = async (rig) => {
  await rig.start(['n1']);
  await rig.attempt('n1', ACTOR, add);
  rig.host('n1').crash();
  const expectAtOnce = async (what: string, host: string, home: Home): Promise<void> =>
    rig.expectBetween(`the start ${what}`, await startNamesake(rig, host, home), 0, MOMENT_MICROS);
  await expectAtOnce('in the directory of an earlier release', 'n2', { id: 'first', isUsed: true });
  rig.host('n2').crash();
  await expectAtOnce('in the same directory', 'n2', { id: 'first', isUsed: true });
  await rig.sleep(MOMENT_MICROS);
  rig.expect('the placements that earlier incarnations have left', (await rig.store.keys(registryKeys.heldBy('n1').begin)).length, 0);
  await rig.host('n2').stop();
  await expectAtOnce('elsewhere, after a stop', 'n3', { id: 'second', isUsed: false });
  await rig.attempt('n3', ACTOR, add);

  const sinceMicros = rig.now;
  const waiting = startNamesake(rig, 'n4', { id: 'third', isUsed: rig.random.chance(1, 2) });
  await rig.sleep(leaseMicros + 2 * SECOND);
  rig.expect('the registrations beside a living process', rig.events('node.register', sinceMicros).length, 0);
  rig.host('n3').pause();
  const pauseMicros = rig.now;
  await waiting;
  rig.expectBetween('the wait for a silent process', rig.now - pauseMicros, leaseMicros - leaseRenewMicros, leaseMicros + 2.5 * SECOND);
  rig.expect('a call on its successor', await rig.attempt('n4', ACTOR, add), 3);
  rig.host('n3').resume();
  rig.expect('a call on the process that was replaced', await rig.attempt('n3', ACTOR, add), 'error node-unavailable');
  await rig.host('n3').stop();
  rig.expect('a new actor on the successor, after the other has stopped', await rig.attempt('n4', cell('b'), add), 1);
  rig.expect(
    'whether it is still listed',
    await rig.on('n4', () =>
      rig
        .access('n4')
        .nodes.refresh(true)
        .then(() => rig.access('n4').nodes.answers('n1', ACTOR)),
    ),
    true,
  );
};

const replacedMember: Step = async (rig) => {
  const services = (): readonly Membership[] => [new Membership()];
  await rig.start(['n1'], { home: { id: 'first', isUsed: false }, services });
  await rig.until('it is a member', () => rig.events('member.join')[0]);
  rig.host('n1').pause();
  await rig.start(['n2'], { ...asN1({ id: 'second', isUsed: false }), services });
  await rig.until('its successor is a member', () => rig.events('member.join')[1]);
  rig.host('n1').resume();
  await rig.until('the first process stops', () => rig.events('node.leave')[0]);
  rig.expect(
    'whether it knows why, and a call on its successor',
    [rig.node('n1').wasReplaced, await rig.attempt('n2', ACTOR, add)],
    [true, 1],
  );
};

/** Early releases show no sign of life but the renewals of their leases. */
const oldMember: Step = async (rig) => {
  const services = (): readonly Membership[] => [new Membership()];
  rig.store.onCommit = async ({ node, keys, send }) => {
    if (node !== 'n1' || !keys.every((key) => key.includes('/presence/'))) return send();
    await new Promise(() => {});
  };
  await rig.start(['n1'], { services });
  await rig.attempt('n1', ACTOR, add);
  await rig.store.set(registryKeys.presence('n1'), undefined);
  rig.wires.drops = () => true;
  await rig.start(['n2'], { services });
  await rig.sleep(leaseMicros + 3 * SECOND);
  rig.expect('the takeovers from a member that renews its leases', rig.events('primary.takeover').length, 0);
  rig.host('n1').crash();
  await rig.until('the cluster is taken over', () => rig.events('failover.done')[0]);
  rig.expect('a call of its actor', await rig.attempt('n2', ACTOR, add), 2);
};

const otherStore: Step = async (rig) => {
  let servedMicros: Json = 0;
  await rig.startPeer('p1', (rpc) => rpc.handle('registration', () => ({ boot: 'another', servedMicros })));
  const checks = [new StoreCheck(['n2']), new StoreCheck(['n1']), new StoreCheck(['p1'])];
  for (const [nth, check] of checks.slice(0, 2).entries()) await rig.start([`n${nth + 1}`], { services: () => [check] });
  rig.store.cutOff.add('n1');
  await rig.sleep(1.5 * SECOND);
  rig.store.cutOff.clear();
  await rig.sleep(10 * SECOND);
  const asked = (): number => rig.wires.sent.filter(({ kind }) => kind === 'registration').length;
  const before = asked();
  await rig.sleep(2.5 * SECOND);
  rig.expect('further checks and alarms between nodes with one store', [asked() - before, rig.events('node.other-store').length], [0, 0]);

  servedMicros = null;
  await rig.start(['n3'], { services: () => checks.slice(2) });
  servedMicros = SECOND;
  const first = await rig.until('the node finds the other store', () => rig.events('node.other-store')[0]);
  rig.expect('whether a node yields to a peer that has served for less time', first.body.yields, false);
  servedMicros = 5 * SECOND;
  await rig.until('it stops for one that has served for longer', () => rig.events('node.leave')[0]);
  rig.expect('the peer that it names', checks[2]?.yieldedTo ?? null, 'p1');
};

/** The signs that a node has lost its store. If one is missing, the time of service decides. */
const SIGNS = ['knowsPeer', 'hadActors', 'isKnown', 'peerHadActors', 'isCopy'] as const;

/** The node without the data has served for longer. */
const lostStore =
  (hasData: boolean, missing?: (typeof SIGNS)[number]): Step =>
  async (rig) => {
    const sign = (name: (typeof SIGNS)[number], usual: boolean): boolean => usual !== (name === missing);
    const earlier = sign('knowsPeer', hasData) ? 'p1' : 'n9';
    await rig.start([earlier]);
    if (sign('hadActors', hasData)) await rig.call(ACTOR, add);
    await rig.host(earlier).stop();
    const response = {
      boot: sign('isKnown', !hasData) ? 'another' : null,
      hadActors: sign('peerHadActors', !hasData),
      ownBoot: sign('isCopy', false) ? (nodeRecord.decode(await rig.store.get(registryKeys.node('p1')), 'p1')?.boot ?? null) : 'new',
      servedMicros: hasData ? 60 * SECOND : -1,
    };
    await rig.startPeer('p1', (rpc) => rpc.handle('registration', () => response));
    rig.launchNode('n1', { services: () => [new StoreCheck(['p1'])] });
    const { body } = await rig.until('the node finds the other store', () => rig.events('node.other-store')[0]);
    rig.expect('whether the node yields', body.yields, hasData === (missing !== undefined));
  };

/** The stores have never met. The one without actors yields, whichever node has served for longer. */
const strangers =
  (hasActors: boolean, peerHasActors: boolean): Step =>
  async (rig) => {
    await rig.start(['n9']);
    if (hasActors) await rig.call(ACTOR, add);
    await rig.host('n9').stop();
    const isFirst = hasActors === peerHasActors ? rig.random.chance(1, 2) : !hasActors;
    const response = { boot: null, hadActors: false, hasActors: peerHasActors, ownBoot: 'new', servedMicros: isFirst ? -1 : 60 * SECOND };
    await rig.startPeer('p1', (rpc) => rpc.handle('registration', () => response));
    rig.launchNode('n1', { services: () => [new StoreCheck(['p1'])] });
    const { body } = await rig.until('the node finds the other store', () => rig.events('node.other-store')[0]);
    rig.expect('whether the node yields', body.yields, hasActors === peerHasActors ? !isFirst : peerHasActors);
  };

const LOST_STORES = Object.fromEntries([
  ['own store empty', strangers(false, true)] as const,
  ['store of the peer empty', strangers(true, false)] as const,
  ['both stores empty', strangers(false, false)] as const,
  ...[undefined, ...SIGNS].map((missing) => [`store of the peer lost, but for ${missing ?? 'nothing'}`, lostStore(true, missing)] as const),
  ...[undefined, ...SIGNS.slice(0, -1)].map(
    (missing) => [`own store lost, but for ${missing ?? 'nothing'}`, lostStore(false, missing)] as const,
  ),
]);

const versions: Step = async (rig) => {
  let migrations = 0;
  const withCode = (more: Partial<ActorType>): NodePlan => ({
    actors: (cells) => cells.map((type) => ({ ...type, ...more })),
    services: () => [new Reminders()],
  });
  const migrate = (state: unknown, from: number): unknown => [migrations++, Number(state) + 10 * from][1];
  await rig.start(['n1'], withCode({ version: 1 }));
  await rig.call(ACTOR, add);
  const unusable = [{ version: 2 }, { version: 2, migrate: () => undefined }, { version: 2, migrate: () => JSON.parse('{') as unknown }];
  for (const code of unusable) {
    await rig.restart('n1', withCode(code));
    rig.expect('a call whose state cannot be migrated', await rig.attempt('n1', ACTOR, add), 'error actor-error');
  }
  await rig.restart('n1', withCode({ version: 2, migrate }));
  await rig.call(ACTOR, (ctx) => ctx.kv.set('only a key', 1));
  await rig.restart('n1', withCode({ version: 1 }));
  rig.expect('the state for the old code, after new code has left it alone', await rig.attempt('n1', ACTOR, read), 1);
  await rig.restart('n1', withCode({ version: 2, migrate }));
  rig.expect('the migrated state', await rig.call(ACTOR, add), 12);
  migrations = 0;
  await rig.restart('n1', withCode({ version: 2, migrate }));
  rig.expect('the state, and its further migrations, after a restart', [await rig.call(ACTOR, add), migrations], [13, 0]);
  await rig.host('n1').stop();
  await rig.start(['n1'], withCode({ version: 1 }));
  rig.expect('a call on old code', await rig.attempt('n1', ACTOR, add), 'error node-unavailable');
  await rig.start(['n2'], withCode({ version: 2, migrate }));
  rig.entries = ['n1'];
  rig.expect('the same call once a node has the new code', await rig.call(ACTOR, add), 14);
};

/** A node that is full keeps no new actor for itself. */
const fullNode: Step = async (rig) => {
  await rig.start(['n1'], { config: { capacity: 1, nodeListMicros: 0 } });
  await rig.start(['n2']);
  const placed = [await rig.attempt('n1', ACTOR, nodeOf), await rig.attempt('n1', cell('b'), nodeOf)];
  await rig.deactivate('n1');
  rig.expect(
    'the nodes of new actors, before and after there is room again',
    [...placed, await rig.attempt('n1', cell('c'), nodeOf)],
    ['n1', 'n2', 'n1'],
  );
};

const withoutHook: Step = async (rig) => {
  const plan: NodePlan = { services: () => [new Reminders()] };
  await rig.start(['n1'], plan);
  await rig.call(ACTOR, (ctx) => ctx.reminders.set('r', { afterMicros: SECOND, payload: rig.codes.payload(add) }));
  const withoutOnReminder = (type: ActorType): ActorType => ({
    ...type,
    create(actor) {
      const { initialState, invoke } = type.create(actor);
      return { initialState, invoke };
    },
  });
  await rig.restart('n1', { ...plan, actors: (cells) => cells.map(withoutOnReminder) });
  await rig.until('the reminder fails', () => rig.events('reminder.fail')[0]);
  await rig.restart('n1', plan);
  await rig.until('it fires on code that has the hook again', () => rig.events('reminder.fire')[0]);
  rig.expect('its effects', await rig.call(ACTOR, read), 1);
};

export const wrongDeployments = drill({
  id: 'wrong-deployments',
  summary: 'Two processes have one name, a peer has another store, and new code cannot use what old code has stored',
  steps: {
    namesakes,
    'replaced member': replacedMember,
    'old member': oldMember,
    'other store': otherStore,
    ...LOST_STORES,
    versions,
    'full node': fullNode,
    'without a hook': withoutHook,
  },
});
