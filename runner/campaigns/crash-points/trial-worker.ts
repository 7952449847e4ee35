/** Thread of a sweep: does one trial for each order. */
import { keepStandIns } from '../../../src/sim/guard/guard.js';
import type { BatchProgressBuffers } from '../../runs/batch-progress.js';
import { keepAlive, startOrder } from '../../runs/pool-thread.js';
import { loadCatalogue, progressReporter, type Refusal } from '../../runs/simulate-case.js';
import type { Observed, Trial } from './crash-points.js';
import { observeTrial } from './observe-trial.js';

export interface TrialOrder {
  readonly trial: Trial;
  readonly batchProgress: BatchProgressBuffers;
  /** A module that exports `catalogue`. */
  readonly catalogueUrl: string;
}

export default async function runTrial({ trial, batchProgress: buffers, catalogueUrl }: TrialOrder): Promise<Observed | Refusal> {
  const batchProgress = startOrder(buffers);
  const catalogue = await loadCatalogue(catalogueUrl);
  if (typeof catalogue === 'string') return catalogue;
  keepStandIns();
  batchProgress.begin(0);
  return observeTrial(trial, catalogue, { onProgress: progressReporter(batchProgress.progress), keepAlive });
}
