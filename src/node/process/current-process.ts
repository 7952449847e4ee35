/** The simulated process that runs now, for parts of this package that a program calls. */
import type { RunningProcess } from '../../core/environment.js';
import { NOT_PROVIDED, running } from '../../sim/guard/gate.js';
import { UsageError } from '../../core/usage-error.js';

/** The name under which the environment of Node returns it. */
export const CURRENT_PROCESS = 'kelpie-dst.process';

/** Throws UsageError outside of a simulation. @param what the function that needs it */
export function currentProcess(what: string): RunningProcess {
  const ambient = running();
  const found = ambient?.provide?.(CURRENT_PROCESS, {
    ambient,
    original: () => undefined,
    receiver: undefined,
    args: [],
    newTarget: undefined,
  });
  if (found === undefined || found === NOT_PROVIDED) {
    throw new UsageError(`${what} runs on a host of a simulation: sim.host('name', ${what})`);
  }
  return found as RunningProcess;
}
