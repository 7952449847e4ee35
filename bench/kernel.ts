/** The overhead of the simulation kernel over its minimum: a heap of events that runs the microtasks after each event. */
import FakeTimers from '@sinonjs/fake-timers';
import fc from 'fast-check';
import { NodeClock } from '../src/sim/hosts/clock.js';
import { inPlaceDrain, macrotask } from '../src/sim/kernel/drain.js';
import { Kernel } from '../src/sim/kernel/kernel.js';
import type { Process } from '../src/sim/kernel/process.js';
import { randomOf } from '../src/sim/random.js';
import { type BenchRow, perSecond, sideBySide } from './bench.js';

const SLEEPERS = 64;
const ROUNDS = 5;

function newKernel(): Kernel {
  return new Kernel({
    random: randomOf(1),
    strategy: { kind: 'fifo' },
    quantumMicros: 1,
    limits: { events: Number.MAX_SAFE_INTEGER, simMicros: Number.MAX_SAFE_INTEGER, queueLength: 1_000_000 },
    onCrash: (_, error) => {
      throw error;
    },
    onKill: () => {},
  });
}

const newProcess = (kernel: Kernel, node: string): Process => kernel.newProcess(node, 1, new NodeClock(0));

/** A different duration for each sleeper. */
const sleepMicros = (sleeper: number): number => 1000 + sleeper * 7;

/** The least that a simulator must do: keep a heap of events, ordered by time and sequence, and call them. */
class BareHeap {
  #heap: { at: number; sequence: number; callback: () => void }[] = [];
  #sequence = 0;
  now = 0;

  after(micros: number, callback: () => void): void {
    const heap = this.#heap;
    const entry = { at: this.now + micros, sequence: ++this.#sequence, callback };
    let at = heap.length;
    heap.push(entry);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const other = heap[parent] as typeof entry; // parent < at
      if (other.at < entry.at || (other.at === entry.at && other.sequence < entry.sequence)) break;
      heap[at] = other;
      at = parent;
    }
    heap[at] = entry;
  }

  next(): (() => void) | undefined {
    const heap = this.#heap;
    const first = heap[0];
    const last = heap.pop();
    if (first === undefined || last === undefined) return undefined;
    if (heap.length > 0) {
      let at = 0;
      for (;;) {
        let child = 2 * at + 1;
        if (child >= heap.length) break;
        let smaller = heap[child] as typeof first; // child < length
        const right = heap[child + 1];
        if (right !== undefined && (right.at < smaller.at || (right.at === smaller.at && right.sequence < smaller.sequence))) {
          child++;
          smaller = right;
        }
        if (last.at < smaller.at || (last.at === smaller.at && last.sequence < smaller.sequence)) break;
        heap[at] = smaller;
        at = child;
      }
      heap[at] = last;
    }
    this.now = first.at;
    return first.callback;
  }
}

const inMacrotask = (work: () => void): Promise<void> =>
  new Promise((resolve, reject) => {
    macrotask(() => {
      try {
        work();
        resolve();
      } catch (error) {
        reject(error);
      }
    });
  });

async function kernelSleeps(events: number): Promise<number> {
  return perSecond(events, async () => {
    const kernel = newKernel();
    let left = events;
    for (let sleeper = 0; sleeper < SLEEPERS; sleeper++) {
      const process = newProcess(kernel, `n${sleeper}`);
      const sleep = (micros: number): Promise<void> => new Promise((resolve) => void kernel.timer(micros, process, resolve));
      kernel.after(0, process, 'start', () => {
        void (async () => {
          while (left-- > 0) await sleep(sleepMicros(sleeper));
          kernel.stop();
        })();
      });
    }
    await kernel.run();
  });
}

export async function kernelAsync(events = 1_000_000): Promise<BenchRow> {
  const rate = await sideBySide(
    ROUNDS,
    () => kernelSleeps(events),
    () =>
      perSecond(events, () =>
        inMacrotask(() => {
          const drain = inPlaceDrain();
          if (drain === undefined)
            throw new Error('this version of Node cannot run microtasks in place, so there is no reference to measure');
          const heap = new BareHeap();
          let left = events;
          const sleep = (micros: number): Promise<void> => new Promise((resolve) => heap.after(micros, resolve));
          for (let sleeper = 0; sleeper < SLEEPERS; sleeper++) {
            void (async () => {
              while (left-- > 0) await sleep(sleepMicros(sleeper));
            })();
          }
          drain();
          for (let next = heap.next(); next !== undefined; next = heap.next()) {
            next();
            drain();
          }
        }),
      ),
  );
  return { bench: 'kernel-async', unit: 'events/s', against: 'bare heap with microtask drain', goal: 0.6, ...rate };
}

export async function peersTime(events = 20_000): Promise<BenchRow[]> {
  const timers = await sideBySide(
    3,
    () => kernelSleeps(events),
    () =>
      perSecond(events, async () => {
        const clock = FakeTimers.createClock();
        let left = events;
        const sleep = (millis: number): Promise<void> => new Promise((resolve) => void clock.setTimeout(() => resolve(), millis));
        const sleepers = Array.from({ length: SLEEPERS }, async (_, sleeper) => {
          while (left-- > 0) await sleep(sleepMicros(sleeper));
        });
        while (left > 0) await clock.nextAsync();
        await clock.runAllAsync();
        await Promise.all(sleepers);
      }),
  );
  const scheduler = await sideBySide(
    3,
    () => kernelSleeps(events),
    () =>
      perSecond(events, async () => {
        // fast-check's scheduler has no time. The same number of awaits is compared.
        const s = fc.sample(fc.scheduler(), 1)[0];
        if (s === undefined) throw new Error('fast-check returned no scheduler');
        let left = events;
        const sleepers = Array.from({ length: SLEEPERS }, async () => {
          while (left-- > 0) await s.schedule(Promise.resolve());
        });
        await s.waitIdle();
        await Promise.all(sleepers);
      }),
  );
  return [
    { bench: 'peers-time', unit: 'sleeps/s', against: '@sinonjs/fake-timers nextAsync', goal: 10, ...timers },
    { bench: 'peers-time', unit: 'sleeps/s', against: 'fast-check scheduler', goal: 10, ...scheduler },
  ];
}
