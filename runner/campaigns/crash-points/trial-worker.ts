/** Thread of a sweep: does one trial for each order. */
import { keepStandIns } from '../../../src/sim/guard/guard.js';
import { openOrder, type Order } from '../../runs/open-order.js';
import type { Progress } from '../../runs/progress.js';
import type { Refusal } from '../../runs/simulate-case.js';
import type { Observed, Trial } from './crash-points.js';
import { observeTrial } from './observe-trial.js';

export interface TrialOrder extends Order {
  readonly trial: Trial;
}

export default async function runTrial(order: TrialOrder, progress: Progress): Promise<Observed | Refusal> {
  const opened = await openOrder(order, progress);
  if (typeof opened === 'string') return opened;
  keepStandIns();
  return observeTrial(order.trial, opened.catalogue, opened.watching);
}
