/** Each limit that rejects requests is met exactly, and exceeded by one. The rejection must have no effect, and must end when there is room again. */
import { SECOND } from '../../src/core/time.js';
import { heapBytesOf } from '../../src/kelpie/calls/waiting-bytes.js';
import { Migrations } from '../../src/kelpie/migration/migrations.js';
import { Reminders } from '../../src/kelpie/reminders/reminders.js';
import type { Json } from '../../src/kelpie/values/json.js';
import { RETRY_PAUSE } from '../../src/kelpie/tuning.js';
import { LOWEST_CAPACITIES } from '../shared/builders/capacity-knobs.js';
import { add, cell, type Code, named, nodeOf, read } from './rig/cells.js';
import { breaking, drill, LOSES_LEASES, type Step } from './rig/drill.js';
import { CONFIG, MOMENT_MICROS, type NodePlan, outcomeOf, settled } from './rig/rig.js';
import { STATE_STEPS } from './reached-limits/actor-states.js';

const TOO_LARGE = 'error too-large';
const LATER = { afterMicros: 3_600 * SECOND };
const LOWEST: NodePlan = { capacities: { ...LOWEST_CAPACITIES, chunkBytes: 4_000 }, services: () => [new Reminders(), new Migrations()] };
const { transactionKeys, transactionBytes, remindersPerActor, journaledCalls, activationsPerCall, nodes } = LOWEST_CAPACITIES;
/** The head, the state and the result. */
const KEYS_OF_EVERY_COMMIT = 3;

const slow: Code = (_, { clock }) => clock.sleep(SECOND / 2);

const keys: Step = async (rig) => {
  await rig.start(['n1'], LOWEST);
  const run = (code: Code, id = 'a'): Promise<Json> => rig.call(cell(id), code);
  const write =
    (count: number, prefix?: string): Code =>
    async (ctx) => {
      for (const key of named(count, prefix)) await ctx.kv.set(key, 1);
    };
  const besides =
    (count: number, more: Code): Code =>
    async (ctx, place) =>
      void (await Promise.all([write(count)(ctx, place), more(ctx, place)]));
  const room = transactionKeys - KEYS_OF_EVERY_COMMIT;
  const remind: Code = (ctx) => ctx.reminders.set('r', LATER);
  const inTwoChunks: Code = (ctx) => void (ctx.state = 'x'.repeat(5_000));
  for (const [what, more, taken] of [
    ['keys', read, 0],
    ['keys and a reminder', remind, 2],
    ['keys and chunks', inTwoChunks, 2],
  ] as const) {
    const id = `with-${taken}-${what.length}`;
    rig.expect(
      `a commit of one too many ${what}`,
      [await run(besides(room - taken + 1, more), id), await run((ctx) => ctx.kv.list(''), id)],
      [TOO_LARGE, []],
    );
    rig.expect(`a commit of the most ${what}`, await run(besides(room - taken, more), id), null);
  }
  const atLimit =
    (key: string): Code =>
    async (ctx, place) => {
      await write(transactionKeys)(ctx, place);
      await ctx.kv.set(key, 2);
      await ctx.kv.clear();
    };
  rig.expect(
    'a write of a buffered key and of a new one, at the limit',
    [await run(atLimit('k0')), await run(atLimit('more'))],
    [null, TOO_LARGE],
  );

  const list = (limit?: number): Promise<Json> => run(async (ctx) => (await ctx.kv.list('', limit === undefined ? {} : { limit })).length);
  await run(write(room));
  await run(write(transactionKeys - room, 'l'));
  rig.expect('the longest list', await list(), transactionKeys);
  await run(write(1, 'm'));
  const lists = [await list(), await list(transactionKeys), await list(transactionKeys + 1), await list(1), await list(0)];
  rig.expect('lists of one key more', lists, [TOO_LARGE, transactionKeys, 'error invalid-argument', 1, 'error invalid-argument']);
  const ranges: Code = (ctx) => Promise.all([settled(() => ctx.kv.range('k1', 'k1')), settled(() => ctx.kv.range('k2', 'k1'))]);
  rig.expect('an empty range, and one that ends before it begins', await run(ranges), [[], 'error invalid-argument']);
};

const bytes: Step = async (rig) => {
  await rig.start(['n1'], { ...LOWEST, capacities: { transactionBytes } });
  const text = (share: number): string => 'x'.repeat(share * transactionBytes);
  const writes: Readonly<Record<string, (share: number) => Code>> = {
    value: (share) => (ctx) => ctx.kv.set('k', text(share)),
    state: (share) => (ctx) => void (ctx.state = text(share)),
    result: (share) => (ctx) => [(ctx.state = 1), text(share)],
    // Each character may take three bytes.
    reminder: (share) => (ctx) => ctx.reminders.set('r', { ...LATER, payload: text(share / 3) }),
    'overwritten value': (share) => (ctx) => ctx.kv.set('k', text(2)).then(() => ctx.kv.set('k', text(share))),
  };
  for (const [what, write] of Object.entries(writes)) {
    const outcomes = [await rig.call(cell('a'), write(0.99)), await rig.call(cell('a'), write(0.93))];
    rig.expect(
      `whether a ${what} above and below the limit is rejected`,
      outcomes.map((outcome) => outcome === TOO_LARGE),
      [true, false],
    );
  }
};

const reminders: Step = async (rig) => {
  await rig.start(['n1'], LOWEST);
  const set: Code = (ctx, { argument }) => ctx.reminders.set(argument as string, LATER);
  const outcomes = [];
  for (const argument of [...named(remindersPerActor + 1), 'k0']) outcomes.push(await rig.call(cell('a'), set, { argument }));
  rig.expect('the most reminders, one more, and a replacement', outcomes, [...named(remindersPerActor).map(() => null), TOO_LARGE, null]);
  const exchange: Code = (ctx) => ctx.reminders.cancel('k0').then(() => ctx.reminders.set('new', LATER));
  rig.expect('a new reminder in the place of another', await rig.call(cell('a'), exchange), null);
};

const calls: Step = breaking({ ...LOSES_LEASES, 'errors-tell-the-truth': 'a node may try fewer activations than usual' }, async (rig) => {
  const callDepth = 2;
  await rig.start(['n1'], { ...LOWEST, config: { callDepth } });
  const inARow: Code = async (ctx, { argument }) => {
    for (let nth = 0; nth < Number(argument); nth++) await rig.codes.call(ctx, cell(`counter-of-${ctx.actor.id}`), add);
  };
  const outcomeAndEffects = async (actor: ReturnType<typeof cell>, argument: number): Promise<readonly Json[]> => [
    await rig.call(actor, inARow, { argument }),
    await rig.call(cell(`counter-of-${actor.id}`), read),
  ];
  rig.expect('the most calls', await outcomeAndEffects(cell('a'), journaledCalls), [null, journaledCalls]);
  rig.expect('one more', await outcomeAndEffects(cell('b'), journaledCalls + 1), ['unknown too-large', journaledCalls]);
  const nested: Code = (ctx, { argument }) =>
    argument === 0 ? 'deepest' : settled(() => rig.codes.call(ctx, cell(`depth-${Number(argument)}`), nested, Number(argument) - 1));
  const depths = [
    await rig.call(cell('a'), nested, { argument: callDepth }),
    await rig.call(cell('a'), nested, { argument: callDepth + 1 }),
  ];
  rig.expect('the deepest chain of calls, and a deeper one', depths, ['deepest', TOO_LARGE]);
  let runs = 0;
  const loseLease: Code = () => void [runs++, rig.access('n1').dispatcher.leases.loseAll()];
  rig.expect(
    'a call that ends each activation',
    [await rig.attempt('n1', cell('d'), loseLease), runs],
    ['error actor-deactivated', activationsPerCall],
  );
});

/** Each with the least memory that V8 needs for it. */
const ARGUMENTS: readonly (readonly [Json, number])[] = [
  ['é€'.repeat(2_000), 8_000],
  [Array<number>(1_000).fill(0.5), 16_000],
  [Array.from({ length: 300 }, () => [[]]), 19_200],
  [Object.fromEntries(named(200, 'a long name of a field ').map((name) => [name, null])), 14_400],
];

const memory: Step = breaking({ 'counts-match-settings': 'calls are refused for their size' }, async (rig) => {
  for (const [value, least] of ARGUMENTS) rig.expectBetween('the estimate of an argument', heapBytesOf(value), least, 3 * least);
  const [argument] = rig.random.pick(ARGUMENTS);
  const each = heapBytesOf(rig.codes.payload(slow, argument));
  await rig.start(['n1'], { waitingBytesMax: 4 * each });
  const sendAll = (ids: readonly string[], given = argument): Promise<readonly Json[]> =>
    rig.on('n1', () => Promise.all(ids.map((id) => settled(() => rig.node('n1').invoke(cell(id), 'run', rig.codes.payload(slow, given))))));
  const full = 'error overloaded';
  for (const round of ['first', 'second']) {
    const outcomes = await sendAll(['a', 'a', 'a', 'b', 'c', 'd']);
    rig.expect(`large calls beyond the share of an actor and of the node, the ${round} time`, outcomes, [
      null,
      null,
      full,
      null,
      null,
      full,
    ]);
  }
  rig.expect('a call that is larger than all the memory', await sendAll(['a', 'b'], Array<Json>(5).fill(argument)), [null, full]);
});

const moves: Step = breaking({ 'failures-have-a-cause': 'a node has room for one move' }, async (rig) => {
  await rig.start(['n1', 'n2', 'n3'], LOWEST);
  await Promise.all([rig.attempt('n1', cell('a'), add), rig.attempt('n1', cell('b'), add), rig.attempt('n2', cell('c'), add)]);
  const move = async (id: string, to: string): Promise<Json> => outcomeOf(await rig.client.migrate(cell(id), to));
  const busy = rig.attempt('n1', cell('a'), slow);
  const first = rig.sleep(MOMENT_MICROS / 3).then(() => move('a', 'n3'));
  await rig.sleep(MOMENT_MICROS);
  rig.expect(
    'a second move from the same node, and one to the same node',
    [await move('b', 'n2'), await move('c', 'n3')],
    ['error overloaded', 'error overloaded'],
  );
  rig.expect('the first move', await Promise.all([busy, first]), [null, null]);
  rig.expect('a move to a node that does not exist', await move('b', 'n9'), 'error node-unavailable');
  rig.wires.dropOnce(({ to, kind }) => to === rig.platform.node && kind === 'reply');
  rig.expect('the two moves afterwards, one with a lost response', [await move('b', 'n2'), await move('c', 'n3')], [null, null]);
  rig.expect('the nodes of the actors', await Promise.all(['a', 'b', 'c'].map((id) => rig.call(cell(id), nodeOf))), ['n3', 'n2', 'n3']);
});

const registry: Step = breaking(
  { 'alarms-match-troubles': 'a node cannot register', 'counts-match-settings': 'a record is removed to make room' },
  async (rig) => {
    const names = named(nodes, 'n');
    await rig.start(names, LOWEST);
    rig.launchNode('n9', LOWEST);
    await rig.sleep(CONFIG.leaseMicros + RETRY_PAUSE.max);
    rig.expect(
      'why a node beyond the limit cannot register',
      rig.events('node.register-fail').map(({ body }) => body.code),
      ['overloaded'],
    );
    const [owner = '', dead = ''] = rig.random.shuffle(names);
    await rig.attempt(owner, cell('a'), add);
    for (const name of [owner, dead]) rig.host(name).crash();
    const crashMicros = rig.now;
    const { atMicros } = await rig.until('the new node registers', () => rig.events('node.register', crashMicros)[0]);
    rig.expectTime(
      'its wait for the place of a dead node',
      atMicros - crashMicros,
      CONFIG.leaseMicros - CONFIG.leaseRenewMicros,
      CONFIG.leaseMicros + 2.5 * RETRY_PAUSE.max,
    );
    rig.expect(
      'the nodes that it has removed',
      rig.events('node.forget').map(({ body }) => body.member),
      [dead],
    );
  },
);

const leases: Step = breaking({ 'leases-are-taken-over': 'a node has room to watch one lease' }, async (rig) => {
  await rig.start(['n1', 'n2'], { capacities: { observedLeases: 1 } });
  const actors = named(3).map(cell);
  await Promise.all(actors.map((actor) => rig.attempt('n1', actor, add)));
  rig.host('n1').crash();
  rig.entries = ['n2'];
  // Nobody returns for the first lease that the node watches.
  await rig.call(cell('k0'), add, { deadlineMicros: MOMENT_MICROS });
  const sizes = (): number => rig.access('n2').runtime.judge.size ?? 0;
  const outcomes = await Promise.all(actors.slice(1).map((actor) => rig.call(actor, (ctx, place) => [add(ctx, place), sizes() <= 1])));
  rig.expect('the calls of more lost actors than a node can watch', outcomes, [
    [2, true],
    [2, true],
  ]);
});

export const reachedLimits = drill({
  id: 'reached-limits',
  summary: 'Each limit on keys, bytes, reminders, calls, memory, moves and nodes is met and exceeded',
  steps: { keys, bytes, reminders, calls, memory, ...STATE_STEPS, moves, registry, leases },
});
