import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { EventQueue, queuedEvent } from './event-queue.js';
import type { QueuedEvent } from './process.js';

type Step =
  { readonly kind: 'push'; readonly after: number } | { readonly kind: 'pop' } | { readonly kind: 'cancel'; readonly pick: number };

/** Equal times, times in one span of the wheel, around its end, and in the past. */
const after = fc.oneof(
  fc.nat(3),
  fc.nat(2_000),
  fc.nat(1_200_000),
  fc.integer({ min: 1_047_000, max: 1_050_000 }),
  fc.integer({ min: -900, max: 0 }),
);

const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('push' as const), after }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('pop' as const) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('cancel' as const), pick: fc.nat(1000) }) },
);

describe('event queue', () => {
  it('returns events by time and then by order of scheduling, like a sorted list, for any pushes, pops and cancellations', () => {
    fc.assert(
      fc.property(fc.constantFrom(0, 2 ** 41 - 600_000), fc.array(step, { maxLength: 600, size: 'max' }), (start, steps) => {
        let now = start;
        const queue = new EventQueue();
        let model: QueuedEvent[] = [];
        const nextLive = (): QueuedEvent | undefined => {
          for (;;) {
            const event = queue.pop();
            now = Math.max(now, event?.at ?? 0);
            if (event === undefined || event.callback !== undefined) return event;
          }
        };
        let sequence = 0;
        for (const s of steps) {
          if (s.kind === 'push') {
            const event = queuedEvent(Math.max(0, now + s.after), ++sequence, undefined, 'test', -1, () => {}, queue);
            queue.push(event);
            model.push(event);
          } else if (s.kind === 'pop') {
            model.sort((a, b) => a.at - b.at || a.sequence - b.sequence);
            expect(nextLive()).toBe(model.shift());
          } else {
            const victim = model[s.pick % Math.max(1, model.length)];
            if (victim === undefined) continue;
            queue.cancel(victim);
            model = model.filter((event) => event !== victim);
          }
        }
        for (const event of model) expect(queue.some((one) => one === event)).toBe(true);
        model.sort((a, b) => a.at - b.at || a.sequence - b.sequence);
        for (const expected of model) expect(nextLive()).toBe(expected);
        expect(nextLive()).toBeUndefined();
      }),
      { seed: 1, numRuns: 200 },
    );
  });

  it('puts an event that was delayed before those that were scheduled after it', () => {
    const queue = new EventQueue();
    for (const sequence of [2, 3, 1]) queue.push(queuedEvent(10, sequence, undefined, 'test', -1, () => {}, queue));
    expect([queue.pop(), queue.pop(), queue.pop()].map((event) => event?.sequence)).toEqual([1, 2, 3]);
  });

  it('removes cancelled events, so that the cancelled time-outs of requests do not fill memory', () => {
    const queue = new EventQueue();
    for (let i = 0; i < 10_000; i++) {
      const event = queuedEvent(1_000_000 + i, i, undefined, 'time-out', -1, () => {}, queue);
      queue.push(event);
      queue.cancel(event);
    }
    expect(queue.length).toBeLessThan(200);
  });
});
