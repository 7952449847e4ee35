/** Hooks that wait for actors which wait for them. Each must end soon, and each call of a hook must take effect once. */
import type { Micros, NodeId } from '../../src/core/ports.js';
import { SECOND } from '../../src/core/time.js';
import { INVOKE } from '../../src/kelpie/calls/call-messages.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';
import type { Json } from '../../src/kelpie/values/json.js';
import { add, cell, type CellContext, type Code, read, RUN } from './rig/cells.js';
import { drill, type Step } from './rig/drill.js';
import { CONFIG, MOMENT_MICROS, type Rig, settled } from './rig/rig.js';

/** The state of a cell that has not said goodbye yet. Each goodbye that it gets adds 1. */
const PRESENT = 100;
const CYCLE = 'unknown reentrant';
const SOON_MICROS = CONFIG.drainMicros / 2;

/** Activates each cell on its node. Its `onDeactivate` runs the farewell, once all hooks have begun, until that has committed. */
async function enter(rig: Rig, homes: Readonly<Record<string, NodeId>>, farewell: Code): Promise<void> {
  rig.codes.onDeactivate = async (ctx, place) => {
    if (Number(ctx.state) < PRESENT) return;
    ctx.state = Number(ctx.state) - PRESENT;
    await place.clock.sleep(MOMENT_MICROS);
    await farewell(ctx, place);
  };
  for (const [id, node] of Object.entries(homes)) await rig.attempt(node, cell(id), add, { argument: PRESENT });
}

async function leave(rig: Rig, nodes: readonly NodeId[], how: 'stop' | 'deactivate' = 'deactivate'): Promise<void> {
  const startMicros = rig.now;
  await Promise.all(nodes.map((node) => (how === 'stop' ? rig.host(node).stop() : rig.deactivate(node))));
  rig.expectTime(
    ['the time in which the actors leave', `${how} ${nodes.join(', ')}`],
    rig.now - startMicros,
    0,
    CONFIG.drainMicros - MOMENT_MICROS,
  );
  if (how === 'stop') await rig.start(nodes);
}

/** Deactivates the player alone. */
const dismiss = (rig: Rig): Promise<unknown> =>
  rig.on('n1', () =>
    rig
      .access('n1')
      .dispatcher.activations.find(({ actor }) => actor.id === 'player')
      ?.deactivate('asked'),
  );

const statesOf = (rig: Rig, ids: readonly string[]): Promise<readonly Json[]> => Promise.all(ids.map((id) => rig.call(cell(id), read)));

const addInList: Code = (ctx, place) => [add(ctx, place)];

const ring: Step = async (rig) => {
  const ids = ['a', 'b', 'c', 'd'].slice(0, rig.random.between(2, 4));
  await rig.start(['n1']);
  await enter(rig, Object.fromEntries(ids.map((id) => [id, 'n1'])), async (ctx) => {
    const place = (await rig.codes.call(ctx, cell('lobby'), addInList)) as number[];
    // A later run must get the result as it came.
    await ctx.kv.set('place', place.pop() ?? null);
    await rig.codes.call(ctx, cell(ids[(ids.indexOf(ctx.actor.id) + 1) % ids.length] ?? ''), add);
    await rig.codes.call(ctx, cell('lobby'), add, 10);
  });
  await leave(rig, ['n1'], rig.random.pick(['stop', 'deactivate'] as const));
  rig.expect('the goodbyes in a ring of hooks', await statesOf(rig, [...ids, 'lobby']), [...ids.map(() => 1), 11 * ids.length]);
  const places = await Promise.all(ids.map((id) => rig.call(cell(id), (ctx) => ctx.kv.get('place'))));
  rig.expect('the different results that the hooks have stored', new Set(places.filter((place) => place !== null)).size, ids.length);
};

const otherOf = ({ actor }: CellContext): ReturnType<typeof cell> => cell(actor.id === 'a' ? 'b' : 'a');

/** Each calls the other through a helper, and only their node sees the whole cycle. */
const detour: Step = async (rig) => {
  await rig.start(['n1']);
  const pass: Code = (ctx, { argument }) => rig.codes.call(ctx, cell(argument as string), add);
  await enter(rig, { a: 'n1', b: 'n1' }, (ctx) => rig.codes.call(ctx, cell(`helper-of-${ctx.actor.id}`), pass, otherOf(ctx).id));
  await leave(rig, ['n1']);
  rig.expect('the goodbyes through helpers', await statesOf(rig, ['a', 'b']), [1, 1]);
};

const twoNodes =
  (how: 'stop' | 'deactivate'): Step =>
  async (rig) => {
    await rig.start(['n1', 'n2']);
    await enter(rig, { a: 'n1', b: 'n2' }, (ctx) => rig.codes.call(ctx, otherOf(ctx), add));
    await leave(rig, ['n1', 'n2'], how);
    rig.expect('the goodbyes of hooks on two nodes', await statesOf(rig, ['a', 'b']), [1, 1]);
  };

/** A stopping node serves the call of an actor of another node, if its hook waits for that actor. */
const awaitedByStop: Step = async (rig) => {
  await rig.start(['n1', 'n2']);
  await rig.attempt('n2', cell('room'), read);
  const callBack: Code = (ctx) => rig.codes.call(ctx, cell('player'), add);
  await enter(rig, { player: 'n1' }, (ctx) => rig.codes.call(ctx, cell('room'), add));
  // From now on, n1 forwards without an activation of its own.
  await rig.attempt('n1', cell('room'), read);
  const room = rig.attempt('n2', cell('room'), (ctx, place) => place.clock.sleep(3 * MOMENT_MICROS).then(() => callBack(ctx, place)));
  await leave(rig, ['n1'], 'stop');
  rig.expect('the call of the room, and the refusals', [await room, rig.events('request.refuse').length], [PRESENT + 1, 0]);
};

/** The room calls the player while the player's hook waits in the room's mailbox. */
const operation: Step = async (rig) => {
  await rig.start(['n1']);
  let hookRuns = false;
  await enter(rig, { player: 'n1' }, async (ctx, { clock }) => {
    hookRuns = true;
    try {
      await rig.codes.call(ctx, cell('room'), add);
    } finally {
      await clock.sleep(MOMENT_MICROS / 3);
      hookRuns = false;
    }
  });
  const addAlone: Code = (ctx, place) => (hookRuns ? 'beside the hook' : add(ctx, place));
  const left = dismiss(rig);
  const waitMicros = rig.random.between(MOMENT_MICROS, 4 * MOMENT_MICROS);
  const twice: Code = async (ctx, { clock }) => {
    await clock.sleep(waitMicros);
    return [await rig.codes.call(ctx, cell('player'), addAlone), await rig.codes.call(ctx, cell('player'), addAlone)];
  };
  const startMicros = rig.now;
  rig.expect('the calls of an operation to an actor whose hook waits for it', await rig.call(cell('room'), twice), [
    PRESENT + 1,
    PRESENT + 2,
  ]);
  await left;
  rig.expectTime('their time', rig.now - startMicros, 0, waitMicros + 2 * SOON_MICROS);
  rig.expect('the player and the room', await statesOf(rig, ['player', 'room']), [2, 1]);
};

const otherCall: Step = async (rig) => {
  let runs = 0;
  await rig.start(['n1']);
  await enter(rig, { a: 'n1', b: 'n1' }, (ctx) => rig.codes.call(ctx, otherOf(ctx), add, ++runs));
  await leave(rig, ['n1']);
  const outcomes = rig.events('deactivate.done').map(({ body }) => body.outcome);
  rig.expect('hooks of which one runs again with another argument', outcomes.slice(0, 2).toSorted(), ['committed', 'failed']);
  rig.codes.onDeactivate = undefined;
  const [a, b] = await statesOf(rig, ['a', 'b']);
  rig.expect('the effects of their first calls', Number(a) + Number(b), PRESENT + 1 + 2);
};

/** The second run gets the time, the random values and the records of the first. */
const stamped: Step = async (rig) => {
  let mails = 0;
  await rig.start(['n1']);
  const count: Code = (ctx, place) => add(ctx, { ...place, argument: 1 });
  await enter(rig, { a: 'n1', b: 'n1' }, async (ctx) => {
    await rig.codes.call(ctx, cell('lobby'), count, ctx.random.int(1_000_000));
    const mail = await ctx.record('mail', () => ++mails);
    await rig.codes.call(ctx, otherOf(ctx), count, [mail, ctx.wallMicros()]);
    await rig.codes.call(ctx, cell('lobby'), add, 10);
  });
  await leave(rig, ['n1']);
  rig.expect('the effects of hooks that stamp their calls', [mails, await statesOf(rig, ['a', 'b', 'lobby'])], [2, [1, 1, 22]]);
};

/** The second run leaves out two calls, so its last one has the number of the first run's call to the lobby. */
const fewerCalls: Step = async (rig) => {
  await rig.start(['n1']);
  const begun = new Set<string>();
  await enter(rig, { a: 'n1', b: 'n1' }, async (ctx) => {
    if (!begun.has(ctx.actor.id)) await Promise.all([1, 2].map(() => rig.codes.call(ctx, cell('doorman'), read)));
    begun.add(ctx.actor.id);
    await rig.codes.call(ctx, cell('lobby'), add);
    await rig.codes.call(ctx, otherOf(ctx), add);
    await rig.codes.call(ctx, cell('lobby'), add, 10);
  });
  await leave(rig, ['n1']);
  rig.expect('the effects of hooks that leave out a call', await statesOf(rig, ['a', 'b', 'lobby']), [1, 1, 22]);
};

/** Starts an operation that keeps a room busy, and then calls the player. */
function callLater(rig: Rig, room: string, afterMicros: Micros): Promise<Json> {
  return rig.attempt('n1', cell(room), (ctx, { clock }) => clock.sleep(afterMicros).then(() => rig.codes.call(ctx, cell('player'), read)));
}

/** The hook gives way twice. Its third run leaves out two calls, so its last one has the number of the second run's call to the lobby. */
const threeRuns: Step = async (rig) => {
  await rig.start(['n1']);
  let runs = 0;
  await enter(rig, { player: 'n1' }, async (ctx) => {
    if (++runs === 2) await Promise.all([1, 2].map(() => rig.codes.call(ctx, cell('doorman'), read)));
    await rig.codes.call(ctx, cell('room'), add);
    await rig.codes.call(ctx, cell('lobby'), add);
    await rig.codes.call(ctx, cell('hall'), add);
    await rig.codes.call(ctx, cell('lobby'), add, 10);
  });
  await Promise.all([callLater(rig, 'room', 2 * MOMENT_MICROS), callLater(rig, 'hall', 1.5 * SECOND), dismiss(rig)]);
  rig.expect('the runs of a hook, and its effects', [runs, await statesOf(rig, ['room', 'hall', 'lobby'])], [3, [1, 1, 11]]);
};

/** The hook waits for two actors, of which one waits for it. The other call is lost, and must be repeated after the hook has given way. */
const twoCalls: Step = async (rig) => {
  await rig.start(['n1', 'n2']);
  await rig.attempt('n2', cell('far'), read);
  await enter(rig, { player: 'n1' }, (ctx) => Promise.all(['room', 'far'].map((id) => rig.codes.call(ctx, cell(id), add))));
  rig.wires.dropOnce(({ to, kind }) => to === 'n2' && kind === INVOKE);
  const startMicros = rig.now;
  const left = dismiss(rig);
  await callLater(rig, 'room', 2 * MOMENT_MICROS);
  rig.expectTime('the time of the call that the hook blocks', rig.now - startMicros, 0, SOON_MICROS);
  await left;
  rig.expect('the effects of the hook', await statesOf(rig, ['player', 'room', 'far']), [0, 1, 1]);
};

/** A stopping node repeats only the calls that code waits for. Those of a hook that has given way are among them. */
const busyWhileStopping: Step = async (rig) => {
  await rig.start(['n1', 'n2']);
  await rig.attempt('n2', cell('far'), read);
  const busy: Code = (ctx, place) => {
    const [gaveWay] = rig.events('deactivate.yield');
    if (gaveWay === undefined || rig.now < gaveWay.atMicros + MOMENT_MICROS) throw new KelpieError('overloaded', 'try again');
    return add(ctx, place);
  };
  const slowAdd: Code = (ctx, place) => place.clock.sleep(3 * MOMENT_MICROS).then(() => add(ctx, place));
  await enter(rig, { a: 'n1', b: 'n1' }, (ctx) =>
    Promise.all([rig.codes.call(ctx, otherOf(ctx), slowAdd), rig.codes.call(ctx, cell('far'), busy)]),
  );
  await rig.host('n1').stop();
  rig.entries = ['n2'];
  rig.expect('the effects of hooks that call a busy actor', await statesOf(rig, ['a', 'b', 'far']), [1, 1, 2]);
};

/** The hook waits for the room, the room for the busy table, and the table for the hook. */
const throughMailbox: Step = async (rig) => {
  await rig.start(['n1']);
  await enter(rig, { player: 'n1' }, (ctx) => rig.codes.call(ctx, cell('room'), add));
  const left = leave(rig, ['n1']);
  await rig.sleep(MOMENT_MICROS / 5);
  const table = rig.attempt('n1', cell('table'), (ctx) => rig.codes.call(ctx, cell('player'), add));
  await rig.sleep(MOMENT_MICROS / 5);
  const room = rig.attempt('n1', cell('room'), (ctx) => rig.codes.call(ctx, cell('table'), add));
  rig.expect('the calls of a cycle through a mailbox', await Promise.all([table, room]), [PRESENT + 1, 1]);
  await left;
};

const noCycle: Step = async (rig) => {
  await rig.start(['n1']);
  await enter(rig, { a: 'n1' }, async (ctx) => {
    await rig.codes.call(ctx, cell('b'), read);
    await rig.codes.call(ctx, cell('slow'), (_, { clock }) => clock.sleep(SECOND));
  });
  const left = rig.deactivate('n1');
  await rig.sleep(3 * MOMENT_MICROS);
  const startMicros = rig.now;
  await rig.attempt('n1', cell('b'), (ctx) =>
    settled(() => ctx.call(cell('a'), RUN, rig.codes.payload(read), { timeoutMicros: MOMENT_MICROS })),
  );
  rig.expectTime('the time of a call that cannot wait for the hook', rig.now - startMicros, MOMENT_MICROS, 2 * MOMENT_MICROS);
  rig.expect('a call that waits for a slow hook', await rig.call(cell('b'), (ctx) => rig.codes.call(ctx, cell('a'), read)), 0);
  await left;
  rig.expect('the interruptions of that hook', rig.events('deactivate.yield').length, 0);
};

const activation: Step = async (rig) => {
  await rig.start(['n1']);
  const outcomes: Json[] = [];
  let named: readonly string[] = [];
  rig.codes.onActivate = async (ctx, { clock }) => {
    await clock.sleep(MOMENT_MICROS);
    const call = rig.codes.call(ctx, otherOf(ctx), read);
    call.catch((error: unknown) => (named = KelpieError.from(error).chain?.toSorted() ?? []));
    outcomes.push(await settled(() => call));
  };
  const startMicros = rig.now;
  await statesOf(rig, ['a', 'b']);
  rig.expect('the calls of two onActivate hooks to each other', outcomes, [CYCLE, 0], [CYCLE, CYCLE]);
  rig.expect('the actors that the error names', named, ['cell:a', 'cell:b']);
  rig.expectTime('their time', rig.now - startMicros, 0, SOON_MICROS);
};

const impatientCaller: Step = async (rig) => {
  await rig.start(['n1']);
  await rig.call(cell('b'), add);
  rig.codes.onActivate = (ctx, { clock }) => clock.sleep(MOMENT_MICROS).then(() => rig.codes.call(ctx, cell('b'), add));
  const activated = rig.attempt('n1', cell('a'), read);
  await rig.sleep(MOMENT_MICROS / 3);
  const asksBriefly: Code = (ctx) => settled(() => ctx.call(cell('a'), RUN, rig.codes.payload(read), { timeoutMicros: 3 * SECOND }));
  const outcomes = [await rig.attempt('n1', cell('b'), asksBriefly), await activated];
  rig.expect('a cycle with onActivate in which the other call gives way', outcomes, ['unknown transaction-conflict', 0]);
};

export const cyclicHooks = drill({
  id: 'cyclic-hooks',
  summary: 'Hooks wait for actors that wait for them, on one node and on two, and each of their calls takes effect once',
  steps: {
    ring,
    detour,
    twoNodes: twoNodes('deactivate'),
    twoStops: twoNodes('stop'),
    awaitedByStop,
    operation,
    otherCall,
    stamped,
    fewerCalls,
    threeRuns,
    twoCalls,
    busyWhileStopping,
    throughMailbox,
    noCycle,
    activation,
    impatientCaller,
  },
});
