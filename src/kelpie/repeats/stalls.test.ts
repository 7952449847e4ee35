import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, expect, test } from 'vitest';
import { transact } from '../../core/ports.js';
import { SECOND } from '../../core/time.js';
import { failRunWith } from '../actor/context-errors.js';
import { bank, hang, interruptedTransfer, KEY, outcomeOf, pay, rejection } from '../fixtures/bank.js';
import { eventsOf, labActor } from '../fixtures/lab.js';
import { encodeRecord } from '../storage/sealed.js';
import { KelpieError } from '../values/errors.js';
import { actorRef } from '../values/ids.js';
import { repeatKeys } from './repeat-keys.js';
import { decodeHeader } from './stored-journal.js';
import { unfinishedKeys } from './unfinished-records.js';

const down = () => Promise.reject(new Error('down'));

describe('an operation that can only fail again', { tags: 'slow' }, () => {
  const WITHDRAWAL = { actor: 'lab:ann', operation: 'pay', argument: -30, isCertain: false };

  test('stalls in its first run if it returns what cannot be stored', async () => {
    const { result } = await bank({
      operations: { work: (ctx) => pay(ctx, 'ann', -30).then(() => 1n) },
      script: ({ call, stalled }) => call('teller', 'work').then(() => stalled.list()),
    });
    expect(result).toMatchObject([{ operation: 'work', error: { code: 'invalid-argument' }, effectCount: 1 }]);
  });

  test.each([
    [false, 5, 1],
    [true, 8, 0],
  ])('whose node is lost in each run, with progress %s, runs %d times', async (progresses, expected, stalls) => {
    let runs = 0;
    const work = async (ctx) => {
      runs += 1;
      for (let step = 0; step < (progresses ? runs : 1); step++) await pay(ctx, 'ann', -1);
      await hang();
    };
    const { result } = await bank({
      config: { invocationMicros: 60 * SECOND },
      operations: { work },
      async script({ crashDuring, world, sleep, stalled }) {
        await crashDuring('teller', 'work');
        for (let crash = 1; crash < 7; crash++) {
          await sleep(20 * SECOND);
          world.kill('n1');
          world.restart('n1');
        }
        await sleep(20 * SECOND);
        return [runs, (await stalled.list()).length];
      },
    });
    expect(result).toEqual([expected, stalls]);
  });

  test.each([
    [
      'stops in order',
      ({ world, sleep }) =>
        sleep(0)
          .then(() => world.stop('n1'))
          .then(() => sleep(5 * SECOND))
          .then(() => world.restart('n1')),
      0,
    ],
    [
      'is blocked beyond its lease',
      ({ world, sleep }) =>
        sleep(0)
          .then(() => world.pause('n1'))
          .then(() => sleep(8 * SECOND))
          .then(() => world.resume('n1')),
      1,
    ],
  ])('counts the runs in which its node is lost, if that %s', async (_, interrupt, stalls) => {
    const { result } = await bank({
      config: { invocationMicros: 60 * SECOND, drainMicros: SECOND },
      operations: { work: (ctx) => pay(ctx, 'ann', -1).then(hang) },
      async script(stage) {
        await stage.call('teller', 'work', null, { ...KEY, deadlineMicros: SECOND });
        for (let run = 0; run < 7; run++) {
          await interrupt(stage);
          await stage.sleep(20 * SECOND);
        }
        return (await stage.stalled.list()).filter(({ error }) => error.message.includes('nodes in a row')).length;
      },
    });
    expect(result).toBe(stalls);
  });

  test('stalls if it is an interrupted reminder that returns without its calls, and is listed in the order of names', async () => {
    const transfer = interruptedTransfer(() => undefined);
    const { result } = await bank({
      operations: {
        async start(ctx) {
          await ctx.reminders.set('rent', { afterMicros: 0 });
          for (const name of ['audit', 'tax']) await ctx.reminders.set(name, { afterMicros: 3_600 * SECOND });
        },
        list: (ctx) => ctx.reminders.list(),
      },
      hooks: { onReminder: (ctx) => transfer(ctx, 30) },
      async script({ call, until, eventLog, world, sleep, stalled }) {
        await call('plan', 'start');
        await until(() => eventsOf(eventLog, 'call.end').length > 0);
        world.kill('n1');
        world.restart('n1');
        await sleep(20 * SECOND);
        return [(await stalled.list()).map(({ error }) => error.code), (await call('plan', 'list')).result.map(({ name }) => name)];
      },
    });
    expect(result).toEqual([['idempotency-mismatch'], ['audit', 'rent', 'tax']]);
  });

  test.each([0, 30])('blocks nobody if an interrupted call pays %d and then rejects it', async (amount) => {
    let runs = 0;
    const { result } = await bank({
      operations: {
        transfer: (ctx) => ctx.call(labActor('agent'), 'act', null, { timeoutMicros: SECOND }),
        async act(ctx) {
          // Its first run is interrupted while it may have an effect.
          await ctx.call(labActor('ann'), 'slow', null).catch(() => undefined);
          throw rejection('no');
        },
        async slow(ctx) {
          if (++runs === 1) await new Promise((resolve) => ctx.signal.addEventListener('abort', resolve));
          if (amount === 0) throw rejection('closed');
          ctx.state.n += amount;
        },
      },
      async script({ call, sleep, stalled }) {
        await call('teller', 'transfer', null, { ...KEY, deadlineMicros: 2 * SECOND });
        await sleep(10 * SECOND);
        const other = await call('teller', 'add', null, { deadlineMicros: SECOND });
        return [outcomeOf(other), (await stalled.list()).length, outcomeOf(await call('teller', 'transfer', null, KEY))];
      },
    });
    expect(result).toEqual(['ok', 0, 'error invalid-argument']);
  });

  test('is named by the calls that it blocks, and can be dropped before it stalls', async () => {
    const { result } = await bank({
      operations: { work: (ctx) => ctx.record('charge', () => Promise.reject(new Error('down'))) },
      async script({ call, stalled }) {
        await call('teller', 'work', null, KEY);
        const blocked = await call('teller', 'add', null, { requestId: 'next', deadlineMicros: 2 * SECOND });
        await stalled.drop({ actor: 'lab:teller', request: 'key' });
        return [blocked.error.message, outcomeOf(await call('teller', 'add', null, { deadlineMicros: SECOND }))];
      },
    });
    expect(result).toEqual([expect.stringMatching(/behind the unfinished work with request key: .*down/), 'ok']);
  });

  test('stays dropped if it has given way in a cycle before any effect', async () => {
    const bothRun = Promise.withResolvers();
    const { result } = await bank({
      operations: { work: (ctx, other) => bothRun.promise.then(() => pay(ctx, other, 1)) },
      async script({ call, stalled, sleep, until, eventLog, balances }) {
        const calls = [call('ann', 'work', 'ben', KEY), call('ben', 'work', 'ann', { requestId: 'other' })];
        await sleep(SECOND);
        bothRun.resolve();
        await until(() => eventsOf(eventLog, 'operation.interrupt').length > 0);
        const [{ body }] = eventsOf(eventLog, 'operation.interrupt');
        await stalled.drop(body);
        await Promise.all(calls);
        const [dropped, other] = body.actor === 'lab:ann' ? ['ann', 'ben'] : ['ben', 'ann'];
        const repeat = await call(dropped, 'work', other, { requestId: body.request });
        return [repeat.error?.message, await balances(dropped, other)];
      },
    });
    expect(result).toEqual([expect.stringContaining('dropped'), [1, 0]]);
  });

  test.each(['ends', 'is dropped'])('is listed while it is retried, until it %s', async (end) => {
    let isDown = true;
    const work = (ctx) => pay(ctx, 'ann', -30).then(() => ctx.record('charge', () => (isDown ? Promise.reject(new Error('down')) : 1)));
    const { result } = await bank({
      operations: { work },
      async script({ call, stalled, sleep }) {
        await call('teller', 'work', null, KEY);
        await sleep(10 * SECOND);
        const early = await stalled.list();
        await sleep(40 * SECOND);
        const listed = await stalled.list();
        isDown = false;
        await stalled[end === 'ends' ? 'retry' : 'drop'](listed[0]);
        await sleep(SECOND);
        return { listed, others: [early, await stalled.list(), outcomeOf(await call('teller', 'work', null, KEY))] };
      },
    });
    const error = { code: 'actor-error', message: expect.stringContaining('down') };
    expect(result.listed).toMatchObject([{ actor: 'lab:teller', request: 'key', error, effectCount: 2, isRetried: true }]);
    expect(result.others).toEqual([[], [], end === 'ends' ? 'ok' : 'unknown actor-error']);
  });

  test.each([
    ['a call', 'repaired', [-30, 30]],
    ['a call', 'dropped', [-30, 0]],
    ['a reminder', 'repaired', [-30, 30]],
    ['a reminder', 'dropped', [-30, 0]],
  ])('is listed if it is %s whose actor cannot be activated, and can be %s', async (kind, remedy, expected) => {
    let isBroken = false;
    const transfer = interruptedTransfer();
    const { result, eventLog: events } = await bank({
      operations: { transfer, start: (ctx) => ctx.reminders.set('rent', { afterMicros: 0 }), list: (ctx) => ctx.reminders.list() },
      hooks: {
        onActivate: (ctx) => (isBroken && ctx.actor.id === 'teller' ? Promise.reject(new Error('bad hook')) : undefined),
        onReminder: (ctx) => transfer(ctx, 30),
      },
      async script({ call, until, eventLog, world, stalled, sleep, balances }) {
        const first = call('teller', kind === 'a call' ? 'transfer' : 'start', 30, { ...KEY, deadlineMicros: SECOND });
        await until(() => eventsOf(eventLog, 'call.end').length > 0);
        isBroken = true;
        world.kill('n1');
        await first;
        world.restart('n1');
        await sleep(60 * SECOND);
        const listed = await stalled.list();
        const dropError = remedy === 'dropped' ? await stalled.drop(listed[0]) : undefined;
        isBroken = false;
        await sleep(60 * SECOND);
        if (kind === 'a call') await call('teller', 'transfer', 30, KEY);
        return { listed, after: [dropError, await balances('ann', 'ben'), await stalled.list(), (await call('teller', 'list')).result] };
      },
    });
    expect(result.listed).toMatchObject([{ actor: 'lab:teller', error: { message: expect.stringContaining('bad hook') }, effectCount: 1 }]);
    expect(result.after).toEqual([undefined, expected, [], []]);
    expect(eventsOf(events, 'work.fail').filter(({ body }) => body.work === 'wake').length).toBeGreaterThan(2);
  });

  test.each([
    ['has another argument', (ctx) => pay(ctx, 'ann', -31), 'idempotency-mismatch'],
    ['returns without its call', () => null, 'idempotency-mismatch'],
    ['no longer exists', () => Promise.reject(rejection('no such operation')), 'invalid-argument'],
    ['has a bug after its call', (ctx) => pay(ctx, 'ann', -30).then(() => ctx.missing()), 'actor-error'],
    ['has a result that cannot be stored', (ctx) => pay(ctx, 'ann', -30).then(() => 1n), 'invalid-argument'],
  ])('keeps its actor if it %s, and goes on after a repair, when its results have expired', async (_, broken, code) => {
    let isFixed = false;
    const { result, counts } = await bank({
      config: { outcomeKeptMicros: SECOND },
      operations: { transfer: interruptedTransfer((ctx, correct) => (isFixed ? correct() : broken(ctx))) },
      async script({ crashDuring, call, stalled, balances, sleep, left }) {
        await crashDuring('teller', 'transfer', 30);
        const other = [(await call('teller', 'add')).error, (await call('teller', 'get')).result];
        await sleep(60 * SECOND);
        const listed = await stalled.list();
        isFixed = true;
        await sleep(15 * SECOND);
        return { other, listed, after: [await balances('ann', 'ben'), await stalled.list(), await left()] };
      },
    });
    expect(result.listed).toMatchObject([
      { actor: 'lab:teller', request: 'key', operation: 'transfer', argument: 30, error: { code }, effectCount: 1 },
    ]);
    expect(result.listed[0].effects).toEqual([{ ...WITHDRAWAL, isCertain: expect.any(Boolean) }]);
    const blocked = { code: 'overloaded', blocked: true, message: expect.stringContaining('transfer with request key') };
    expect([result.other, result.after]).toMatchObject([
      [blocked, 0],
      [[-30, 30], [], 0],
    ]);
    expect(counts['operations.stalled']).toBe(1);
  });

  test('stalls after finishMicros, and keeps its effects when an operator drops it', async () => {
    const work = (ctx) => pay(ctx, 'ann', -30).then(() => ctx.record('charge', () => Promise.reject(new Error('down'))));
    const { result } = await bank({
      config: { finishMicros: 5 * SECOND },
      operations: { work },
      async script({ call, stalled, balances, platform }) {
        await call('teller', 'work', null, KEY);
        const startMicros = platform.clock.monotonicMicros();
        await call('teller', 'add');
        const waitedMicros = platform.clock.monotonicMicros() - startMicros;
        const [listed] = await stalled.list();
        const afterIt = await stalled.list(listed);
        await stalled.drop(listed);
        const repeat = await call('teller', 'work', null, KEY);
        expect([outcomeOf(repeat), repeat.error.message]).toEqual([
          'unknown actor-error',
          expect.stringContaining('an operator has dropped'),
        ]);
        return { waitedMicros, listed, after: [afterIt, await stalled.list(), (await stalled.retry(listed)).code, await balances('ann')] };
      },
    });
    expect(result.waitedMicros).toBeGreaterThan(4.9 * SECOND);
    expect(result.waitedMicros).toBeLessThan(15 * SECOND);
    expect(result.listed.effects).toEqual([
      { ...WITHDRAWAL, isCertain: true },
      { actor: 'lab:teller', operation: 'charge', argument: null, isCertain: false },
    ]);
    expect(result.after).toEqual([[], [], 'not-found', [-30]]);
  });

  test('is a reminder that counts its failures, cannot be cancelled meanwhile, and may catch the error to give up', async () => {
    const seen = [];
    const { result } = await bank({
      operations: {
        start: (ctx) => ctx.reminders.set('rent', { afterMicros: 0, payload: 30 }),
        cancel: (ctx) => ctx.reminders.cancel('rent'),
        list: (ctx) => ctx.reminders.list(),
      },
      hooks: {
        async onReminder(ctx, { payload, failures }) {
          seen.push(failures);
          await pay(ctx, 'ann', -payload);
          if (failures < 8) throw rejection('closed');
          await pay(ctx, 'ann', payload);
        },
      },
      async script({ call, sleep, until, world, stalled, balances }) {
        await call('plan', 'start');
        await until(() => seen.length === 4);
        await sleep(100_000);
        const during = [outcomeOf(await call('plan', 'cancel')), (await call('plan', 'list')).result, (await stalled.list())[0].argument];
        world.kill('n1');
        world.restart('n1');
        await sleep(60 * SECOND);
        return [during, await balances('ann'), await stalled.list()];
      },
    });
    const listed = { name: 'rent', isStalled: true, error: 'invalid-argument: closed' };
    expect(result).toMatchObject([['error overloaded', [listed], { name: 'rent', payload: 30 }], [0], []]);
    expect(seen).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8]);
  });

  test('is still finished by a retry if a node of 0.11.0 has stalled it and has freed its actor', async () => {
    const call = { actor: labActor('teller'), request: KEY.requestId, chain: [] };
    const { begin } = repeatKeys.journal(call);
    let isFixed = false;
    const { result } = await bank({
      operations: { transfer: (ctx) => pay(ctx, 'ann', -30).then(() => (isFixed ? pay(ctx, 'ben', 30) : down())) },
      async script(stage) {
        await stage.call('teller', 'transfer', null, KEY);
        stage.world.kill('n1');
        await transact(stage.platform.database, async (transaction) => {
          transaction.set(begin, encodeRecord({ ...decodeHeader(await transaction.get(begin), 'journal'), state: 'stalled' }));
          transaction.clear(unfinishedKeys.unfinished('lab:teller', KEY.requestId));
        });
        stage.world.restart('n1');
        isFixed = true;
        const other = outcomeOf(await stage.call('teller', 'add'));
        await stage.stalled.retry((await stage.stalled.list())[0]);
        await stage.sleep(SECOND);
        return [other, await stage.balances('ann', 'ben'), await stage.left()];
      },
    });
    expect(result).toEqual(['ok', [-30, 30], 0]);
  });
});

describe('after an effect', () => {
  const bug = (ctx) => ctx.call(labActor('ben'), 'missing', null);
  const undoing = (ctx) => async (error) => {
    await pay(ctx, 'ann', 30);
    throw error;
  };
  test.each([
    ['a rejection', () => Promise.reject(rejection('no')), 'error invalid-argument'],
    ['the rejection of a called actor', (ctx) => ctx.call(labActor('ben'), 'reject', null), 'error invalid-argument'],
    ['a rejection that the code ignores', (ctx) => void ctx.call(labActor('ben'), 'reject', null), 'error invalid-argument'],
    ['the bug of a called actor, after a refund', (ctx) => bug(ctx).catch(undoing(ctx)), 'error actor-error'],
    ['the bug of a called actor', bug, 'unknown actor-error, listed'],
    ['a plain error', down, 'unknown actor-error, listed'],
    ['an invalid actor id', () => actorRef('lab', 'ann@example.org'), 'unknown invalid-argument, listed'],
    ['a call of itself', (ctx) => pay(ctx, 'teller', 1), 'unknown reentrant, listed'],
    ['a refused write', (ctx) => ctx.kv.set('', 1), 'unknown invalid-argument, listed'],
    ['a refused read', (ctx) => ctx.kv.get(''), 'unknown invalid-argument, listed'],
    ['the error of a record, after a refund', (ctx) => ctx.record('charge', down).catch(undoing(ctx)), 'unknown actor-error, listed'],
    ['the error of a record', (ctx) => ctx.record('charge', down), 'unknown actor-error'],
  ])('%s gives its caller the right result', async (_, end, expected) => {
    const { result } = await bank({
      operations: { work: (ctx) => pay(ctx, 'ann', -30).then(() => end(ctx)), reject: () => Promise.reject(rejection('no')) },
      script: async ({ call, stalled }) => [outcomeOf(await call('teller', 'work')), ...(await stalled.list()).map(() => 'listed')],
    });
    expect(result.join(', ')).toBe(expected);
  });

  test('a rejection is the result of its request, and of no other', async () => {
    let runs = 0;
    const work = (ctx, amount) => pay(ctx, 'ann', amount).then(() => (++runs === 1 ? Promise.reject(rejection('no')) : null));
    const { result } = await bank({
      operations: { work },
      script: async ({ call }) => [
        await call('teller', 'work', 1, KEY),
        await call('teller', 'work', 1, KEY),
        await call('teller', 'work', 2, KEY),
      ],
    });
    expect(result.map(outcomeOf)).toEqual(['error invalid-argument', 'error invalid-argument', 'error idempotency-mismatch']);
  });

  test('a caller that is blocked through another actor gets its error at once, and that actor stays unfinished', async () => {
    const { result } = await bank({
      operations: {
        work: (ctx) => pay(ctx, 'log', 1).then(down),
        transfer: (ctx) => pay(ctx, 'ann', -30).then(() => pay(ctx, 'ben', 30).catch(undoing(ctx))),
      },
      async script({ call, sleep, stalled, balances, platform }) {
        await call('ben', 'work', null, KEY);
        await sleep(5 * SECOND);
        const startMicros = platform.clock.monotonicMicros();
        const { error } = await call('teller', 'transfer');
        const isQuick = platform.clock.monotonicMicros() - startMicros < SECOND;
        await stalled.drop({ actor: 'lab:ben', request: 'key' });
        await sleep(5 * SECOND);
        return [error.message, error.unsure, isQuick, await balances('ann', 'ben')];
      },
    });
    expect(result).toEqual([expect.stringContaining('lab:ben serves only reads, since its work with request key'), true, true, [-30, 30]]);
  });
});

test('the error of a call fails its operation if the host finds it unhandled in a derived promise', async () => {
  const work = (ctx) => {
    ctx.call(labActor('ann'), 'reject', null).catch(failRunWith);
    ctx.state.n = 1;
  };
  const { result } = await bank({
    operations: { work, reject: () => Promise.reject(rejection('no')) },
    script: async ({ call, balances }) => [outcomeOf(await call('order', 'work')), await balances('order')],
  });
  expect(result).toEqual(['error invalid-argument', [0]]);
});

describe('a record', () => {
  test('has the same key in each run, and the list shows it with its input and without credentials', async () => {
    const keys = [];
    const charge = (ctx, password) => ctx.record('charge', { cents: 9, password }, (_, key) => (keys.push(key) === 1 ? null : down()));
    const { result } = await bank({
      config: { finishMicros: SECOND },
      operations: { work: (ctx, { password }) => charge(ctx, password).then(() => charge(ctx, password)) },
      async script({ call, sleep, stalled }) {
        await call('order', 'work', { password: 'x7-hunter2-k9' });
        await sleep(5 * SECOND);
        return (await stalled.list())[0];
      },
    });
    expect(keys.length).toBeGreaterThan(3);
    expect(result.effects.map(({ key }) => key)).toEqual([...new Set(keys)]);
    expect([result.argument, result.effects[1].argument]).toEqual([{ password: '***' }, { cents: 9, password: '***' }]);
  });

  test('that the code retries keeps its key, until it has succeeded', async () => {
    const keys = [];
    const charge = (ctx) => ctx.record('charge', 9, (_, key) => (keys.push(key) < 3 ? down() : null)).catch(() => charge(ctx));
    await bank({ operations: { work: (ctx) => charge(ctx).then(() => charge(ctx)) }, script: ({ call }) => call('order', 'work') });
    expect(keys.map((key) => keys.indexOf(key))).toEqual([0, 0, 0, 3]);
  });

  test.each([
    ['without an input waits for an operator', (ctx, work) => ctx.record('charge', work), ['idempotency-mismatch']],
    ['with an input goes on', (ctx, work) => ctx.record('charge', null, work), []],
  ])('%s if onActivate has changed the state', async (_, record, codes) => {
    let runs = 0;
    const { result } = await bank({
      hooks: { onActivate: (ctx) => void ctx.state.list.push('activated') },
      operations: { work: (ctx) => record(ctx, () => 7).then((n) => (++runs === 1 ? hang() : (ctx.state.n = n))) },
      async script({ crashDuring, sleep, stalled, balances }) {
        await crashDuring('order', 'work');
        await sleep(20 * SECOND);
        const listed = await stalled.list();
        for (const operation of listed) await stalled.retry(operation);
        return [listed.map(({ error }) => error.code), await balances('order')];
      },
    });
    expect(result).toEqual([codes, [7]]);
  });

  test.each([
    ['changes the state', (ctx) => ctx.state.list.push(1)],
    ['changes the state', (ctx) => (ctx.state = null)],
    ['changes kv', (ctx) => ctx.kv.clear()],
    ['changes a reminder', (ctx) => ctx.reminders.cancel('rent')],
    ['calls pay of another actor', (ctx) => pay(ctx, 'ann', 1)],
    ['begins the record inner', (ctx) => ctx.record('inner', () => 1)],
  ])('whose function %s is refused, and does not run again', async (what, misuse) => {
    let runs = 0;
    const work = (ctx) => ctx.record('charge', () => Promise.try(() => ++runs && misuse(ctx)).catch(() => null));
    const { result } = await bank({
      inputScope: new AsyncLocalStorage(),
      operations: { work },
      script: ({ call, sleep }) => call('order', 'work').finally(() => sleep(5 * SECOND)),
    });
    expect([result.error.message, runs]).toEqual([expect.stringContaining(`the function of the record charge ${what}`), 1]);
  });

  test('that hangs lets reads through, and is listed', async () => {
    const { result } = await bank({
      config: { invocationMicros: 2 * SECOND, drainMicros: SECOND },
      operations: { work: (ctx) => ctx.record('render', hang) },
      async script({ call, sleep, stalled }) {
        await call('video', 'work', null, { deadlineMicros: SECOND });
        await sleep(50 * SECOND);
        return [outcomeOf(await call('video', 'get', null, { deadlineMicros: 100_000 })), (await stalled.list())[0].error.message];
      },
    });
    expect(result).toEqual(['ok', expect.stringContaining('render is still running')]);
  });

  test('without an input is not taken for a parallel namesake when a cache has changed their order', async () => {
    let runs = 0;
    async function buy(ctx) {
      const isCold = ++runs === 1;
      const charge = async (sku) => {
        if (isCold && sku === 'a') await ctx.call(labActor('price'), 'get', null);
        return ctx.record('charge', () => sku);
      };
      ctx.state.list = await Promise.all(['a', 'b'].map(charge));
      if (isCold) throw new KelpieError('overloaded', 'again');
      return ctx.state.list;
    }
    const { result } = await bank({ operations: { buy }, script: ({ call }) => call('order', 'buy') });
    expect(result.error.message).toContain('cannot tell its parallel records charge apart');
  });
});

test.each([
  ['get', [[30], 0]],
  ['add', [[0], 1]],
])('a repeat may leave out a call of %s that was under way at a crash only if that has had no effect', async (operation, expected) => {
  let runs = 0;
  const work = async (ctx) => {
    if (++runs === 1) await ctx.call(labActor('price'), operation, null).then(hang);
    await pay(ctx, 'ann', 30);
  };
  const { result } = await bank({
    operations: { work },
    async script({ crashDuring, sleep, balances, stalled }) {
      await crashDuring('order', 'work');
      await sleep(20 * SECOND);
      return [await balances('ann'), (await stalled.list()).length];
    },
  });
  expect(result).toEqual(expected);
});
