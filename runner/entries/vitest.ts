/** `kelpie-dst/vitest`: a simulation as one test of Vitest. */
import timers from 'node:timers';
import { test } from 'vitest';
import type { Callable } from '../../src/core/ambient.js';
import { keepStandIns } from '../../src/sim/guard/guard.js';
import { watchAssertionsOfVitest } from '../testing/vitest/assertion-classes.js';
import { simulateWaiting } from '../testing/vitest/internals.js';
import { simTestOn } from '../testing/vitest/sim-test.js';
import type { SimTest } from '../testing/vitest/sim-test-types.js';

export type { SimTest, SimTestContext, SimTestOptions } from '../testing/vitest/sim-test-types.js';

// Packages that a test file imports after this one cannot take a real timer out of the simulation.
keepStandIns();
simulateWaiting(timers);
watchAssertionsOfVitest();

/**
 * One test that runs many seeds of a simulation. KELPIE_SEED or DST_SEED selects one seed, KELPIE_SEEDS sets their number, and KELPIE_FROM the
 * first. Options replace the scenario's; `invariants` and `specs` are added. Throws UsageError for a wrong option or variable.
 * @example
 * simTest(scenario, { seeds: 200, faults: 'swarm' });
 * simTest.each([10, 500])('waits %i ms', { seeds: 20 }, (ms, sim) => sim.sleep(ms));
 */
export const simTest: SimTest = simTestOn(test as Callable);
