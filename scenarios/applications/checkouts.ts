/**
 * A checkout that takes a second between its two steps, and a visit that reports itself at its deactivation. Neither expects a failure, so they
 * are used only while nodes stop gracefully.
 */
import { SECOND } from '../../src/core/time.js';
import { defineActor } from '../../src/kelpie/actor/define-actor.js';
import { type Application, type Deployment, failureOf } from './application.js';
import { Tally } from './tally.js';

const VISITORS = ['ann', 'ben'];

const visitOn = ({ clock }: Deployment) =>
  defineActor({
    name: 'visit',
    idleMicros: 2 * SECOND,
    state: () => ({ unreported: 0 }),
    operations: {
      async checkOut(ctx) {
        await ctx.actor(Tally, 'charged').add(1);
        await clock.sleep(SECOND);
        await failureOf(ctx.actor(Tally, 'shipped').add(1));
        ctx.state.unreported += 1;
      },
    },
    async onDeactivate(ctx) {
      if (ctx.state.unreported > 0) await ctx.actor(Tally, 'reported').add(ctx.state.unreported);
      ctx.state.unreported = 0;
    },
  });

export const checkouts: Application = {
  name: 'checkouts',
  rule: 'every order that is charged is shipped and reported',
  actors: (deployment) => [visitOn(deployment)],
  owner: () => ({
    async useDuringStops({ actor }) {
      await Promise.all(VISITORS.map((id) => actor<ReturnType<typeof visitOn>>('visit', id).checkOut()));
    },
    async audit({ actor }) {
      const [charged, shipped, reported] = await Promise.all(['charged', 'shipped', 'reported'].map((id) => actor(Tally, id).total()));
      return charged === shipped && charged === reported
        ? undefined
        : `${charged} are charged, ${shipped} shipped and ${reported} reported`;
    },
  }),
};
