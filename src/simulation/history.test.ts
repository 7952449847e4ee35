import { expect, test } from 'vitest';
import { RecordedHistory } from './history.js';

test('a result counts as it was when its operation returned', async () => {
  const [history, members] = [new RecordedHistory('set', 'strict-serializable'), [] as number[]];
  await history.operation('ann', 'read', null, async () => members);
  await history.operation('ann', 'add', 1, async () => void members.push(1));
  expect(history.violation()).toBeUndefined();
  await history.operation('ann', 'read', null, async () => []);
  expect(history.violation()).toMatchObject({ check: 'linearizability' });
});
