/** The mistakes of programmers: wrong arguments, states that cannot be stored, and code that is too slow. Each must fail only its own call. */
import { z } from 'zod';
import { SECOND } from '../../src/core/time.js';
import { receiverOf } from '../../src/kelpie/actor/context-errors.js';
import { defineActor, operation } from '../../src/kelpie/actor/define-actor.js';
import { actorCalls } from '../../src/kelpie/calls/actor-proxy.js';
import { KelpieClient } from '../../src/kelpie/calls/client.js';
import { OUTCOME_KEPT_MICROS } from '../../src/kelpie/settings/limits.js';
import { actorRef } from '../../src/kelpie/values/ids.js';
import type { Json } from '../../src/kelpie/values/json.js';
import { add, cell, type Code, read, RUN } from './rig/cells.js';
import { breaking, drill, type Step } from './rig/drill.js';
import { CONFIG, MOMENT_MICROS, outcomeOf, settled } from './rig/rig.js';

const INVALID = 'error invalid-argument';
const ACTOR = cell('a');

const slow: Code = (_, { clock }) => clock.sleep(SECOND / 2);

const Profile = defineActor({
  name: 'profile',
  state: () => ({ address: { city: '' } }),
  stateSchema: z.object({ address: z.object({ city: z.string() }) }),
  operations: {
    set: (ctx, state: Json) => void (ctx.state = state as never),
    get: (ctx) => ctx.state,
    sum: operation(z.object({ numbers: z.array(z.int()) }), (_, { numbers }) => numbers.length),
  },
  onEnd: () => Promise.reject(new Error('the hook fails')) as never,
});

const schemas: Step = async (rig) => {
  await rig.start(['n1'], { actors: () => [Profile] });
  const call = (name: string, argument: Json = null): ReturnType<KelpieClient['invoke']> =>
    rig.client.invoke(actorRef('profile', 'a'), name, argument);
  rig.expect('a state that fits', outcomeOf(await call('set', { address: { city: 'a' } })), null);
  rig.expect('a state that does not fit', outcomeOf(await call('set', { address: 1 })), 'error actor-error');
  await rig.deactivate('n1');
  rig.expect('the reported errors of onEnd', rig.events('activate.end-fail').length, 1);
  for (const [wrong, unlisted] of [
    [5, 0],
    [7, 2],
  ] as const) {
    const result = await call('sum', { numbers: Array<string>(wrong).fill('x') });
    const message = result.kind === 'ok' ? '' : result.error.message;
    const places = message.match(/numbers\.\d/g)?.length ?? 0;
    rig.expect(
      'the listed and the counted issues of an argument',
      [outcomeOf(result), places, Number(/(\d+) more$/.exec(message)?.[1] ?? 0)],
      [INVALID, 5, unlisted],
    );
  }
};

const misuse: Step = async (rig) => {
  const valid = { name: 'a', state: () => 0, operations: {} };
  const wrongFields = [
    { name: '' },
    { state: 0 },
    { operations: null },
    { operations: { run: 1 } },
    { operations: { toJSON: read } },
    { stateSchema: {} },
    { stateSchema: null },
    { version: 'x' },
    ...['onActivate', 'onDeactivate', 'onEnd', 'onReminder'].map((hook) => ({ [hook]: 1 })),
  ];
  const proxy = actorCalls(() => Promise.resolve(1))(Profile, 'a');
  const names = ['get', 'missing', 'then', Symbol.iterator].map((name) => typeof Reflect.get(proxy, name));
  rig.expect('the methods of a proxy', names, ['function', 'undefined', 'undefined', 'undefined']);
  const noDurations = [0, 0.5, OUTCOME_KEPT_MICROS + 1];
  const mistakes: readonly (() => unknown)[] = [
    ...[null, ...wrongFields.map((fields) => ({ ...valid, ...fields }))].map((options) => () => defineActor(options as never)),
    () => operation(z.int(), 1 as never),
    () => operation({} as never, () => 1),
    () => actorCalls(() => Promise.resolve(null))(undefined as never, 'a'),
    () => new KelpieClient(rig.platform, { nodes: [] }),
    ...noDurations.map((attemptMicros) => () => new KelpieClient(rig.platform, { nodes: ['n1'], attemptMicros })),
    ...noDurations.map((deadlineMicros) => () => rig.client.invoke(ACTOR, RUN, null, { deadlineMicros })),
  ];
  for (const [nth, mistake] of mistakes.entries())
    rig.expect(`mistake ${nth + 1}`, await settled(async () => void (await mistake())), INVALID);

  rig.expect('a call while no node is known', await rig.call(ACTOR, add, { deadlineMicros: MOMENT_MICROS }), 'error node-unavailable');
  await rig.start(['n1']);
  const limits = [
    await rig.call(ACTOR, add, { deadlineMicros: OUTCOME_KEPT_MICROS }),
    await rig.call(cell('b'), slow, { deadlineMicros: 1 }),
  ];
  rig.expect('calls with the longest and the shortest deadline', limits, [1, 'unknown timeout'], [1, 'error timeout']);
  const open = rig.call(ACTOR, slow);
  await rig.sleep(MOMENT_MICROS);
  await rig.client.close();
  const closed = [await open, await rig.call(ACTOR, add), outcomeOf(await rig.client.migrate(ACTOR, 'n2'))];
  rig.expect('an open call, a new one and a move, when their client is closed', closed, [
    'unknown shutting-down',
    'error shutting-down',
    'error shutting-down',
  ]);
};

const states: Step = breaking({ 'rollback-correctness': 'a rollback returns to an initial state that cannot be stored' }, async (rig) => {
  const unstorable = defineActor({
    name: 'unstorable',
    state: (): unknown => ({ count: 1n }),
    operations: { get: (ctx) => typeof ctx.state, set: (ctx, state: Json) => void (ctx.state = state) },
  });
  const absent = defineActor({ name: 'absent', state: () => undefined, operations: { get: (ctx) => typeof ctx.state } });
  // Some libraries name the parts of a path with objects.
  const validate = () => ({ issues: [{ message: 'is wrong', path: [{ key: 'list' }, 0] }] });
  const checked = operation({ '~standard': { version: 1, vendor: 'own', validate } }, () => null);
  await rig.start(['n1'], {
    actors: () => [unstorable, absent, defineActor({ name: 'validated', state: () => 0, operations: { checked } })],
  });
  const call = (namespace: string, name: string): ReturnType<KelpieClient['invoke']> =>
    rig.client.invoke(actorRef(namespace, 'a'), name, 1);
  const outcomes = [];
  for (const name of ['get', 'set', 'get']) outcomes.push(outcomeOf(await call('unstorable', name)));
  rig.expect('an initial state that JSON cannot hold, its replacement, and a read', outcomes, [INVALID, null, 'number']);
  const sinceMicros = rig.now;
  rig.expect(
    'an actor without a state, and its commits',
    [outcomeOf(await call('absent', 'get')), rig.events('commit.done', sinceMicros + 1).length],
    ['undefined', 0],
  );
  const rejected = await call('validated', 'checked');
  rig.expect('whether a rejection names the place', rejected.kind !== 'ok' && rejected.error.message.includes('list.0'), true);
});

/** A real node survives an unhandled rejection only if `ctx` has made it. */
const errors: Step = async (rig) => {
  await rig.start(['n1']);
  let traced: Json = null;
  const receivers: Code = async (ctx) => {
    const failures = [ctx.kv.set('k', 1n as never), rig.codes.call(ctx, ACTOR, read), Promise.reject(new Error('its own'))];
    const thrown = await Promise.all(failures.map((failure) => failure.catch((error: unknown) => error)));
    traced = [...thrown, 'text'].map((error) => receiverOf(error) ?? null);
  };
  const outcome = await rig.call(ACTOR, receivers);
  rig.expect('the actors that errors are traced to', [outcome, traced], [INVALID, [ACTOR.key, ACTOR.key, null, null]]);
};

const overrun: Step = async (rig) => {
  await rig.start(['n1'], { config: { invocationMicros: SECOND } });
  const lateMicros = rig.random.pick([SECOND / 2, 2 * CONFIG.drainMicros]);
  const ignoring: Code = (ctx, place) => place.clock.sleep(SECOND + lateMicros).then(() => settled(() => ctx.kv.set('late', 1)));
  rig.expect('a call whose code ignores its signal', await rig.attempt('n1', ACTOR, ignoring), 'error timeout');
  const endMicros = rig.now;
  rig.expect('the next call', await rig.call(ACTOR, add), 1);
  const waitMicros = Math.min(lateMicros, CONFIG.drainMicros);
  rig.expectTime('its wait for that code', rig.now - endMicros, waitMicros - MOMENT_MICROS, waitMicros + 2 * MOMENT_MICROS);
  await rig.sleep(lateMicros);
  await rig.restart('n1');
  rig.expect('the keys after a restart', await rig.call(ACTOR, (ctx) => ctx.kv.list('')), []);
};

export const mistakenCode = drill({
  id: 'mistaken-code',
  summary: 'Programs pass wrong arguments, keep states that cannot be stored and outlast their time, and only their own calls fail',
  steps: { schemas, misuse, states, errors, overrun },
});
