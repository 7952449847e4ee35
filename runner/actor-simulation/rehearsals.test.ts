import { randomBytes, randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { kelpieSimulation } from '../../runner/entries/kelpie-simulation.js';
import { runHere } from '../../runner/testing/run-here.js';
import { defineActor } from '../../src/kelpie/actor/define-actor.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';

const ORDERS = 8;
const newKey = () => randomBytes(8).toString('hex');
const Log = defineActor({ name: 'log', state: () => 0, operations: { add: (ctx) => ++ctx.state, get: (ctx) => ctx.state } });

/** Each order pays once, without any fault. `charge` books each key once. */
async function runOf(pay) {
  const books = new Set();
  const charge = (key) => books.add(key) && 'receipt';
  const Order = defineActor({ name: 'order', state: () => ({}), operations: { pay: (ctx) => pay(ctx, charge), get: () => null } });
  const scenario = kelpieSimulation('orders', {
    actors: [Order, Log],
    faults: 'none',
    async setUp({ actor }) {
      for (let id = 0; id < ORDERS; id++)
        await actor(Order, `o${id}`)
          .pay()
          .catch(() => undefined);
    },
    operations: { look: ({ actor }) => actor(Order, 'other').get() },
    check: ({ assert }) => assert(books.size <= ORDERS, 'an order is charged twice'),
  });
  const { run } = await runHere(draw(0, scenario, { faults }), { scenario, faults });
  return run.verdict === 'pass' ? 'pass' : `${run.violations[0].id}: ${run.violations[0].seen}`;
}

test.each([
  ['the key of its record', (ctx, charge) => ctx.record('charge', null, (_, key) => charge(key))],
  [
    'the time, random values and reads after its last effect',
    async (ctx, charge) => {
      const key = randomUUID();
      await ctx.record('charge', () => charge(key));
      await sleep(20);
      ctx.state = [Date.now(), Temporal.Now.instant().toString(), Math.random(), await ctx.actor(Log, 'l').get(), ctx.wallMicros()];
    },
  ],
  [
    'a timeout and a timer in a parallel branch',
    async (ctx) => {
      const fee = await Promise.race([ctx.record('quote', null, () => sleep(Math.random() * 4_000, 1)), sleep(2_000, 2)]);
      const later = new Promise((resolve) => setTimeout(resolve, 3)).then(() => ctx.actor(Log, 'm').add(Date.now()));
      ctx.state = [
        fee,
        await Promise.all([
          ctx
            .actor(Log, 'l')
            .add(fee)
            .then(() => Date.now()),
          later,
        ]),
      ];
    },
  ],
  [
    'a rejection after an error that it has caught',
    async (ctx) => {
      await ctx.actor(Log, 'l').add();
      await ctx.record('mail', () => Promise.reject(new Error('down'))).catch(() => null);
      throw new KelpieError('not-found', 'no such product');
    },
  ],
])('an operation with %s passes', { tags: 'slow' }, async (_, pay) => {
  expect(await runOf(pay)).toBe('pass');
});

test.each([
  ['a new key in its record', (ctx, charge) => ctx.record('charge', () => charge(newKey())), /an order is charged twice/],
  [
    'a key that it stores',
    async (ctx) => {
      const key = newKey();
      await ctx.record('charge', () => null);
      ctx.state.key = key;
    },
    /computes ".*" as state.key, where it had/,
  ],
  ['such a value in kv', (ctx) => ctx.record('charge', () => null).then(() => ctx.kv.set('key', newKey())), /as kv.key/],
  ['such a value in an argument', (ctx) => ctx.actor(Log, 'l').add(newKey()), /call of add of log:l with another argument/],
  [
    'a state that its record changes through a variable',
    ({ state, record }) => record('charge', () => (state.paid = true)),
    /as state.paid/,
  ],
  ['a record that changes the state', (ctx) => ctx.record('charge', () => (ctx.state.paid = true)), /stalls: .* changes the state/],
  ['a record that always throws', (ctx) => ctx.record('charge', () => Promise.reject(new Error('declined'))), /stalls: declined/],
])('an operation with %s fails without a fault', { tags: 'slow' }, async (_, pay, seen) => {
  expect(await runOf(pay)).toMatch(seen);
});
