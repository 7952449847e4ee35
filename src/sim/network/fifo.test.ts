import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Fifo } from './fifo.js';

test('behaves like an array with push and shift', () => {
  const compare = (pushes) => {
    const fifo = new Fifo();
    const array = [];
    for (const [item, isPush] of pushes.entries()) {
      if (isPush) for (const queue of [fifo, array]) queue.push(item);
      else expect(fifo.shift()).toBe(array.shift());
      expect(fifo.first).toBe(array[0]);
    }
  };
  fc.assert(fc.property(fc.array(fc.boolean(), { minLength: 40 }), compare));
});
