/**
 * The actor `alarm`: sets, cancels and serves reminders. The state counts how often it rang, and each ring has a key that names the due time.
 * So a due time that takes effect twice shows in the two counts.
 */
import type { Sequences } from '../../../invariants/specs/actor-state/state-consistency.js';
import type { Actor, ActorContext, ActorType, Reminder } from '../../../src/kelpie/actor/actor.js';
import { KelpieError } from '../../../src/kelpie/values/errors.js';
import { type ActorRef, actorRef } from '../../../src/kelpie/values/ids.js';
import type { Json } from '../../../src/kelpie/values/json.js';
import type { Micros } from '../../../src/core/ports.js';

/** A reminder that rings `times` times, and fails `failures` times before each ring. */
export type AlarmSetting = {
  readonly name: string;
  readonly afterMicros: Micros;
  readonly everyMicros: Micros;
  readonly times: number;
  readonly failures: number;
};
/** With `spoils` the invocation fails at its end, and nothing is set. */
export type SetAlarm = AlarmSetting & { readonly op: string; readonly spoils: boolean };
export type CancelAlarm = { readonly op: string; readonly name: string };
export type EraseAlarm = { readonly op: string };
/** `open`: names of the reminders that are set, as Kelpie lists them. `expected`: as the state of the alarm has them. */
export type AlarmView = Sequences & {
  readonly open: readonly string[];
  readonly expected: readonly string[];
  readonly marks: readonly string[];
};
/** Whether there was such a reminder, as Kelpie says it and as the state of the alarm has it. */
export type Cancelled = { readonly cancelled: boolean; readonly expected: boolean };

type AlarmState = { rings: number; open: readonly string[] };
type Context = ActorContext<AlarmState>;

export const alarm = (name: string): ActorRef => actorRef('alarm', name);

const key = {
  marks: 'mark/',
  rings: 'ring/',
  /** Rings of a reminder since it was set. */
  count: (name: string): string => `count/${name}`,
} as const;

const without = (names: readonly string[], name: string): readonly string[] => names.filter((one) => one !== name);

const operations: Readonly<Record<string, (ctx: Context, payload: never) => Promise<Json>>> = {
  async set(ctx, { op, spoils, name, afterMicros, everyMicros, times, failures }: SetAlarm) {
    await ctx.kv.set(`${key.marks}${op}`, true);
    await ctx.kv.set(key.count(name), 0);
    await ctx.reminders.set(name, { afterMicros, payload: { times, failures }, ...(times > 1 ? { everyMicros } : {}) });
    ctx.state.open = [...without(ctx.state.open, name), name].sort();
    if (spoils) throw new KelpieError('invalid-argument', `${ctx.actor.key} does not take ${op}`);
    return null;
  },

  async cancel(ctx, { op, name }: CancelAlarm) {
    await ctx.kv.set(`${key.marks}${op}`, true);
    const answer: Cancelled = { cancelled: await ctx.reminders.cancel(name), expected: ctx.state.open.includes(name) };
    ctx.state.open = without(ctx.state.open, name);
    return answer;
  },

  /** Deletes the state, and with it all reminders. */
  async erase(ctx, { op }: EraseAlarm) {
    await ctx.kv.set(`${key.marks}${op}`, true);
    for (const ring of await ctx.kv.list(key.rings)) await ctx.kv.delete(ring);
    ctx.state = undefined as never;
    return null;
  },

  async read(ctx) {
    const marks = (await ctx.kv.list(key.marks)).map((mark) => mark.slice(key.marks.length));
    const rings = await ctx.kv.list(key.rings);
    const open = (await ctx.reminders.list()).map(({ name }) => name);
    const view: AlarmView = { stateSequence: ctx.state.rings, keysSequence: rings.length, marks, open, expected: ctx.state.open };
    return view;
  },
};

const alarmActor: Actor<AlarmState> = {
  initialState: () => ({ rings: 0, open: [] }),

  invoke(ctx, operation, payload) {
    const perform = operations[operation];
    if (perform === undefined) throw new KelpieError('invalid-argument', `an alarm has no operation ${operation}`);
    // Only the clients of `reminders` send payloads.
    return perform(ctx, payload as never);
  },

  async onReminder(ctx, { name, payload, failures }: Reminder) {
    const setting = payload as Pick<AlarmSetting, 'times' | 'failures'>;
    ctx.state.rings += 1;
    await ctx.kv.set(`${key.rings}${ctx.request}`, true);
    const count = ((await ctx.kv.get(key.count(name))) as number) + 1;
    await ctx.kv.set(key.count(name), count);
    if (count >= setting.times) {
      await ctx.reminders.cancel(name);
      ctx.state.open = without(ctx.state.open, name);
    }
    if (failures < setting.failures) throw new Error(`${name} of ${ctx.actor.key} does not ring yet`);
  },
};

export const alarmType: ActorType = { namespace: 'alarm', create: () => alarmActor } satisfies ActorType<AlarmState>;
