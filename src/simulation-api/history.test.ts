import { expect, test } from 'vitest';
import { RecordedHistory } from './history.js';
import { OperationFailed } from './sim.js';

test('a result counts as it was when its operation returned', async () => {
  const [history, members] = [new RecordedHistory('set', 'strict-serializable'), [] as number[]];
  await history.operation('ann', 'read', null, async () => members);
  await history.operation('ann', 'add', 1, async () => void members.push(1));
  expect(history.violation()).toBeUndefined();
  await history.operation('ann', 'read', null, async () => []);
  expect(history.violation()).toMatchObject({ check: 'linearizability' });
});

test('only OperationFailed says that an operation has had no effect', async () => {
  const afterError = async (error: Error) => {
    const history = new RecordedHistory('register', 'strict-serializable');
    await expect(history.operation('ann', 'write', 1, () => Promise.reject(error))).rejects.toBe(error);
    expect(history.hasResult).toBe(false);
    await history.operation('ann', 'read', null, async () => 1);
    return history.violation();
  };
  expect(await afterError(new Error('timeout'))).toBeUndefined();
  expect(await afterError(new OperationFailed('aborted'))).toMatchObject({ check: 'linearizability' });
});

test('a queue that is not emptied passes as total-queue if it is linearizable', async () => {
  const history = new RecordedHistory('total-queue', 'strict-serializable');
  await history.operation('ann', 'enqueue', 1, async () => {});
  expect(history.violation()).toBeUndefined();
  await history.operation('ben', 'dequeue', null, async () => null);
  expect(history.violation()).toMatchObject({ check: 'total-queue' });
});

test('a weak model allows a second delivery, and names what was lost', async () => {
  const history = new RecordedHistory('total-queue', 'strict-serializable');
  await history.operation('ann', 'enqueue', 1, async () => {});
  for (const client of ['ben', 'cy']) await history.operation(client, 'dequeue', null, async () => 1);
  expect(history.violation()).toBeUndefined();
  await history.operation('ann', 'enqueue', 2, async () => {});
  expect(history.violation()).toMatchObject({ check: 'total-queue', seen: 'lost: 2 was acknowledged, and never delivered' });
});
