/** Gives each capacity of the runtime a knob, so that seeds lower it. */
import type { KnobRange } from '../../../src/core/scenario.js';
import { type Capacities, CAPACITIES, type Capacity, REAL_CAPACITIES } from '../../../src/kelpie/settings/capacities.js';

const CAPACITY_PREFIX = 'capacities.';

const knobsOf = (isWanted: (capacity: Capacity) => boolean): Readonly<Record<string, KnobRange>> =>
  Object.fromEntries(
    Object.entries<Capacity>(CAPACITIES)
      .filter(([, capacity]) => isWanted(capacity))
      .map(([name, { real, lowest }]) => [CAPACITY_PREFIX + name, { min: lowest, max: real, normal: real, isCapacity: true }]),
  );

/** Those that clients do not notice. */
export const CAPACITY_KNOBS = knobsOf(({ rejects }) => rejects !== true);

export const LOWEST_CAPACITIES = Object.fromEntries(Object.entries(CAPACITIES).map(([name, { lowest }]) => [name, lowest])) as Capacities;

export const capacitiesOf = (knobs: Readonly<Record<string, number>>): Capacities =>
  Object.fromEntries(Object.entries(REAL_CAPACITIES).map(([name, real]) => [name, knobs[CAPACITY_PREFIX + name] ?? real])) as Capacities;
