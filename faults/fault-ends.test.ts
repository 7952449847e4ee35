import { expect, test } from 'vitest';
import { throttle } from './disk/throttle.js';

test('the throttle of a disk delays a write at most until its episode ends', () => {
  const write = { seam: 'disk', node: 'n1', operation: 'write', path: 'a', offset: 0, length: 50_000 };
  const delayIn = (durationMicros) =>
    throttle.judge(write, { startMicros: 0, durationMicros, nodes: ['n1'], bytesPerSecond: 1_000 }, undefined, 100)?.micros;
  expect([100, 700, 60_000_000].map(delayIn)).toEqual([undefined, 600, 50_000_000]);
});
