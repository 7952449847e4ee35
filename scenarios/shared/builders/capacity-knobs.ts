/** Gives each capacity of the runtime a knob, so that seeds lower it. */
import type { KnobRange } from '../../../src/core/scenario.js';
import { type Capacities, CAPACITIES, type Capacity, REAL_CAPACITIES } from '../../../src/kelpie/settings/capacities.js';

const CAPACITY_PREFIX = 'capacities.';

const knobsOf = (isWanted: (capacity: Capacity, name: string) => boolean): Readonly<Record<string, KnobRange>> =>
  Object.fromEntries(
    Object.entries<Capacity>(CAPACITIES)
      .filter(([name, capacity]) => isWanted(capacity, name))
      .map(([name, { real, lowest }]) => [CAPACITY_PREFIX + name, { min: lowest, max: real, normal: real, isCapacity: true }]),
  );

/** Those that clients do not notice. */
export const CAPACITY_KNOBS = knobsOf(({ rejects }) => rejects !== true);

/** For a scenario whose clients expect the rejections of these. */
export const knobsOfCapacities = (...names: readonly (keyof Capacities)[]): Readonly<Record<string, KnobRange>> =>
  knobsOf((_, name) => names.some((wanted) => wanted === name));

export const LOWEST_CAPACITIES = Object.fromEntries(Object.entries(CAPACITIES).map(([name, { lowest }]) => [name, lowest])) as Capacities;

export const capacitiesOf = (knobs: Readonly<Record<string, number>>): Capacities =>
  Object.fromEntries(Object.entries(REAL_CAPACITIES).map(([name, real]) => [name, knobs[CAPACITY_PREFIX + name] ?? real])) as Capacities;
