/**
 * Meters that a reminder flushes, with a mail that fails at times. The careful one fixes its batch before it sends it. The naive one sends what
 * it has, which differs in a later attempt, so its owner accepts a flush that keeps failing, and no silent loss.
 */
import { type Context, defineActor } from '../../src/kelpie/actor/define-actor.js';
import { SECOND } from '../../src/core/time.js';
import type { Application } from './application.js';
import { Tally } from './tally.js';

type Usage = { used: number; waiting: number; isFlushing: boolean; hasAlarm: boolean };

const METERS = ['careful', 'naive'] as const;
const FAILURES_MAX = 3;

async function planFlush(ctx: Context<Usage>): Promise<void> {
  ctx.state.isFlushing = ctx.state.waiting > 0;
  if (ctx.state.isFlushing) await ctx.reminders.set('flush', { afterMicros: 0, payload: ctx.state.waiting });
}

const UsageMeter = defineActor({
  name: 'usage',
  state: (): Usage => ({ used: 0, waiting: 0, isFlushing: false, hasAlarm: false }),
  operations: {
    async use(ctx, units: number) {
      ctx.state.used += units;
      ctx.state.waiting += units;
      if (!ctx.state.isFlushing) await planFlush(ctx);
    },
    read: (ctx) => ctx.state,
  },
  async onReminder(ctx, { payload, failures }) {
    const isNaive = ctx.self.id === 'naive';
    if (isNaive && failures >= FAILURES_MAX) {
      ctx.state.hasAlarm = true;
      return;
    }
    const units = isNaive ? ctx.state.waiting : Number(payload);
    await ctx.actor(Tally, ctx.self.id).add(units);
    if (failures === 0) throw new Error('the mail was not sent');
    ctx.state.waiting -= units;
    await planFlush(ctx);
  },
});

export const metering: Application = {
  name: 'metering',
  rule: 'every unit is billed once, or the meter raises an alarm',
  actors: () => [UsageMeter],
  owner: () => ({
    async use({ actor, random, sleep }) {
      const meter = actor(UsageMeter, random.pick(METERS));
      await meter.use(random.between(1, 9));
      await sleep(random.between(SECOND / 2, 2 * SECOND));
      await meter.use(random.between(1, 9));
    },
    async isAtRest({ actor }) {
      const meters = await Promise.all(METERS.map((id) => actor(UsageMeter, id).read()));
      return meters.every(({ isFlushing, hasAlarm }) => !isFlushing || hasAlarm);
    },
    async audit({ actor }) {
      for (const id of METERS) {
        const { used, hasAlarm } = await actor(UsageMeter, id).read();
        const billed = await actor(Tally, id).total();
        if (hasAlarm ? billed > used : billed !== used) return `the ${id} meter has billed ${billed} of ${used} units`;
      }
      return undefined;
    },
  }),
};
