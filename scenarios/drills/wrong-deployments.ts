/** The mistakes of operators: two processes under one name, another store, and code that does not fit what is stored. */
import type { Micros } from '../../src/core/ports.js';
import { SECOND } from '../../src/core/time.js';
import type { ActorType } from '../../src/kelpie/actor/actor.js';
import { Membership } from '../../src/kelpie/membership/membership.js';
import { Reminders } from '../../src/kelpie/reminders/reminders.js';
import type { Home } from '../../src/kelpie/runtime.js';
import { registryKeys } from '../../src/kelpie/storage/keys.js';
import { RETRY_PAUSE } from '../../src/kelpie/tuning.js';
import { add, cell, nodeOf, read } from './rig/cells.js';
import { breaking, drill, type Step } from './rig/drill.js';
import { CONFIG, MOMENT_MICROS, type NodePlan, type Rig } from './rig/rig.js';
import { STORE_STEPS } from './wrong-deployments/other-stores.js';

const { leaseMicros, leaseRenewMicros } = CONFIG;
const ACTOR = cell('a');

const asN1 = (home: Home): NodePlan => ({ home, platform: (given) => ({ ...given, node: 'n1' }) });

/** Starts a further process under the name n1, and resolves to the time until it has registered. */
async function startNamesake(rig: Rig, host: string, home: Home): Promise<Micros> {
  const startMicros = rig.now;
  await rig.start([host], asN1(home));
  return rig.now - startMicros;
}

const namesakes: Step = breaking({ 'alarms-match-troubles': 'a process cannot register while its namesake lives' }, async (rig) => {
  await rig.start(['n1']);
  await rig.attempt('n1', ACTOR, add);
  rig.host('n1').crash();
  const expectAtOnce = async (what: string, host: string, home: Home): Promise<void> =>
    rig.expectTime(`the start ${what}`, await startNamesake(rig, host, home), 0, MOMENT_MICROS);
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
  rig.expectTime(
    'the wait for a silent process',
    rig.now - pauseMicros,
    leaseMicros - leaseRenewMicros,
    leaseMicros + 2.5 * RETRY_PAUSE.max,
  );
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
});

const replacedMember: Step = breaking(
  {
    'alarms-match-troubles': 'a process cannot register while its namesake lives',
    'join-atomicity': 'the host n2 is the member n1',
    'membership-consistency': 'the host n2 is the member n1',
  },
  async (rig) => {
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
  },
);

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

/** The process may live for less time than a service, a call and a hook would take. The node must still shut down gracefully. */
const shortStop: Step = breaking({ 'waits-are-kept': 'stopMicrosMax shortens drainMicros' }, async (rig) => {
  const limitMicros = 2 * SECOND;
  let drainsUntilMicros = 0;
  const drain = (endMicros: Micros): Promise<void> => {
    const { clock } = rig.access('n1').runtime.platform;
    const micros = endMicros - clock.monotonicMicros();
    drainsUntilMicros = rig.now + micros;
    return clock.sleep(micros);
  };
  rig.codes.onDeactivate = (_, { clock }) => clock.sleep(limitMicros);
  await rig.start(['n1'], { stopMicrosMax: limitMicros, services: () => [{ name: 'slow', drain }] });
  await rig.call(cell('resting'), add);
  const ended = rig.call(ACTOR, (_, { clock }) => clock.sleep(2 * limitMicros), { deadlineMicros: limitMicros });
  await rig.sleep(MOMENT_MICROS);
  const startMicros = rig.now;
  await rig.host('n1').stop();
  rig.expectTime('the time of the stop', rig.now - startMicros, 0, limitMicros);
  rig.expectTime('the time that its service gets', drainsUntilMicros - startMicros, 0, limitMicros / 2);
  rig.expect('whether it accepts calls until then', rig.events('node.stop', drainsUntilMicros - 1_000).length === 1, true);
  rig.expect('whether it has left the registry', rig.events('node.leave')[0]?.body.recorded ?? null, true);
  await ended;
});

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
    ...STORE_STEPS,
    'short stop': shortStop,
    versions,
    'full node': fullNode,
    'without a hook': withoutHook,
  },
});
