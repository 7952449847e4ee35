import { expect, onTestFinished, test, vi } from 'vitest';
import { Interrupted, interruptible, killable } from './interrupt.js';

test('a signal aborts the work, and the listeners are removed afterwards', async () => {
  const before = process.listenerCount('SIGINT');
  const work = interruptible(
    (signal) =>
      new Promise((_, reject) => {
        signal.addEventListener('abort', () => reject(signal.reason as Error));
      }),
  );
  expect(process.listenerCount('SIGINT')).toBe(before + 1);
  process.emit('SIGINT');
  await expect(work).rejects.toThrow(Interrupted);
  expect(process.listenerCount('SIGINT')).toBe(before);
  expect(await interruptible(() => Promise.resolve(7))).toBe(7);
  expect(process.listenerCount('SIGINT')).toBe(before);
});

test('a copy of the signal is ignored, and a later signal is left to end the process', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const before = process.listenerCount('SIGINT');
  const listeners = await interruptible(async () => {
    process.emit('SIGINT');
    return [100, 1_000].map((ms) => (vi.advanceTimersByTime(ms), process.listenerCount('SIGINT') - before));
  });
  expect(listeners).toEqual([1, 0]);
});

test('a signal that arrives just before killable work is not lost', async () => {
  const isAborted = await interruptible(async (signal) => {
    process.kill(process.pid, 'SIGINT');
    await killable(() => Promise.resolve());
    return signal.aborted;
  });
  expect(isAborted).toBe(true);
});
