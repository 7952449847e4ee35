import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { unshared } from './unshared.js';

const MB = 1_000_000;

function heldBytes() {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  return process.memoryUsage().heapUsed;
}

test('a part of a long text does not keep the whole in memory', () => {
  const before = heldBytes();
  const states = Array.from({ length: 100 }, (_, at) => unshared({ title: `${at}`.padEnd(MB, 'x').slice(0, 13) }));
  expect(heldBytes() - before).toBeLessThan(20 * MB);
  expect(states[42]).toEqual({ title: '42xxxxxxxxxxx' });
});
