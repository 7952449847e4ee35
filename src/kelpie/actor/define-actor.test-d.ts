/** What the compiler accepts of typed actors and their calls. `npm run types` checks it. */
import { expectTypeOf } from 'vitest';
import { z } from 'zod';
import type { ActorContext, ActorType } from './actor.js';
import type { ActorCalls } from '../calls/actor-proxy.js';
import type { ClientCallOptions } from '../calls/client.js';
import { defineActor, operation } from './define-actor.js';

interface Item {
  readonly sku: string;
  readonly count: number;
}

const CheckedItem = z.object({ sku: z.string(), count: z.number().default(1) });

export const Cart = defineActor({
  name: 'cart',
  state: () => ({ items: [] as Item[] }),
  stateSchema: z.object({ items: z.array(CheckedItem) }),
  idleMicros: 1_000_000,
  operations: {
    add(ctx, item: Item) {
      expectTypeOf(ctx.state).toEqualTypeOf<{ items: Item[] }>();
      expectTypeOf(ctx.self.id).toExtend<string>();
      ctx.state.items.push(item);
      return ctx.state.items.length;
    },
    async first(ctx, from: number = 0) {
      await ctx.kv.set('read', true);
      return ctx.state.items[from];
    },
    label: (ctx, name: string | null) => (name === null ? null : `${ctx.self.id} ${name}`),
    clear(ctx) {
      ctx.state.items = [];
    },
    addChecked: operation(CheckedItem, (ctx, item) => {
      expectTypeOf(item).toEqualTypeOf<{ sku: string; count: number }>();
      ctx.state.items.push(item);
      return item.count;
    }),
    async copyFrom(ctx, other: string) {
      const item = await ctx.actor<typeof Cart>('cart', other).first(0, { deadlineMicros: 1_000 });
      expectTypeOf(item).toEqualTypeOf<Item | undefined>();
    },
  },
  onActivate(ctx) {
    expectTypeOf(ctx.state.items).toEqualTypeOf<Item[]>();
    // @ts-expect-error the state has no such field
    ctx.state.other = 1;
  },
});

expectTypeOf(Cart).toExtend<ActorType>();
export const actors: readonly ActorType[] = [Cart, { namespace: 'plain', create: () => ({ initialState: () => 0, invoke: () => 1 }) }];

declare const actor: ActorCalls<ClientCallOptions>;
const cart = actor(Cart, 'c1');

expectTypeOf(cart.add({ sku: 'tea', count: 1 })).toEqualTypeOf<Promise<number>>();
expectTypeOf(cart.add({ sku: 'tea', count: 1 }, { requestId: 'r1', deadlineMicros: 1 })).toEqualTypeOf<Promise<number>>();
expectTypeOf(cart.first()).toEqualTypeOf<Promise<Item | undefined>>();
expectTypeOf(cart.clear(undefined, { deadlineMicros: 1 })).toEqualTypeOf<Promise<void>>();
expectTypeOf(cart.label('mine')).toEqualTypeOf<Promise<string | undefined>>();
expectTypeOf(cart.addChecked({ sku: 'tea' })).toEqualTypeOf<Promise<number>>();
expectTypeOf(actor<typeof Cart>('cart', 'c1').add).toEqualTypeOf(cart.add);

// @ts-expect-error an operation that the actor does not have
void cart.remove('tea');
// @ts-expect-error a wrong argument
void cart.add({ sku: 'tea' });
// @ts-expect-error a missing argument
void cart.add();
// @ts-expect-error null is no argument
void cart.label(null);
// @ts-expect-error options that do not exist
void cart.add({ sku: 'tea', count: 1 }, { timeout: 1 });
// @ts-expect-error the name of another actor
void actor<typeof Cart>('card', 'c1');

declare const ctx: ActorContext<null>;
declare const outside: { date(): Promise<Date>; response(): Promise<Response> };
export const recorded = <T>(work: () => Promise<T>): Promise<T> => ctx.record('generic', work);
export const fake: ActorContext<null>['record'] = async <T>(_: string, work: () => T): Promise<Awaited<T>> => await work();
expectTypeOf(ctx.record('json', () => outside.date())).toEqualTypeOf<Promise<Date>>();
void [ctx.record('throws', () => Promise.reject(new Error())), ctx.record('any', () => JSON.parse('')), ctx.record('void', () => {})];
// @ts-expect-error a Response cannot be stored
void ctx.record('charge', () => outside.response());
