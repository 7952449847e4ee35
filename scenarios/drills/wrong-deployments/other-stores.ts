/** The steps of `wrong-deployments` in which a node and its peer may use different stores. */
import { type Database, DatabaseError, databaseErrorCode } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import { StoreCheck } from '../../../src/kelpie/membership/store-check.js';
import type { NodeService } from '../../../src/kelpie/node-service.js';
import { registryKeys } from '../../../src/kelpie/storage/keys.js';
import { nodeRecord } from '../../../src/kelpie/storage/records.js';
import type { Json } from '../../../src/kelpie/values/json.js';
import { STORE_CHECK_PAUSE_MICROS } from '../../../src/kelpie/tuning.js';
import { add, cell } from '../rig/cells.js';
import { breaking, type Step } from '../rig/drill.js';
import type { NodePlan } from '../rig/rig.js';
import { overriding } from '../rig/store.js';

const ACTOR = cell('a');

const otherStore: Step = async (rig) => {
  let servedMicros: Json = 0;
  await rig.startPeer('p1', (rpc) => rpc.handle('registration', () => ({ boot: 'another', servedMicros })));
  const checks = [new StoreCheck(['n2']), new StoreCheck(['n1']), new StoreCheck(['p1'])];
  for (const [nth, check] of checks.slice(0, 2).entries()) await rig.start([`n${nth + 1}`], { services: () => [check] });
  rig.store.cutOff.add('n1');
  await rig.sleep(1.5 * SECOND);
  rig.store.cutOff.clear();
  await rig.sleep(6 * SECOND + 2 * STORE_CHECK_PAUSE_MICROS);
  const asked = (): number => rig.wires.sent.filter(({ kind }) => kind === 'registration').length;
  const before = asked();
  await rig.sleep(1.25 * STORE_CHECK_PAUSE_MICROS);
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

/**
 * A check against p1. Each of its transactions takes the next item of the script, and fails if that says so. It reads in these orders:
 * - at its start: the actors;
 * - to compare: its own registration, that of the peer, the actors if it has not read them yet, and the actors again if it had none;
 * - to respond: the registration of the peer, its own, and the actors again if it had none.
 */
function checkWith(script: ('fails' | 'works')[]): NodeService {
  const check = new StoreCheck(['p1']);
  const scripted = (database: Database): Database =>
    overriding(database, {
      transaction(options) {
        if (script.shift() === 'fails') throw new DatabaseError(databaseErrorCode.transactionTimedOut, 'the database cannot be reached');
        return database.transaction(options);
      },
    });
  return overriding<NodeService>(check, {
    prepare(access) {
      const platform = { ...access.runtime.platform, database: scripted(access.runtime.platform.database) };
      return check.prepare({ ...access, runtime: overriding(access.runtime, { platform }) });
    },
  });
}

/** A node that cannot read whether it has started with actors must not conclude that it has lost its store. */
const unreadActors: Step = async (rig) => {
  await rig.start(['n9']);
  await rig.call(ACTOR, add);
  await rig.host('n9').stop();
  const response = { boot: 'another', hadActors: true, hasActors: true, ownBoot: 'new', servedMicros: -1 };
  await rig.startPeer('p1', (rpc) => rpc.handle('registration', () => response));
  rig.launchNode('n1', { services: () => [checkWith(['fails', 'works', 'works', 'fails'])] });
  const { body } = await rig.until('the node finds the other store', () => rig.events('node.other-store')[0]);
  rig.expect('whether it yields to a later peer', body.yields, false);
};

/** A node tells its peers whether it has started with actors, and whether it has some now. It judges itself by the same facts, once it has read them all. */
const firstActor: Step = async (rig) => {
  let response: Json = null;
  const peer = await rig.startPeer('p1', (rpc) => rpc.handle('registration', () => response));
  const script: ('fails' | 'works')[] = [];
  const plan: NodePlan = { services: () => [checkWith(script)] };
  const told = async (): Promise<Json> => {
    const reply = await rig.on('p1', () => peer.request('n1', 'registration', null, SECOND));
    const { hadActors = null, hasActors = null } = (reply.kind === 'reply' ? (reply.body ?? {}) : {}) as Readonly<Record<string, Json>>;
    return [hadActors, hasActors];
  };
  await rig.start(['n1'], plan);
  rig.expect('what a new node tells', await told(), [false, false]);
  await rig.call(ACTOR, add);
  rig.expect('what it tells after its first call', await told(), [false, true]);
  script.push('fails', 'works', 'works', 'works', 'fails', 'works');
  rig.expect('what it tells without one of the registrations', [await told(), await told()].flat(), [null, null, null, null]);
  script.push('works', 'works', 'fails');
  response = { boot: null, hadActors: false, hasActors: false, ownBoot: 'new', servedMicros: 60 * SECOND };
  const { body } = await rig.until('the node finds the other store', () => rig.events('node.other-store')[0]);
  rig.expect('whether it yields to an older peer without actors', body.yields, false);
  await rig.host('n1').stop();
  await rig.start(['n1'], plan);
  rig.expect('what it tells after a restart', await told(), [true, true]);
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

const STOPS = { 'alarms-match-troubles': 'a node stops unasked when its cluster uses another store' };

export const STORE_STEPS: Readonly<Record<string, Step>> = Object.fromEntries(
  Object.entries({ 'other store': otherStore, ...LOST_STORES, 'first actor': firstActor, 'unread actors': unreadActors }).map(
    ([name, step]) => [name, breaking(STOPS, step)],
  ),
);
