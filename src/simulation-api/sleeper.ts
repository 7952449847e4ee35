/**
 * Waiting that brings tasks close together. Callers that go on within one turn of the event loop, a few microtasks apart, are legal and
 * hardly ever happen by themselves, and many races of in-process code need them.
 */
import type { Platform } from '../core/ports.js';
import { UsageError } from '../core/usage-error.js';
import { turnCost } from '../sim/kernel/event-loop.js';
import type { Leftovers } from './leftovers.js';
import { micros } from './sim.js';

/** Most microtasks between two tasks that wake together. */
const MICROTASKS_MAX = 12;
/** Most turns of the event loop between them, drawn once a run: such turns keep tasks apart, which hides more races than it shows. */
const LOOP_TURNS_MAX: readonly number[] = [0, 0, 0, 2];
/** How many delays a run chooses from, drawn once a run: with few of them, three tasks meet in one microtask more often. */
const DELAYS: readonly number[] = [3, 100];

interface Delay {
  readonly loopTurns: number;
  readonly microtasks: number;
}

/** Tasks that wake at the same moment share one event. Each then takes one of the run's delays, as the seed decides. */
export function sleeper({ clock, random }: Pick<Platform, 'clock' | 'random'>, leftovers?: Leftovers): (ms: number) => Promise<void> {
  const turns = random.fork('turns');
  const loopTurnsMax = turns.pick(LOOP_TURNS_MAX);
  const delays = Array.from(
    { length: turns.pick(DELAYS) },
    (): Delay => ({
      loopTurns: turns.int(loopTurnsMax + 1),
      microtasks: turns.int(MICROTASKS_MAX + 1),
    }),
  );
  const wakes = new Map<number, Promise<void>>();
  /** How often in a row `sleep(0)` was called as soon as the last one had ended. Like a chain of immediates, this must let time pass. */
  let [spins, spunAt] = [0, -1];
  return async (ms) => {
    if (typeof ms !== 'number' || !Number.isFinite(ms) || ms < 0)
      throw new UsageError(`sleep takes milliseconds from 0, not ${String(ms)}`);
    const [now, isYield] = [clock.monotonicMicros(), micros(ms) === 0];
    if (isYield && now !== spunAt) spins = 0;
    const at = now + (isYield ? turnCost(spins) : micros(ms));
    let wake = wakes.get(at);
    if (wake === undefined) {
      const { promise, resolve, reject } = Promise.withResolvers<void>();
      const wakeUp = (): void => {
        wakes.delete(at);
        if (isYield) spins++;
        resolve();
      };
      clock.sleep(at - now).then(leftovers?.add(wakeUp) ?? wakeUp, reject);
      wake = promise;
      wakes.set(at, wake);
    }
    await wake;
    if (leftovers?.isAbandoned === true) return;
    const { loopTurns, microtasks } = turns.pick(delays);
    for (let left = loopTurns; left > 0; left--) await clock.sleep(0);
    for (let left = microtasks; left > 0; left--) await Promise.resolve();
    if (isYield) spunAt = clock.monotonicMicros();
  };
}
