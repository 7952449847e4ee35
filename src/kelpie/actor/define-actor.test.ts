// @own-process A process prints each warning once.
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { callsThrough } from '../calls/calls.js';
import { KelpieClient } from '../calls/client.js';
import { type Context, defineActor, operation } from './define-actor.js';
import { KelpieError, type KelpieErrorData } from '../values/errors.js';
import { simulateCluster, type Stage } from '../fixtures/simulated-cluster.js';
import { actorRef } from '../values/ids.js';
import { KelpieNode } from '../node.js';

const Item = z.object({ sku: z.string(), count: z.number().int().min(1).default(1) });
type Item = z.infer<typeof Item>;

const Cart = defineActor({
  name: 'cart',
  state: () => ({ items: [] as Item[], activations: 0 }),
  stateSchema: z.object({ items: z.array(Item).max(2), activations: z.number() }),
  operations: {
    add: operation(Item, (ctx, item) => {
      ctx.state.items.push(item);
      return ctx.state.items.length;
    }),
    list: (ctx, { from = 0 }: { readonly from?: number } = {}) => ctx.state.items.slice(from),
    find: (ctx, sku: string) => ctx.state.items.find((item) => item.sku === sku) ?? null,
    echo: operation(z.string().nullable(), (_ctx, note) => [note]),
    activations: (ctx) => ctx.state.activations,
    async copyFrom(ctx, other: string) {
      for (const item of await ctx.actor(Cart, other).list()) ctx.state.items.push(item);
      return `${ctx.self.key} has ${ctx.state.items.length}`;
    },
    clear(ctx) {
      ctx.state = undefined as never;
    },
    refuse: () => {
      throw new KelpieError('not-found', 'nothing here');
    },
    fail: () => {
      throw new TypeError('a mistake');
    },
  },
  onActivate(ctx) {
    ctx.state.activations += 1;
  },
});

const cartsOf = ({ platform }: Stage) => {
  const { actor } = callsThrough(new KelpieClient(platform, { nodes: ['n1', 'n2'] }), platform.clock);
  return (id: string) => actor(Cart, id);
};

async function withCarts<T>(script: (cart: ReturnType<typeof cartsOf>) => Promise<T>): Promise<T> {
  const { result } = await simulateCluster({
    nodes: 2,
    serve: (platform) => new KelpieNode(platform, { actors: [Cart] }).run(),
    script: (stage) => script(cartsOf(stage)),
  });
  return result;
}

const failureOf = (call: Promise<unknown>): Promise<KelpieErrorData> =>
  call.then(
    () => Promise.reject(new Error('the call succeeded')),
    (error: unknown) => KelpieError.from(error).toData(),
  );

/** Calls an actor whose only operation runs this code. */
async function outcomeOfCode(code: (ctx: Context<{ at?: Date | undefined }>) => unknown): Promise<unknown> {
  const Probe = defineActor({
    name: 'probe',
    state: (): { at?: Date | undefined } => ({}),
    stateSchema: z.object({ at: z.date().optional() }),
    operations: { run: code },
    onReminder: () => undefined,
  });
  const { result } = await simulateCluster({
    nodes: 1,
    serve: (platform) => new KelpieNode(platform, { actors: [Probe, Cart] }).run(),
    script: ({ platform }) => new KelpieClient(platform, { nodes: ['n1'] }).invoke(actorRef('probe', 'p'), 'run', null),
  });
  return result.kind === 'ok' ? result.result : `${result.error.code}: ${result.error.message}`;
}

describe('a defined actor', () => {
  test.each<readonly [string, Parameters<typeof outcomeOfCode>[0]]>([
    ['requestId', (ctx) => ctx.actor(Cart, 'a').activations(undefined, { requestId: 'r1' } as never)],
    ['deadlineMicros', (ctx) => ctx.call(actorRef('cart', 'a'), 'list', null, { deadlineMicros: 1 } as never)],
    ['everyMs', (ctx) => ctx.reminders.set('tick', { afterMicros: 0, everyMs: 1_000 } as never)],
    ['max', (ctx) => ctx.kv.list('', { max: 1 } as never)],
  ])('fails a simulation with the unknown option %s of its context', async (name, code) => {
    await expect(outcomeOfCode(code)).rejects.toThrow(`has no option '${name}'`);
  });

  test('gives up a call at the deadline that its options name', async () => {
    const copyWithin = (deadlineMicros) =>
      outcomeOfCode((ctx) =>
        ctx
          .actor(Cart, 'a')
          .copyFrom('b', { deadlineMicros })
          .catch(({ code }) => code),
      );
    expect(await copyWithin(5_000_000)).toBe('cart:a has 0');
    expect(await copyWithin(1)).toMatch(/^timeout/);
  });

  test('takes null where its schema does', async () => {
    expect(await withCarts((cart) => cart('a').echo(null))).toEqual([null]);
  });

  test('answers typed calls and keeps what its operations and hooks change', async () => {
    const seen = await withCarts(async (cart) => [
      await cart('a').add({ sku: 'tea' }),
      await cart('a').add({ sku: 'milk', count: 2 }, { requestId: 'r1' }),
      await cart('a').add({ sku: 'milk', count: 2 }, { requestId: 'r1' }),
      await cart('a').list(),
      await cart('a').list({ from: 1 }),
      await cart('b').copyFrom('a'),
      await cart('b').activations(),
    ]);
    const items = [
      { sku: 'tea', count: 1 },
      { sku: 'milk', count: 2 },
    ];
    expect(seen).toEqual([1, 2, 2, items, items.slice(1), 'cart:b has 2', 1]);
  });

  test('may delete a state that has a schema', async () => {
    const items = await withCarts(async (cart) => {
      await cart('a').add({ sku: 'tea' });
      await cart('a').clear();
      return cart('a').list();
    });
    expect(items).toEqual([]);
  });

  test('takes null for none in answers', async () => {
    expect(await withCarts((cart) => cart('a').find('tea'))).toBeUndefined();
  });

  test('fails calls with the code of their error', async () => {
    const failures = await withCarts(async (cart) => [
      await failureOf(cart('a').refuse()),
      await failureOf(cart('a').fail()),
      await failureOf(cart('a').add({ sku: 'tea', count: 0 })),
      await failureOf((cart('a') as unknown as { add(item: unknown): Promise<unknown> }).add({ sku: 1, count: 'many' })),
    ]);
    expect(failures.map(({ code }) => code)).toEqual(['not-found', 'actor-error', 'invalid-argument', 'invalid-argument']);
    expect(failures[3]?.message).toMatch(/^the argument of add does not fit its schema: sku: .*; count: /);
  });

  test('keeps no state that does not fit its schema', async () => {
    const { failure, items } = await withCarts(async (cart) => {
      await cart('a').add({ sku: 'tea' });
      await cart('a').add({ sku: 'milk' });
      const third = await failureOf(cart('a').add({ sku: 'rice' }));
      return { failure: third, items: await cart('a').list() };
    });
    expect(failure.code).toBe('actor-error');
    expect(failure.message).toMatch(/^the state of cart:a does not fit its schema: items: /);
    expect(items).toHaveLength(2);
  });

  test('names its operations when it is asked for another one', async () => {
    const actor = Cart.create(actorRef('cart', 'a'));
    const failure = await failureOf(Promise.resolve(actor.invoke({} as never, 'remove', null)));
    expect(failure).toMatchObject({
      code: 'invalid-argument',
      message: 'cart has no operation remove; it has add, list, find, echo, activations, copyFrom, clear, refuse, fail',
    });
  });

  test.each([
    [{ state: undefined }, 'state of cart must be a function'],
    [{ state: { items: [] } }, 'state of cart must be a function'],
    [{ operations: undefined }, 'operations of cart must be an object'],
    [{ version: null }, 'version of cart must be a number'],
    [{ stateSchema: { type: 'object' } }, 'stateSchema of cart is not a Standard Schema'],
  ])('is refused with the fields %j', (fields, message) => {
    expect(() => defineActor({ name: 'cart', state: () => null, operations: {}, ...fields } as never)).toThrow(message);
  });

  test('is refused an operation without a schema or without a function', () => {
    expect(() => operation({ type: 'integer' } as never, () => null)).toThrow('is not a Standard Schema');
    expect(() => operation(z.int(), undefined as never)).toThrow('takes a schema and a function');
  });

  test('is refused a reminder without options', async () => {
    expect(await outcomeOfCode((ctx) => ctx.reminders.set('tick', undefined as never))).toMatch(/^invalid-argument: afterMicros of /);
  });

  test('is refused with names that cannot work', () => {
    const define = (name: string, operationName: string) => () =>
      defineActor({ name, state: () => null, operations: { [operationName]: () => null } });
    expect(define('my cart', 'add')).toThrow('namespace must be one or more of');
    expect(define('cart', 'then')).toThrow('an operation of cart cannot be called then');
  });
});
