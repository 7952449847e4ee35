import { describe, expect, test } from 'vitest';
import { type Micros, transact } from '../../core/ports.js';
import type { Call } from '../calls/call.js';
import { decodeCall, encodeCall } from '../calls/call-messages.js';
import { KelpieError } from '../values/errors.js';
import { requestId } from '../values/ids.js';
import type { Json } from '../values/json.js';
import { eventsOf, lab, labActor, type LabContext, type LabOperation, type LabOptions } from '../fixtures/lab.js';
import { ActorKeys } from '../storage/keys.js';
import { REMINDER_PAYLOAD_BYTES_MAX, REMINDERS_PER_ACTOR_MAX } from '../settings/limits.js';
import { Reminders } from './reminders.js';
import { SECOND } from '../../core/time.js';
import { ReminderClock } from './reminder-clock.js';
import { Dispatcher } from '../calls/dispatcher.js';
import { replace } from '../fixtures/replace.js';

const ok = (result: unknown): unknown => ({ kind: 'ok', result });

type Options = { readonly name: string; readonly afterMicros: Micros; readonly everyMicros?: Micros; readonly payload?: Json };

const set: LabOperation = async (ctx: LabContext, { name, ...options }: Options) => {
  await ctx.reminders.set(name, options);
  return null;
};
const cancel: LabOperation = (ctx: LabContext, name: string) => ctx.reminders.cancel(name);
const list: LabOperation = async (ctx: LabContext) => (await ctx.reminders.list()).map(({ name }) => name);
const notes: LabOperation = (ctx) => ctx.state.list;

/** Lab actors that note the payloads of their reminders. */
const remindedLab = <T>({ hooks, operations, ...options }: LabOptions<T>): ReturnType<typeof lab<T>> =>
  lab<T>({
    services: () => [new Reminders()],
    hooks: { onReminder: (ctx, { payload }) => void ctx.state.list.push(payload), ...hooks },
    operations: { set, cancel, list, notes, ...operations },
    ...options,
  });

describe('a reminder', () => {
  test('leaves no stored outcome, however often it fires', async () => {
    const { result, eventLog } = await remindedLab({
      script: async ({ call, sleep, platform }) => {
        await call('a', 'set', { name: 'tick', afterMicros: SECOND, everyMicros: SECOND });
        await sleep(10 * SECOND);
        const { begin, end } = new ActorKeys(labActor('a').key).outcomes(0);
        return (await transact(platform.database, (transaction) => transaction.getRange(begin, end))).items.length;
      },
    });
    expect(eventsOf(eventLog, 'reminder.fire').length).toBeGreaterThan(3);
    // That of the call which has set it.
    expect(result).toBe(1);
  });

  test('is changed even if the operation does not await that, or else fails the operation', async () => {
    const operations: Record<string, LabOperation> = {
      plan: (ctx: LabContext, count: number) => {
        for (let nth = 0; nth < count; nth++) void ctx.reminders.set(`r${nth}`, { afterMicros: 60 * SECOND });
        return ctx.state.list.push(count);
      },
      drop: (ctx: LabContext) => (void ctx.reminders.cancel('r0'), null),
    };
    const { result } = await remindedLab({
      operations,
      script: async ({ call }) => [
        await call('a', 'plan', REMINDERS_PER_ACTOR_MAX + 1),
        await call('a', 'plan', 1),
        await call('a', 'list'),
        await call('a', 'drop'),
        await call('a', 'list'),
      ],
    });
    expect(result).toEqual([expect.objectContaining({ kind: 'error' }), ok(1), ok(['r0']), ok(null), ok([])]);
  });

  test('that is still being changed does not drop a call that its operation has not awaited', async () => {
    const outcomes: unknown[] = [];
    const leave: LabOperation = (ctx: LabContext) => {
      ctx.call(labActor('b'), 'notes', null).then(
        (result) => outcomes.push(result),
        (error) => outcomes.push(error.code),
      );
      void ctx.reminders.cancel('r0');
      return null;
    };
    await remindedLab({
      operations: { leave },
      script: async ({ call, sleep }) => {
        for (let nth = 0; nth < 10; nth++) {
          await call('a', 'leave');
          await sleep(SECOND);
        }
      },
    });
    expect(outcomes).toEqual(Array.from({ length: 10 }, () => []));
  });

  test('fires after its time and is gone', async () => {
    const { result } = await remindedLab({
      script: async ({ call, sleep }) => {
        await call('a', 'set', { name: 'renew', afterMicros: 5 * SECOND, payload: 'now' });
        const before = [await call('a', 'list')];
        await sleep(4_500_000);
        before.push(await call('a', 'notes'));
        await sleep(5 * SECOND);
        return [...before, await call('a', 'notes'), await call('a', 'list')];
      },
    });
    expect(result).toEqual([ok(['renew']), ok([]), ok(['now']), ok([])]);
  });

  test('waits from the moment when it is set, however slow the reads of its actor are', async () => {
    const { eventLog } = await remindedLab({
      nodes: 2,
      script: async ({ call, sleep, judges, nodes, eventLog: log }) => {
        await sleep(3 * SECOND);
        // The node that looks for due reminders must stay fast.
        const looking = eventsOf(log, 'reminder.clock').at(-1)?.node;
        const slow = looking === 'n1' ? 'n2' : 'n1';
        await nodes.get(slow)?.invoke(labActor('a'), 'get', null);
        // Its commit is fast again.
        judges.database = ({ node, operation }) =>
          node === slow && operation === 'read' && eventsOf(log, 'reminder.set').length === 0
            ? { kind: 'delay', micros: 2 * SECOND }
            : undefined;
        await call('a', 'set', { name: 'renew', afterMicros: 2 * SECOND });
        await sleep(5 * SECOND);
      },
    });
    const [set] = eventsOf(eventLog, 'reminder.set');
    const [fired] = eventsOf(eventLog, 'reminder.fire');
    expect((fired?.at ?? 0) - (set?.at ?? 0)).toBeGreaterThanOrEqual(2 * SECOND);
  });

  test('that repeats keeps its rhythm, also after an invocation that took several periods', async () => {
    let slow = true;
    const { eventLog } = await remindedLab({
      hooks: {
        async onReminder(ctx) {
          ctx.state.n += 1;
          if (slow) await sleeping?.(4_500_000);
          slow = false;
        },
      },
      script: async ({ call, sleep }) => {
        sleeping = sleep;
        await call('a', 'set', { name: 'report', afterMicros: 0, everyMicros: 2 * SECOND });
        await sleep(14 * SECOND);
      },
    });
    const due = eventsOf(eventLog, 'reminder.fire').map(({ body }) => body.dueMicros);
    const periods = due.map((micros) => (micros - (due[0] ?? 0)) / (2 * SECOND));
    // Those of the first invocation count once.
    expect(periods.slice(0, 4)).toEqual([0, 1, 3, 4]);
  });

  test('that was missed while no node ran fires once when one is back, and continues in its rhythm', async () => {
    const { result, eventLog } = await remindedLab({
      nodes: 1,
      script: async ({ call, sleep, world }) => {
        await call('a', 'set', { name: 'report', afterMicros: 3 * SECOND, everyMicros: 10 * SECOND, payload: 1 });
        world.kill('n1', 'test');
        await sleep(55 * SECOND);
        world.restart('n1');
        await sleep(3 * SECOND);
        return call('a', 'notes');
      },
    });
    expect(result).toEqual(ok([1]));
    const [planned] = eventsOf(eventLog, 'reminder.write').filter(({ body }) => body.why === 'repeat');
    const { before, after } = planned?.body ?? {};
    expect((after?.dueMicros ?? 0) - (before?.dueMicros ?? 0)).toBe(60 * SECOND);
  });

  test('is not set by an invocation that fails, and once by one that conflicts', async () => {
    let conflicts = 0;
    const { result } = await remindedLab({
      nodes: 1,
      operations: {
        fail: async (ctx, options) => {
          await set(ctx, options);
          throw new Error('no');
        },
      },
      script: async ({ call, sleep, judges }) => {
        await call('a', 'fail', { name: 'failed', afterMicros: 0, payload: 'failed' });
        judges.database = (event) => {
          if (event.operation !== 'commit' || event.readOnly || conflicts > 0) return undefined;
          conflicts += 1;
          return { kind: 'fail', code: 1020, applied: false };
        };
        await call('a', 'set', { name: 'conflict', afterMicros: 0, payload: 'conflict' });
        await sleep(5 * SECOND);
        return call('a', 'notes');
      },
    });
    expect(conflicts).toBe(1);
    expect(result).toEqual(ok(['conflict']));
  });

  test('that was cancelled or replaced does not fire', async () => {
    const { result } = await remindedLab({
      script: async ({ call, sleep }) => {
        for (const name of ['cancelled', 'replaced']) await call('a', 'set', { name, afterMicros: 2 * SECOND, payload: name });
        const cancelled = [await call('a', 'cancel', 'cancelled'), await call('a', 'cancel', 'cancelled')];
        await call('a', 'set', { name: 'replaced', afterMicros: 4 * SECOND, payload: 'new' });
        await sleep(10 * SECOND);
        return [...cancelled, await call('a', 'notes')];
      },
    });
    expect(result).toEqual([ok(true), ok(false), ok(['new'])]);
  });

  test('may set itself again and cancel others while it fires', async () => {
    const { result } = await remindedLab({
      hooks: {
        async onReminder(ctx, reminder) {
          ctx.state.list.push(reminder.payload);
          if (ctx.state.list.length === 1) await ctx.reminders.set(reminder.name, { afterMicros: 0, payload: 'again' });
          await ctx.reminders.cancel('other');
        },
      },
      script: async ({ call, sleep }) => {
        await call('a', 'set', { name: 'other', afterMicros: 9 * SECOND, payload: 'other' });
        await call('a', 'set', { name: 'one', afterMicros: 0, everyMicros: 3_600 * SECOND, payload: 'first' });
        await sleep(15 * SECOND);
        return [await call('a', 'notes'), await call('a', 'list')];
      },
    });
    expect(result).toEqual([ok(['first', 'again']), ok([])]);
  });

  test('that fails changes nothing, stays visible and runs again after growing pauses', async () => {
    let failing = true;
    const { result, eventLog } = await remindedLab({
      hooks: {
        onReminder(ctx, reminder) {
          ctx.state.list.push(reminder.payload);
          if (failing) throw new Error('no paper');
        },
      },
      operations: { look: async (ctx) => (await ctx.reminders.list()).map(({ failures, error }) => ({ failures, error })) },
      script: async ({ call, sleep, until, eventLog: log }) => {
        await call('a', 'set', { name: 'print', afterMicros: 0, payload: 'page' });
        await until(() => eventsOf(log, 'reminder.fire').length === 4);
        await sleep(100_000);
        const seen = [await call('a', 'notes'), await call('a', 'look')];
        failing = false;
        await sleep(10 * SECOND);
        return [...seen, await call('a', 'notes'), await call('a', 'look')];
      },
    });
    expect(result).toEqual([ok([]), ok([{ failures: 4, error: 'actor-error: no paper' }]), ok(['page']), ok([])]);
    const fired = eventsOf(eventLog, 'reminder.fire').map(({ at }) => at);
    const pauses = fired.slice(1).map((at, i) => at - (fired[i] ?? 0));
    expect(pauses[2]).toBeGreaterThan(2 * SECOND);
    expect(new Set(eventsOf(eventLog, 'reminder.fire').map(({ body }) => body.request)).size).toBe(1);
  });

  test('fires once although it is delivered twice', async () => {
    replace(
      Dispatcher.prototype,
      'dispatch',
      (dispatch) =>
        async function (call) {
          const answer = await dispatch.call(this, call);
          if (call.reminder !== undefined && call.hops === 0) await dispatch.call(this, call);
          return answer;
        },
    );
    const { result, eventLog } = await remindedLab({
      script: async ({ call, sleep }) => {
        await call('a', 'set', { name: 'once', afterMicros: 0, payload: 1 });
        await call('a', 'set', { name: 'often', afterMicros: 0, everyMicros: 3_600 * SECOND, payload: 2 });
        await sleep(10 * SECOND);
        return call('a', 'notes');
      },
    });
    expect(result).toEqual(ok([1, 2]));
    expect(eventsOf(eventLog, 'reminder.void')).toHaveLength(2);
  });

  test('calls other actors at most once, although it runs again', async () => {
    let failing = true;
    const { result } = await remindedLab({
      hooks: {
        async onReminder(ctx) {
          await ctx.call(labActor('b'), 'add', null);
          if (!failing) return;
          failing = false;
          throw new Error('not yet');
        },
      },
      script: async ({ call, sleep }) => {
        await call('a', 'set', { name: 'add', afterMicros: 0 });
        await sleep(10 * SECOND);
        return [await call('b', 'get'), await call('a', 'list')];
      },
    });
    expect(result).toEqual([ok(1), ok([])]);
  });

  test('ends with the state of its actor, unless the same invocation sets it', async () => {
    const { result } = await remindedLab({
      operations: {
        remove: async (ctx) => {
          await ctx.reminders.set('purge', { afterMicros: 0, payload: 'purge' });
          ctx.state = undefined as never;
          return null;
        },
      },
      script: async ({ call, sleep }) => {
        await call('a', 'set', { name: 'report', afterMicros: 2 * SECOND, payload: 'report' });
        await call('a', 'remove');
        await sleep(10 * SECOND);
        return call('a', 'notes');
      },
    });
    expect(result).toEqual(ok(['purge']));
  });
});

describe('reminders', () => {
  test('survive the death of the node that has the actor, and of the one that looks for them', async () => {
    const { result, eventLog } = await remindedLab({
      script: async ({ call, sleep, world, owner, eventLog: log }) => {
        await call('a', 'set', { name: 'a', afterMicros: 10 * SECOND, payload: 1 });
        const looking = eventsOf(log, 'reminder.clock').at(-1)?.node ?? '';
        const dead = new Set([owner('a'), looking]);
        // One node remains in any case.
        for (const node of dead) world.kill(node, 'test');
        await sleep(40 * SECOND);
        return call('a', 'notes');
      },
    });
    expect(result).toEqual(ok([1]));
    expect(eventsOf(eventLog, 'reminder.clock').at(-1)?.body.how).toBe('continued');
  });

  test('are left to another node at once by one that stops', async () => {
    const { eventLog } = await remindedLab({
      script: async ({ sleep, world, eventLog: log }) => {
        await sleep(3 * SECOND);
        const looking = eventsOf(log, 'reminder.clock').at(-1)?.node ?? '';
        world.stop(looking);
        await sleep(3 * SECOND);
      },
    });
    expect(eventsOf(eventLog, 'reminder.clock').map(({ body }) => body.how)).toEqual(['wall-clock', 'continued']);
  });

  test('go on at once after a restart of the whole cluster, and after another stop right then', async () => {
    const { eventLog } = await remindedLab({
      script: async ({ sleep, world, eventLog: log }) => {
        await sleep(3 * SECOND);
        for (const node of world.nodes) world.stop(node);
        await sleep(SECOND);
        for (const node of world.nodes) world.restart(node);
        await sleep(SECOND / 5);
        world.stop(eventsOf(log, 'reminder.clock').at(-1)?.node ?? '');
        await sleep(SECOND);
      },
    });
    const [restarted, continued] = eventsOf(eventLog, 'reminder.clock').slice(-2);
    expect([restarted?.body.how, continued?.body.how]).toEqual(['wall-clock', 'continued']);
    expect(continued?.at).toBeLessThan(7 * SECOND);
  });

  test('neither fire early nor late when wall clocks jump', async () => {
    const { eventLog } = await remindedLab({
      script: async ({ call, sleep, world }) => {
        await call('a', 'set', { name: 'a', afterMicros: 20 * SECOND });
        world.clock.jump('n1', 3_600 * SECOND);
        world.clock.jump('n2', -3_600 * SECOND);
        await call('b', 'set', { name: 'b', afterMicros: 20 * SECOND });
        await sleep(30 * SECOND);
      },
    });
    const set = eventsOf(eventLog, 'reminder.set');
    const fired = eventsOf(eventLog, 'reminder.fire');
    expect(fired).toHaveLength(2);
    for (const { at, body } of fired) {
      const waited = at - (set.find((one) => one.body.name === body.name)?.at ?? 0);
      expect(waited).toBeGreaterThan(19_900_000);
      expect(waited).toBeLessThan(23 * SECOND);
    }
  });

  test('that are not due are not read', async () => {
    const { result } = await remindedLab({
      nodes: 1,
      script: async ({ call, sleep, judges }) => {
        const read = async (): Promise<number> => {
          let reads = 0;
          judges.database = ({ operation }) => {
            if (operation !== 'commit') reads += 1;
            return undefined;
          };
          await sleep(10 * SECOND);
          judges.database = () => undefined;
          return reads;
        };
        await call('a', 'get');
        const before = await read();
        for (let i = 0; i < 50; i++) await call('a', 'set', { name: `r${i}`, afterMicros: 3_600 * SECOND });
        return (await read()) - before;
      },
    });
    expect(Math.abs(result)).toBeLessThan(10);
  });

  test('have limits, each with an error that names it', async () => {
    const { result } = await remindedLab({
      nodes: 1,
      script: async ({ call }) => {
        const refusal = async (options: Partial<Options> & { readonly name: string }): Promise<string> => {
          const answer = await call('a', 'set', { afterMicros: 0, ...options });
          return answer.kind === 'ok' ? 'ok' : `${answer.error.code}: ${answer.error.message}`;
        };
        const refusals = [
          await refusal({ name: 'a b' }),
          await refusal({ name: 'a'.repeat(129) }),
          await refusal({ name: 'a', afterMicros: -1 }),
          await refusal({ name: 'a', everyMicros: 999_999 }),
          await refusal({ name: 'a', payload: 'x'.repeat(REMINDER_PAYLOAD_BYTES_MAX) }),
        ];
        for (let i = 0; i < REMINDERS_PER_ACTOR_MAX; i++) await refusal({ name: `r${i}`, afterMicros: 3_600 * SECOND });
        return [...refusals, await refusal({ name: 'one-more' }), await refusal({ name: 'r0' })];
      },
    });
    expect(result).toEqual([
      expect.stringMatching(/^invalid-argument: the name of a reminder/),
      expect.stringMatching(/^too-large: the name of a reminder/),
      expect.stringMatching(/^invalid-argument: afterMicros of reminder a .* is -1$/),
      expect.stringMatching(/^invalid-argument: everyMicros of reminder a .* from 1000000 /),
      expect.stringMatching(/^too-large: the payload of reminder a/),
      expect.stringMatching(/^too-large: lab:a has 100 reminders/),
      'ok',
    ]);
  });

  test('do not reach the code of an actor on a node of an earlier version', () => {
    const call: Call = {
      actor: labActor('a'),
      request: requestId('reminder/renew/1'),
      operation: 'onReminder',
      payload: null,
      chain: [],
      hops: 0,
      deadlineMicros: 0,
      mayRepeat: true,
      place: false,
      reminder: { name: 'renew', plannedBy: 1, failures: 0 },
    };
    const body = encodeCall(call, SECOND) as Record<string, unknown>;
    expect(decodeCall(body, true, 0)).toMatchObject({ operation: 'onReminder', reminder: call.reminder });
    expect(() => decodeCall({ ...body, reminder: undefined }, true, 0)).toThrow(/operation/);
  });

  test('are refused for an actor that cannot serve them', async () => {
    const { result } = await lab({
      nodes: 1,
      services: () => [new Reminders()],
      operations: { set },
      script: ({ call }) => call('a', 'set', { name: 'a', afterMicros: 0 }),
    });
    expect(result).toMatchObject({
      kind: 'error',
      error: { code: 'invalid-argument', message: expect.stringContaining('has no onReminder') as string },
    });
  });
});

let sleeping: ((micros: Micros) => Promise<void>) | undefined;

test.each([
  ['ignores the error', () => {}],
  ['throws an error of its own', () => Promise.reject(new KelpieError('not-found', 'no plan'))],
])('a node that stops before it knows the time leaves a call with a reminder to another, even if the code %s', async (_, caught) => {
  const reminderTime = () => Promise.reject(new KelpieError('shutting-down', 'a test'));
  const plan = async (ctx: LabContext) => {
    await ctx.reminders.set('tick', { afterMicros: SECOND }).catch(caught);
    return ctx.state.list.push('planned');
  };
  replace(ReminderClock.prototype, 'closeLatest', () => reminderTime);
  const { result } = await remindedLab({
    operations: { plan },
    script: async ({ call }) => [await call('a', 'plan', null, { deadlineMicros: SECOND }), await call('a', 'notes')],
  });
  expect(result).toEqual([expect.objectContaining({ error: expect.objectContaining({ code: 'shutting-down' }) }), ok([])]);
});
