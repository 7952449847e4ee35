import { expect, test } from 'vitest';
import { lab } from '../fixtures/lab.js';
import { IdempotencyLog } from './idempotency.js';

test('an agent with as many long keys as it may have can be deleted, and keeps them', { tags: 'slow' }, async () => {
  const id = 'a'.repeat(128);
  const record = { operation: 'update', digest: 'd'.repeat(64), answer: { id, incarnation: 'abcdefghij', version: 1 } };
  const { result } = await lab({
    nodes: 1,
    operations: {
      async fill({ kv }, epoch: number) {
        for (const other of ['memory/core', 'profile', 'turns/1']) await kv.set(other, 1);
        for (let i = 0; i < 4_000; i++) await kv.set(`idempotency/keys/00000000000${epoch}/${String(i).padEnd(256, 'k')}`, record);
      },
      delete: ({ kv }) => new IdempotencyLog(() => undefined, 1).clearOthers(kv),
      count: async ({ kv }) => (await kv.list('')).length,
    },
    async script({ call }) {
      for (const epoch of [0, 1]) await call(id, 'fill', epoch);
      return [await call(id, 'delete'), await call(id, 'count')];
    },
  });
  expect(result).toMatchObject([{ kind: 'ok' }, { result: 8_000 }]);
});
