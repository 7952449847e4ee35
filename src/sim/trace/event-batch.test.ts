import fc from 'fast-check';
import { expect, it } from 'vitest';
import { EventBatch } from './event-batch.js';

const type = fc.constantFrom('a', 'b', 'c', 'd');

it('gives the events that a filter gives, also after it was full', () => {
  const wanted = fc.option(fc.array(type, { maxLength: 5 }), { nil: undefined });
  fc.assert(
    fc.property(fc.integer({ min: 1, max: 100 }), fc.array(fc.tuple(type, wanted), { maxLength: 250, size: 'max' }), (size, steps) => {
      const batch = new EventBatch(size);
      let all = [];
      for (const [index, [own, types]] of steps.entries()) {
        const event = { index, at: 0, node: '', incarnation: 0, cause: -1, body: { type: own } };
        all.push(event);
        const isFull = batch.add(event);
        expect(isFull).toBe(all.length === size);
        expect(batch.of(types).map((one) => one.index)).toEqual(
          all.filter(({ body }) => types?.includes(body.type) ?? true).map((one) => one.index),
        );
        if (isFull) {
          batch.clear();
          all = [];
        }
        expect(batch.isEmpty).toBe(isFull);
      }
    }),
    { seed: 1, numRuns: 60 },
  );
});
