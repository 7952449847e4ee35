import { describe, expect, test } from 'vitest';
import { clockContract } from '../fixtures/clock-contract.js';
import { RealClock } from './clock.js';

clockContract('the host’s clock', {
  make: async () => ({ clock: new RealClock(), run: (body) => body(), close: async () => undefined }),
});

describe('the clock of the host', () => {
  test('refuses illegal durations', () => {
    const clock = new RealClock();
    for (const micros of [-1, 1.5, Number.NaN, Number.POSITIVE_INFINITY]) {
      expect(() => clock.after(micros, () => undefined), String(micros)).toThrow(RangeError);
    }
  });

  test('a timer beyond the range of Node.js does not fire at once', async () => {
    const clock = new RealClock();
    let fired = false;
    const timer = clock.after(40 * 24 * 3_600 * 1_000_000, () => {
      fired = true;
    });
    await clock.sleep(20_000);
    timer.cancel();
    expect(fired).toBe(false);
  });

  test('wall time is that of the host', () => {
    expect(Math.abs(new RealClock().wallMicros() - Date.now() * 1_000)).toBeLessThan(1_000_000);
  });
});
