/** A subscription that is renewed after a day. Its receipt cannot be mailed for about half an hour, so the renewal runs again and again. */
import { SECOND } from '../../src/core/time.js';
import { defineActor } from '../../src/kelpie/actor/define-actor.js';
import type { Application } from './application.js';
import { Tally } from './tally.js';

const FAILED_MAILS = 13;

const Subscription = defineActor({
  name: 'subscription',
  state: () => null,
  operations: { start: (ctx) => ctx.reminders.set('renew', { afterMicros: 86_400 * SECOND }) },
  async onReminder(ctx, { failures }) {
    await ctx.actor(Tally, 'payments').add(1);
    if (failures < FAILED_MAILS) throw new Error('the receipt cannot be mailed');
  },
});

export const renewals: Application = {
  name: 'renewals',
  rule: 'a renewal is paid once',
  actors: () => [Subscription],
  owner: () => ({
    setUp: ({ actor }) => actor(Subscription, 'ann').start(),
    async audit({ actor }) {
      const payments = await actor(Tally, 'payments').total();
      return payments === 1 ? undefined : `it was paid ${payments} times`;
    },
  }),
};
