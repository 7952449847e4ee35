/** Calls at the edges of what a node takes, on the embedded store. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { defineActor, startNode } from '../../../runner/entries/kelpie.js';

const Shelf = defineActor({
  name: 'shelf',
  state: () => ({ items: ['first'] as unknown }),
  operations: {
    store: (ctx, length: number) => ctx.kv.set('long', 'x'.repeat(length)),
    async fill(ctx, keys: number) {
      for (let i = 0; i < keys; i++) await ctx.kv.set(`k${i}`, i);
    },
    count: async (ctx) => (await ctx.kv.list('k')).length,
    keepMap(ctx) {
      ctx.state.items = new Map([['a', 1]]);
    },
    items: (ctx) => ctx.state.items as string[],
  },
});

const folder = mkdtempSync(join(tmpdir(), 'kelpie-large-'));
const node = await startNode({
  node: 'n1',
  listen: { host: '127.0.0.1', port: 0 },
  dataDirectory: join(folder, 'n1'),
  database: { kind: 'embedded', directory: join(folder, 'store') },
  actors: [Shelf],
  log: { level: 'silent' },
});

afterAll(async () => {
  await node.stop();
  rmSync(folder, { recursive: true });
});

test.each([1, 150_000])('a call writes 8,000 keys beside a value of %i bytes', { tags: 'slow' }, async (length) => {
  const shelf = node.actor(Shelf, `s${length}`);
  await shelf.store(length);
  await shelf.fill(8_000);
  expect(await shelf.count()).toBe(8_000);
});

test('a Map in the state is refused with its place, and the state stays as it was', async () => {
  const shelf = node.actor(Shelf, 'map');
  await expect(shelf.keepMap()).rejects.toThrow('the Map in items would be lost');
  expect(await shelf.items()).toEqual(['first']);
});

test('a deadline that is no number is refused', async () => {
  await expect(node.actor(Shelf, 'late').store(1, { deadlineMicros: Number.NaN })).rejects.toThrow(/deadlineMicros .* NaN/);
});
