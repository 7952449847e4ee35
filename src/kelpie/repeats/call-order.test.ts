import { expect, test } from 'vitest';
import { RealClock } from '../../real/clock.js';
import { CallOrder } from './call-order.js';

const effect = (after, timers?) => ({ mayHaveEffect: true, after, timers });
const read = (after) => ({ mayHaveEffect: false, after });
const timer = (delayMs, fire, isAwaited = true) => ({ delayMs, fire, isAwaited: () => isAwaited });

function repeating(entries, ...begun) {
  const order = new CallOrder(new RealClock(), entries, () => undefined);
  for (const number of begun) order.repeat(number, entries[number]);
  return order;
}

const soon = (promise) => Promise.race([promise.then(() => 'in time'), new RealClock().sleep(500_000)]);

test('code sees the outcomes of a repeat in their stored order, however many microtasks each takes to reach it', async () => {
  const order = repeating([effect([]), effect([]), effect([0, 1])], 0, 1);
  const seen = [];
  const call = async (number, microtasks) => {
    await order.end(number);
    for (let left = microtasks; left > 0; left--) await Promise.resolve();
    seen.push(number);
  };
  await Promise.all([call(1, 0), call(0, 20)]);
  expect(seen).toEqual([0, 1]);
});

test('the calls of a journal without an order end at once', async () => {
  expect(await soon(repeating([{}, { after: [1] }, { after: [0] }], 0).end(0))).toBe('in time');
});

test('a repeat does not wait for a read or a timer that it has left out', async () => {
  expect(await soon(repeating([read([]), effect([0], [[5, 1]]), effect([1])], 1).end(1))).toBe('in time');
});

test('a repeat does not wait for a read that only another repeat has made', async () => {
  const entries = [effect([]), { ...read([]), isExtra: true }, effect([0])];
  expect(await soon(repeating(entries, 0).end(0))).toBe('in time');
});

test('a repeat keeps the order of its outcomes after a timer that only it has set', { tags: 'slow' }, async () => {
  const entries = [read([]), effect([]), effect([1, 0])];
  const order = repeating(entries);
  await new Promise((resolve) => order.setTimer(timer(1, resolve))());
  const seen = [];
  for (const number of [0, 1]) order.repeat(number, entries[number]);
  await Promise.all([0, 1].map((number) => order.end(number).then(() => seen.push(number))));
  expect(seen).toEqual([1, 0]);
});

test('a repeat skips a read that it has left out before it fires a timer that had not fired', { tags: 'slow' }, async () => {
  const order = repeating([effect([]), read([]), effect([0])], 0);
  const timeout = new Promise((resolve) => order.setTimer(timer(1, () => resolve('timeout')))());
  expect(await Promise.race([timeout, order.end(0).then(() => 'outcome')])).toBe('outcome');
});

test('a first run notes the timers that fire between the outcomes, except those of background work', async () => {
  const order = repeating([]);
  order.begin(0);
  order.setTimer(timer(20, () => undefined))();
  await order.end(0);
  order.setTimer(timer(30, () => undefined, false))();
  order.setTimer(timer(40, () => undefined))();
  expect(order.begin(1)).toEqual({
    after: [0],
    timers: [
      [20, 0],
      [40, 1],
    ],
  });
});

test('a repeat fires a timer in its turn without waiting, and holds back one that had not fired', async () => {
  const order = repeating([effect([]), effect([0], [[60_000, 0]])], 0);
  const seen = [];
  order.setTimer(timer(1, () => seen.push('lost')))();
  order.setTimer(timer(60_000, () => seen.push('won')));
  await order.end(0);
  expect(seen).toEqual(['won']);
});
