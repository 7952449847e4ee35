/** Thread of a hunt: runs a case to its end, whatever it violates on the way, and names the checks that fired. */
import type { Case } from '../../../src/core/run.js';
import { openOrder, type Order } from '../../runs/open-order.js';
import type { Progress } from '../../runs/progress.js';
import { simulateCase } from '../../runs/simulate-case.js';

export interface ChecksOrder extends Order {
  readonly run: Case;
}

/** Returns the ids of invariants, and the modules of the specs from which the run diverged. */
export default async function firedChecks(order: ChecksOrder, progress: Progress): Promise<readonly string[]> {
  const opened = await openOrder(order, progress);
  if (typeof opened === 'string') throw new Error(opened);
  const simulated = await simulateCase(order.run, opened.catalogue, { ...opened.watching, outlastsViolations: true });
  if (typeof simulated === 'string') throw new Error(simulated);
  return simulated.run.violations.map(({ invariant }) => invariant);
}
