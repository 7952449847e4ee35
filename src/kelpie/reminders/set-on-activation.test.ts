import { expect, test } from 'vitest';
import { SECOND } from '../../core/time.js';
import { lab } from '../fixtures/lab.js';
import { Reminders } from './reminders.js';

/** The actor is idle before each due time, so each one activates it. */
async function firedOf(set, afterFiring = () => undefined) {
  let activations = 0;
  const fired = [];
  const { result } = await lab({
    nodes: 1,
    idleMicros: SECOND,
    services: () => [new Reminders()],
    hooks: {
      onActivate: (ctx) => set(ctx, ++activations),
      onReminder(ctx, { name, payload }) {
        fired.push(`${name}${JSON.stringify(payload)}`);
        return afterFiring(ctx, fired.length);
      },
    },
    script: (stage) => stage.call('a', 'get').then(() => stage.sleep(38 * SECOND).then(() => [...fired])),
  });
  return result;
}

test.each([{}, { everyMicros: 10 * SECOND }])('a due reminder fires before what its activation has set: %j', async (period) => {
  const set = (ctx, payload) => ctx.reminders.set('a', { afterMicros: 10 * SECOND, payload, ...period });
  expect(await firedOf(set)).toEqual(['a1', 'a2', 'a3']);
});

test('so do all that are due, even if the hook cancels each before it sets it', async () => {
  async function set(ctx, payload) {
    for (const name of ['a', 'b'])
      await ctx.reminders.cancel(name).then(() => ctx.reminders.set(name, { afterMicros: 25 * SECOND, payload }));
  }
  expect(new Set(await firedOf(set))).toEqual(new Set(['a1', 'b1']));
});

test('a due time that fails is retried, and the new setting follows it', async () => {
  const set = (ctx, payload) => ctx.reminders.set('a', { afterMicros: 15 * SECOND, payload });
  const failsOnce = (_, count) => (count === 1 ? Promise.reject(new Error('not yet')) : undefined);
  expect(await firedOf(set, failsOnce)).toEqual(['a1', 'a1', expect.stringMatching(/^a[23]$/)]);
});

test('a reminder that deletes the state cancels that setting too', async () => {
  const set = (ctx, payload) => ctx.reminders.set('a', { afterMicros: 10 * SECOND, payload });
  expect(await firedOf(set, (ctx) => (ctx.state = undefined))).toEqual(['a1']);
});

test('an activation replaces a reminder that is not due yet', async () => {
  const fired = [];
  await lab({
    nodes: 1,
    idleMicros: SECOND,
    services: () => [new Reminders()],
    hooks: {
      onActivate: (ctx) => (ctx.state.n < 2 ? ctx.reminders.set('a', { afterMicros: 10 * SECOND, payload: ++ctx.state.n }) : undefined),
      onReminder: (_, { payload }) => void fired.push(payload),
    },
    async script({ call, sleep }) {
      for (const seconds of [5, 30]) await call('a', 'get').then(() => sleep(seconds * SECOND));
    },
  });
  expect(fired).toEqual([2]);
});
