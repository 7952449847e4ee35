// @module-tag slow
import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { type ActorSimulationOptions, kelpieSimulation } from '../../runner/entries/kelpie-simulation.js';
import { runHere } from '../../runner/testing/run-here.js';
import { ROLLOUT_KINDS, type RolloutKind } from '../../src/core/rollout.js';
import type { Run } from '../../src/core/run.js';
import { defineActor } from '../../src/kelpie/actor/define-actor.js';

const OldCart = defineActor({
  name: 'cart',
  state: () => ({ count: 0 }),
  operations: {
    add: (ctx) => ++ctx.state.count,
    addLater: (ctx) => ctx.reminders.set('add', { afterMicros: 20_000_000 }),
  },
  onReminder: (ctx) => void ctx.state.count++,
});

const cartWith = (migrate: (state: unknown) => { items: number }) =>
  defineActor({
    name: 'cart',
    version: 1,
    migrate,
    state: () => ({ items: 0 }),
    operations: { add: (ctx) => ++ctx.state.items, size: (ctx) => ctx.state.items },
    onReminder: (ctx) => void ctx.state.items++,
  });

const Cart = cartWith((state) => ({ items: (state as { count: number }).count }));

const UPGRADE: ActorSimulationOptions = {
  actors: [Cart],
  previousActors: [OldCart],
  faults: 'none',
  nodes: 3,
  async setUp({ actor }) {
    await actor(OldCart, 'kept').add();
    await actor(OldCart, 'kept').addLater();
  },
  operations: { add: ({ actor, isUpgraded }) => (isUpgraded ? actor(Cart, 'busy').size() : actor(Cart, 'busy').add()) },
  async check({ actor, assert, sleep }) {
    await sleep(30_000);
    await actor(Cart, 'busy').add();
    assert((await actor(Cart, 'kept').add()) === 3, 'an item is lost');
  },
};

/** The first seed with this rollout. */
async function runOf(kind: RolloutKind | undefined, options: ActorSimulationOptions): Promise<Run> {
  const scenario = kelpieSimulation('carts', options);
  for (let seed = 0; ; seed++) {
    const drawn = draw(seed, scenario, { faults });
    if (drawn.rollout?.kind === kind) return (await runHere(drawn, { scenario, faults })).run;
  }
}

test.each(ROLLOUT_KINDS)('a state and a reminder survive the rollout %s', async (kind) => {
  const run = await runOf(kind, UPGRADE);
  expect([run.verdict, run.reason, run.violations]).toEqual(['pass', undefined, []]);
  if (kind !== 'mixed') expect(run.caveats).toBeUndefined();
});

test('a migrate that loses data fails', async () => {
  const run = await runOf('node-by-node', { ...UPGRADE, actors: [cartWith(() => ({ items: 0 }))] });
  expect(run.violations[0]?.seen).toBe('an item is lost');
});

test('a team that promises the rollback of a raised version learns that it fails', async () => {
  const keepAdding: ActorSimulationOptions['check'] = async ({ actor, sleep }) => {
    for (let left = 5; left > 0; left--) await Promise.all([actor(Cart, 'busy').add(), sleep(200)]);
  };
  const run = await runOf('rollback', { ...UPGRADE, rollouts: ['rollback'], operations: { keepAdding } });
  expect(run.verdict).not.toBe('pass');
});

test.each([
  [undefined, {}, 'previousActors'],
  ['all-at-once', { previousActors: [OldCart] }, 'setUp'],
] as const)('a migrate that never ran is a caveat with the rollout %s', async (kind, previous, remedy) => {
  const run = await runOf(kind, { actors: [Cart], ...previous, faults: 'none', operations: { rest: ({ sleep }) => sleep(1) } });
  expect(run.caveats).toEqual([{ id: 'never-checked/migrate/cart', text: expect.stringContaining(remedy) }]);
});

test('operations that make no calls in the end are not taken for failures', async () => {
  let left = 4;
  const add: ActorSimulationOptions['check'] = async ({ actor }) => left-- > 0 && actor(OldCart, 'a').add();
  const run = await runOf(undefined, { actors: [OldCart], clients: 1, faults: 'none', asGoodAsBefore: true, operations: { add } });
  expect(run).toMatchObject({ verdict: 'pass', caveats: [{ id: 'never-checked/as-good-as-before/calls' }] });
});

test.each([{ asGoodAsBefore: 'yes' }, { previousActors: OldCart }, { rollouts: ['back'] }])('a wrong option is refused: %#', (wrong) => {
  expect(() => kelpieSimulation('carts', { ...UPGRADE, ...wrong } as never)).toThrow(Object.keys(wrong)[0]);
});
