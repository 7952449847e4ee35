/** The actor to which applications report. */
import { defineActor } from '../../src/kelpie/actor/define-actor.js';

export const Tally = defineActor({
  name: 'tally',
  state: () => 0,
  operations: { add: (ctx, amount: number) => (ctx.state += amount), total: (ctx) => ctx.state },
});
