/** A saga: withdraw, deposit, and refund if the deposit is rejected. Accounts are frozen at times, and customers repeat their keys. */
import { defineActor } from '../../src/kelpie/actor/define-actor.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';
import { type Application, type Deployment, failureOf, type User } from './application.js';

const OPENING = 100;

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

const cashierOn = ({ random }: Deployment) =>
  defineActor({
    name: 'cashier',
    strictCalls: true,
    state: () => null,
    operations: {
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
    /** The amounts of the orders that have not succeeded, by key. */
    const open = new Map<string, number>();
    /** Those of them whose last result was indeterminate. */
    const unsure = new Map<string, number>();
    const send = async ({ actor }: User, requestId: string, amount: number): Promise<void> => {
      open.set(requestId, amount);
      const failure = await failureOf(actor<ReturnType<typeof cashierOn>>('cashier', 'c').transfer(amount, { requestId }));
      if (failure === undefined) open.delete(requestId);
      if (failure?.unsure === true) unsure.set(requestId, amount);
      else unsure.delete(requestId);
    };
    const repeatAll = async (user: User, orders = open): Promise<void> => {
      for (const [key, amount] of [...orders]) await send(user, key, amount);
    };
    return {
      async use(user) {
        await user.actor(Wallet, 'ben').freeze(user.random.chance(1, 2));
        await send(user, user.name, user.random.between(1, 30));
      },
      async settle(user) {
        await user.actor(Wallet, 'ben').freeze(false);
        await repeatAll(user);
      },
      // A call is rejected for a while if a node has died during it.
      async isAtRest(user) {
        await repeatAll(user, unsure);
        return unsure.size === 0;
      },
      async audit(user) {
        // A call that its customer gave up may have frozen the wallet again.
        await user.actor(Wallet, 'ben').freeze(false);
        await repeatAll(user);
        const total = (await user.actor(Wallet, 'ann').balance()) + (await user.actor(Wallet, 'ben').balance());
        return total === 2 * OPENING ? undefined : `${2 * OPENING} have become ${total}`;
      },
    };
  },
};
