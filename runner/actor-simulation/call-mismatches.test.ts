import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { kelpieSimulation } from '../../runner/entries/kelpie-simulation.js';
import { runHere } from '../../runner/testing/run-here.js';
import { defineActor } from '../../src/kelpie/actor/define-actor.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';

test.each([
  [false, 'pass'],
  [undefined, 'violation'],
])('a repeat that skips its record has, with failsOnCallMismatch: %s, the verdict %s', async (failsOnCallMismatch, verdict) => {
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
    failsOnCallMismatch,
    faults: 'none',
    operations,
  });
  const { run } = await runHere(draw(0, scenario, { faults }), { scenario, faults });
  expect(run.verdict).toBe(verdict);
  const [found] = verdict === 'pass' ? run.caveats.filter(({ id }) => id === 'call-mismatch/order/order/omitted') : run.violations;
  expect(found.text ?? found.seen).toContain('ends without its earlier record refund');
});
