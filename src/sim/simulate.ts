/** The contract of a run. It takes a case and the parts that the case names, and returns a `Run` and its trace. */
import type { Case } from '../core/run.js';
import { Simulation } from './run/simulation.js';
import type { SimulateOptions, Simulated, Tracking } from './simulate-options.js';
import type { Watching } from '../core/watching.js';

/**
 * Runs a case. Errors of the program under test are not thrown, they become the verdict. An invalid case throws a RangeError, and a real
 * server that fails a UsageError.
 */
export async function simulate<Parts>(run: Case, options: SimulateOptions<Parts> & Watching & Tracking): Promise<Simulated> {
  const simulation = new Simulation(run, options);
  options.keepAlive?.(simulation);
  return simulation.run();
}
