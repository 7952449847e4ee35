import { expect, test } from 'vitest';
import type { ActorType } from './actor.js';
import { KelpieClient } from '../calls/client.js';
import { KelpieError } from '../values/errors.js';
import { simulateCluster } from '../fixtures/simulated-cluster.js';
import { actorRef } from '../values/ids.js';
import { KelpieNode } from '../node.js';
import { eventsOf } from '../fixtures/member-cluster.js';
import { defineActor } from './define-actor.js';

type First = { count: number };
type Second = { items: number[] };

const first: ActorType<First> = {
  namespace: 'cart',
  idleMicros: 1,
  create: () => ({
    initialState: () => ({ count: 0 }),
    invoke: (ctx, operation) => (operation === 'add' ? ++ctx.state.count : ctx.state.count),
  }),
};

const second: ActorType<Second> = {
  namespace: 'cart',
  idleMicros: 1,
  version: 2,
  migrate: (state, from) => ({ items: Array.from({ length: (state as First).count }, () => from) }),
  create: () => ({
    initialState: () => ({ items: [] }),
    async invoke(ctx, operation) {
      if (operation === 'put') await ctx.kv.set('key', 1);
      return operation === 'add' ? ctx.state.items.push(2) : [...ctx.state.items];
    },
  }),
};

test('newer code migrates a state, and older code leaves it alone from its first use on', async () => {
  const nodes = new Map<string, KelpieNode>();
  const { result } = await simulateCluster({
    nodes: 2,
    serve: (platform) => {
      const actors = [platform.node === 'n1' ? first : second] as readonly ActorType[];
      const node = new KelpieNode(platform, { actors, config: { placement: 'affinity' } });
      nodes.set(platform.node, node);
      return node.run();
    },
    script: async ({ platform }) => {
      const answers: unknown[] = [];
      for (const [node, operation] of [
        ['n1', 'add'],
        ['n1', 'add'],
        ['n2', 'get'],
        ['n1', 'get'],
        ['n2', 'put'],
        ['n2', 'add'],
        ['n2', 'get'],
      ] as const) {
        const answer = nodes.get(node)?.invoke(actorRef('cart', 'c'), operation, null, { timeoutMicros: 2_000_000 });
        answers.push(await answer?.catch((error: unknown) => KelpieError.from(error).message));
        // The actor is released before the next call.
        await platform.clock.sleep(1_000_000);
      }
      return answers;
    },
  });
  const refused = 'the state of cart:c has version 2, and the code of this node has version 0; a node with newer code can serve it';
  expect(result).toEqual([1, 2, [0, 0], refused, [0, 0], 3, [0, 0, 2]]);
});

test.each([
  ['least-loaded', 'n3'],
  ['least-loaded', 'n1'],
  ['affinity', 'n1'],
] as const)('with placement %s, a call through %s reaches the only node with newer code', async (placement, via) => {
  const { result, eventLog } = await simulateCluster({
    nodes: 0,
    serve: (platform) => {
      const actors = [platform.node === 'n3' ? second : first] as readonly ActorType[];
      return new KelpieNode(platform, { actors, config: { placement, nodeListMicros: 0 } }).run();
    },
    script: async ({ platform, start }) => {
      let nodes = ['n3'];
      const client = new KelpieClient(platform, { nodes: () => nodes });
      start('n3');
      await client.invoke(actorRef('cart', 'c'), 'add', null);
      start('n1');
      start('n2');
      await platform.clock.sleep(1_000_000);
      nodes = [via];
      return client.invoke(actorRef('cart', 'c'), 'get', null, { deadlineMicros: 2_000_000 });
    },
  });
  expect(result).toEqual({ kind: 'ok', result: [2] });
  const choices = eventsOf(eventLog, 'place.newer');
  expect(choices.length).toBeGreaterThan(0);
  for (const { outdated, candidates, chosen } of choices) {
    expect([...outdated, ...candidates].sort()).toEqual(['n1', 'n2', 'n3']);
    expect(candidates).toContain('n3');
    expect(candidates).toContain(chosen);
  }
});

test.each([10_000_000, 500_000])(
  'a node that stops during a slow onActivate releases that actor, with a call of %i us',
  async (deadlineMicros) => {
    const { eventLog } = await simulateCluster({
      nodes: 1,
      serve: (platform) => {
        const slow = defineActor({ name: 'cart', state: () => 0, operations: {}, onActivate: () => platform.clock.sleep(60_000_000) });
        return new KelpieNode(platform, { actors: [slow], config: { drainMicros: 100_000 } }).run();
      },
      script: async ({ platform, world }) => {
        await platform.clock.sleep(1_000_000);
        const call = new KelpieClient(platform, { nodes: ['n1'] }).invoke(actorRef('cart', 'c'), 'get', null, { deadlineMicros });
        await platform.clock.sleep(1_000_000);
        world.stop('n1');
        await Promise.all([call, platform.clock.sleep(10_000_000)]);
      },
    });
    expect(eventsOf(eventLog, 'node.leave')).toMatchObject([{ unreleased: 0 }]);
  },
);

test('a node that stops while an idle actor is deactivated runs its onEnd once', async () => {
  const pass = async (turns: number): Promise<void> => {
    for (let turn = 0; turn < turns; turn++) await Promise.resolve();
  };
  for (let turns = 0; turns < 20; turns++) {
    let ends = 0;
    await simulateCluster({
      nodes: 1,
      serve: (platform) => {
        let proceed = (): void => {};
        const services = [{ name: 'gate', stop: () => new Promise<void>((resolve) => (proceed = resolve)).then(() => pass(turns)) }];
        const onDeactivate = async (): Promise<void> => {
          void node.stop();
          await platform.clock.sleep(100_000);
          proceed();
        };
        const cart = defineActor({ name: 'cart', state: () => 0, operations: {}, onDeactivate, onEnd: () => void ends++ });
        const node = new KelpieNode(platform, { actors: [cart], services, config: { idleMicros: 500_000 } });
        return node.run();
      },
      script: async ({ platform }) => {
        await platform.clock.sleep(1_000_000);
        await new KelpieClient(platform, { nodes: ['n1'] }).invoke(actorRef('cart', 'c'), 'get', null);
        await platform.clock.sleep(2_000_000);
      },
    });
    expect(ends, `after ${turns} turns`).toBe(1);
  }
});
