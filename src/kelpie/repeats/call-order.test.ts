import { expect, test } from 'vitest';
import { RealClock } from '../../real/clock.js';
import { CallOrder } from './call-order.js';

test('code sees the outcomes of a repeat in their stored order, however many microtasks each takes to reach it', async () => {
  const order = new CallOrder(new RealClock(), [{ after: [] }, { after: [] }, { after: [0, 1] }]);
  const seen = [];
  const call = async (number, microtasks) => {
    await order.end(number);
    for (let left = microtasks; left > 0; left--) await Promise.resolve();
    seen.push(number);
  };
  order.begin();
  order.begin();
  await Promise.all([call(1, 0), call(0, 20)]);
  expect(seen).toEqual([0, 1]);
});

test('the calls of a journal without an order end at once', async () => {
  const order = new CallOrder({ sleep: () => new Promise(() => {}), after: () => ({ cancel() {} }) }, [{}, { after: [1] }, { after: [0] }]);
  order.begin();
  expect(await Promise.race([Promise.resolve(order.end(0)).then(() => 'ended'), new RealClock().sleep(50_000)])).toBe('ended');
});
