/** Thread of a search: does one run for each order. */
import { openOrder, type Order } from '../../runs/open-order.js';
import type { Progress } from '../../runs/progress.js';
import type { Refusal } from '../../runs/simulate-case.js';
import { type Explored, exploreRun } from './explored-run.js';
import type { Route } from './odometer.js';
import { StateTable } from './state-table.js';
import type { Search } from './search.js';

export interface ExploreOrder extends Order {
  readonly search: Search;
  readonly route: Route;
  /** Buffer of the table of states that were searched. */
  readonly table: SharedArrayBuffer;
}

export type ExploreAnswer = { readonly kind: 'done'; readonly explored: Explored } | { readonly kind: 'refused'; readonly reason: Refusal };

/** Rejects when an assertion of the simulator fails. */
export default async function runRoute(order: ExploreOrder, progress: Progress): Promise<ExploreAnswer> {
  const opened = await openOrder(order, progress);
  if (typeof opened === 'string') return { kind: 'refused', reason: opened };
  const { onProgress } = opened.watching;
  const explored = await exploreRun(order.search, order.route, opened.catalogue, new StateTable(order.table), { onProgress });
  return typeof explored === 'string' ? { kind: 'refused', reason: explored } : { kind: 'done', explored };
}
