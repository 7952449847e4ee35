/** Thread of a hunt: runs a case to its end, whatever it violates on the way, and names the checks that fired. */
import type { Case } from '../../../src/core/run.js';
import type { BatchProgressBuffers } from '../../runs/batch-progress.js';
import { startOrder } from '../../runs/pool-thread.js';
import { loadCatalogue, progressReporter, simulateCase } from '../../runs/simulate-case.js';

export interface ChecksOrder {
  readonly run: Case;
  readonly batchProgress: BatchProgressBuffers;
  /** A module that exports `catalogue`. */
  readonly catalogueUrl: string;
}

/** Returns the ids of invariants, and the modules of the specs from which the run diverged. */
export default async function firedChecks(order: ChecksOrder): Promise<readonly string[]> {
  const batchProgress = startOrder(order.batchProgress);
  const catalogue = await loadCatalogue(order.catalogueUrl);
  if (typeof catalogue === 'string') throw new Error(catalogue);
  batchProgress.begin(0);
  const simulated = await simulateCase(order.run, catalogue, {
    outlastsViolations: true,
    onProgress: progressReporter(batchProgress.progress),
  });
  if (typeof simulated === 'string') throw new Error(simulated);
  return simulated.run.violations.map(({ invariant }) => invariant);
}
