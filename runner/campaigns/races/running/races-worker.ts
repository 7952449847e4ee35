/** Thread of `races`: makes one run for each order. */
import { keepStandIns } from '../../../../src/sim/guard/guard.js';
import type { BatchProgressBuffers } from '../../../runs/batch-progress.js';
import { startOrder } from '../../../runs/pool-thread.js';
import { loadCatalogue, progressReporter, type Refusal } from '../../../runs/simulate-case.js';
import { carryOut, type Order, type Recorded } from './order.js';
import { type RealInputs, takeInputs } from '../../../../src/node/real-inputs.js';

export interface RacesOrder extends Order {
  readonly batchProgress: BatchProgressBuffers;
  /** A module that exports `catalogue`. */
  readonly catalogueUrl: string;
}

export interface RacesAnswer {
  readonly recorded: Recorded;
  readonly inputs: RealInputs;
}

export default async function runOrder(order: RacesOrder): Promise<RacesAnswer | Refusal> {
  const batchProgress = startOrder(order.batchProgress);
  const catalogue = await loadCatalogue(order.catalogueUrl);
  if (typeof catalogue === 'string') return catalogue;
  keepStandIns();
  batchProgress.begin(0);
  const recorded = await carryOut(order, catalogue, { onProgress: progressReporter(batchProgress.progress) });
  return typeof recorded === 'string' ? recorded : { recorded, inputs: takeInputs() };
}
