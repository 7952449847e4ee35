import { expect, test } from 'vitest';
import { ONLY_UPDATES } from '../checkers/histories/history.js';
import { RecordedHistory } from './history.js';
import { OperationFailed } from './sim.js';

test('a result counts as it was when its operation returned', async () => {
  const [history, members] = [new RecordedHistory('set', 'strict-serializable'), [] as number[]];
  await history.operation('ann', 'read', null, async () => members);
  await history.operation('ann', 'add', 1, async () => void members.push(1));
  expect(history.judge().violation).toBeUndefined();
  await history.operation('ann', 'read', null, async () => []);
  expect(history.judge().violation).toMatchObject({ check: 'linearizability' });
});

test('only OperationFailed says that an operation has had no effect', async () => {
  const afterError = async (error: Error) => {
    const history = new RecordedHistory('register', 'strict-serializable');
    await expect(history.operation('ann', 'write', 1, () => Promise.reject(error))).rejects.toBe(error);
    expect(history.hasResult).toBe(false);
    await history.operation('ann', 'read', null, async () => 1);
    return history.judge().violation;
  };
  expect(await afterError(new Error('timeout'))).toBeUndefined();
  expect(await afterError(Object.assign(new Error('timeout'), { name: 'OperationFailed' }))).toBeUndefined();
  expect(await afterError(new (class Aborted extends OperationFailed {})())).toMatchObject({ check: 'linearizability' });
  expect(await afterError(new OperationFailed('aborted'))).toMatchObject({ check: 'linearizability' });
});

test('a queue that is not emptied passes as total-queue if it is linearizable', async () => {
  const history = new RecordedHistory('total-queue', 'strict-serializable');
  await history.operation('ann', 'enqueue', 1, async () => {});
  expect(history.judge()).toMatchObject({ whyUndecided: { reason: 'nothing was delivered' } });
  expect(history.judge().violation).toBeUndefined();
  await history.operation('ben', 'dequeue', null, async () => null);
  expect(history.judge().violation).toMatchObject({ check: 'total-queue' });
});

test('a weak model allows a second delivery, and names what was lost', async () => {
  const history = new RecordedHistory('total-queue', 'strict-serializable');
  await history.operation('ann', 'enqueue', 1, async () => {});
  for (const client of ['ben', 'cy']) await history.operation(client, 'dequeue', null, async () => 1);
  expect(history.judge().violation).toBeUndefined();
  await history.operation('ann', 'enqueue', 2, async () => {});
  expect(history.judge().violation).toMatchObject({ check: 'total-queue', seen: 'lost: 2 was acknowledged, and never delivered' });
});

test.each([
  ['register', ['write', 1], ['read', null, 1]],
  ['kv', ['put', ['x', 1]], ['cas', ['x', [1, 2]], true]],
  ['list-append', ['append', ['x', 1]], ['read', ['x', null], ['x', [1]]]],
  ['list-append', ['txn', [['append', 'x', 1]]], ['txn', [['r', 'x', null]], [['r', 'x', [1]]]]],
  ['set', ['add', 1], ['read', null, [1]]],
  ['ledger', ['deposit', { to: 'a', amount: 1 }], ['balance', ['a', null], ['a', 1]]],
  ['counter', ['add', 1], ['add', 1, 2]],
  ['fifo-queue', ['enqueue', 1], ['dequeue', null, 1]],
  ['unordered-queue', ['enqueue', 1], ['drain', null, [1]]],
] as const)('a history of a %s with only %j has compared nothing', async (model, [update, input], [f, value, result]) => {
  const history = new RecordedHistory(model, 'strict-serializable');
  await history.operation('ann', update, input, async () => {});
  await history.operation('ann', f, value, () => Promise.reject(new Error('timeout'))).catch(() => {});
  expect(history.judge()).toEqual({ whyUndecided: ONLY_UPDATES });
  await history.operation('ann', f, value, async () => result);
  expect(history.judge()).toEqual({});
});
