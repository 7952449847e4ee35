/**
 * The actor `shelf`: lists its keys while it changes them. Its state has the names of all items, and each item is a key. Every operation
 * lists the keys before, during and after its changes, and compares each list with the state. The answer has the number of lists and the
 * number of correct ones, so that a list with missing or deleted keys is detected.
 */
import type { Sequences } from '../../invariants/actor-state/state-consistency.js';
import type { Actor, ActorContext, ActorType } from '../../src/kelpie/actor.js';
import { KelpieError } from '../../src/kelpie/errors.js';
import { type ActorRef, actorRef } from '../../src/kelpie/ids.js';
import type { Json } from '../../src/kelpie/json.js';
import { MatchCounter } from './match-counter.js';

/** Adds items and removes others in one invocation. With `spoils` the invocation then fails and must be rolled back. */
export type Rearrange = {
  readonly op: string;
  readonly puts: readonly string[];
  readonly takes: readonly string[];
  readonly spoils: boolean;
};
/** `items`: as the state has them. `listed`: as the keys have them. */
export type ShelfView = Sequences & {
  readonly items: readonly string[];
  readonly listed: readonly string[];
  readonly marks: readonly string[];
};

/** Sorted. */
type ShelfState = { items: readonly string[] };
type Context = ActorContext<ShelfState>;

export const shelf = (name: string): ActorRef => actorRef('shelf', name);

const ITEMS = 'item/';
const MARKS = 'mark/';
const PAGE = 3;

const without = (items: readonly string[], item: string): readonly string[] => items.filter((one) => one !== item);
const withItem = (items: readonly string[], item: string): readonly string[] => [...without(items, item), item].sort();

const names = (keys: readonly string[]): readonly string[] => keys.map((key) => key.slice(ITEMS.length));

async function forward(ctx: Context): Promise<readonly string[]> {
  const found: string[] = [];
  for (let begin = ITEMS; ; ) {
    const page = await ctx.kv.range(begin, 'item0', { limit: PAGE });
    found.push(...names(page.map(({ key }) => key)));
    const last = page.at(-1);
    if (last === undefined || page.length < PAGE) return found;
    begin = `${last.key}\0`;
  }
}

async function backward(ctx: Context): Promise<readonly string[]> {
  const found: string[] = [];
  for (let end = 'item0'; ; ) {
    const page = await ctx.kv.range(ITEMS, end, { limit: PAGE, reverse: true });
    found.unshift(...names(page.map(({ key }) => key)).toReversed());
    const last = page.at(-1);
    if (last === undefined || page.length < PAGE) return found;
    end = last.key;
  }
}

/**
 * Lists all items in three ways: at once, in pages forward, and in pages backward. The three run concurrently, because on a slow network
 * they would together take longer than a transaction may.
 */
const lists = async (ctx: Context): Promise<readonly (readonly string[])[]> =>
  Promise.all([ctx.kv.list(ITEMS).then(names), forward(ctx), backward(ctx)]);

async function look(ctx: Context, matches: MatchCounter): Promise<void> {
  for (const list of await lists(ctx)) matches.compare(ctx.state.items, list);
}

const operations: Readonly<Record<string, (ctx: Context, payload: never) => Promise<Json>>> = {
  async rearrange(ctx, { op, puts, takes, spoils }: Rearrange) {
    const matches = new MatchCounter();
    await look(ctx, matches);
    for (const item of puts) {
      await ctx.kv.set(`${ITEMS}${item}`, op);
      ctx.state = { items: withItem(ctx.state.items, item) };
    }
    await look(ctx, matches);
    for (const item of takes) {
      await ctx.kv.delete(`${ITEMS}${item}`);
      ctx.state = { items: without(ctx.state.items, item) };
    }
    await ctx.kv.set(`${MARKS}${op}`, true);
    await look(ctx, matches);
    if (spoils) throw new KelpieError('invalid-argument', `${ctx.actor.key} does not take ${op}`);
    return matches.counts;
  },

  async read(ctx) {
    const matches = new MatchCounter();
    await look(ctx, matches);
    const marks = (await ctx.kv.list(MARKS)).map((key) => key.slice(MARKS.length));
    const listed = names(await ctx.kv.list(ITEMS));
    const view: ShelfView = { ...matches.counts, items: ctx.state.items, listed, marks };
    return view;
  },
};

const shelfActor: Actor<ShelfState> = {
  initialState: () => ({ items: [] }),
  invoke(ctx, operation, payload) {
    const perform = operations[operation];
    if (perform === undefined) throw new KelpieError('invalid-argument', `a shelf has no operation ${operation}`);
    // Only the clients of `phantom-list` send payloads.
    return perform(ctx, payload as never);
  },
};

export const shelfType: ActorType = { namespace: 'shelf', create: () => shelfActor } satisfies ActorType<ShelfState>;
