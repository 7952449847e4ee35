/** Thread of `races`: makes one run for each order. */
import { keepStandIns } from '../../../src/sim/guard/guard.js';
import { openOrder } from '../../runs/open-order.js';
import type { Progress } from '../../runs/progress.js';
import type { Refusal } from '../../runs/simulate-case.js';
import { carryOut, type Order, type Recorded } from './order.js';
import { type RealInputs, takeInputs } from '../../../src/node/real-inputs.js';

export interface RacesOrder extends Order {
  /** A module that exports `catalogue`. */
  readonly catalogueUrl: string;
}

export interface RacesAnswer {
  readonly recorded: Recorded;
  readonly inputs: RealInputs;
}

export default async function runOrder(order: RacesOrder, progress: Progress): Promise<RacesAnswer | Refusal> {
  const opened = await openOrder(order, progress);
  if (typeof opened === 'string') return opened;
  keepStandIns();
  const recorded = await carryOut(order, opened.catalogue, { onProgress: opened.watching.onProgress });
  return typeof recorded === 'string' ? recorded : { recorded, inputs: takeInputs() };
}
