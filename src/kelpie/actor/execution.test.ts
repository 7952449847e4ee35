import { describe, expect, test } from 'vitest';
import { DatabaseError, databaseErrorCode, type Micros, transact } from '../../core/ports.js';
import { KelpieError } from '../values/errors.js';
import { lab, labActor, type LabContext, type LabOperation, eventsOf } from '../fixtures/lab.js';
import type { Json } from '../values/json.js';
import { ActorKeys } from '../storage/keys.js';
import * as commits from '../storage/commit.js';
import * as leaseJudges from '../ownership/lease-judge.js';
import { replace } from '../fixtures/replace.js';

const ok = (result: unknown): unknown => ({ kind: 'ok', result });

/** Takes an item and returns whether there was one, so a second run returns something else and changes nothing. */
const take: LabOperation = (ctx) => {
  if (ctx.state.n === 0) return 'nothing';
  ctx.state.n = 0;
  return 'taken';
};

/** Puts lease terms on a clock that is ahead of the timers, as after a pause of the node. */
const aheadBy = (micros: () => Micros): void => replace(leaseJudges, 'termNow', (termNow) => (clock) => termNow(clock) + micros());

describe('an invocation', () => {
  test('that runs again after a conflict gets the same answers from other actors', async () => {
    let conflicts = 0;
    const { result, eventLog } = await lab({
      nodes: 1,
      operations: {
        take,
        move: async (ctx) => {
          ctx.state.list.push(await ctx.call(labActor('b'), 'take', null));
          return ctx.state.list;
        },
      },
      script: async ({ call, judges }) => {
        await call('b', 'add');
        await call('a', 'get');
        let commits = 0;
        judges.database = (event) => {
          if (event.operation !== 'commit' || event.readOnly) return undefined;
          commits += 1;
          // The journal and the called actor commit before the caller.
          if (commits !== 3) return undefined;
          conflicts += 1;
          return { kind: 'fail', code: 1020, applied: false };
        };
        return [await call('a', 'move'), await call('b', 'get')];
      },
    });
    expect(conflicts).toBe(1);
    expect(result).toEqual([ok(['taken']), ok(0)]);
    expect(eventsOf(eventLog, 'invoke.start').filter(({ body }) => body.operation === 'move')).toHaveLength(2);
  });

  test('for a request that may be repeated has one stored answer, even without an effect', async () => {
    const { result } = await lab({
      nodes: 1,
      operations: { take },
      script: async ({ call }) => [
        await call('a', 'take', null, { requestId: 'once' }),
        await call('a', 'add'),
        await call('a', 'take', null, { requestId: 'once' }),
        await call('a', 'get'),
      ],
    });
    expect(result).toEqual([ok('nothing'), ok(1), ok('nothing'), ok(1)]);
  });

  // Otherwise a request whose calls are slow would be repeated for ever.
  test('for a repeated request commits although its calls take longer than a transaction may', async () => {
    let napping: (() => Promise<Json>) | undefined;
    const { result } = await lab({
      nodes: 1,
      config: { storeMicros: 1_000_000 },
      operations: {
        slow: async (ctx) => {
          await ctx.call(labActor('b'), 'sleep', null);
          ctx.state.n += 1;
          return ctx.state.n;
        },
        sleep: () => napping?.(),
      },
      script: async ({ call, sleep }) => {
        napping = () => sleep(1_500_000).then(() => null);
        // A request id from the caller may be a repetition.
        return [await call('a', 'slow', null, { requestId: 'again', deadlineMicros: 8_000_000 }), await call('a', 'get')];
      },
    });
    expect(result).toEqual([ok(1), ok(1)]);
  });

  test('after one that deleted the state starts from the initial state, as after a new activation', async () => {
    const { result } = await lab({
      nodes: 1,
      operations: {
        remove: (ctx) => {
          ctx.state = undefined as never;
          return null;
        },
      },
      script: async ({ call }) => [await call('a', 'add'), await call('a', 'remove'), await call('a', 'get'), await call('a', 'add')],
    });
    expect(result).toEqual([ok(1), ok(null), ok(0), ok(1)]);
  });

  test('ends at its deadline even if the actor has committed before', async () => {
    const { result, eventLog } = await lab({
      nodes: 1,
      operations: { hang: () => new Promise(() => {}) },
      script: async ({ call }) => [
        await call('a', 'add'),
        (await call('a', 'hang', null, { deadlineMicros: 500_000 })).kind,
        await call('a', 'add'),
      ],
    });
    expect(result).toEqual([ok(1), 'error', ok(2)]);
    expect(eventsOf(eventLog, 'invoke.end').map(({ body }) => body.outcome)).toEqual(['ok', 'timeout', 'ok']);
  });

  test('the next call waits until the code of a call that timed out has ended', async () => {
    const at: string[] = [];
    const { result } = await lab({
      nodes: 1,
      operations: {
        slow: async (ctx) => {
          at.push('begin');
          await new Promise<void>((resolve) => ctx.signal.addEventListener('abort', () => resolve()));
          at.push(`end: ${String(ctx.signal.reason)}`);
        },
        next: () => void at.push('next'),
      },
      script: async ({ call }) => [(await call('a', 'slow', null, { deadlineMicros: 500_000 })).kind, (await call('a', 'next')).kind],
    });
    expect(result).toEqual(['error', 'ok']);
    expect(at).toEqual(['begin', 'end: KelpieError: this invocation of lab:a is over: its context is now invalid', 'next']);
  });

  test('code that ignores its signal delays the next call, and for a bounded time', async () => {
    const at: string[] = [];
    const { result, eventLog } = await lab({
      nodes: 1,
      config: { drainMicros: 3_000_000 },
      operations: {
        hang: () => new Promise(() => {}),
      },
      script: async ({ nodes, platform, sleep }) => {
        const node = nodes.get('n1');
        const now = (): number => Math.round(platform.clock.monotonicMicros() / 1_000_000);
        const begun = now();
        const hang = node
          ?.invoke(labActor('a'), 'hang', null, { timeoutMicros: 1_000_000 })
          .catch(() => at.push(`timeout after ${now() - begun} s`));
        const next = node?.invoke(labActor('a'), 'add', null).then(() => at.push(`next after ${now() - begun} s`));
        await Promise.all([hang, next]);
        await sleep(1);
        return at;
      },
    });
    expect(result).toEqual(['timeout after 1 s', 'next after 4 s']);
    expect(eventsOf(eventLog, 'invoke.overrun').map(({ body }) => body.waitedMicros)).toEqual([3_000_000]);
  });

  test('that reads, waits longer than a transaction may last, and writes, commits at its first run', async () => {
    let runs = 0;
    let pause: (micros: Micros) => Promise<void> = () => Promise.resolve();
    const { result, eventLog } = await lab({
      nodes: 1,
      operations: {
        ask: async (ctx, wait: number) => {
          runs += 1;
          const before = (await ctx.kv.get('notes')) ?? 'none';
          await pause(wait);
          await ctx.kv.set('notes', 'written');
          return [before, (await ctx.kv.list('')).length, (await ctx.kv.get('other')) ?? null];
        },
      },
      script: async ({ call, platform }) => {
        pause = (micros) => platform.clock.sleep(micros);
        return [await call('a', 'ask', 30_000_000, { deadlineMicros: 60_000_000 }), await call('a', 'read', 'notes')];
      },
    });
    expect(result).toEqual([ok(['none', 1, null]), ok('written')]);
    expect(runs).toBe(1);
    expect(eventsOf(eventLog, 'commit.conflict')).toEqual([]);
  });

  test('of a hook ends after the longest time of a call, and the activation fails', async () => {
    let tries = 0;
    const { result, eventLog } = await lab({
      nodes: 1,
      config: { invocationMicros: 1_000_000 },
      hooks: { onActivate: () => (++tries === 1 ? new Promise<undefined>(() => {}) : undefined) },
      script: async ({ nodes, sleep, call }) => {
        const first = nodes
          .get('n1')
          ?.invoke(labActor('a'), 'add', null)
          .catch(() => 'failed');
        await sleep(5_000_000);
        return [await first, await call('a', 'add')];
      },
    });
    expect(result).toEqual(['failed', ok(1)]);
    expect(eventsOf(eventLog, 'activate.fail').map(({ body }) => body.code)).toEqual(['timeout']);
  });

  test('does not start after the end of the lease, even before the timer fires', async () => {
    let aheadMicros = 0;
    const begun: string[] = [];
    aheadBy(() => aheadMicros);
    const { result, eventLog } = await lab({
      nodes: 1,
      operations: {
        look: (ctx) => {
          begun.push(ctx.actor.key);
          return ctx.state.n;
        },
      },
      script: async ({ call }) => {
        await call('a', 'add');
        // The node was paused, and no timer has fired yet.
        aheadMicros = 20_000_000;
        return call('a', 'look');
      },
    });
    expect(result).toEqual(ok(1));
    expect(eventsOf(eventLog, 'lease.expire-local').map(({ body }) => body.byWallClock)).toEqual([undefined]);
    // Only the next activation has run the code.
    expect(begun).toHaveLength(1);
  });

  test('does not run on a machine that wakes after its lease has ended by the wall clock', async () => {
    let clock;
    const { eventLog } = await lab({
      nodes: 1,
      services: () => [{ name: 'clock', start: ({ runtime }) => void ({ clock } = runtime.platform) }],
      script: async ({ call }) => {
        await call('a', 'add');
        const wallMicros = clock.wallMicros.bind(clock);
        clock.wallMicros = () => wallMicros() + 20_000_000;
        return call('a', 'get');
      },
    });
    const steps = eventLog.filter(({ body }) => ['lease.expire-local', 'activate.load', 'invoke.start'].includes(body.type));
    expect(steps.slice(2).map(({ body }) => body.byWallClock ?? body.type)).toEqual([true, 'activate.load', 'invoke.start']);
  });

  test('does not run for a repeated request that has a stored outcome', async () => {
    const { eventLog } = await lab({
      nodes: 1,
      script: async ({ call }) => [await call('a', 'add', null, { requestId: 'pay' }), await call('a', 'add', null, { requestId: 'pay' })],
    });
    expect(eventsOf(eventLog, 'invoke.start')).toHaveLength(1);
  });

  test('whose read fails runs again on its node, without another attempt of the client', async () => {
    const { result, eventLog } = await lab({
      nodes: 1,
      script: async ({ call, judges }) => {
        await call('a', 'put', { key: 'k', value: 7 });
        judges.database = ({ operation }) => {
          if (operation !== 'read') return undefined;
          judges.database = undefined;
          return { kind: 'fail', code: databaseErrorCode.transactionTooOld, applied: false };
        };
        return call('a', 'read', 'k');
      },
    });
    expect(result).toEqual(ok(7));
    expect(eventsOf(eventLog, 'invoke.start').map(({ body }) => body.tries)).toEqual([1, 1, 2]);
  });

  test('that is stopped with its activation runs on the next one, and is not reported as too slow', async () => {
    let aheadMicros = 0;
    aheadBy(() => aheadMicros);
    const { result, eventLog } = await lab({
      nodes: 1,
      operations: {
        outlast: async (ctx) => {
          if (aheadMicros > 0) return 'second run';
          aheadMicros = 20_000_000;
          await new Promise((resolve) => ctx.signal.addEventListener('abort', resolve));
          return 'first run';
        },
      },
      script: ({ call }) => call('a', 'outlast'),
    });
    expect(result).toEqual(ok('second run'));
    expect(eventsOf(eventLog, 'invoke.end').map(({ body }) => body.outcome)).toEqual(['ended', 'ok']);
  });

  test('whose commit is fenced loses its lease to the other claim; after the end of its own lease it releases the claim', async () => {
    const ahead = [1, 0];
    replace(commits, 'commitWrites', (commitWrites) => async (runtime, transaction, plan) => {
      const tokens = ahead.shift();
      return tokens === undefined ? commitWrites(runtime, transaction, plan) : { kind: 'fenced', newestToken: plan.held.token + tokens };
    });
    const { result, eventLog } = await lab({
      nodes: 1,
      script: ({ call }) => call('a', 'add'),
    });
    expect(result).toEqual(ok(1));
    expect(eventsOf(eventLog, 'activate.drop').map(({ body }) => body.reason)).toEqual(['lease-lost', 'lease-expired']);
    const [lost] = eventsOf(eventLog, 'lease.lost');
    expect(lost?.body.newestToken).toBe((lost?.body.token ?? 0) + 1);
    expect(eventsOf(eventLog, 'lease.lost')).toHaveLength(1);
  });

  test('that overwrites a long value with a short one leaves no chunks behind', async () => {
    const { result } = await lab({
      nodes: 1,
      operations: {
        both: async (ctx, length: number) => {
          await ctx.kv.set('long', 'v'.repeat(length));
          await ctx.kv.set('short', 'v');
          return null;
        },
      },
      script: async ({ call, platform }) => {
        const { kvChunks } = new ActorKeys(labActor('a').key);
        const chunks = async (): Promise<number> =>
          (await transact(platform.database, (transaction) => transaction.getRange(kvChunks.begin, kvChunks.end))).items.length;
        const counts = [];
        for (const length of [350_000, 1]) {
          await call('a', 'both', length);
          counts.push(await chunks());
        }
        return counts;
      },
    });
    expect(result).toEqual([4, 0]);
  });
});

test('a call that waits when its activation ends has no effect, and fails for certain on the next one', async () => {
  let aheadMicros = 0;
  aheadBy(() => aheadMicros);
  const { result, eventLog } = await lab({
    nodes: 1,
    operations: {
      refuse: () => {
        throw new KelpieError('invalid-argument', 'it says no');
      },
    },
    script: async ({ call, nodes }) => {
      await call('a', 'add');
      aheadMicros = 20_000_000;
      const asked = nodes.get('n1')?.invoke(labActor('a'), 'refuse', null);
      const { code, unsure } = KelpieError.from(await asked?.catch((error: unknown) => error));
      return { code, unsure };
    },
  });
  expect(eventsOf(eventLog, 'lease.expire-local')).toHaveLength(1);
  expect(result).toEqual({ code: 'invalid-argument', unsure: false });
});

describe('a failure of an actor that has called another one', () => {
  const conflict = { kind: 'conflict', error: new DatabaseError(databaseErrorCode.notCommitted, 'somebody else was first') } as const;
  const refuse = (): never => {
    throw new KelpieError('invalid-argument', 'it says no');
  };

  /**
   * The error that the caller gets. `runs` are the operations of the successive runs, and their commits conflict as `conflicts` decides.
   */
  async function failureOf(runs: readonly LabOperation[], conflicts: (commits: number) => boolean = () => false) {
    let run = 0;
    let tries = 0;
    let aheadMicros = 0;
    aheadBy(() => aheadMicros);
    replace(
      commits,
      'commitWrites',
      (commitWrites) => async (runtime, transaction, plan) =>
        plan.held.actor.key === 'lab:a' && conflicts(++tries) ? conflict : commitWrites(runtime, transaction, plan),
    );
    const { result, eventLog } = await lab({
      nodes: 1,
      operations: {
        try: (ctx: LabContext, payload: never) => runs[Math.min(run++, runs.length - 1)]?.(ctx, payload),
        expire: () => {
          aheadMicros = 20_000_000;
          return null;
        },
      },
      script: async ({ nodes }) => {
        const asked = nodes.get('n1')?.invoke(labActor('a'), 'try', null, { timeoutMicros: 5_000_000 });
        const { code, unsure } = KelpieError.from(await asked?.catch((error: unknown) => error));
        return { code, unsure };
      },
    });
    return { ...result, stored: eventsOf(eventLog, 'request.duplicate').filter(({ body }) => body.how === 'stored').length };
  }

  const callB = (ctx: LabContext): Promise<Json> => ctx.call(labActor('b'), 'add', null);
  const hang = (): Promise<never> => new Promise(() => {});
  const change = (ctx: LabContext): number => (ctx.state.n += 1);

  test('is certain when its own code throws', async () => {
    expect(await failureOf([(ctx) => callB(ctx).then(refuse)])).toMatchObject({ code: 'invalid-argument', unsure: false });
  });

  test('is unsure when it times out', async () => {
    expect(await failureOf([(ctx) => callB(ctx).then(hang)])).toMatchObject({ code: 'timeout', unsure: true });
    expect(await failureOf([hang])).toMatchObject({ code: 'timeout', unsure: false });
  });

  test('is unsure when it cannot commit', async () => {
    const always = (): boolean => true;
    expect(await failureOf([(ctx) => callB(ctx).then(() => change(ctx))], always)).toMatchObject({
      code: 'transaction-conflict',
      unsure: true,
    });
    expect(await failureOf([change], always)).toMatchObject({ code: 'transaction-conflict', unsure: false });
  });

  test('is unsure when its own code throws in a run after one that made calls', async () => {
    const first = (commits: number): boolean => commits === 1;
    expect(await failureOf([(ctx) => callB(ctx).then(() => change(ctx)), refuse], first)).toMatchObject({
      code: 'invalid-argument',
      unsure: true,
    });
    expect(await failureOf([change, refuse], first)).toMatchObject({ code: 'invalid-argument', unsure: false });
  });

  // A call of the first activation may arrive after the next activation's call was refused.
  test('is unsure when its activation ended during the run, and its repeated calls look up their outcomes', async () => {
    const loseLease = (ctx: LabContext): Promise<Json> => ctx.call(labActor('b'), 'expire', null);
    const after = (ctx: LabContext): Promise<never> => loseLease(ctx).then(refuse);
    expect(await failureOf([(ctx) => callB(ctx).then(() => loseLease(ctx)), (ctx) => callB(ctx).then(() => after(ctx))])).toEqual({
      code: 'invalid-argument',
      unsure: true,
      stored: 1,
    });
  });
});
