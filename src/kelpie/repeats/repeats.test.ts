import { expect, test } from 'vitest';
import { transact } from '../../core/ports.js';
import { SECOND } from '../../core/time.js';
import { eventsOf, lab, labActor } from '../fixtures/lab.js';
import { Reminders } from '../reminders/reminders.js';
import { readRange } from '../storage/store.js';
import { upgradedJournal } from '../storage/upgrade.js';
import { KelpieError } from '../values/errors.js';
import { repeatKeys } from './repeat-keys.js';

const KEY = { requestId: 'key' };
const outcomeOf = (answer) => (answer.kind === 'ok' ? 'ok' : answer.error.code);
const hang = () => new Promise(() => {});
const fail = () => Promise.reject(new Error('the mail was not sent'));

async function storedKeys({ platform }) {
  const read = ({ begin, end }) => transact(platform.database, (transaction) => readRange(transaction, begin, end, 100));
  return (await read(repeatKeys.journals)).length + (await read(repeatKeys.dueTimes)).length;
}

/** Runs the code under one key, with a crash of the node after its first run. Until then, `ben` rejects every call. */
async function twice(code) {
  let isFirst = true;
  const { result, eventLog } = await lab({
    nodes: 1,
    operations: {
      pay(ctx, amount) {
        if (ctx.actor.id === 'ben' && isFirst) throw new KelpieError('invalid-argument', 'frozen');
        return (ctx.state.n += amount);
      },
      repay: (ctx, amount) => (ctx.state.n += amount),
      note: (ctx) => (ctx.state.isNoted = true),
      work: (ctx) => code((id, argument, operation = 'pay') => ctx.call(labActor(id), operation, argument), isFirst, ctx),
    },
    async script(stage) {
      const first = stage.call('teller', 'work', null, { ...KEY, deadlineMicros: 2 * SECOND });
      await stage.sleep(SECOND);
      stage.world.kill('n1');
      await first;
      isFirst = false;
      stage.world.restart('n1');
      const second = await stage.call('teller', 'work', null, KEY);
      const balances = [];
      for (const id of ['ann', 'ben']) balances.push((await stage.call(id, 'get')).result);
      if (second.kind === 'ok') expect(await storedKeys(stage)).toBe(0);
      return [outcomeOf(second), ...balances];
    },
  });
  return [...result, ...new Set(eventsOf(eventLog, 'call.mismatch').map(({ body }) => body.how))].join(' ');
}

const transfer = (afterRefund) => async (pay, isFirst) => {
  await pay('ann', -30);
  await pay('ben', 30).catch(async (error) => {
    if (!error.unsure) await pay('ann', 30);
    if (isFirst) await afterRefund();
    throw error;
  });
};
const reacting = (reaction) => async (pay) => {
  await pay('ann', -30);
  await pay('ben', 30).catch(async (error) => {
    await pay(...reaction);
    throw error;
  });
};
const hastyTransfer = async (pay) => {
  await pay('ann', -30);
  await pay('ben', 30).catch((error) => {
    pay('ann', 30).catch(() => undefined);
    throw error;
  });
};
const paying = (first, end, second) => async (pay, isFirst) => {
  for (const call of isFirst ? first : second) await pay(...call);
  if (isFirst) await end();
};
const FIVE = ['ann', 5];
const SIX = ['ann', 6];
const READ = ['ann', null, 'get'];
const REJECTED = 'idempotency-mismatch';

test.each([
  ['the same calls', paying([FIVE], fail, [FIVE]), 'ok 5 0'],
  ['a rejection that has ended the first', paying([FIVE, ['ben', 1]], fail, [FIVE, ['ben', 2]]), 'invalid-argument 5 0'],
  ['no call at all', paying([FIVE], fail, []), `${REJECTED} 5 0 omitted`],
  ['another argument', paying([FIVE], fail, [['ann', 12]]), `${REJECTED} 5 0 changed`],
  ['another argument after a crash', paying([FIVE], hang, [['ann', 12]]), `${REJECTED} 5 0 changed`],
  ['another actor', paying([FIVE], fail, [['ben', 5]]), `${REJECTED} 5 0 replaced`],
  ['fewer calls', paying([FIVE, FIVE], fail, [FIVE]), `${REJECTED} 10 0 omitted`],
  ['a refund behind it', transfer(() => undefined), 'invalid-argument 0 0'],
  ['a crash after a refund', transfer(hang), 'invalid-argument 0 0'],
  ['a refund that was not awaited', hastyTransfer, 'invalid-argument 0 0'],
  ['a report to another actor', reacting(['cid', 30]), 'invalid-argument -30 0'],
  ['a read that a cache saves', paying([READ, FIVE, READ, SIX], fail, [FIVE, SIX]), 'ok 11 0'],
  ['a read that a cache has saved', paying([FIVE, SIX], fail, [READ, FIVE, READ, SIX]), 'ok 11 0'],
  ['a new effect after the earlier ones', paying([READ, FIVE], fail, [FIVE, SIX]), 'ok 11 0'],
  ['a new effect before an earlier one', paying([FIVE], fail, [['ben', 1], FIVE]), `${REJECTED} 5 0 replaced`],
])('a second run with %s', async (_, code, expected) => {
  expect(await twice(code)).toBe(expected);
});

test('code cannot catch a mismatch and go on', async () => {
  const code = (pay, isFirst) => (isFirst ? pay('ann', 5).then(fail) : pay('ann', 6).catch(() => pay('ben', 1).catch(() => null)));
  expect(await twice(code)).toBe(`${REJECTED} 5 0 changed`);
});

test('a call with a deeply nested argument succeeds', async () => {
  const deep = JSON.parse(`${'['.repeat(3_000)}${']'.repeat(3_000)}`);
  expect(await twice((pay, isFirst) => pay('ann', deep, 'note').then(() => isFirst && fail()))).toBe('ok 0 0');
});

const SHORT = { nodes: 1, micros: 400 * SECOND, config: { outcomeKeptMicros: 2 * SECOND }, services: () => [new Reminders()] };

test('a reminder that has refunded keeps the total, and repeats its failure', async () => {
  let refusals = 1;
  const { result } = await lab({
    ...SHORT,
    operations: {
      start: (ctx) => ctx.reminders.set('pay', { afterMicros: 0 }),
      pay: (ctx, amount) =>
        ctx.actor.id === 'ben' && refusals-- > 0 ? Promise.reject(new KelpieError('invalid-argument', 'frozen')) : (ctx.state.n += amount),
    },
    hooks: { onReminder: (ctx) => transfer(() => undefined)((id, amount) => ctx.call(labActor(id), 'pay', amount)) },
    async script(stage) {
      await stage.call('teller', 'start');
      await stage.sleep(100 * SECOND);
      return [(await stage.call('ann', 'get')).result, (await stage.call('ben', 'get')).result];
    },
  });
  expect(result).toEqual([0, 0]);
});

test.each(['add', 'relay'])('the effect of %s is remembered as long as its reminder fails, and no longer', async (operation) => {
  let isDown = true;
  const { result } = await lab({
    ...SHORT,
    operations: {
      start: (ctx) => ctx.reminders.set('renew', { afterMicros: 0 }),
      relay: (ctx) => ctx.call(labActor('add'), 'add', null).then(() => isDown && fail()),
    },
    hooks: { onReminder: (ctx) => ctx.call(labActor(operation), operation, null).then(() => isDown && fail()) },
    async script(stage) {
      await stage.call('plan', 'start');
      await stage.sleep(20 * SECOND);
      isDown = false;
      await stage.sleep(45 * SECOND);
      return [(await stage.call('add', 'get')).result, await storedKeys(stage)];
    },
  });
  expect(result).toEqual([1, 0]);
});

test('a reminder that waits for a change sees it at its next attempt', async () => {
  const { result } = await lab({
    ...SHORT,
    config: {},
    operations: { start: (ctx) => ctx.reminders.set('wait', { afterMicros: 0 }) },
    hooks: { onReminder: async (ctx) => void (ctx.state.n = (await ctx.call(labActor('gate'), 'get', null)) || (await fail())) },
    async script(stage) {
      await stage.call('plan', 'start');
      await stage.sleep(5 * SECOND);
      await stage.call('gate', 'add');
      await stage.sleep(40 * SECOND);
      return (await stage.call('plan', 'get')).result;
    },
  });
  expect(result).toBe(1);
});

test('the refund of a reminder holds if the node dies right after it', async () => {
  let runs = 0;
  const { result } = await lab({
    nodes: 1,
    services: SHORT.services,
    operations: {
      start: (ctx) => ctx.reminders.set('transfer', { afterMicros: 0 }),
      pay: (ctx, amount) => (ctx.actor.id === 'ben' && runs === 1 ? fail() : (ctx.state.n += amount)),
    },
    hooks: { onReminder: (ctx) => transfer(hang)((id, amount) => ctx.call(labActor(id), 'pay', amount), ++runs === 1) },
    async script(stage) {
      await stage.call('plan', 'start');
      await stage.until(() => runs === 1);
      await stage.sleep(SECOND);
      stage.world.kill('n1');
      stage.world.restart('n1');
      await stage.until(() => runs > 1);
      await stage.sleep(SECOND);
      return [(await stage.call('ann', 'get')).result, (await stage.call('ben', 'get')).result];
    },
  });
  expect(result).toEqual([0, 0]);
});

test('a request id that returns after its kept time has all its effects again', async () => {
  const pay = (ctx, id, amount) => ctx.call(labActor(id), 'pay', amount);
  const { result } = await lab({
    ...SHORT,
    operations: {
      pay: (ctx, amount) => (ctx.state.n += amount),
      transfer: (ctx) => pay(ctx, 'ann', -30).then(() => pay(ctx, 'ben', 30).then(() => ++ctx.state.n)),
    },
    async script({ call, sleep }) {
      // Ben stays busy, and so keeps his results for another time than the teller.
      while ((await call('teller', 'transfer', null, KEY)).result === 1)
        await sleep(SECOND / 4).then(() => call('ben', 'put', { key: 'k', value: 1 }));
      return [(await call('ann', 'get')).result, (await call('ben', 'get')).result];
    },
  });
  expect(result).toEqual([-60, 60]);
});

test('the journal of a rejected request expires', async () => {
  const reject = () => Promise.reject(new KelpieError('not-found', 'no such order'));
  const { result } = await lab({
    ...SHORT,
    operations: { work: (ctx) => ctx.call(labActor('ann'), 'add', null).then(reject) },
    async script(stage) {
      await stage.call('teller', 'work', null, KEY);
      await stage.sleep(1.5 * SECOND);
      const early = await storedKeys(stage);
      await stage.sleep(55 * SECOND);
      return [early, await storedKeys(stage)];
    },
  });
  expect(result).toEqual([3, 0]);
});

test('the receipt of a call that commits after the end of its caller expires', async () => {
  let sleep;
  const { result } = await lab({
    ...SHORT,
    nodes: 2,
    config: { ...SHORT.config, placement: 'round-robin' },
    operations: {
      slow: (ctx) => ctx.call(labActor('ben'), 'add', null).then(() => sleep(2 * SECOND)),
      work: (ctx) => ctx.call(labActor('ann'), 'slow', null, { timeoutMicros: SECOND }).catch(() => null),
    },
    async script(stage) {
      ({ sleep } = stage);
      await stage.call('teller', 'work');
      await stage.until(() => eventsOf(stage.eventLog, 'operation.finish').length > 0);
      const early = await storedKeys(stage);
      await sleep(5 * SECOND);
      return [early, await storedKeys(stage)];
    },
  });
  expect(result).toEqual([1, 0]);
});

test('in a journal of the rule before 0.11.0, a failure stays only if a call has followed it', () => {
  const done = { mayHaveEffect: true };
  const failed = { mayHaveEffect: false };
  const errorsOf = (...entries) => upgradedJournal(entries).map(({ error }) => error?.code ?? null);
  expect(errorsOf(done, failed, done)).toEqual([null, 'actor-error', null]);
  expect(errorsOf(done, failed)).toEqual([null, null]);
  expect(errorsOf({ ...failed, isRead: true }, { ...failed, digest: 'a' }, done)).toEqual([null, null, null]);
  const canceled = { mayHaveEffect: false, undone: 1, isCanceled: true };
  const refused = { ...failed, error: { code: 'not-found' } };
  expect(upgradedJournal([canceled, refused, canceled])).toEqual([done, refused, done]);
  const begunAgain = { ...done, undone: 1 };
  expect(upgradedJournal([begunAgain, refused, canceled])).toEqual([begunAgain, failed, { ...failed, undone: 1 }]);
});

test('a call without an argument is the call with null', async () => {
  const noting = async (pay, isFirst) => {
    await pay('ann', 30);
    await pay('ann', isFirst ? null : undefined, 'note');
    if (isFirst) await hang();
  };
  expect(await twice(noting)).toBe('ok 30 0');
});

test('a repeat that has stopped waiting for the earlier order keeps its random values after a new read', async () => {
  const reading = async (pay, isFirst, ctx) => {
    const read = pay('cleo', null, 'get');
    if (!isFirst) await read.then(() => pay('dora', null, 'get'));
    await pay('ann', ctx.random.int(1_000_000), 'note');
    await (isFirst ? hang() : read);
  };
  expect(await twice(reading)).toBe('ok 0 0');
});
