/** What a caller sends fails at most its own call. */
import { expect, test } from 'vitest';
import { lab, labActor } from '../fixtures/lab.js';
import { receiverOf } from './context-errors.js';

test('a thrown argument that has no string fails its call, and the actor goes on', async () => {
  const { result } = await lab({
    nodes: 1,
    operations: { reject: (_, reason) => Promise.reject(reason) },
    script: async ({ call }) => [await call('a', 'reject', { toString: 1 }), await call('a', 'add')],
  });
  expect(result).toMatchObject([{ error: { code: 'actor-error' } }, { result: 1 }]);
});

test.each([
  ['kv.set', (ctx, name) => ctx.kv.set(name, 1)],
  ['kv.delete', (ctx, name) => ctx.kv.delete(name)],
  ['reminders.set', (ctx, name) => ctx.reminders.set(name, { afterMicros: 1 })],
])('the error of %s for an illegal name is one that a node survives if nobody handles it', async (_, write) => {
  let receiver;
  const { result } = await lab({
    nodes: 1,
    operations: { write: (ctx, name) => write(ctx, name).catch((error) => (receiver = receiverOf(error))) },
    script: ({ call }) => call('a', 'write', ''),
  });
  expect([receiver, result.error.code]).toEqual([labActor('a').key, 'invalid-argument']);
});
