import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Clock, Micros } from '../../core/ports.js';
import { checkTimeout, type Deadline, DEADLINE_GRAIN_MICROS, Deadlines } from './deadlines.js';

/** A clock that fires its timers when a test advances it, and counts pending ones. */
class StepClock implements Clock {
  now = 0;
  readonly timers = new Map<object, { at: Micros; callback: () => void }>();

  monotonicMicros(): Micros {
    return this.now;
  }
  wallMicros(): Micros {
    throw new Error('deadlines are no matter of wall clocks');
  }
  sleep(): Promise<void> {
    throw new Error('deadlines do not sleep');
  }
  after(micros: Micros, callback: () => void): { cancel(): void } {
    const timer = {};
    this.timers.set(timer, { at: this.now + micros, callback });
    return { cancel: () => void this.timers.delete(timer) };
  }
  moveTo(time: Micros): void {
    for (;;) {
      const [first] = [...this.timers].filter(([, { at }]) => at <= time).sort(([, a], [, b]) => a.at - b.at);
      if (first === undefined) break;
      this.timers.delete(first[0]);
      this.now = Math.max(this.now, first[1].at);
      first[1].callback();
    }
    this.now = time;
  }
}

test('a time-out must be a duration', () => {
  for (const wrong of [Number.NaN, -1, Number.POSITIVE_INFINITY, '5' as never]) {
    expect(() => checkTimeout(wrong)).toThrow(`timeoutMicros must be a number of microseconds from 0, is ${String(wrong)}`);
  }
  expect(checkTimeout(0)).toBe(0);
});

describe('deadlines', () => {
  test('call back once, not early, at most one bucket late, and never after `clear`', () => {
    const step = fc.oneof(
      fc.record({ kind: fc.constant('set' as const), after: fc.nat(300_000) }),
      fc.record({ kind: fc.constant('clear' as const), which: fc.nat(50) }),
      fc.record({ kind: fc.constant('move' as const), by: fc.nat(100_000) }),
    );
    fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const clock = new StepClock();
        const deadlines = new Deadlines(clock);
        const set: { at: Micros; deadline: Deadline; calls: Micros[]; cleared: boolean }[] = [];
        for (const one of steps) {
          if (one.kind === 'set') {
            const entry = { at: clock.now + one.after, calls: [] as Micros[], cleared: false };
            const deadline = deadlines.at(entry.at, () => void entry.calls.push(clock.now));
            set.push(Object.assign(entry, { deadline }));
          } else if (one.kind === 'move') clock.moveTo(clock.now + one.by);
          else {
            const entry = set[one.which % Math.max(1, set.length)];
            if (entry === undefined || entry.calls.length > 0) continue;
            entry.deadline.clear();
            entry.cleared = true;
          }
          expect(clock.timers.size).toBeLessThanOrEqual(1);
        }
        clock.moveTo(clock.now + 1_000_000);
        for (const { at, calls, cleared } of set) {
          if (cleared) {
            expect(calls).toEqual([]);
            continue;
          }
          expect(calls).toHaveLength(1);
          expect(calls[0]).toBeGreaterThanOrEqual(at);
          expect(calls[0]).toBeLessThan(at + DEADLINE_GRAIN_MICROS);
        }
        expect(deadlines.size).toBe(0);
        expect(clock.timers.size).toBe(0);
      }),
    );
  });

  test('that are reached together call back in the order in which they were set; one may clear the next', () => {
    const clock = new StepClock();
    const deadlines = new Deadlines(clock);
    const calls: string[] = [];
    deadlines.at(20_000, () => void calls.push('late'));
    deadlines.at(5_000, () => {
      calls.push('a');
      second.clear();
      deadlines.at(clock.now, () => void calls.push('again'));
    });
    const second = deadlines.at(4_000, () => void calls.push('b'));
    deadlines.at(3_000, () => void calls.push('c'));
    clock.moveTo(15_000);
    expect(calls).toEqual(['a', 'c', 'again']);
    clock.moveTo(30_000);
    expect(calls).toEqual(['a', 'c', 'again', 'late']);
  });

  test('do not call back after `close`', () => {
    const clock = new StepClock();
    const deadlines = new Deadlines(clock);
    deadlines.at(1_000, () => expect.unreachable());
    deadlines.close();
    deadlines.at(1_000, () => expect.unreachable());
    clock.moveTo(100_000);
    expect(clock.timers.size).toBe(0);
  });
});
