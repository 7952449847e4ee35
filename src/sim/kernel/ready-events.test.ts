import { expect, test } from 'vitest';
import { NodeClock } from '../hosts/clock.js';
import { randomOf } from '../random.js';
import { Kernel } from './kernel.js';

const CANDIDATES = 4;
const COUNT = 100;
const ALL = Array.from({ length: COUNT }, (_, index) => index);

/** Its explorer takes the last candidate, and notes how many there were. */
function crowd() {
  const sizes = [];
  const explorer = {
    scheduled() {},
    begins: () => true,
    touched() {},
    emitted() {},
    choose: (ready) => sizes.push(ready.length) && ready.length - 1,
  };
  const limits = { events: 10_000, simMicros: 1_000, queueLength: 10_000, candidates: CANDIDATES };
  const kernel = new Kernel({
    random: randomOf(1),
    strategy: { kind: 'fifo' },
    quantumMicros: 1,
    limits,
    explorer,
    onCrash() {},
    onKill() {},
  });
  const one = kernel.newProcess('n1', 1, new NodeClock(0));
  const other = kernel.newProcess('n2', 1, new NodeClock(0));
  return { kernel, one, other, sizes, fired: [] };
}

test('a crowd shows the strategy few events, and hides no other process', async () => {
  const { kernel, one, other, sizes, fired } = crowd();
  for (const index of ALL) kernel.timer(10, one, () => fired.push(index));
  kernel.timer(10, other, () => fired.push('other'));
  await kernel.run();
  expect(fired).toEqual(['other', ...ALL]);
  expect(Math.max(...sizes)).toBe(CANDIDATES + 1);
});

test('timers keep their order across a pause, whenever they became due', async () => {
  const { kernel, one, fired } = crowd();
  for (const index of ALL) kernel.timer(index < 20 ? 10 + index : index < 70 ? 40 : index, one, () => fired.push(index));
  kernel.pause(one);
  kernel.after(80, undefined, 'resume', () => kernel.resume(one));
  await kernel.run();
  expect(fired).toEqual(ALL);
});

test('a waiting event can be cancelled, and dies with its process', async () => {
  const { kernel, one, fired } = crowd();
  const fire = (index) => {
    fired.push(index);
    timers[index + 1].cancel();
    timers[50].cancel();
    if (index === 61) kernel.kill(one, 'test');
  };
  const timers = ALL.map((index) => kernel.timer(10, one, () => fire(index)));
  expect(await kernel.run()).toEqual({ kind: 'idle' });
  expect(fired).toEqual(ALL.filter((index) => index <= 61 && index % 2 === (index < 50 ? 0 : 1)));
});
