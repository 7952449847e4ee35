/** Repeats a passing run in a thread of a storm, which has compiled its code already. No invariant is checked again. */
import type { Case } from '../../../src/core/run.js';
import { keepStandIns } from '../../../src/sim/guard/guard.js';
import { openOrder, type Order } from '../../runs/open-order.js';
import type { Progress } from '../../runs/progress.js';
import { simulateCase } from '../../runs/simulate-case.js';
import type { Seen } from './determinism.js';

export interface RepeatOrder extends Order {
  readonly run: Case;
}

/** Undefined if the catalogue does not have the parts of the case. */
export default async function repeat(order: RepeatOrder, progress: Progress): Promise<Seen | undefined> {
  const opened = await openOrder(order, progress);
  if (typeof opened === 'string') return undefined;
  keepStandIns();
  const simulated = await simulateCase(order.run, opened.catalogue, { ...opened.watching, judged: false, tlc: 'later' });
  if (typeof simulated === 'string') return undefined;
  const { verdict, traceHash, outputHash } = simulated.run;
  return { verdict, traceHash, outputHash };
}
