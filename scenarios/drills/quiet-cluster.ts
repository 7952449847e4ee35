/**
 * Without any trouble, each kind of work has a known price in transactions and messages. A change that adds a lookup, a retry or a poll leaves
 * every response right, so nothing else notices it. If it is meant to cost more, raise its price here.
 */
import type { Micros } from '../../src/core/ports.js';
import { SECOND } from '../../src/core/time.js';
import { LocalCaller } from '../../src/kelpie/calls/local-caller.js';
import { clusterServices } from '../../src/kelpie/cluster-services.js';
import { Migrations } from '../../src/kelpie/migration/migrations.js';
import { Reminders } from '../../src/kelpie/reminders/reminders.js';
import type { KelpieConfig } from '../../src/kelpie/settings/config.js';
import { REFRESH_ROUNDS } from '../../src/kelpie/tuning.js';
import { add, cell, type Code, nodeOf, read, RUN } from './rig/cells.js';
import { drill, type Step } from './rig/drill.js';
import { CONFIG, MOMENT_MICROS, type NodePlan, type Rig } from './rig/rig.js';
import { numbered } from '../shared/workloads/draw-operations.js';

/** No periodic work falls into a step. */
const STILL: Partial<KelpieConfig> = {
  leaseMicros: 30 * SECOND,
  leaseRenewMicros: 25 * SECOND,
  nodeListMicros: 25 * SECOND,
  reminderPollMicros: 60 * SECOND,
};
const NODES = numbered('n', 3);

/** The messages by which two processes first learn of each other do not count. */
async function expectPrice(
  rig: Rig,
  what: string,
  [transactions, messages]: readonly [number, number],
  work: () => Promise<unknown>,
): Promise<void> {
  await rig.sleep(MOMENT_MICROS);
  const before = rig.store.transactions;
  rig.wires.sent.length = 0;
  await work();
  await rig.sleep(MOMENT_MICROS);
  const greetings = rig.wires.sent.filter(({ kind }) => kind === 'unmet').length;
  rig.expectBetween(`the transactions of ${what}`, rig.store.transactions - before, 0, transactions);
  rig.expectBetween(`the messages of ${what}`, rig.wires.sent.length - 2 * greetings, 0, messages);
}

const calls: Step = async (rig) => {
  const plan: NodePlan = { config: STILL, services: () => [new Migrations()] };
  await rig.start(['n1', 'n2'], plan);
  const a = cell('a');
  const price = (what: string, most: readonly [number, number], work: () => Promise<unknown>): Promise<void> =>
    expectPrice(rig, what, most, work);
  rig.entries = ['n1'];
  await price('a first call: claim, load and commit', [3, 2], () => rig.call(a, add));
  await price('a write', [1, 2], () => rig.call(a, add));
  await price('a read', [0, 2], () => rig.call(a, read));
  await price('a read of a key', [1, 2], () => rig.call(a, (ctx) => ctx.kv.get('k')));
  await price('a write with an id: lookup and commit', [2, 2], () => rig.call(a, add, { requestId: 'r' }));
  await price('its repeat', [1, 2], () => rig.call(a, add, { requestId: 'r' }));
  await price("a read by the node's program", [0, 0], () =>
    rig.on('n1', () => new LocalCaller(rig.access('n1')).invoke(a, RUN, rig.codes.payload(read))),
  );
  await price('a first read through another node', [1, 2], () => rig.attempt('n2', a, read));
  await price('a call that the actor rejects, through that node', [0, 2], () =>
    rig.attempt('n2', a, () => Promise.reject(new Error('no'))),
  );
  await price('a second read through it', [0, 2], () => rig.attempt('n2', a, read));
  const nested =
    (code: Code): Code =>
    (ctx) =>
      rig.codes.call(ctx, a, code);
  await rig.call(cell('b'), read);
  await price('a first nested read: lookup, journal and commit', [3, 2], () => rig.call(cell('b'), nested(read)));
  await price('a nested read of an operation that has only read', [0, 2], () => rig.call(cell('b'), nested(read)));
  await price('a nested write: lookup, journal and two commits', [4, 2], () => rig.call(cell('b'), nested(add)));
  await price('a move, with a read of the nodes', [4, 8], () => rig.client.migrate(a, 'n2'));
  await price('the first write with an id after it', [2, 0], () => rig.attempt('n2', a, add, { requestId: 's' }));
  await price('the release of two actors', [2, 0], () => rig.deactivate('n1'));
  const crowd = numbered('crowd', 12).map(cell);
  const burst = (): Promise<unknown> =>
    rig.on('n1', () => Promise.all(crowd.map((actor) => rig.node('n1').invoke(actor, RUN, rig.codes.payload(nodeOf)))));
  await price('many first calls at once: shared claims, and a load for each', [2 + crowd.length, 0], burst);
  await price('a stop: shared releases, and the record of the node', [3, 4], () => rig.host('n1').stop());
  await price('a call of an actor that a stopped node has had', [2, 0], () => rig.attempt('n2', cell('b'), read));
};

const placement: Step = async (rig) => {
  const strategy = rig.random.pick(['least-loaded', 'round-robin'] as const);
  const config = { ...STILL, placement: strategy };
  await rig.start(NODES, { config });
  await rig.start(['n4'], { config, actors: () => [] });
  const actors = numbered('a', 6).map(cell);
  const placed: string[] = [];
  const placeAll = async (): Promise<void> => {
    for (const actor of actors) placed.push((await rig.attempt('n1', actor, nodeOf)) as string);
  };
  await expectPrice(
    rig,
    'new actors: lists of nodes, up to two claims and a load for each',
    [NODES.length + 2 * actors.length + 4, 8],
    placeAll,
  );
  rig.expect(['the nodes that placement chooses', strategy], placed.toSorted(), ['n1', 'n1', 'n2', 'n2', 'n3', 'n3']);
  const readAll = (): Promise<unknown> => Promise.all(actors.map((actor) => rig.attempt('n4', actor, nodeOf)));
  await expectPrice(
    rig,
    'first calls through a node without the type: the list, and a lookup for each',
    [1 + actors.length, 2 * actors.length],
    readAll,
  );
  await expectPrice(rig, 'further calls through it', [0, 2 * actors.length], readAll);
  await rig.host('n3').stop();
  const startMicros = rig.now;
  const later = await Promise.all([...actors, cell('x'), cell('y')].map((actor) => rig.attempt('n1', actor, nodeOf)));
  rig.expect('the nodes of all actors after a stop', [...new Set(later.map(String))].toSorted(), ['n1', 'n2']);
  rig.expectTime('the time of their calls', rig.now - startMicros, 0, 2 * MOMENT_MICROS);
};

const IDLE_MICROS: Micros = 8 * SECOND;
/** For periodic work that the prices leave out. */
const MARGIN = 1.15;

const idle: Step = async (rig) => {
  await rig.start(NODES, { services: () => clusterServices(NODES) });
  await Promise.all(numbered('a', 3).map((id) => rig.attempt('n1', cell(id), add)));
  await rig.until('there is a primary', () => rig.events('primary.elect')[0]);
  await rig.sleep(2 * SECOND);
  const times = (periodMicros: Micros): number => IDLE_MICROS / periodMicros + 1;
  const signsAndRenewals = (NODES.length + 1) * times(CONFIG.leaseRenewMicros);
  const views = NODES.length * times(REFRESH_ROUNDS * CONFIG.heartbeatMicros);
  // One node also searches what is new, and what it has found before.
  const polls = (NODES.length + 2) * times(CONFIG.reminderPollMicros);
  const heartbeats = 2 * NODES.length * (NODES.length - 1) * times(CONFIG.heartbeatMicros);
  const sinceMicros = rig.now;
  await expectPrice(rig, 'an idle cluster', [Math.floor(MARGIN * (signsAndRenewals + views + polls)), heartbeats], () =>
    rig.sleep(IDLE_MICROS),
  );
  const alarms = (
    [
      'heartbeat.late',
      'heartbeat.suspect',
      'node.avoid',
      'rpc.drop',
      'work.fail',
      'member.state',
      'primary.stepdown',
      'reminder.clock',
    ] as const
  ).filter((type) => rig.events(type, sinceMicros).length > 0);
  rig.expect('its alarms and changes', alarms, []);
};

const reminder: Step = async (rig) => {
  await rig.start(['n1'], { config: { ...STILL, reminderPollMicros: SECOND }, services: () => [new Reminders()] });
  await rig.call(cell('a'), (ctx) => ctx.reminders.set('r', { afterMicros: SECOND, payload: rig.codes.payload(add) }));
  await rig.until('the reminder fires', () => rig.events('reminder.fire')[0]);
  await rig.sleep(2 * SECOND);
  rig.expect(
    'the deliveries and the commits of one reminder',
    [rig.events('reminder.find').length, rig.events('commit.start').length],
    [1, 2],
  );
};

export const quietCluster = drill({
  id: 'quiet-cluster',
  summary: 'Without any fault, calls, moves, stops and idle time cost no more transactions and messages than they should',
  steps: { calls, placement, idle, reminder },
});
