import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, expect, test } from 'vitest';
import { databaseErrorCode, transact } from '../../core/ports.js';
import { SECOND } from '../../core/time.js';
import { bank, hang, interruptedTransfer, KEY, outcomeOf, pay, rejection } from '../fixtures/bank.js';
import { eventsOf, labActor } from '../fixtures/lab.js';
import { Reminders } from '../reminders/reminders.js';
import { encodeRecord } from '../storage/sealed.js';
import { KelpieError } from '../values/errors.js';
import { repeatKeys } from './repeat-keys.js';
import { decodeHeader } from './stored-journal.js';

describe('an interrupted operation', () => {
  test('is finished although nobody calls, and leaves nothing', async () => {
    const { result, eventLog } = await bank({
      operations: { transfer: interruptedTransfer() },
      async script({ crashDuring, sleep, balances, left, call }) {
        await crashDuring('teller', 'transfer', 30);
        await sleep(20 * SECOND);
        return [await balances('ann', 'ben'), await left(), (await call('teller', 'transfer', 30, KEY)).result];
      },
    });
    expect(result).toEqual([[-30, 30], 0, 1]);
    expect(eventsOf(eventLog, 'operation.finish').map(({ body }) => body.outcome)).toEqual(['ok']);
  });

  test('is finished before the call that activates its actor', async () => {
    const { result } = await bank({
      services: () => [],
      operations: { transfer: interruptedTransfer() },
      script: ({ crashDuring, call }) => crashDuring('teller', 'transfer', 30).then(() => call('teller', 'add')),
    });
    expect(result.result).toBe(2);
  });

  test('goes on after the deadline of its caller, which gets an indeterminate result', async () => {
    const { result } = await bank({
      config: { drainMicros: SECOND },
      operations: { transfer: interruptedTransfer() },
      async script({ call, balances }) {
        const first = await call('teller', 'transfer', 30, { deadlineMicros: SECOND / 2 });
        return [outcomeOf(first), (await call('teller', 'add')).result, await balances('ann', 'ben')];
      },
    });
    expect(result).toEqual(['unknown timeout', 2, [-30, 30]]);
  });

  test('does not take the deadline of its caller for the failure of a call', async () => {
    const transfer = async (ctx) => {
      await pay(ctx, 'ann', -30);
      await pay(ctx, 'ben', 30).catch(() => pay(ctx, 'ann', 30));
    };
    let isBusy = true;
    const { result } = await bank({
      operations: {
        transfer,
        pay: (ctx, amount) =>
          ctx.actor.id === 'ben' && isBusy ? Promise.reject(new KelpieError('overloaded', 'busy')) : (ctx.state.n += amount),
      },
      async script(stage) {
        await stage.call('teller', 'transfer', null, { deadlineMicros: 3 * SECOND });
        isBusy = false;
        await stage.sleep(5 * SECOND);
        return stage.balances('ann', 'ben');
      },
    });
    expect(result).toEqual([-30, 30]);
  });

  test('retries a record that throws with the same random values, and serves only reads meanwhile', async () => {
    const keys = [];
    const charge = async (ctx) => {
      const key = ctx.random.int(1_000_000);
      await ctx
        .record('charge', () => (keys.push(key) < 6 ? Promise.reject(new Error('down')) : null))
        .catch((cause) => Promise.reject(new Error('no charge', { cause })));
      ctx.state.n = 10;
    };
    const { result } = await bank({
      operations: { charge },
      async script({ call }) {
        await call('order', 'get');
        const first = await call('order', 'charge');
        const writes = [call('order', 'add'), call('order', 'pay', 100)];
        const read = await call('order', 'get');
        return [outcomeOf(first), read.result, keys.length < 6, Math.max(...(await Promise.all(writes)).map((write) => write.result))];
      },
    });
    expect(result).toEqual(['unknown actor-error', 0, true, 111]);
    expect([keys.length, new Set(keys).size]).toEqual([6, 1]);
  });

  test('is left to the next owner by a node that stops, which skips onDeactivate', async () => {
    let hooks = 0;
    let isDown = true;
    const { result } = await bank({
      nodes: 2,
      hooks: { onDeactivate: (ctx) => void (hooks += Number(ctx.actor.id === 'order')) },
      operations: {
        charge: async (ctx) => void (ctx.state.n = await ctx.record('charge', () => (isDown ? Promise.reject(new Error('down')) : 7))),
      },
      async script({ call, world, owner, sleep, balances }) {
        await call('order', 'charge');
        world.stop(owner('order'));
        await sleep(SECOND);
        isDown = false;
        await sleep(15 * SECOND);
        return [await balances('order'), hooks];
      },
    });
    expect(result).toEqual([[7], 0]);
  });

  test('that was a reminder is finished first too', async () => {
    const transfer = interruptedTransfer();
    const { result, eventLog } = await bank({
      operations: { start: (ctx) => ctx.reminders.set('rent', { afterMicros: 0 }), cancel: (ctx) => ctx.reminders.cancel('rent') },
      hooks: { onReminder: (ctx) => transfer(ctx, 30) },
      async script({ call, until, eventLog, sleep, world, balances }) {
        await call('plan', 'start');
        await until(() => eventsOf(eventLog, 'call.end').length > 0);
        await sleep(SECOND / 2);
        world.kill('n1');
        world.restart('n1');
        return [(await call('plan', 'cancel')).result, await balances('ann', 'ben')];
      },
    });
    expect(result).toEqual([false, [-30, 30]]);
    expect(eventsOf(eventLog, 'operation.resume')).toHaveLength(1);
  });

  test('keeps the writes that wait for it in their order', async () => {
    let failures = 0;
    const { result } = await bank({
      operations: { work: (ctx) => ctx.record('charge', () => (++failures < 6 ? Promise.reject(new Error('down')) : null)) },
      async script({ call, sleep }) {
        await call('teller', 'work');
        const calls = [];
        for (const [operation, options] of [['get', KEY], ['add'], ['add', { requestId: 'second' }], ['get', { requestId: 'last' }]]) {
          calls.push(call('teller', operation, null, options));
          await sleep(10_000);
        }
        return (await Promise.all(calls)).map(({ result }) => result);
      },
    });
    expect(result).toEqual([0, 1, 2, 0]);
  });

  test('lets a read with an id pass, also through another actor, and stores its result', async () => {
    let isDown = true;
    const { result } = await bank({
      operations: {
        work: async (ctx) => (ctx.state.n = await ctx.record('charge', () => (isDown ? Promise.reject(new Error('down')) : 7))),
        via: (ctx) => ctx.call(labActor('teller'), 'get', null),
      },
      async script({ call, sleep, balances }) {
        await call('teller', 'work');
        const read = async (id, operation) => (await call(id, operation, null, { ...KEY, deadlineMicros: 2 * SECOND })).result;
        const during = [await read('teller', 'get'), await read('reader', 'via'), await read('reader', 'via')];
        isDown = false;
        await sleep(20 * SECOND);
        return [during, await read('teller', 'get'), await balances('teller')];
      },
    });
    expect(result).toEqual([[0, 0, 0], 0, [7]]);
  });

  test('puts a call that turns out to write back in its place', async () => {
    let failures = 0;
    const work = (ctx) => ctx.record('charge', () => (++failures < 2 ? sleep(SECOND).then(() => Promise.reject(new Error('down'))) : null));
    let sleep;
    const { result } = await bank({
      operations: { work },
      async script(stage) {
        await stage.call('teller', 'get');
        sleep = (micros) => stage.access().runtime.platform.clock.sleep(micros);
        const calls = [];
        for (const [operation, options] of [['work'], ['add'], ['add', KEY]]) {
          calls.push(stage.call('teller', operation, null, options));
          await stage.sleep(100_000);
        }
        return (await Promise.all(calls)).slice(1).map(({ result }) => result);
      },
    });
    expect(result).toEqual([1, 2]);
  });

  test('goes on once a damaged record is restored', async () => {
    let isDamaged = true;
    const { result } = await bank({
      operations: {
        transfer: (ctx) => pay(ctx, 'ann', -30).then(() => ctx.call(labActor('ben'), 'deposit', 30)),
        deposit: (ctx, amount) => (isDamaged ? Promise.reject(new KelpieError('corrupted', 'a record')) : (ctx.state.n += amount)),
      },
      async script({ call, sleep, balances }) {
        const first = await call('teller', 'transfer');
        isDamaged = false;
        await sleep(20 * SECOND);
        return [outcomeOf(first), await balances('ann', 'ben')];
      },
    });
    expect(result).toEqual(['unknown corrupted', [-30, 30]]);
  });

  test('goes on after its code has thrown a retriable error', async () => {
    let runs = 0;
    const transfer = async (ctx) => {
      await pay(ctx, 'ann', -30);
      if (++runs === 1) throw new KelpieError('overloaded', 'later');
      await pay(ctx, 'ben', 30);
    };
    const { result } = await bank({
      operations: { transfer },
      services: () => [],
      script: async ({ call, sleep, balances, judges }) => {
        const first = call('teller', 'transfer', null, { deadlineMicros: SECOND });
        // Its client gets no response, and so does not repeat it.
        judges.packet = ({ to }) => (to === 'c1' && runs > 0 ? { kind: 'drop' } : undefined);
        await first;
        await sleep(5 * SECOND);
        judges.packet = undefined;
        return balances('ann', 'ben');
      },
    });
    expect(result).toEqual([-30, 30]);
  });

  test('is finished although a node of an earlier version has stored its journal without a state', async () => {
    const { begin } = repeatKeys.journal({ actor: labActor('teller'), request: KEY.requestId, chain: [] });
    const { result } = await bank({
      operations: { transfer: interruptedTransfer() },
      async script({ crashDuring, platform, sleep, balances }) {
        await crashDuring('teller', 'transfer', 30);
        await transact(platform.database, async (transaction) => {
          transaction.set(begin, encodeRecord({ ...decodeHeader(await transaction.get(begin), 'journal'), state: undefined }));
        });
        await sleep(20 * SECOND);
        return balances('ann', 'ben');
      },
    });
    expect(result).toEqual([-30, 30]);
  });

  test('is woken even if there are more than fit into one search', async () => {
    const tellers = ['a', 'b', 'c', 'd', 'e'];
    let hangs = true;
    const work = (ctx) => pay(ctx, 'ann', -1).then(() => (hangs ? hang() : pay(ctx, 'ben', 1)));
    const { result } = await bank({
      config: { mailbox: 8 },
      operations: { work },
      async script({ call, sleep, world, balances }) {
        await Promise.all(tellers.map((id) => call(id, 'work', null, { deadlineMicros: SECOND })));
        world.kill('n1');
        hangs = false;
        world.restart('n1');
        await sleep(40 * SECOND);
        return balances('ann', 'ben');
      },
    });
    expect(result).toEqual([-5, 5]);
  });

  test.each([0, 3])('that was a reminder and has only read sees a later change, after %d epochs of outcomes', async (epochs) => {
    let runs = 0;
    async function onReminder(ctx) {
      const stock = await ctx.call(labActor('stock'), 'get', null);
      if (++runs === 1) await hang();
      if (stock === 0) throw new Error('not yet');
      ctx.state.n = stock;
    }
    const { result } = await bank({
      config: { outcomeKeptMicros: 20 * SECOND, invocationMicros: 20 * SECOND },
      operations: { start: (ctx) => ctx.reminders.set('ship', { afterMicros: 0 }) },
      hooks: { onReminder },
      async script({ call, until, world, sleep, balances }) {
        const write = () => call('stock', 'put', { key: 'seen', value: runs });
        for (let epoch = 1; epoch <= epochs; epoch++) await write().then(() => sleep((epoch < epochs ? 25 : 15) * SECOND));
        await call('order', 'start');
        for (const run of [1, 2]) {
          await until(() => runs >= run);
          await sleep(100_000);
          if (epochs > 0 && run === 1) await sleep(10 * SECOND).then(write);
          world.kill('n1');
          world.restart('n1');
        }
        await call('stock', 'pay', 5);
        await sleep(60 * SECOND);
        return balances('order');
      },
    });
    expect(result).toEqual([5]);
  });

  test('ends with a rejection, and is not listed', async () => {
    const refunding = async (ctx) => {
      await pay(ctx, 'ann', -30);
      await pay(ctx, 'ann', 30);
      throw rejection('refunded');
    };
    const { result } = await bank({
      operations: { transfer: interruptedTransfer(refunding) },
      async script({ crashDuring, call, stalled, balances }) {
        await crashDuring('teller', 'transfer', 30);
        return [(await call('teller', 'add')).result, await stalled.list(), await balances('ann')];
      },
    });
    expect(result).toEqual([1, [], [0]]);
  });
});

describe('the inputs of a repeat', () => {
  async function stamped(stamp, options = {}) {
    let runs = 0;
    const transfer = async (ctx) => {
      runs += 1;
      await stamp(ctx, runs, (at) => ctx.call(labActor('ann'), 'stamp', at));
      if (runs === 1) await hang();
      await pay(ctx, 'ben', 30);
    };
    const { result } = await bank({
      operations: { transfer, stamp: (ctx) => (ctx.state.n -= 30) },
      script: ({ crashDuring, sleep, balances }) =>
        crashDuring('teller', 'transfer')
          .then(() => sleep(20 * SECOND))
          .then(() => balances('ann', 'ben')),
      ...options,
    });
    return result;
  }

  test('are the same although it reads the clock once more', async () => {
    const stamp = (ctx, runs, send) => send(runs === 1 ? ctx.wallMicros() : ctx.wallMicros() && ctx.wallMicros());
    expect(await stamped(stamp)).toEqual([-30, 30]);
  });

  test('are the same after 20,000 random values', async () => {
    const last = (ctx) => Array.from({ length: 20_000 }, () => ctx.random.int(2 ** 50)).at(-1);
    expect(await stamped((ctx, _, send) => send([last(ctx), ctx.wallMicros()]))).toEqual([-30, 30]);
  });

  test('keep their order in parallel branches that wait in records', async () => {
    let sleep;
    const services = () => [
      new Reminders(),
      { name: 'clock', start: ({ runtime }) => void (sleep = (micros) => runtime.platform.clock.sleep(micros)) },
    ];
    const stamp = async (ctx, runs, send) => {
      const branch = (nth) => ctx.record('pause', () => sleep((runs === 1 ? nth : 4 - nth) * 20_000)).then(() => pay(ctx, 'log', nth));
      await Promise.all([1, 2, 3].map(branch));
      await send(null);
    };
    expect(await stamped(stamp, { services })).toEqual([-30, 30]);
  });

  test('are the same for code that runs beside a record', async () => {
    const stamp = async (ctx, _, send) => {
      let begin;
      let end;
      const begun = new Promise((resolve) => (begin = resolve));
      const mail = ctx.record('mail', () => new Promise((resolve) => begin((end = resolve))));
      await Promise.race([begun, mail]);
      await send(ctx.wallMicros());
      end?.(null);
      await mail;
    };
    expect(await stamped(stamp, { inputScope: new AsyncLocalStorage() })).toEqual([-30, 30]);
  });
});

test('a record that is slower than any run is not started again', async () => {
  let sleep;
  const work = async (ctx) => (ctx.state.n = await ctx.record('slow', () => sleep(4 * SECOND).then(() => 7)));
  const { result, eventLog } = await bank({
    config: { invocationMicros: 2 * SECOND, drainMicros: SECOND },
    operations: { work },
    async script(stage) {
      sleep = (micros) => stage.access().runtime.platform.clock.sleep(micros);
      await stage.call('teller', 'work', null, { deadlineMicros: SECOND });
      await stage.sleep(30 * SECOND);
      return stage.balances('teller');
    },
  });
  expect([result, eventsOf(eventLog, 'record.start').length]).toEqual([[7], 1]);
});

test('an operation whose only effect is a record stores its result, so that a lost response does not repeat it', async () => {
  let mails = 0;
  const { result } = await bank({
    operations: { work: (ctx) => ctx.record('mail', () => ++mails) },
    script({ call, judges, sleep }) {
      judges.packet = ({ to }) => (to === 'c1' && mails > 0 ? { kind: 'drop' } : undefined);
      void sleep(SECOND).then(() => (judges.packet = undefined));
      return call('teller', 'work');
    },
  });
  expect([result.result, mails]).toEqual([1, 1]);
});

test('code may catch the timeout of a call that has its own time limit', async () => {
  const { result } = await bank({
    operations: { hang, work: (ctx) => ctx.call(labActor('ann'), 'hang', null, { timeoutMicros: SECOND }).catch(({ code }) => code) },
    script: ({ call }) => call('teller', 'work', null, { deadlineMicros: 5 * SECOND }),
  });
  expect(result.result).toBe('timeout');
});

test('a record without a function is rejected before anything is stored', async () => {
  const { result } = await bank({ operations: { work: (ctx) => ctx.record('mail', 1) }, script: ({ call }) => call('teller', 'work') });
  expect(outcomeOf(result)).toBe('error invalid-argument');
});

test('a repeat that joins a running request waits only until its own deadline', async () => {
  const { result } = await bank({
    operations: { hang },
    async script({ call, access, sleep }) {
      void call('teller', 'hang', null, { ...KEY, deadlineMicros: 20 * SECOND });
      await sleep(SECOND);
      const { runtime, dispatcher } = access();
      const { clock } = runtime.platform;
      let answer;
      clock.after(0, async () => {
        const named = { actor: labActor('teller'), request: KEY.requestId, operation: 'hang', payload: null, chosenId: true };
        answer = await dispatcher.dispatch({
          ...named,
          chain: [],
          hops: 0,
          mayRepeat: true,
          deadlineMicros: clock.monotonicMicros() + SECOND,
        });
      });
      await sleep(2 * SECOND);
      return answer;
    },
  });
  expect(result).toMatchObject({ ok: false, error: { code: 'timeout', unsure: true } });
});

test('an actor whose only caller has given up during its activation still becomes idle', async () => {
  let sleep;
  const { eventLog } = await bank({
    idleMicros: SECOND,
    hooks: { onActivate: () => sleep(SECOND) },
    async script(stage) {
      sleep = (micros) => stage.access().runtime.platform.clock.sleep(micros);
      await stage.call('teller', 'get', null, { deadlineMicros: SECOND / 2 });
      await stage.sleep(5 * SECOND);
    },
  });
  expect(eventsOf(eventLog, 'deactivate.start').map(({ body }) => body.reason)).toEqual(['idle']);
});

test('an error after an effect is reported even in the first run', async () => {
  const { eventLog } = await bank({
    operations: { work: (ctx, amount) => Promise.resolve(amount && pay(ctx, 'ann', amount)).then(() => Promise.reject(rejection('no'))) },
    script: ({ call }) => call('teller', 'work', 0).then(() => call('teller', 'work', 30)),
  });
  expect(eventsOf(eventLog, 'operation.finish').map(({ body }) => body.outcome)).toEqual(['invalid-argument']);
});

test.each([2, 3, 4])('%d actors on different nodes that have had effects and wait for each other all finish', async (size) => {
  const ids = ['a', 'b', 'c', 'd'].slice(0, size);
  let sleep;
  const send = async (ctx, next) => {
    ctx.state.n -= 10;
    await pay(ctx, 'fees', 1);
    await sleep(SECOND);
    await pay(ctx, next, 10);
  };
  const { result, eventLog } = await bank({
    nodes: 3,
    config: { placement: 'round-robin' },
    operations: { send },
    async script(stage) {
      ({ sleep } = stage);
      const startMicros = stage.platform.clock.monotonicMicros();
      const outcomes = await Promise.all(ids.map((id, at) => stage.call(id, 'send', ids[(at + 1) % size])));
      const isPrompt = stage.platform.clock.monotonicMicros() - startMicros < 15 * SECOND;
      return [outcomes.map(outcomeOf), await stage.balances('fees', ...ids), isPrompt, new Set(ids.map(stage.owner)).size > 1];
    },
  });
  expect(result).toEqual([ids.map(() => 'ok'), [size, ...ids.map(() => 0)], true, true]);
  expect(eventsOf(eventLog, 'call.cycle').length).toBeGreaterThan(0);
});

test.each(['pay', 'get'])('many opposite operations whose first call is %s, and closes a cycle, all end', async (operation) => {
  let sleep;
  const send = async (ctx, to) => {
    ctx.state.n -= 1;
    await sleep(30_000);
    await ctx.call(labActor(to), operation, 1);
  };
  const { result } = await bank({
    operations: { send },
    async script({ call, access }) {
      await call('ann', 'get');
      sleep = (micros) => access().runtime.platform.clock.sleep(micros);
      const opposite = (nth) => (nth % 2 === 0 ? call('ann', 'send', 'ben') : call('ben', 'send', 'ann'));
      return Promise.all(Array.from({ length: 20 }, (_, nth) => opposite(nth)));
    },
  });
  expect(result.map(outcomeOf)).toEqual(Array(20).fill('ok'));
});

test.each(['get', 'add'])(
  'an operation finishes although the onActivate of the actor that it calls waits for its %s',
  async (operation) => {
    const { result } = await bank({
      nodes: 2,
      config: { placement: 'round-robin', invocationMicros: 60 * SECOND },
      operations: { transfer: (ctx) => pay(ctx, 'ann', -30).then(() => pay(ctx, 'ben', 30)) },
      hooks: { onActivate: (ctx) => (ctx.actor.id === 'ben' ? ctx.call(labActor('teller'), operation, null) : undefined) },
      script: async ({ call, balances }) => [
        outcomeOf(await call('teller', 'transfer', null, { deadlineMicros: 10 * SECOND })),
        await balances('ann', 'ben', 'teller'),
      ],
    });
    expect(result).toEqual(['ok', [-30, 30, operation === 'add' ? 1 : 0]]);
  },
);

test.each([
  ['is retried if the code ignores its promise', () => undefined, ['unknown actor-error', 2]],
  ['is retried if it has failed before the code returns', (_, ctx) => pay(ctx, 'ann', 1), ['unknown actor-error', 2]],
  ['stays failed if the code has a handler for it', (promise) => void promise.catch(() => null), ['ok', 1]],
])('a record that is not awaited and throws %s', async (_, use, expected) => {
  let mails = 0;
  const mail = () => (++mails === 1 ? Promise.reject(new Error('down')) : null);
  async function work(ctx) {
    await use(ctx.record('mail', mail), ctx);
    ctx.state.n += 1;
  }
  const { result } = await bank({
    operations: { work },
    async script({ call, sleep, balances }) {
      const first = await call('teller', 'work');
      await sleep(5 * SECOND);
      return [outcomeOf(first), mails, ...(await balances('teller'))];
    },
  });
  expect(result).toEqual([...expected, 1]);
});

test('an operation that gets further in each run does not stall', async () => {
  let sleep;
  const work = async (ctx) => {
    for (let step = 0; step < 30; step++) await ctx.call(labActor('ann'), 'slow', null);
  };
  const { result } = await bank({
    config: { invocationMicros: 3 * SECOND, finishMicros: 8 * SECOND },
    operations: { work, slow: (ctx) => sleep(SECOND).then(() => (ctx.state.n += 1)) },
    async script(stage) {
      await stage.call('ann', 'get');
      sleep = (micros) => stage.access().runtime.platform.clock.sleep(micros);
      await stage.call('teller', 'work', null, { deadlineMicros: SECOND });
      await stage.sleep(90 * SECOND);
      return stage.balances('ann');
    },
  });
  expect(result).toEqual([30]);
});

test('a call that merely waits behind a slow operation is no cycle', async () => {
  let sleep;
  const operations = { slow: () => sleep(5 * SECOND), relay: (ctx, [id, operation]) => ctx.call(labActor(id), operation, null) };
  const { eventLog } = await bank({
    operations,
    script(stage) {
      ({ sleep } = stage);
      return Promise.all([stage.call('a', 'relay', ['b', 'slow']), sleep(SECOND).then(() => stage.call('c', 'relay', ['a', 'add']))]);
    },
  });
  expect(eventsOf(eventLog, 'call.cycle')).toEqual([]);
});

test('a search for a cycle that cannot read the registry finds none', async () => {
  let sleep;
  const operations = { slow: () => sleep(8 * SECOND), relay: (ctx, [id, operation]) => ctx.call(labActor(id), operation, null) };
  const { result } = await bank({
    nodes: 3,
    config: { placement: 'round-robin', storeMicros: SECOND },
    operations,
    async script(stage) {
      ({ sleep } = stage);
      const calls = [stage.call('a', 'relay', ['b', 'slow']), sleep(SECOND).then(() => stage.call('c', 'relay', ['a', 'add']))];
      await sleep(1_200_000);
      stage.judges.database = () => ({ kind: 'fail', code: databaseErrorCode.transactionTooOld, applied: false });
      await sleep(2_500_000);
      stage.judges.database = undefined;
      return (await Promise.all(calls)).map(outcomeOf);
    },
  });
  expect(result).toEqual(['ok', 'ok']);
});

describe('no call is dropped:', () => {
  const many = (count) => Array.from({ length: count }, (_, nth) => nth);
  const inTurn = async (ctx, count) => {
    for (const _ of many(count)) await pay(ctx, 'ann', 1);
  };
  test.each([
    ['1,200 at once', (ctx) => Promise.all(many(1_200).map(() => pay(ctx, 'ann', 1))), 'ok', 1_200],
    ['1,500 in a loop', (ctx) => inTurn(ctx, 1_500), 'ok', 1_500],
    ['three in turn that are not awaited', (ctx) => void inTurn(ctx, 3), 'ok', 3],
    [
      'twenty before an error',
      (ctx) => Promise.all([...many(20).map(() => pay(ctx, 'ann', 1)), Promise.reject(rejection('no'))]),
      'error invalid-argument',
      20,
    ],
  ])('%s', async (_, work, outcome, total) => {
    const { result } = await bank({
      operations: { work: async (ctx) => void (await work(ctx)) },
      script: async ({ call, balances }) => [outcomeOf(await call('teller', 'work')), await balances('ann')],
    });
    expect(result).toEqual([outcome, [total]]);
  });
});

describe('a call of an operation that has only read', () => {
  const operations = {
    take: (ctx) => (ctx.state.n > 0 ? ctx.state.n-- : 0),
    check: () => Promise.reject(rejection('never')),
    relay: (ctx, [operation, id, ...others]) =>
      ctx.call(labActor(id), ...(others.length > 0 ? ['relay', [operation, ...others]] : [operation, null])),
  };

  test('makes no commit, through two actors too', async () => {
    const { result } = await bank({
      operations,
      async script({ call, eventLog, left }) {
        await call('a', 'relay', ['take', 'b', 'c']);
        const before = eventsOf(eventLog, 'commit.start').length;
        await call('a', 'relay', ['take', 'b', 'c']);
        return [eventsOf(eventLog, 'commit.start').length - before, await left()];
      },
    });
    expect(result).toEqual([0, 0]);
  });

  test('is sent again with a journal if it writes after all, and has its effect once', async () => {
    const { result, eventLog } = await bank({
      operations,
      async script({ call, balances }) {
        await call('a', 'relay', ['take', 'b', 'c']);
        await call('c', 'pay', 5);
        const taken = [await call('a', 'relay', ['take', 'b', 'c']), await call('a', 'relay', ['take', 'b', 'c'])];
        return [taken.map((answer) => answer.result), await balances('c')];
      },
    });
    expect(result).toEqual([[5, 4], [3]]);
    expect(eventsOf(eventLog, 'invoke.start').filter(({ body }) => body.onlyReads && body.operation === 'relay')).toHaveLength(1);
  });
});
