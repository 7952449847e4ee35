/** What actors get from each other: copies that belong to them alone, and every call, whatever ids the requests have. */
import { expect, test } from 'vitest';
import { databaseErrorCode } from '../../core/ports.js';
import { lab, labActor } from '../fixtures/lab.js';
import { Reminders } from '../reminders/reminders.js';

test('a caller cannot change what it has sent', async () => {
  const { result } = await lab({
    nodes: 1,
    operations: {
      keep: (ctx, list: number[]) => {
        ctx.state.list = list;
        return null;
      },
      send: async (ctx) => {
        const list = [1];
        await ctx.call(labActor('b'), 'keep', list);
        list.push(2);
        return null;
      },
      list: (ctx) => ctx.state.list,
    },
    script: async ({ call }) => {
      await call('a', 'send');
      return call('b', 'list');
    },
  });
  expect(result).toEqual({ kind: 'ok', result: [1] });
});

test('an operation that runs again after a conflict gets what was sent', async () => {
  let runs = 0;
  const { result } = await lab({
    nodes: 1,
    operations: {
      take: async (ctx, list: number[]) => {
        runs += 1;
        const first = list.shift() ?? null;
        await ctx.kv.set('first', first);
        return first;
      },
    },
    script: ({ call, judges }) => {
      judges.database = ({ operation }) =>
        operation === 'commit' && runs === 1 ? { kind: 'fail', code: databaseErrorCode.notCommitted, applied: false } : undefined;
      return call('a', 'take', [1, 2]);
    },
  });
  expect({ runs, result }).toEqual({ runs: 2, result: { kind: 'ok', result: 1 } });
});

test('calls of two actors count twice, although they serve requests with the same id', async () => {
  const { result } = await lab({
    operations: { pass: (ctx) => ctx.call(labActor('sum'), 'add', null) },
    script: async ({ call, client }) => {
      const options = { requestId: 'order-1' };
      const answers = [
        await call('a', 'pass', null, options),
        await call('b', 'pass', null, options),
        await call('a', 'pass', null, options),
      ];
      return [...answers, await client.invoke(labActor('sum'), 'get', null)];
    },
  });
  expect(result.map((one) => one.kind === 'ok' && one.result)).toEqual([1, 2, 1, 2]);
});

test('calls of two reminders count twice, although both have the same name and plan', async () => {
  const { result } = await lab({
    services: () => [new Reminders()],
    operations: { remind: (ctx) => ctx.reminders.set('add', { afterMicros: 0 }) as Promise<undefined> },
    hooks: { onReminder: async (ctx) => void (await ctx.call(labActor('sum'), 'add', null)) },
    script: async ({ call, sleep }) => {
      await Promise.all([call('a', 'remind'), call('b', 'remind')]);
      await sleep(10_000_000);
      return call('sum', 'get');
    },
  });
  expect(result).toEqual({ kind: 'ok', result: 2 });
});
