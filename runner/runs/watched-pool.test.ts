/** A pool with more orders than threads. The threads are mocks; `storm.command.test.ts` uses real ones. */
// @own-process It mocks modules.
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { CHECKS_PER_TIMEOUT, LOADING_MS_MAX, WALL_FACTOR } from './stall.js';
import { Progress } from './progress.js';
import type { FromThread, Task } from './thread-entry.js';
import { WatchedPool } from './watched-pool.js';

interface Begun {
  readonly progress: Progress;
  isEnded: boolean;
  answer(value: string): void;
}

const begun = vi.hoisted(() => [] as Begun[]);

vi.mock('node:worker_threads', () => {
  /** Both ends of a channel. */
  class Port {
    task: Begun | undefined;
    #receive: ((message: FromThread) => void) | undefined;
    on(_event: string, receive: (message: FromThread) => void): this {
      this.#receive = receive;
      return this;
    }
    postMessage({ progress }: Task): void {
      this.task = { progress: new Progress(progress), isEnded: false, answer: (answer) => this.#receive?.({ kind: 'answered', answer }) };
      begun.push(this.task);
    }
    unref(): void {}
    close(): void {}
  }
  class MessageChannel {
    readonly port1 = new Port();
    readonly port2 = this.port1;
  }
  class Worker {
    readonly #port: Port;
    constructor(_entry: URL, { workerData }: { readonly workerData: Port }) {
      this.#port = workerData;
    }
    on(): void {}
    ref(): void {}
    unref(): void {}
    terminate(): void {
      if (this.#port.task) this.#port.task.isEnded = true;
    }
  }
  return { MessageChannel, Worker };
});

const WORKER = new URL('file:///worker.js');
const HANG_MS = 1_000;

beforeEach(() => {
  begun.length = 0;
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] });
  shareOfCpu(1);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const shareOfCpu = (share: number) =>
  vi.spyOn(process, 'cpuUsage').mockImplementation(() => ({ user: performance.now() * 1_000 * share, system: 0 }));

/** The first order runs for this long and reports its progress. */
async function busyFor(ms: number, eventsAt = (nth: number) => [nth]): Promise<void> {
  await vi.advanceTimersByTimeAsync(0);
  const [first] = begun;
  if (first === undefined) throw new Error('no order has begun');
  first.progress.begin(0);
  for (let at = 0, nth = 1; at < ms; at += HANG_MS / CHECKS_PER_TIMEOUT, nth++) {
    for (const events of eventsAt(nth)) first.progress.write(events, 0, '');
    await vi.advanceTimersByTimeAsync(HANG_MS / CHECKS_PER_TIMEOUT);
  }
}

describe('a watched pool', () => {
  test('does not treat an order that waits for a thread as hung', async () => {
    const pool = new WatchedPool({ workers: 1, hangTimeoutMs: HANG_MS });
    const orders = [pool.run(WORKER, {}), pool.run(WORKER, {})];
    await busyFor(3 * LOADING_MS_MAX);
    expect(begun).toHaveLength(1);
    begun[0]?.answer('one');
    await vi.advanceTimersByTimeAsync(0);
    begun[1]?.answer('two');
    expect(await Promise.all(orders)).toEqual([
      { kind: 'answered', answer: 'one' },
      { kind: 'answered', answer: 'two' },
    ]);
  });

  test('ends an order without progress, and gives its thread to the next', async () => {
    const pool = new WatchedPool({ workers: 1, hangTimeoutMs: HANG_MS });
    const orders = [pool.run(WORKER, {}), pool.run(WORKER, {})];
    await busyFor(2 * HANG_MS);
    await vi.advanceTimersByTimeAsync(2 * HANG_MS);
    expect(await orders[0]).toEqual({ kind: 'died', nth: 0 });
    await vi.advanceTimersByTimeAsync(0);
    begun[1]?.answer('two');
    expect(await orders[1]).toEqual({ kind: 'answered', answer: 'two' });
  });

  test('starts no waiting order after its end', async () => {
    const pool = new WatchedPool({ workers: 1, hangTimeoutMs: HANG_MS });
    const orders = Promise.allSettled([pool.run(WORKER, {}), pool.run(WORKER, {})]);
    await busyFor(HANG_MS);
    await pool.end();
    await vi.advanceTimersByTimeAsync(0);
    expect(begun.map(({ isEnded }) => isEnded)).toEqual([true]);
    expect(await orders).toMatchObject([{ value: { kind: 'died' } }, { reason: { message: 'the pool has ended' } }]);
  });

  test('waits for a checker within one event, until it no longer advances', async () => {
    const order = new WatchedPool({ workers: 1, hangTimeoutMs: HANG_MS }).run(WORKER, {});
    await busyFor(2 * LOADING_MS_MAX, () => [7]);
    expect(begun[0]?.isEnded).toBe(false);
    await vi.advanceTimersByTimeAsync(2 * HANG_MS);
    expect(await order).toEqual({ kind: 'died', nth: 0 });
  });

  test.each([
    ['an event that only returns from real work', [0, 7]],
    ['real work that keeps being announced', [0]],
  ])('ends %s', async (_, events) => {
    const order = new WatchedPool({ workers: 1, hangTimeoutMs: HANG_MS }).run(WORKER, {});
    await busyFor(2 * LOADING_MS_MAX, () => events);
    expect(begun[0]?.isEnded).toBe(true);
    expect(await order).toEqual({ kind: 'died', nth: 0 });
  });

  test('waits for a thread that gets little CPU time, and ends one that is blocked', async () => {
    shareOfCpu(0.01);
    const order = new WatchedPool({ workers: 1, hangTimeoutMs: HANG_MS }).run(WORKER, {});
    await busyFor(HANG_MS);
    await vi.advanceTimersByTimeAsync((WALL_FACTOR - 1) * HANG_MS);
    expect(begun[0]?.isEnded).toBe(false);
    await vi.advanceTimersByTimeAsync(2 * HANG_MS);
    expect(await order).toEqual({ kind: 'died', nth: 0 });
  });

  test('tries an order again whose thread begins no run in time, and says so in the end', async () => {
    const pool = new WatchedPool({ workers: 1, hangTimeoutMs: HANG_MS });
    const [first, second] = [pool.run(WORKER, {}), pool.run(WORKER, {}).catch((error: Error) => error.message)];
    await vi.advanceTimersByTimeAsync(LOADING_MS_MAX + HANG_MS);
    expect(begun).toHaveLength(2);
    begun[1]?.answer('one');
    expect(await first).toEqual({ kind: 'answered', answer: 'one' });
    await vi.advanceTimersByTimeAsync(10 * LOADING_MS_MAX);
    expect(await second).toMatch(/did not begin a run within 60 s .* --workers/);
  });
});
