/** Reminders that fail after their calls. One that waits for a change gets to see it, and one that can only fail again goes on with its next period after a drop. */
import type { Micros } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import { Reminders } from '../../../src/kelpie/reminders/reminders.js';
import { ON_REMINDER } from '../../../src/kelpie/calls/call-messages.js';
import { repeatPrefixes } from '../../../src/kelpie/storage/keys.js';
import { type ActorRef, requestId } from '../../../src/kelpie/values/ids.js';
import { stallOperator } from '../../shared/operators/stall-operator.js';
import { add, cell, type Code, read } from '../rig/cells.js';
import { breaking, type Step } from '../rig/drill.js';
import { type NodePlan, type Rig, settled } from '../rig/rig.js';
import { CALLEE, CALLER, rejection, Setting, storedEntries, transferOf, unless } from './setting.js';

const PLAN: NodePlan = { services: () => [new Reminders()], config: { outcomeKeptMicros: SECOND } };
const PERIOD_MICROS: Micros = SECOND;

const plan = (rig: Rig, owner: ActorRef, code: Code, options: { readonly everyMicros?: Micros } = {}): Promise<unknown> =>
  rig.attempt(CALLER, owner, (ctx) => ctx.reminders.set('r', { afterMicros: 0, payload: rig.codes.payload(code), ...options }));

const writesOf = (rig: Rig, { key }: ActorRef) => rig.events('reminder.write').flatMap(({ body }) => (body.actor === key ? [body] : []));

const written = (rig: Rig, owner: ActorRef, why: string, count = 1): Promise<unknown> =>
  rig.until(`${owner.key} writes '${why}'`, () => writesOf(rig, owner).filter((write) => write.why === why).length >= count);

const interrupted = (rig: Rig, { key }: ActorRef, count = 1): Promise<unknown> =>
  rig.until(`${key} is interrupted`, () => rig.events('operation.interrupt').filter(({ body }) => body.actor === key).length >= count);

/** It reads, and throws until its time has come. */
const waiting: Step = async (rig) => {
  await rig.start([CALLER], { services: () => [new Reminders()] });
  const untilMicros = rig.platform.clock.wallMicros() + SECOND;
  const code: Code = async (ctx, place) => {
    const isEarly = ctx.wallMicros() < untilMicros;
    await rig.codes.call(ctx, cell('read'), read);
    if (isEarly) throw rejection('it is too early');
    add(ctx, place);
  };
  await rig.call(cell('read'), read);
  await rig.call(cell('a'), (ctx) => ctx.reminders.set('r', { afterMicros: 0, payload: rig.codes.payload(code) }));
  await rig.until('the reminder succeeds', () => rig.events('reminder.write').find(({ body }) => body.why === 'end'));
  rig.expect('its effects', await rig.call(cell('a'), read), 1);
};

/** It pays, and then reads twice through another actor until the gate opens. Its last call then takes the place of the second read. */
const gated: Step = breaking({ 'exactly-once': 'a read runs again after its result has expired' }, async (rig) => {
  const setting = await new Setting(rig, PLAN).start();
  const { caller, a, b } = await setting.next();
  const { caller: relay } = await setting.next();
  const paying: Code = (ctx) => rig.codes.call(ctx, a, add);
  const relayed: Code = (ctx) => rig.codes.call(ctx, b, read);
  const code: Code = async (ctx) => {
    await rig.codes.call(ctx, relay, paying);
    if ((await rig.codes.call(ctx, relay, relayed)) === 1) return rig.codes.call(ctx, a, add, 10);
    await rig.codes.call(ctx, a, read);
    throw rejection('the gate is closed');
  };
  await plan(rig, caller, code);
  await interrupted(rig, caller, 2);
  await rig.call(b, add);
  await written(rig, caller, 'end');
  rig.expect('the payments of a reminder that has waited', await setting.totals(a), [11]);
  rig.expect('the calls that are reported as different', setting.mismatches(0), []);
});

/** With stored results that outlast the step, the read of one attempt must not answer the write of the next. Neither may that write happen twice. */
const replacedRead: Step = async (rig) => {
  const setting = await new Setting(rig, { ...PLAN, config: {} }).start();
  const { caller, a } = await setting.next();
  let attempts = 0;
  const code: Code = async (ctx) => {
    await rig.codes.call(ctx, a, ++attempts === 1 ? read : add);
    if (attempts < 3) throw rejection('not yet');
  };
  await plan(rig, caller, code);
  await interrupted(rig, caller);
  // Other nodes compare the stored digest with their own.
  const [{ digest = '' } = {}] = await storedEntries(rig, repeatPrefixes.DUE_TIMES);
  rig.expect('the end of the digest of a call under a new id', digest.slice(digest.indexOf('.')), '.1');
  await written(rig, caller, 'end');
  rig.expect('the writes, and the reported differences', [await setting.totals(a), setting.mismatches(0)], [[1], []]);
};

/** The first period refunds a rejected deposit, or no longer repeats its call. The later ones must pay, in their rhythm. */
const standingOrders: Step = async (rig) => {
  const setting = await new Setting(rig, { ...PLAN, services: () => [new Reminders(), stallOperator(() => 'drop')] }).start();
  const works = ['own', 'nested', 'bare', 'mismatch'].map(async (way) => {
    const { caller, a, b } = await setting.next();
    const { caller: teller } = await setting.next();
    await rig.attempt(CALLEE, teller, read);
    let deposits = 0;
    const transfer = transferOf(
      rig,
      a,
      b,
      unless(() => deposits++ === 0),
    );
    const viaTeller: Code = async (ctx) => {
      await rig.codes.call(ctx, cell('fees'), add);
      try {
        await rig.codes.call(ctx, teller, transfer);
      } finally {
        await rig.codes.call(ctx, cell('mailer'), read);
      }
    };
    let firstRequest: string | null | undefined;
    const differing: Code = async (ctx, place) => {
      firstRequest ??= ctx.request;
      if (ctx.request !== firstRequest) return transfer(ctx, place);
      await rig.codes.call(ctx, teller, add, ++deposits);
      throw rejection('the first period fails');
    };
    const own: Code = async (ctx, place) => {
      if ((await settled(() => transfer(ctx, place))) !== null) throw new Error('refunded');
    };
    const bare: Code = (ctx) => rig.codes.call(ctx, teller, transfer);
    const code = { own, nested: viaTeller, bare }[way] ?? differing;
    await plan(rig, caller, code, { everyMicros: PERIOD_MICROS });
    // The first is that of the dropped period.
    await written(rig, caller, 'repeat', 2);
    await rig.call(caller, (ctx) => ctx.reminders.cancel('r'));
    const writes = writesOf(rig, caller);
    const paid = 30 * (writes.filter(({ why }) => why === 'repeat').length - 1);
    const dueTimes = [...new Set(writes.flatMap(({ after }) => after?.dueMicros ?? []))];
    const givenUp = rig.events('operation.stall').filter(({ body }) => body.actor === caller.key);
    const seen = [await setting.totals(a, b), new Set(dueTimes.map((micros) => micros % PERIOD_MICROS)).size, givenUp.length];
    rig.expect(`a standing order (${way}): its balances, rhythms and stalled due times`, seen, [[-paid, paid], 1, 1]);
    rig.expect(
      'its due times',
      dueTimes,
      dueTimes.toSorted((one, other) => one - other),
    );
  });
  await Promise.all(works);
};

/** No actor keeps the result of a record, so the journal of a reminder must. A stale delivery joins the next run. */
const recordedOnce: Step = async (rig) => {
  await rig.start([CALLER], { ...PLAN, config: { forwardMicros: 1 } });
  const caller = cell('caller');
  let attempts = 0;
  let mails = 0;
  await plan(rig, caller, async (ctx) => {
    await ctx.record('mail', () => ++mails);
    if (++attempts === 1) throw rejection('the first attempt fails');
  });
  await interrupted(rig, caller);
  const { request, name, plannedBy } = (await rig.until('a delivery', () => rig.events('reminder.find')[0])).body;
  await rig.on(CALLER, ({ clock }) => {
    const call = { actor: caller, request: requestId(request), operation: ON_REMINDER, payload: null, mayRepeat: true };
    const route = { chain: [], hops: 0, place: false, deadlineMicros: clock.monotonicMicros() + SECOND };
    return rig.access(CALLER).dispatcher.dispatch({ ...call, ...route, reminder: { name, plannedBy, failures: 9 } });
  });
  await written(rig, caller, 'end');
  rig.expect('the attempts and the mails of a reminder', [attempts, mails], [2, 1]);
};

export const REMINDER_STEPS: Readonly<Record<string, Step>> = {
  waiting,
  gated,
  'replaced read': replacedRead,
  'standing orders': standingOrders,
  'recorded once': recordedOnce,
};
