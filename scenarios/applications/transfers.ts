/** A saga: withdraw, deposit, and refund if the deposit is rejected. Accounts are frozen at times, and only some customers wait or repeat their keys. */
import type { Micros } from '../../src/core/ports.js';
import { SECOND } from '../../src/core/time.js';
import { type Context, defineActor } from '../../src/kelpie/actor/define-actor.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';
import { type Application, type Deployment, failureOf, type User } from './application.js';

export const OPENING = 100;
const PATIENCE_MICROS: readonly Micros[] = [20_000, 60_000, SECOND, 30 * SECOND];

type CallOptions = { readonly requestId: string; readonly deadlineMicros?: Micros };

const Wallet = defineActor({
  name: 'wallet',
  state: () => ({ balance: OPENING, isFrozen: false }),
  operations: {
    add(ctx, amount: number) {
      if (ctx.state.isFrozen) throw new KelpieError('invalid-argument', 'the wallet is frozen');
      ctx.state.balance += amount;
    },
    freeze: (ctx, isFrozen: boolean) => (ctx.state.isFrozen = isFrozen),
    balance: (ctx) => ctx.state.balance,
  },
});

const totalOf = async ({ actor }: Pick<Context<null>, 'actor'>): Promise<number> =>
  (await actor(Wallet, 'ann').balance()) + (await actor(Wallet, 'ben').balance());

const cashierOn = ({ random }: Deployment) =>
  defineActor({
    name: 'cashier',
    state: () => null,
    operations: {
      total: totalOf,
      async transfer(ctx, price: number) {
        const amount = price + (await ctx.record('exchange rate', () => random.int(5))) + ctx.random.int(5);
        await ctx.actor(Wallet, 'ann').add(-amount);
        try {
          await ctx.actor(Wallet, 'ben').add(amount);
        } catch (error) {
          if (KelpieError.from(error).unsure) throw error;
          await ctx.actor(Wallet, 'ann').add(amount);
          throw new KelpieError('invalid-argument', 'the transfer was refunded');
        }
      },
    },
  });

export const transfers: Application = {
  name: 'transfers',
  rule: 'the total of all wallets is constant',
  actors: (deployment) => [Wallet, cashierOn(deployment)],
  owner() {
    /** The amounts of the orders that have failed, and whose customers try again, by key. */
    const repeated = new Map<string, number>();
    const send = ({ actor }: User, amount: number, options: CallOptions): Promise<KelpieError | undefined> =>
      failureOf(actor<ReturnType<typeof cashierOn>>('cashier', 'c').transfer(amount, options));
    /** Whether the total was right without any call of the cashier, which would have woken it. */
    let hasRested = true;
    const repeatAll = async (user: User): Promise<void> => {
      await user.actor(Wallet, 'ben').freeze(false);
      for (const [requestId, amount] of repeated) await send(user, amount, { requestId });
    };
    return {
      async use(user) {
        const { name: requestId, random } = user;
        await user.actor(Wallet, 'ben').freeze(random.chance(1, 2));
        const amount = random.between(1, 30);
        const failure = await send(user, amount, { requestId, deadlineMicros: random.pick(PATIENCE_MICROS) });
        if (failure !== undefined && random.chance(1, 2)) repeated.set(requestId, amount);
      },
      settle: repeatAll,
      // A transfer waits for a while if a node has died during it.
      isAtRest: async (user) => (hasRested = (await totalOf(user)) === 2 * OPENING),
      async audit(user) {
        // A call that its customer gave up may have frozen the wallet again.
        await repeatAll(user);
        if (!hasRested) return 'a transfer has stayed half done while nobody called';
        // With an id, this call waits for an unfinished transfer.
        const total = await user.actor<ReturnType<typeof cashierOn>>('cashier', 'c').total(undefined, { requestId: user.name });
        return total === 2 * OPENING ? undefined : `${2 * OPENING} have become ${total}`;
      },
    };
  },
};
