/** The steps of `reached-limits` about the memory that the states of active actors take. */
import type { Platform } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import { ActorBytes, stateBytesOf } from '../../../src/kelpie/actor/actor-bytes.js';
import type { Json } from '../../../src/kelpie/values/json.js';
import { add, cell, type Code, named, read } from '../rig/cells.js';
import { breaking, LOSES_LEASES, type Step } from '../rig/drill.js';
import { MOMENT_MICROS, type NodePlan, settled } from '../rig/rig.js';
import { overriding } from '../rig/store.js';

const STATE_LENGTH = 50_000;
const fill: Code = (ctx) => void (ctx.state = 'x'.repeat(STATE_LENGTH));
/** Its text and its value take a byte for each character. So three such actors may rest, and five are too many. */
const FOR_STATES: NodePlan = { actorBytesMax: 9 * STATE_LENGTH + 20_000 };

const restingStates: Step = async (rig) => {
  await rig.start(['n1'], FOR_STATES);
  await rig.call(cell('small'), add);
  for (const id of ['a', 'b', 'c', 'a', 'd', 'e']) await rig.call(cell(id), fill);
  await rig.call(cell('b'), (ctx) => void (ctx.state = 0));
  for (const id of ['f', 'g']) await rig.call(cell(id), fill);
  const evicted = rig.events('deactivate.start').map(({ body }) => `${body.actor} ${body.reason}`);
  rig.expect('the actors that make room', evicted, ['cell:b memory', 'cell:c memory', 'cell:a memory', 'cell:d memory']);
  rig.expect('the state of one', await rig.call(cell('c'), (ctx) => (ctx.state as string).length), STATE_LENGTH);
  await rig.call(cell('largest'), (ctx) => void (ctx.state = 'x'.repeat(5 * STATE_LENGTH)));
  const longer: Code = (ctx) => (ctx.state = `${ctx.state as string}x`).length;
  rig.expect('a write of an actor above the limit', await rig.attempt('n1', cell('largest'), longer), 5 * STATE_LENGTH + 1);
  rig.expect('its activations', rig.events('activate.done').filter(({ body }) => body.actor === 'cell:largest').length, 1);
};

const busyStates =
  (areHooksSlow: boolean): Step =>
  async (rig) => {
    const ids = named(5);
    rig.codes.onDeactivate = async (ctx, { clock }) => {
      if (!areHooksSlow || !ids.includes(ctx.actor.id)) return;
      await clock.sleep(2 * SECOND);
      await rig.codes.call(ctx, cell('archive'), add);
    };
    await rig.start(['n1'], FOR_STATES);
    const busy = [];
    for (const id of ids) {
      await rig.attempt('n1', cell(id), fill);
      if (!areHooksSlow) busy.push(rig.attempt('n1', cell(id), (_, { clock }) => clock.sleep(2 * SECOND)));
    }
    rig.expect('a new actor while large ones cannot leave yet', await rig.attempt('n1', cell('new'), add), 'error overloaded');
    rig.expect('the reports of that', rig.events('actor.no-memory').length, 1);
    rig.expect('the actors that have begun to leave', rig.events('deactivate.start').length, areHooksSlow ? 2 : 0);
    await Promise.all(busy);
    await rig.until('two have left', () => rig.events('deactivate.done').length >= 2);
    rig.expect('a new actor afterwards', await rig.attempt('n1', cell('new'), add), 1);
    rig.expect('the calls of their hooks', await rig.attempt('n1', cell('archive'), read), areHooksSlow ? 2 : 0);
  };

const growingStates: Step = async (rig) => {
  const ids = named(8);
  await rig.start(['n1'], FOR_STATES);
  await Promise.all(ids.map((id) => rig.call(cell(id), read)));
  await rig.call(cell('large'), fill);
  const writes: readonly (readonly [string, Code])[] = [
    ...ids.slice(0, -1).map((id) => [id, fill] as const),
    ['k7', (ctx) => (ctx.state = 10)],
    ['large', (ctx) => void (ctx.state = 'y'.repeat(STATE_LENGTH))],
  ];
  const outcomes = await rig.on('n1', () =>
    Promise.all(writes.map(([id, code]) => settled(() => rig.node('n1').invoke(cell(id), 'run', rig.codes.payload(code))))),
  );
  const full = 'error overloaded';
  const expected = [null, null, null, null, full, full, full, 10, null];
  rig.expect('states that grow at once, a small one, and one that stays as large', outcomes, expected);
  rig.expect(
    'the state after a refusal, and a second try',
    [await rig.call(cell('k6'), read), await rig.call(cell('k6'), fill)],
    [0, null],
  );
};

/** Each with the least memory that V8 needs for it and its text. */
const STATES: readonly (readonly [Json, number])[] = [
  ['x'.repeat(4_000), 8_000],
  ['€'.repeat(4_000), 16_000],
  ['"{['.repeat(1_000), 7_000],
  [Array<number>(1_000).fill(1), 10_000],
  [named(1_000).map(() => [0.5, null]), 90_000],
  [['x', ...named(1_000).map(() => ({}))], 60_000],
  [named(1_000), 30_000],
  [Object.fromEntries(named(1_000).map((name) => [name, 1])), 55_000],
];

const estimates: Step = async (rig) => {
  for (const [state, least] of STATES)
    rig.expectBetween('the estimate of a state', stateBytesOf(JSON.stringify(state)), least, 1.5 * least);
  const initialState = (): string => 'x'.repeat(STATE_LENGTH);
  await rig.start(['n1'], {
    ...FOR_STATES,
    actors: () => [{ namespace: 'cell', create: () => ({ initialState, invoke: () => null }) }],
  });
  for (const id of named(3)) await rig.call(cell(id), read);
  rig.expect('the actors with an initial state that make room', rig.events('deactivate.start').length, 2);
  await rig.restart('n1', { actorBytesMax: 30_000 });
  const startMicros = rig.now;
  for (const id of named(8, 'empty')) await rig.call(cell(id), add);
  rig.expect('the nearly empty actors that make room', rig.events('deactivate.start', startMicros).length, 3);
};

/** What the first call of an actor may build. */
const LARGEST_BYTES = 20_000_000;

/** A turn of its event loop takes a moment. */
const withLongTurns = (given: Platform): Platform => ({
  ...given,
  clock: overriding(given.clock, { after: (micros, work) => given.clock.after(micros || MOMENT_MICROS, work) }),
});

/** An actor waits for the next turn if those that have started in this one may fill the memory, together with those that rest or leave. */
const startingTogether: Step = breaking({ 'steps-are-prompt': 'each turn of the event loop is slow' }, async (rig) => {
  await rig.start(['n1'], { actorBytesMax: 2.5 * LARGEST_BYTES, platform: withLongTurns });
  await Promise.all(named(8).map((id) => rig.call(cell(id), read)));
  const times = rig.events('activate.load').map(({ atMicros }) => atMicros);
  rig.expectTime('the time in which eight actors load', (times.at(-1) ?? 0) - (times[0] ?? 0), 0, 2.5 * MOMENT_MICROS);
  for (const leaves of [false, true]) {
    const bytes = new ActorBytes(4 * LARGEST_BYTES, rig.platform.clock);
    for (const share of [2, 1.5]) bytes.note({ stateBytes: share * LARGEST_BYTES, evict: () => leaves });
    const turns = [bytes.turnToStart(), bytes.turnToStart()];
    rig.expect(
      'which of two actors wait beside large ones',
      turns.map((turn) => turn !== undefined),
      [false, true],
    );
    await turns[1];
  }
});

/** The step fails if the node still counts the bytes of the actor that it has lost. */
const lostWhileBusy: Step = breaking(LOSES_LEASES, async (rig) => {
  await rig.start(['n1'], FOR_STATES);
  const losing: Code = async (_, { clock }) => {
    await clock.sleep(1);
    rig.access('n1').dispatcher.leases.loseAll();
    return clock.sleep(MOMENT_MICROS);
  };
  let runs = 0;
  const outcome = await rig.call(cell('a'), (ctx, place) => (++runs === 1 ? losing(ctx, place) : add(ctx, place)));
  rig.expect('a call whose actor loses its lease', outcome, 1);
});

/** Until its first write, an actor keeps the text of its old version beside the migrated one. */
const migratedStates: Step = async (rig) => {
  await rig.start(['n1']);
  for (const id of named(3)) await rig.call(cell(id), fill);
  await rig.host('n1').stop();
  const startMicros = rig.now;
  await rig.start(['n1'], { ...FOR_STATES, actors: (cells) => cells.map((type) => ({ ...type, version: 1, migrate: (state) => state })) });
  for (const id of named(3)) await rig.call(cell(id), () => null);
  rig.expect('the migrated actors that make room', rig.events('deactivate.start', startMicros).length, 1);
};

export const STATE_STEPS: Readonly<Record<string, Step>> = {
  restingStates,
  busyStates: busyStates(false),
  leavingStates: busyStates(true),
  growingStates,
  estimates,
  startingTogether,
  lostWhileBusy,
  migratedStates,
};
