import { expect, test } from 'vitest';
import { z } from 'zod';
import { SECOND } from '../../core/time.js';
import { KelpieClient } from '../calls/client.js';
import { eventsOf, lab } from '../fixtures/lab.js';
import { simulateCluster } from '../fixtures/simulated-cluster.js';
import { KelpieNode } from '../node.js';
import { actorRef } from '../values/ids.js';
import { defineActor, operation } from './define-actor.js';

const withDefault = () => z.object({ box: z.object({ items: z.array(z.string()) }).default({ items: [] }) });
const CONSTANT = { items: [] };

test.each([
  ['the default of stateSchema', { stateSchema: withDefault() }, () => null],
  ['the default of an argument', {}, operation(withDefault(), (ctx, { box }) => (ctx.state.box = box).items.push(ctx.self.id))],
  ['a constant that an earlier call has assigned', {}, (ctx) => (ctx.state.box = CONSTANT)],
])('actors do not share %s', async (_, options, open) => {
  const add = ({ state: { box }, self }) => box.items.push(self.id) && box.items;
  const type = defineActor({ name: 'user', state: () => ({}), ...options, operations: { open, add } });
  const { result } = await simulateCluster({
    nodes: 1,
    serve: (platform) => new KelpieNode(platform, { actors: [type] }).run(),
    async script({ platform }) {
      const client = new KelpieClient(platform, { nodes: ['n1'] });
      let last;
      for (const id of ['ann', 'ben']) for (const name of ['open', 'add']) last = await client.invoke(actorRef('user', id), name, {});
      return last.result;
    },
  });
  expect(new Set(result)).toEqual(new Set(['ben']));
});

test('only the first read commits, and an onDeactivate that reads does not bring a deleted state back', async () => {
  const { eventLog } = await lab({
    nodes: 1,
    idleMicros: SECOND,
    operations: { close: (ctx) => (ctx.state = undefined) },
    hooks: { onDeactivate: (ctx) => void ctx.state.n },
    async script({ call, sleep }) {
      for (const name of ['get', 'get', 'close']) await call('a', name);
      await sleep(2 * SECOND);
    },
  });
  expect(eventsOf(eventLog, 'commit.start').map(({ body }) => body.stateDeleted)).toEqual([false, true]);
  expect(eventsOf(eventLog, 'deactivate.done')).toHaveLength(1);
});
