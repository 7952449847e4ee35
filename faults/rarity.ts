/** What faults share that strike at a few rare steps. */
import type { Micros, Random } from '../src/core/ports.js';
import type { Step } from '../src/core/steps.js';
import { type Field, setting } from './parameters.js';

/** Hits in a run whose steps were counted. */
const HITS = 3;
const ONE_IN_MIN = 3;

/** The parameter `oneIn`: a new step is hit with a chance of 1 in so many. Where steps were not counted, seeds try all orders of magnitude. */
export const oneIn: Field<number> = {
  ...setting(1, 1_000_000),
  draw: (random, budget) =>
    budget.steps === undefined
      ? setting(8, 256).draw(random, budget)
      : Math.max(ONE_IN_MIN, Math.round((budget.steps.rare.send + budget.steps.rare.disk) / HITS)),
};

/** The chance falls with each occurrence of the step, so heartbeats fade. */
export const isHit = (random: Random, { occurrence }: Step, chanceOneIn: number, weight = 1): boolean =>
  random.chance(weight, chanceOneIn * occurrence);

/** Shorter timers pace a program, and are no timeouts. */
const TIMEOUT_MICROS_MIN: Micros = 200_000;

/** Usually a little more than a timeout that a program has set. */
export function beyondTimeout(random: Random, timeouts: readonly Micros[], longestMicros: Micros): Micros {
  const own = timeouts.filter((micros) => micros >= TIMEOUT_MICROS_MIN && micros < longestMicros);
  if (own.length === 0 || random.chance(1, 3)) return random.between(longestMicros >> 2, longestMicros);
  return Math.floor((random.pick(own) * random.between(105, 160)) / 100);
}
