// @module-tag slow
import { strictEqual } from 'node:assert';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { kelpieSimulation } from '../../runner/entries/kelpie-simulation.js';
import { runHere } from '../../runner/testing/run-here.js';
import { defineActor } from '../../src/kelpie/actor/define-actor.js';

async function runWith(hooks) {
  const Counter = defineActor({ name: 'counter', state: () => ({ count: 0 }), operations: { add: (ctx) => ++ctx.state.count } });
  const operations = { start: (ctx) => ctx.reminders.set('mail', { afterMicros: 0 }), read: () => null };
  const Order = defineActor({ name: 'order', state: () => ({}), idleMicros: 1_000_000, operations, onReminder() {}, ...hooks(Counter) });
  const scenario = kelpieSimulation('orders', {
    actors: [Order, Counter],
    faults: 'none',
    setUp: ({ actor }) => actor(Order, 'o').start(),
    operations: { read: ({ actor }) => actor(Order, 'o').read() },
    check: ({ sleep }) => sleep(30_000),
  });
  return (await runHere(draw(0, scenario, { faults }), { scenario, faults })).run;
}

test.each([
  ['onReminder', (ctx) => ctx.state.price.cents, /^onReminder of order threw TypeError/],
  ['onDeactivate', () => strictEqual(1, 2), /^onDeactivate of order threw AssertionError/],
  ['onEnd', (nothing) => nothing(), /^onEnd of order threw TypeError/],
])('a mistake in %s fails the run', async (hook, code, seen) => {
  const { violations } = await runWith(() => ({ [hook]: code }));
  expect(violations).toMatchObject([{ invariant: 'hooks-have-no-mistakes', seen: expect.stringMatching(seen) }]);
});

test('a reminder that writes a field which its schema lacks fails the run', async () => {
  const { violations } = await runWith(() => ({ stateSchema: z.object({}), onReminder: (ctx) => void (ctx.state.coupon = 'spring') }));
  expect(violations).toMatchObject([{ invariant: 'hooks-have-no-mistakes', seen: expect.stringContaining('the field coupon') }]);
});

test.each([
  ['after', 'pass'],
  ['without', 'violation'],
])('a reminder that gives up %s its call has the verdict %s', async (when, verdict) => {
  const run = await runWith((Counter) => ({
    async onReminder(ctx, { failures }) {
      if (failures >= 2 && when === 'without') return;
      await ctx.actor(Counter, 'c').add();
      if (failures < 2) throw new Error('the provider is busy');
    },
  }));
  expect(run.verdict).toBe(verdict);
});
