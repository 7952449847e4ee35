import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { kelpieSimulation } from '../../runner/entries/kelpie-simulation.js';
import { runHere } from '../../runner/testing/run-here.js';
import { defineActor } from '../../src/kelpie/actor/define-actor.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';

test('a repeat that skips a record is a caveat, even with failsOnCallMismatch', { tags: 'slow' }, async () => {
  const refunded = new Set();
  async function cancel(ctx) {
    if (refunded.has(ctx.request)) return;
    await ctx.record('refund', () => refunded.add(ctx.request).size);
    throw new KelpieError('overloaded', 'try again');
  }
  const Order = defineActor({ name: 'order', state: () => null, operations: { cancel } });
  const operations = { cancel: ({ actor }) => actor(Order, 'o').cancel() };
  const scenario = kelpieSimulation('orders', {
    actors: [Order],
    strictCalls: true,
    failsOnCallMismatch: true,
    faults: 'none',
    operations,
  });
  const { run } = await runHere(draw(0, scenario, { faults }), { scenario, faults });
  expect([run.verdict, run.caveats?.map(({ id }) => id)]).toEqual(['pass', expect.arrayContaining(['call-mismatch/order/order/skipped'])]);
});
